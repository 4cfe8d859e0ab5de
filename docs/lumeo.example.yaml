# yaml-language-server: $schema=lumeo.schema.json
#
# What lumeo's agent is told. This file shows every section; what is not said has the default that
# lumeo.schema.json names. `lumeo config check` says what is wrong with a file, all of it at once.
#
# Files in conf.d/ beside this one are read after it, by name: their lists are added to these, and
# the same key in two files is a mistake.
#
# Sizes carry their unit (512MiB, 10GiB, 1.5TiB), durations too (30s, 5m, 1h30m, 7d), shares their
# percent sign. Passwords are never written here: xFile names a file that only its owner can read,
# env:NAME a variable of the agent's environment.

# Where operations remember: samples, forecasts, the history of this file.
state: /var/lib/lumeo

# In PostgreSQL instead of a file in that directory, if you have one. The first start takes the file along.
#database: postgresql://lumeo@db.example.com/lumeo
#databasePasswordFile: /etc/lumeo/database.password

# What was done, as a chain of hashes. An anchor on other storage is told where the record ends.
audit:
  file: /var/log/lumeo/audit.jsonl
  anchor: /mnt/other/lumeo.anchor
  rotateAt: 64MiB
  indexed: 400d                      # older records are found too, in the files

# The storage to be looked after.
hosts:
  - name: this-host                  # the volume groups of this machine
    kind: lvm
  - name: db1                        # those of a machine that your ssh reaches, with your ssh_config
    kind: lvm
    ssh: lumeo@db1.example.com
    sudo: true                       # that user is not root; its sudo has to allow env
    deadline: 2m
  - name: backup                     # root there; ssh between the two is not needed
    kind: lvm
    ssh: root@backup.example.com
  - name: images                     # a pool of Lumeo's own
    kind: pool
    directory: /srv/lumeo/images
  - name: fs                         # a cluster
    kind: lumeofs
    credentials: /etc/lumeofs/admin  # an administrator's certificate, and the masters' addresses

# Snapshots.
policies:
  - id: databases                    # its snapshots belong to this id: never change it
    title: The databases, each hour
    volumes:
      - host: db*
        pool: vg0
        name: pg-*
        tags: [production]
    except:
      - name: pg-scratch
    together: true                   # all of them or none, between the same hooks
    schedule: 15 * * * *             # minute hour day month weekday
    zone: Europe/Berlin
    jitter: 2m
    catchUp: 30m
    retention:
      hourly: 24
      daily: 7
      weekly: 4
      monthly: 12
      minKeep: 3
      ceiling: 200
    snapshot:
      kind: thin
    minimumFree:
      amount: 10%
      action: delete-oldest
    before:
      - command: [/usr/local/bin/pg-checkpoint, main]
        deadline: 20s
    after:                           # always, whatever happened
      - command: [/usr/local/bin/pg-resume, main]
    verification:
      schedule: 30 4 * * 0
      sentinels: [/PG_VERSION]
      maximumAge: 8d
    copies:                          # on another host too; only what differs is carried
      - to: backup
        pool: vg1/copies
        retention: {daily: 30, monthly: 24}
        comparison: {schedule: H 3 * * 0}  # read both sides in full every Sunday
        maximumAge: 2d               # when the newest is older, it is said
    pingFile: /etc/lumeo/databases.ping

  - id: homes
    volumes:
      - pool: vg0
        name: home
    schedule: "@daily"               # 7 daily, 4 weekly, 12 monthly, unless told otherwise

  - id: root                         # no thin volume: each snapshot has a store that can overflow
    volumes:
      - host: this-host
        pool: vg0
        name: root
    schedule: H 1 * * *              # some minute after one, always the same
    retention:
      daily: 0
      weekly: 0
      monthly: 0
      last: 1                        # each costs every write, so there are few
      minKeep: 1
    snapshot:
      kind: classic
      store: 20%
      storeMaximum: 50%
      perOrigin: 2

