"""Compares a server with a small model of S3, under random requests. See S3ModelIT.

Arguments: the endpoint, the seed and the number of steps. A line of output asks the caller to disturb the
server in a way that no S3 client may notice; the caller answers "done" or "unsupported".
"""

import dataclasses
import random
import sys

import boto3
from botocore.config import Config
from botocore.exceptions import ClientError

endpoint, seed, steps = sys.argv[1], int(sys.argv[2]), int(sys.argv[3])
random.seed(seed)
s3 = boto3.client("s3", endpoint_url=endpoint, region_name="us-east-1", config=Config(signature_version="s3v4"))
BUCKET = f"model-{abs(seed)}"
KEYS = ["a", "db/b", "db/c"]
HEADERS = ["ContentType", "CacheControl", "ContentDisposition", "ContentLanguage"]
MOUNT_METADATA = ["mode", "mtime", "atime"]


@dataclasses.dataclass
class Version:
    body: bytes | None  # None for a delete marker
    metadata: dict = dataclasses.field(default_factory=dict)
    tags: dict = dataclasses.field(default_factory=dict)
    headers: dict = dataclasses.field(default_factory=dict)
    id: str = "null"


versioning = None
objects = {key: [] for key in KEYS}  # the newest first


def call(operation, **arguments):
    return getattr(s3, operation)(Bucket=BUCKET, **arguments)


def error_of(operation, **arguments):
    try:
        call(operation, **arguments)
        return None
    except ClientError as error:
        return error.response["Error"]["Code"]


def expect(expected, found):
    assert expected == found, f"expected {expected}, found {found}"


def ask(line):
    print(line, flush=True)
    return input() == "done"


def word():
    return str(random.randrange(10**6))


def headers():
    return {name: "text/x-" + word() for name in HEADERS}


def current(key):
    return next((version for version in objects[key][:1] if version.body is not None), None)


def remove(key, version_id):
    objects[key] = [version for version in objects[key] if version.id != version_id]


def add(key, version, version_id):
    version.id = version_id if versioning == "Enabled" else "null"
    remove(key, version.id)
    if versioning or version.body is not None:
        objects[key].insert(0, version)


def put(key):
    new = Version(word().encode(), {"m": word()}, {"t": word()}, headers())
    add(key, new, call("put_object", Key=key, Body=new.body, Metadata=new.metadata, Tagging="t=" + new.tags["t"],
                       ChecksumAlgorithm="CRC32", **new.headers).get("VersionId"))


def multipart(key):
    new = Version(word().encode(), {"m": word()}, headers=headers())
    upload = {"Key": key, "UploadId": call("create_multipart_upload", Key=key, Metadata=new.metadata, **new.headers)["UploadId"]}
    part = {"PartNumber": 1, "ETag": call("upload_part", **upload, PartNumber=1, Body=new.body)["ETag"]}
    random.choice([put, delete])(key)
    add(key, new, call("complete_multipart_upload", **upload, MultipartUpload={"Parts": [part]}).get("VersionId"))


def copy(key):
    source = random.choice([other for other in KEYS if other != key])
    arguments = {"Key": key, "CopySource": f"{BUCKET}/{source}"}
    if current(source):
        add(key, dataclasses.replace(current(source)), call("copy_object", **arguments).get("VersionId"))
    else:
        expect("NoSuchKey", error_of("copy_object", **arguments))


def tag(key):
    if current(key):
        current(key).tags = {"u": word()}
        call("put_object_tagging", Key=key, Tagging={"TagSet": [{"Key": "u", "Value": current(key).tags["u"]}]})


def delete(key):
    if current(key):
        add(key, Version(None), call("delete_object", Key=key).get("VersionId"))


def delete_version(key):
    if objects[key]:
        version = random.choice(objects[key])
        call("delete_object", Key=key, VersionId=version.id)
        remove(key, version.id)


def set_versioning(_):
    global versioning
    versioning = random.choice(["Enabled", "Enabled", "Suspended"])
    call("put_bucket_versioning", VersioningConfiguration={"Status": versioning})


