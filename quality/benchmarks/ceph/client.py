"""Manages the Ceph of `./dev bench cluster`: client.py CONFIGURATION VERB ARGUMENT...

It uses Ceph's libraries and not its commands, so that a snapshot is timed without the start of a
program, and placement groups can be asked without a manager.
"""

import collections
import json
import signal
import sys
import time

import rados
import rbd

POOL = "rbd"
GROUPS = 32
PATIENCE_SECONDS = 240


def create_pool(osds):
    wait(lambda: monitor("osd stat")["num_up_osds"] == int(osds))
    monitor("osd pool create", pool=POOL, pg_num=GROUPS)
    wait_until_clean(without=None)


def create(image, size):
    rbd.RBD().create(cluster.open_ioctx(POOL), image, int(size))


def delete(image):
    rbd.RBD().remove(cluster.open_ioctx(POOL), image)


def snapshot(image, name):
    with rbd.Image(cluster.open_ioctx(POOL), image) as opened:
        timed(lambda: opened.create_snap(name))


def clone(image, snap, name):
    pool = cluster.open_ioctx(POOL)
    timed(lambda: rbd.RBD().clone(pool, image, snap, pool, name))


def leader():
    print(monitor("quorum_status")["quorum_leader_name"])


def fullest():
    held = collections.Counter(osd for group in groups() for osd in query(group)["acting"])
    print(held.most_common(1)[0][0])


def replace(osd):
    monitor("osd down", ids=[osd])
    monitor("osd out", ids=[osd])
    wait_until_clean(without=int(osd))


def wait_until_clean(without):
    def is_clean(group):
        found = query(group)
        acting = found.get("acting", [])
        return found.get("state") == "active+clean" and len(acting) == 3 and without not in acting

    for group in groups():
        wait(lambda: is_clean(group))


def groups():
    cluster.wait_for_latest_osdmap()
    return ["%d.%x" % (cluster.pool_lookup(POOL), number) for number in range(GROUPS)]


def query(group):
    """What a placement group says of itself; nothing while it is being made or moved."""
    request = json.dumps({"prefix": "query", "pgid": group, "format": "json"})
    status, answer, _ = cluster.pg_command(group, request, b"")
    return json.loads(answer) if status == 0 else {}


def monitor(prefix, **arguments):
    request = json.dumps({"prefix": prefix, "format": "json", **arguments})
    status, answer, words = cluster.mon_command(request, b"")
    if status != 0:
        sys.exit("%s failed: %s" % (prefix, words))
    return json.loads(answer) if answer.strip() else None


def wait(condition):
    while not condition():
        time.sleep(0.1)


def timed(action):
    began = time.monotonic_ns()
    action()
    print(time.monotonic_ns() - began)


VERBS = [create_pool, create, delete, snapshot, clone, leader, fullest, replace]

signal.alarm(PATIENCE_SECONDS)
with rados.Rados(conffile=sys.argv[1]) as cluster:
    {verb.__name__.replace("_", "-"): verb for verb in VERBS}[sys.argv[2]](*sys.argv[3:])
