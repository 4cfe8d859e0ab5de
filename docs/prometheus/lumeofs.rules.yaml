# Alert rules for the nodes of a cluster. They need the jobs and the label "cluster" of lumeofs.prometheus.yaml.
groups:
  - name: lumeofs
    interval: 30s
    rules:
      - alert: LumeoFSNoLeader
        expr: sum by (cluster) (lumeofs_raft_is_leader) == 0 or max by (cluster) (up{job="lumeofs-master"}) == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "No master leads {{ $labels.cluster }}"
          description: "Nothing can be changed or repaired. Start a majority of the masters, or fix the network between them."
      - alert: DataNodeDown
        expr: up{job="lumeofs-datanode"} == 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "Datanode {{ $labels.instance }} is down"
          description: "Its replicas are rebuilt elsewhere if there is enough space. Start it, or remove it."
      - alert: DiskSpaceLow
        expr: lumeofs_disk_usage_percent > 90
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Disk {{ $labels.disk }} of {{ $labels.node }} is more than 90 % full"
          description: "Delete snapshots, rebalance, or add a disk or a datanode."
      - alert: HighAPILatency
        expr: lumeofs_api_latency_ms > 50
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Master {{ $labels.node }} takes more than 50 ms to answer"
          description: "Check the disks of the masters and the network between them."
      - alert: MasterDown
        expr: up{job="lumeofs-master"} == 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "Master {{ $labels.instance }} is down"
          description: "Start it or replace it before another fails."
      - alert: GatewayDown
        expr: up{job="lumeofs-gateway"} == 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "Gateway {{ $labels.instance }} is down"
          description: "I/O to the volumes on its machine is blocked. Start it."
      - alert: LumeoFSSeveralLeaders
        expr: sum by (cluster) (lumeofs_raft_is_leader) > 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Several masters of {{ $labels.cluster }} claim to be the leader"
          description: "Only one can commit changes. Check for a partitioned master, or for two clusters with one label."
      - alert: FrequentElections
        expr: max by (cluster) (changes(lumeofs_raft_term[15m])) > 3
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The masters of {{ $labels.cluster }} hold frequent elections"
          description: "Check their load and network, and raise election_timeout."
      - alert: HeartbeatsFailing
        expr: lumeofs_heartbeat_failure_ratio > 0.05
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.node }} misses more than 5 % of heartbeats"
          description: "Check the network between the masters and the other nodes."
      - alert: FileMetadataHigh
        expr: max by (cluster) (lumeofs_file_metadata_ratio) > 0.8
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Metadata takes more than 80 % of the memory that the masters of {{ $labels.cluster }} give it"
          description: "At 100 % new files are refused. Delete files or snapshots permanently, shorten the retention of versions and trash, or enlarge the heap."
      - alert: MetadataDiskLow
        expr: lumeofs_metadata_disk_free_bytes < 2 * lumeofs_metadata_disk_reserve_bytes
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The metadata disk of {{ $labels.node }} is nearly full"
          description: "The leader refuses new files when only its reserve is free, and a master with a full disk exits. Free or add space."
      - alert: HighIOLatency
        expr: lumeofs_io_latency_ms > 20
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Datanode {{ $labels.node }} takes more than 20 ms for a request"
          description: "Check its disks and other processes that use them."
      - alert: LowThroughput
        expr: lumeofs_io_latency_ms > 5 and lumeofs_read_throughput_mbps < 100 and lumeofs_write_throughput_mbps < 50
        for: 30m
        labels:
          severity: info
        annotations:
          summary: "Datanode {{ $labels.node }} is slow under light load"
          description: "It reads less than 100 MB/s and writes less than 50, at more than 5 ms a request. Check its disks."
      - alert: DiskFailed
        expr: lumeofs_disk_failed == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "Disk {{ $labels.disk }} of {{ $labels.node }} has failed"
          description: "Its replicas are rebuilt elsewhere. Free space if its file system is full; otherwise replace it."
      - alert: NodeCertificateExpiring
        expr: lumeofs_certificate_remaining_seconds < 60 * 86400
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "The certificate of {{ $labels.node }} expires within 60 days"
          description: "The node's log shows why it is not renewed."
      - alert: SnapshotClockLow
        expr: lumeofs_disk_snapshot_ticks_left < 1000000
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Disk {{ $labels.disk }} of {{ $labels.node }} is near the end of its snapshot clock"
          description: "At 0 it refuses the first write after a snapshot. Decommission the datanode, and let it join again with empty disks."
      - alert: ReplicasDamaged
        expr: lumeofs_damaged_chunks > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Damaged replicas on {{ $labels.node }} are not being repaired"
          description: "lumeo cluster status shows the reason."
      - alert: ReplicasMissing
        expr: max by (cluster) (lumeofs_degraded_extents) > 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "Extents of {{ $labels.cluster }} lack replicas"
          description: "lumeo cluster status shows why repair is blocked."
      - alert: DataUnavailable
        expr: max by (cluster) (lumeofs_unavailable_extents) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Extents of {{ $labels.cluster }} have no replica that is up"
          description: "Start the datanodes that are down, or bring back their disks."