def recreate_bucket(_):
    global versioning
    everything = [{"Key": key, "VersionId": version.id} for key in KEYS for version in objects[key]]
    if everything:
        expect("BucketNotEmpty", error_of("delete_bucket"))
        expect([], call("delete_objects", Delete={"Objects": everything}).get("Errors", []))
    call("delete_bucket")
    call("create_bucket")
    versioning = None
    objects.update({key: [] for key in KEYS})


def can_mount(key):
    # Commands and mounts ignore a suspension.
    return versioning != "Suspended" and any(current(other) for other in KEYS if other.startswith(key[:-1]))


def add_from_mount(key, old, body):
    """A mount changes nothing but the content and its own metadata."""
    found = call("head_object", Key=key)
    metadata = old.metadata | {name: value for name, value in found["Metadata"].items() if name in MOUNT_METADATA}
    add(key, dataclasses.replace(old, body=body, metadata=metadata), found.get("VersionId"))


def write_file(key):
    old, text = current(key) or Version(b"", headers={"ContentType": "binary/octet-stream"}), word()
    edits = {"write": text.encode()}
    if current(key):
        edits |= {"append": old.body + text.encode(), "extend": old.body + bytes(1), "touch": old.body}
    edit = random.choice(sorted(edits))
    if can_mount(key) and ask(f"{edit} {BUCKET}/{key} {text}"):
        add_from_mount(key, old, edits[edit])


def rename_file(key):
    source = random.choice([other for other in KEYS if other != key])
    old = current(source)
    # A move to another directory would add a directory marker.
    if old and source[:-1] == key[:-1] and can_mount(key) and ask(f"rename {BUCKET}/{source} {BUCKET}/{key}"):
        add_from_mount(key, old, old.body)
        markers = call("list_object_versions", Prefix=source).get("DeleteMarkers", [])
        add(source, Version(None), next((marker["VersionId"] for marker in markers if marker["IsLatest"]), None))


def disturb(_):
    directory = BUCKET + random.choice(["/", "/db/"])
    ask(random.choice([f"client rule {directory} --replicas 1", f"client rule {directory} --keep-trash 2d", "client gc", "client gc --empty-trash --yes"]))


def listed(operation, fields, **arguments):
    pages = s3.get_paginator(operation).paginate(Bucket=BUCKET, PaginationConfig={"PageSize": random.choice([2, 100])}, **arguments)
    return [entry for page in pages for field in fields for entry in page.get(field, [])]


def check(key):
    expect(versioning, call("get_bucket_versioning").get("Status"))
    expect([other for other in KEYS if current(other)], [entry["Key"] for entry in listed("list_objects_v2", ["Contents"])])
    expect(sorted((other, version.id, at == 0, version.body is not None) for other in KEYS for at, version in enumerate(objects[other])),
           sorted((entry["Key"], entry["VersionId"], entry["IsLatest"], "ETag" in entry)
                  for entry in listed("list_object_versions", ["Versions", "DeleteMarkers"])))
    expect(bool(objects["db/b"] or objects["db/c"]), bool(listed("list_object_versions", ["CommonPrefixes"], Delimiter="/")))
    expect(None if current(key) else "NoSuchKey", error_of("get_object_tagging" if current(key) else "get_object", Key=key))
    for version in objects[key]:
        if version.body is not None:
            found = call("get_object", Key=key, VersionId=version.id, ChecksumMode="ENABLED")
            tags = {pair["Key"]: pair["Value"] for pair in call("get_object_tagging", Key=key, VersionId=version.id)["TagSet"]}
            expect(version, Version(found["Body"].read(), found["Metadata"], tags, {name: found[name] for name in HEADERS if name in found}, version.id))


ACTIONS = [put] * 3 + [delete] * 3 + [write_file] * 4 + [delete_version, set_versioning, disturb, rename_file] * 2 + [multipart, copy, tag, recreate_bucket]
call("create_bucket")
for step in range(steps):
    action, target = random.choice(ACTIONS), random.choice(KEYS)
    print(step, versioning, action.__name__, target, file=sys.stderr)
    if step == steps // 2:
        ask("restart")
    action(target)
    check(target)
