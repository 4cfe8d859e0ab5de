# yaml-language-server: $schema=lumeo.schema.json
#
# Example Lumeo configuration that shows every section. Omitted keys use the defaults listed in
# lumeo.schema.json. `lumeo config check` reports all errors in a file.
#
# Files in the adjacent conf.d/ are read afterwards, in name order. Their lists are appended;
# defining any other value twice is an error.
#
# Sizes (512MiB, 10GiB, 1.5TiB), durations (30s, 5m, 1h30m, 7d) and percentages (80%) need a unit.
# Never write passwords here: a key ending in File names a file that only its owner can read, and
# env:NAME names an environment variable of the agent.

# The state directory: samples, forecasts and the configuration history.
state: /var/lib/lumeo

# Optional: store the state in PostgreSQL. The first start imports the existing SQLite file.
#database: postgresql://lumeo@db.example.com/lumeo
#databasePasswordFile: /etc/lumeo/database.password

# The hash-chained audit log. An anchor file on other storage receives the latest hash.
audit:
  file: /var/log/lumeo/audit.jsonl
  anchor: /mnt/other/lumeo.anchor
  rotateAt: 64MiB
  indexed: 400d                      # older records are searched in the files

# The storage systems to manage.
hosts:
  - name: this-host                  # the volume groups of this machine
    kind: lvm
  - name: db1                        # a remote machine, reached with your ssh_config
    kind: lvm
    ssh: lumeo@db1.example.com
    sudo: true                       # for a non-root user; sudo must allow env
    deadline: 2m
  - name: backup                     # as root; the hosts need no SSH access to each other
    kind: lvm
    ssh: root@backup.example.com
  - name: images                     # a Lumeo pool
    kind: pool
    directory: /srv/lumeo/images
  - name: fs                         # a cluster
    kind: lumeofs
    credentials: /etc/lumeofs/admin  # an administrator's certificate, and the masters' addresses

# Snapshot policies.
policies:
  - id: databases                    # marks the policy's snapshots; never change it
    title: The databases, each hour
    volumes:
      - host: db*
        pool: vg0
        name: pg-*
        tags: [production]
    except:
      - name: pg-scratch
    together: true                   # snapshot all volumes or none, between the same hooks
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
      limit: 200
    snapshot:
      kind: thin
    minimumFree:
      amount: 10%
      action: delete-oldest
    before:
      - command: [/usr/local/bin/pg-checkpoint, main]
        deadline: 20s
    after:                           # runs even after a failure
      - command: [/usr/local/bin/pg-resume, main]
    verification:
      schedule: 30 4 * * 0
      sentinels: [/PG_VERSION]
      maximumAge: 8d
    copies:                          # replicate incrementally to another host
      - to: backup
        pool: vg1/copies
        retention: {daily: 30, monthly: 24}
        comparison: {schedule: H 3 * * 0}  # read both sides in full every Sunday
        maximumAge: 2d               # alert if the newest copy is older
    pingFile: /etc/lumeo/databases.ping

  - id: homes                        # a thin volume
    volumes:
      - pool: vg0
        name: home
    schedule: "@daily"               # default retention: 7 daily, 4 weekly, 12 monthly

  - id: web                          # the disks of a virtual machine
    volumes:
      - host: images
        name: web-*
    schedule: "@daily"
    domain:                          # frozen through its guest agent while the snapshots are taken
      name: web
      uri: qemu:///system
      deadline: 30s

  - id: root                         # not a thin volume, so each snapshot has a store that can overflow
    volumes:
      - host: this-host
        pool: vg0
        name: root
    schedule: H 1 * * *              # at a fixed, hashed minute after 01:00
    retention:
      daily: 0
      weekly: 0
      monthly: 0
      last: 1                        # keep few, since each one slows writes
      minKeep: 1
    snapshot:
      kind: classic
      store: 20%                     # at first; it grows as it fills
      storeMaximum: 50%
      perOrigin: 2                   # the most that retention may keep (default: 7)
      onOriginGrowth: keep           # or delete, if a growth rule must be able to extend the volume

# Auto-extend rules. The first rule that matches an object applies.
growth:
  - name: thin-pools
    pool: vg0/thin                   # or just thin, to match in any volume group
    threshold: 80%
    step: 20%
    maximum: 2TiB
    reserve: 20GiB                   # stays free in the volume group
    leadTime: 3d                     # extend early if forecast to be full within this time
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
  - name: snapshot-stores            # LVM auto-extends these, if lvm.conf enables that
    store: "*/*-snap*"
    mode: delegate
    threshold: 70%

# How long expired snapshots can be restored with 'lumeo trash restore'.
trash:
  thin: 1d
  classic: 10m                       # slows writes to its origin until purged

# Finds and repairs bit rot in Lumeo pools, and finds it in LVM pools that have backups.
scrub:
  enabled: true
  schedule: H H * * H
  zone: UTC
  readLimit: 100MiB                  # per second

# Scheduled trims, which return blocks freed by file systems to their pools.
trim:
  - name: weekly
    volumes:
      - pool: thin
    schedule: 0 3 * * 6
    zone: Europe/Berlin
    jitter: 30m

# Poll intervals and performance thresholds.
monitors:
  pollInterval: 15s
  maxPollInterval: 1m
  iopsDrop: 50%
  latency: 100ms
  limits:
    - volumes:
        - host: db1
          name: pg-*
      latency: 20ms

# Alert rules, routing and silences.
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

# Notification channels.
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

# Scheduled reports. They are sent to their channels and saved in the state directory.
reports:
  - name: weekly
    schedule: 0 7 * * 1
    zone: Europe/Berlin
    format: html
    content: [problems, sizes, growth, forecasts, actions]
    hosts: ["*"]
    channels: [team]

# A Prometheus endpoint without a token, http://127.0.0.1:9846/metrics, for every local user.
metrics:
  port: 9846

# The console and API of `lumeo up --config`, which also exports the pool `images` over NBD.
server:
  listen: 0.0.0.0:9000
  names: [storage.example.com]
  proxies: [192.0.2.80]              # trusted reverse proxies
  trustAdministrators: false         # they cannot add hooks or paths through the API
  tls:
    certificate: /etc/lumeo/server.crt
    key: /etc/lumeo/server.key
  # OpenID Connect login. Users must be in one of these groups.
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