# What grows before it is full. The first rule that matches an object holds for it.
growth:
  - name: thin-pools
    pool: vg0/thin                   # or thin: one of that name in whatever group
    threshold: 80%
    step: 20%
    maximum: 2TiB
    reserve: 20GiB                   # stays free in the volume group
    leadTime: 3d                     # or earlier, when the forecast says so
    coolDown: 10m
    spareDevices: [/dev/disk/by-id/scsi-spare-1]
    metadata:
      threshold: 70%
      step: 25%
      maximum: 15GiB
  - name: homes
    host: this-host
    volume: vg0/home
    mountPoint: /home
    fileSystem: grow
    threshold: 85%
    step: 10GiB
    maximum: 500GiB
  - name: snapshot-stores            # LVM extends these by itself; Lumeo looks whether it does
    store: "*/*-snap*"
    mode: delegate
    threshold: 70%

# How long what a policy no longer keeps can be taken back, with 'lumeo trash restore'.
trash:
  thin: 1d
  classic: 10m                       # costs every write to its origin until it is gone

# When the blocks that file systems have freed return to their pools.
trim:
  - name: weekly
    volumes:
      - pool: thin
    schedule: 0 3 * * 6
    zone: Europe/Berlin
    jitter: 30m

# How closely things are watched.
monitors:
  pollInterval: 15s
  slowestPoll: 1m
  iopsDrop: 50%
  latency: 100ms
  limits:
    - volumes:
        - host: db1
          name: pg-*
      latency: 20ms

# What is worth telling.
alerts:
  channels: [team, on-call]
  repeat: 4h
  rules:
    pool-data-full:
      warning: 75%
      critical: 85%
    pool-full-soon:
      warning: 14d
    snapshot-invalid:
      channels: [on-call]
    host-down:
      for: 5m
  silences:
    - host: db1
      object: vg0/pg-*
      rule: iops-*
      from: 2026-12-24T18:00:00Z
      until: 2026-12-27T06:00:00Z
      author: anna
      reason: Nobody works then

# Whom to tell.
channels:
  - name: team
    kind: smtp
    server: mail.example.com
    security: starttls
    user: lumeo
    passwordFile: /etc/lumeo/smtp.password
    from: lumeo@example.com
    to: [storage@example.com]
  - name: on-call
    kind: webhook
    urlFile: /etc/lumeo/on-call.url
    secretFile: /etc/lumeo/on-call.secret
    template: ntfy
  - name: prometheus
    kind: alertmanager
    url: https://alertmanager.example.com
    token: env:ALERTMANAGER_TOKEN
  - name: pager
    kind: command
    command: [/usr/local/bin/page, storage]
    deadline: 20s

# Reports are kept with the state, and sent.
reports:
  - name: weekly
    schedule: 0 7 * * 1
    zone: Europe/Berlin
    format: html
    content: [attention, sizes, growth, forecasts, actions]
    hosts: ["*"]
    channels: [team]

# Where Prometheus fetches what is measured: http://127.0.0.1:9846/metrics, on this machine only.
metrics:
  port: 9846

# Where `lumeo serve` has the console and the API. It serves the pool `images` over NBD itself.
server:
  listen: 0.0.0.0:9000
  names: [storage.example.com]
  proxies: [192.0.2.80]              # a reverse proxy, if others come by one
  tls:
    certificate: /etc/lumeo/server.crt
    key: /etc/lumeo/server.key
  # People can log in by an OpenID provider as well; who is in none of these groups cannot.
  oidc:
    name: Example
    issuer: https://login.example.com/realms/staff
    client: lumeo
    secretFile: /etc/lumeo/oidc.secret
    roles:
      claim: groups
      administrator: [storage-admins]
      operator: [storage]
      viewer: [staff]
  pool:
    directory: /srv/lumeo/images
    nbd: unix
