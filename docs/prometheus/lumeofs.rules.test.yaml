# For "promtool test rules": each alert fires when its time has passed and not before, and not for a neighbor that is just within the limit.
rule_files: [lumeofs.rules.yaml]
evaluation_interval: 30s
tests:
  - name: "LumeoFSNoLeader: the leader of another cluster does not count"
    interval: 30s
    input_series:
      - {series: 'lumeofs_raft_is_leader{cluster="a",node="m1"}', values: 0x60}
      - {series: 'lumeofs_raft_is_leader{cluster="b",node="m1"}', values: 1x60}
      - {series: 'lumeofs_raft_is_leader{cluster="b",node="m2"}', values: 0x60}
    alert_rule_test:
      - {eval_time: 30s, alertname: LumeoFSNoLeader, exp_alerts: []}
      - eval_time: 60s
        alertname: LumeoFSNoLeader
        exp_alerts:
          - exp_labels: {cluster: "a", severity: "critical"}
            exp_annotations:
              summary: "No master leads a"
              description: "Nothing can be changed or repaired. Start a majority of the masters, or fix the network between them."
  - name: "LumeoFSNoLeader: no master is left to say so"
    interval: 30s
    input_series:
      - {series: 'up{cluster="a",job="lumeofs-master",instance="h1:1"}', values: 0x60}
      - {series: 'up{cluster="b",job="lumeofs-master",instance="h2:1"}', values: 0x60}
      - {series: 'up{cluster="b",job="lumeofs-master",instance="h3:1"}', values: 1x60}
    alert_rule_test:
      - {eval_time: 30s, alertname: LumeoFSNoLeader, exp_alerts: []}
      - eval_time: 60s
        alertname: LumeoFSNoLeader
        exp_alerts:
          - exp_labels: {cluster: "a", severity: "critical"}
            exp_annotations:
              summary: "No master leads a"
              description: "Nothing can be changed or repaired. Start a majority of the masters, or fix the network between them."
  - name: "DataNodeDown"
    interval: 30s
    input_series:
      - {series: 'up{cluster="a",job="lumeofs-datanode",instance="h1:1"}', values: 0x60}
      - {series: 'up{cluster="a",job="lumeofs-datanode",instance="h2:1"}', values: 1x60}
      - {series: 'up{cluster="a",job="lumeofs-gateway",instance="h3:1"}', values: 0x60}
    alert_rule_test:
      - {eval_time: 90s, alertname: DataNodeDown, exp_alerts: []}
      - eval_time: 120s
        alertname: DataNodeDown
        exp_alerts:
          - exp_labels: {cluster: "a", job: "lumeofs-datanode", instance: "h1:1", severity: "warning"}
            exp_annotations:
              summary: "Datanode h1:1 is down"
              description: "Its replicas are rebuilt elsewhere if there is enough space. Start it, or remove it."
  - name: "DiskSpaceLow"
    interval: 30s
    input_series:
      - {series: 'lumeofs_disk_usage_percent{cluster="a",node="n1",disk="d"}', values: 91x60}
      - {series: 'lumeofs_disk_usage_percent{cluster="a",node="n2",disk="d"}', values: 90x60}
    alert_rule_test:
      - {eval_time: 270s, alertname: DiskSpaceLow, exp_alerts: []}
      - eval_time: 300s
        alertname: DiskSpaceLow
        exp_alerts:
          - exp_labels: {cluster: "a", node: "n1", disk: "d", severity: "warning"}
            exp_annotations:
              summary: "Disk d of n1 is more than 90 % full"
              description: "Delete snapshots, rebalance, or add a disk or a datanode."
  - name: "HighAPILatency"
    interval: 30s
    input_series:
      - {series: 'lumeofs_api_latency_ms{cluster="a",node="n1"}', values: 51x60}
      - {series: 'lumeofs_api_latency_ms{cluster="a",node="n2"}', values: 50x60}
    alert_rule_test:
      - {eval_time: 270s, alertname: HighAPILatency, exp_alerts: []}
      - eval_time: 300s
        alertname: HighAPILatency
        exp_alerts:
          - exp_labels: {cluster: "a", node: "n1", severity: "warning"}
            exp_annotations:
              summary: "Master n1 takes more than 50 ms to answer"
              description: "Check the disks of the masters and the network between them."
  - name: "MasterDown"
    interval: 30s
    input_series:
      - {series: 'up{cluster="a",job="lumeofs-master",instance="h1:1"}', values: 0x60}
      - {series: 'up{cluster="a",job="lumeofs-master",instance="h2:1"}', values: 1x60}
      - {series: 'up{cluster="a",job="lumeofs-datanode",instance="h3:1"}', values: 0x60}
    alert_rule_test:
      - {eval_time: 90s, alertname: MasterDown, exp_alerts: []}
      - eval_time: 120s
        alertname: MasterDown
        exp_alerts:
          - exp_labels: {cluster: "a", job: "lumeofs-master", instance: "h1:1", severity: "warning"}
            exp_annotations:
              summary: "Master h1:1 is down"
              description: "Start it or replace it before another fails."
  - name: "GatewayDown"
    interval: 30s
    input_series:
      - {series: 'up{cluster="a",job="lumeofs-gateway",instance="h1:1"}', values: 0x60}
      - {series: 'up{cluster="a",job="lumeofs-gateway",instance="h2:1"}', values: 1x60}
      - {series: 'up{cluster="a",job="lumeofs-datanode",instance="h3:1"}', values: 0x60}
    alert_rule_test:
      - {eval_time: 90s, alertname: GatewayDown, exp_alerts: []}
      - eval_time: 120s
        alertname: GatewayDown
        exp_alerts:
          - exp_labels: {cluster: "a", job: "lumeofs-gateway", instance: "h1:1", severity: "critical"}
            exp_annotations:
              summary: "Gateway h1:1 is down"
              description: "I/O to the volumes on its machine is blocked. Start it."
  - name: "LumeoFSSeveralLeaders"
    interval: 30s
    input_series:
      - {series: 'lumeofs_raft_is_leader{cluster="a",node="m1"}', values: 1x60}
      - {series: 'lumeofs_raft_is_leader{cluster="a",node="m2"}', values: 1x60}
      - {series: 'lumeofs_raft_is_leader{cluster="b",node="m1"}', values: 1x60}
    alert_rule_test:
      - {eval_time: 30s, alertname: LumeoFSSeveralLeaders, exp_alerts: []}
      - eval_time: 60s
        alertname: LumeoFSSeveralLeaders
        exp_alerts:
          - exp_labels: {cluster: "a", severity: "critical"}
            exp_annotations:
              summary: "Several masters of a claim to be the leader"
              description: "Only one can commit changes. Check for a partitioned master, or for two clusters with one label."
  - name: "FrequentElections"
    interval: 30s
    input_series:
      - {series: 'lumeofs_raft_term{cluster="a",node="m1"}', values: 1 2 3 4 5x60}
      - {series: 'lumeofs_raft_term{cluster="b",node="m1"}', values: 1 2 3 4x60}
    alert_rule_test:
      - {eval_time: 390s, alertname: FrequentElections, exp_alerts: []}
      - eval_time: 420s
        alertname: FrequentElections
        exp_alerts:
          - exp_labels: {cluster: "a", severity: "warning"}
            exp_annotations:
              summary: "The masters of a hold frequent elections"
              description: "Check their load and network, and raise election_timeout."
  - name: "HeartbeatsFailing"
    interval: 30s
    input_series:
      - {series: 'lumeofs_heartbeat_failure_ratio{cluster="a",node="n1"}', values: 0.06x60}
      - {series: 'lumeofs_heartbeat_failure_ratio{cluster="a",node="n2"}', values: 0.05x60}
    alert_rule_test:
      - {eval_time: 270s, alertname: HeartbeatsFailing, exp_alerts: []}
      - eval_time: 300s
        alertname: HeartbeatsFailing
        exp_alerts:
          - exp_labels: {cluster: "a", node: "n1", severity: "warning"}
            exp_annotations:
              summary: "n1 misses more than 5 % of heartbeats"
              description: "Check the network between the masters and the other nodes."
  - name: "FileMetadataHigh"
    interval: 30s
    input_series:
      - {series: 'lumeofs_file_metadata_ratio{cluster="a",node="n1"}', values: 0.81x60}
      - {series: 'lumeofs_file_metadata_ratio{cluster="b",node="n1"}', values: 0.8x60}
    alert_rule_test:
      - {eval_time: 270s, alertname: FileMetadataHigh, exp_alerts: []}
      - eval_time: 300s
        alertname: FileMetadataHigh
        exp_alerts:
          - exp_labels: {cluster: "a", severity: "warning"}
            exp_annotations:
              summary: "Metadata takes more than 80 % of the memory that the masters of a give it"
              description: "At 100 % new files are refused. Delete files or snapshots permanently, shorten the retention of versions and trash, or enlarge the heap."
  - name: "MetadataDiskLow"
    interval: 30s
    input_series:
      - {series: 'lumeofs_metadata_disk_free_bytes{cluster="a",node="n1"}', values: 199x60}
      - {series: 'lumeofs_metadata_disk_reserve_bytes{cluster="a",node="n1"}', values: 100x60}
      - {series: 'lumeofs_metadata_disk_free_bytes{cluster="a",node="n2"}', values: 200x60}
      - {series: 'lumeofs_metadata_disk_reserve_bytes{cluster="a",node="n2"}', values: 100x60}
    alert_rule_test:
      - {eval_time: 270s, alertname: MetadataDiskLow, exp_alerts: []}
      - eval_time: 300s
        alertname: MetadataDiskLow
        exp_alerts:
          - exp_labels: {cluster: "a", node: "n1", severity: "warning"}
            exp_annotations:
              summary: "The metadata disk of n1 is nearly full"
              description: "The leader refuses new files when only its reserve is free, and a master with a full disk exits. Free or add space."
  - name: "HighIOLatency"
    interval: 30s
    input_series:
      - {series: 'lumeofs_io_latency_ms{cluster="a",node="n1"}', values: 21x60}
      - {series: 'lumeofs_io_latency_ms{cluster="a",node="n2"}', values: 20x60}
    alert_rule_test:
      - {eval_time: 270s, alertname: HighIOLatency, exp_alerts: []}
      - eval_time: 300s
        alertname: HighIOLatency
        exp_alerts:
          - exp_labels: {cluster: "a", node: "n1", severity: "warning"}
            exp_annotations:
              summary: "Datanode n1 takes more than 20 ms for a request"
              description: "Check its disks and other processes that use them."
  - name: "LowThroughput: an idle or a busy datanode is not slow"
    interval: 30s
    input_series:
      - {series: 'lumeofs_io_latency_ms{cluster="a",node="n1"}', values: 6x60}
      - {series: 'lumeofs_read_throughput_mbps{cluster="a",node="n1"}', values: 99x60}
      - {series: 'lumeofs_write_throughput_mbps{cluster="a",node="n1"}', values: 49x60}
      - {series: 'lumeofs_io_latency_ms{cluster="a",node="idle"}', values: 0x60}
      - {series: 'lumeofs_read_throughput_mbps{cluster="a",node="idle"}', values: 0x60}
      - {series: 'lumeofs_write_throughput_mbps{cluster="a",node="idle"}', values: 0x60}
      - {series: 'lumeofs_io_latency_ms{cluster="a",node="reading"}', values: 6x60}
      - {series: 'lumeofs_read_throughput_mbps{cluster="a",node="reading"}', values: 100x60}
      - {series: 'lumeofs_write_throughput_mbps{cluster="a",node="reading"}', values: 0x60}
      - {series: 'lumeofs_io_latency_ms{cluster="a",node="writing"}', values: 6x60}
      - {series: 'lumeofs_read_throughput_mbps{cluster="a",node="writing"}', values: 0x60}
      - {series: 'lumeofs_write_throughput_mbps{cluster="a",node="writing"}', values: 50x60}
    alert_rule_test:
      - {eval_time: 1770s, alertname: LowThroughput, exp_alerts: []}
      - eval_time: 1800s
        alertname: LowThroughput
        exp_alerts:
          - exp_labels: {cluster: "a", node: "n1", severity: "info"}
            exp_annotations:
              summary: "Datanode n1 is slow under light load"
              description: "It reads less than 100 MB/s and writes less than 50, at more than 5 ms a request. Check its disks."
  - name: "DiskFailed"
    interval: 30s
    input_series:
      - {series: 'lumeofs_disk_failed{cluster="a",node="n1",disk="d"}', values: 1x60}
      - {series: 'lumeofs_disk_failed{cluster="a",node="n2",disk="d"}', values: 0x60}
    alert_rule_test:
      - {eval_time: 30s, alertname: DiskFailed, exp_alerts: []}
      - eval_time: 60s
        alertname: DiskFailed
        exp_alerts:
          - exp_labels: {cluster: "a", node: "n1", disk: "d", severity: "warning"}
            exp_annotations:
              summary: "Disk d of n1 has failed"
              description: "Its replicas are rebuilt elsewhere. Free space if its file system is full; otherwise replace it."
  - name: "NodeCertificateExpiring"
    interval: 30s
    input_series:
      - {series: 'lumeofs_certificate_remaining_seconds{cluster="a",node="n1"}', values: 5183999x60}
      - {series: 'lumeofs_certificate_remaining_seconds{cluster="a",node="n2"}', values: 5184000x60}
    alert_rule_test:
      - {eval_time: 870s, alertname: NodeCertificateExpiring, exp_alerts: []}
      - eval_time: 900s
        alertname: NodeCertificateExpiring
        exp_alerts:
          - exp_labels: {cluster: "a", node: "n1", severity: "warning"}
            exp_annotations:
              summary: "The certificate of n1 expires within 60 days"
              description: "The node's log shows why it is not renewed."
  - name: "SnapshotClockLow"
    interval: 30s
    input_series:
      - {series: 'lumeofs_disk_snapshot_ticks_left{cluster="a",node="n1",disk="d"}', values: 999999x60}
      - {series: 'lumeofs_disk_snapshot_ticks_left{cluster="a",node="n2",disk="d"}', values: 1000000x60}
    alert_rule_test:
      - {eval_time: 270s, alertname: SnapshotClockLow, exp_alerts: []}
      - eval_time: 300s
        alertname: SnapshotClockLow
        exp_alerts:
          - exp_labels: {cluster: "a", node: "n1", disk: "d", severity: "warning"}
            exp_annotations:
              summary: "Disk d of n1 is near the end of its snapshot clock"
              description: "At 0 it refuses the first write after a snapshot. Decommission the datanode, and let it join again with empty disks."
  - name: "ReplicasDamaged"
    interval: 30s
    input_series:
      - {series: 'lumeofs_damaged_chunks{cluster="a",node="n1"}', values: 1x60}
      - {series: 'lumeofs_damaged_chunks{cluster="a",node="n2"}', values: 0x60}
    alert_rule_test:
      - {eval_time: 870s, alertname: ReplicasDamaged, exp_alerts: []}
      - eval_time: 900s
        alertname: ReplicasDamaged
        exp_alerts:
          - exp_labels: {cluster: "a", node: "n1", severity: "warning"}
            exp_annotations:
              summary: "Damaged replicas on n1 are not being repaired"
              description: "lumeo cluster status shows the reason."
  - name: "ReplicasMissing"
    interval: 30s
    input_series:
      - {series: 'lumeofs_degraded_extents{cluster="a",node="m1"}', values: 1x60}
      - {series: 'lumeofs_degraded_extents{cluster="b",node="m1"}', values: 0x60}
    alert_rule_test:
      - {eval_time: 1770s, alertname: ReplicasMissing, exp_alerts: []}
      - eval_time: 1800s
        alertname: ReplicasMissing
        exp_alerts:
          - exp_labels: {cluster: "a", severity: "warning"}
            exp_annotations:
              summary: "Extents of a lack replicas"
              description: "lumeo cluster status shows why repair is blocked."
  - name: "DataUnavailable"
    interval: 30s
    input_series:
      - {series: 'lumeofs_unavailable_extents{cluster="a",node="m1"}', values: 1x60}
      - {series: 'lumeofs_unavailable_extents{cluster="b",node="m1"}', values: 0x60}
    alert_rule_test:
      - {eval_time: 30s, alertname: DataUnavailable, exp_alerts: []}
      - eval_time: 60s
        alertname: DataUnavailable
        exp_alerts:
          - exp_labels: {cluster: "a", severity: "critical"}
            exp_annotations:
              summary: "Extents of a have no replica that is up"
              description: "Start the datanodes that are down, or bring back their disks."
