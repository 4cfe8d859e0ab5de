# Every rule fires when it should and not before: promtool test rules lumeo.rules.test.yaml
rule_files:
  - lumeo.rules.yaml
evaluation_interval: 1m
tests:
  - name: a host that is well raises nothing
    interval: 1m
    input_series:
      - {series: 'lumeo_host_up{host="db1"}', values: '1x20'}
      - {series: 'lumeo_snapshot_cow_used_ratio{host="db1",vg="vg0",lv="s"}', values: '0.69x20'}
      - {series: 'lumeo_snapshot_invalid{host="db1",vg="vg0",lv="s"}', values: '0x20'}
      - {series: 'lumeo_thin_pool_data_allocated_bytes{host="db1",vg="vg0",pool="p"}', values: '79x20'}
      - {series: 'lumeo_thin_pool_data_capacity_bytes{host="db1",vg="vg0",pool="p"}', values: '100x20'}
      - {series: 'lumeo_vg_free_bytes{host="db1",vg="vg0"}', values: '10x20'}
      - {series: 'lumeo_vg_extension_step_bytes{host="db1",vg="vg0"}', values: '10x20'}
      - {series: 'lumeo_thin_pool_time_to_full_seconds{host="db1",vg="vg0",pool="p",resource="data",quantile="0.1"}', values: '700000x20'}
    alert_rule_test:
      - {eval_time: 15m, alertname: SnapshotFull}
      - {eval_time: 15m, alertname: SnapshotInvalid}
      - {eval_time: 15m, alertname: PoolDataFull}
      - {eval_time: 15m, alertname: GroupCannotExtend}
      - {eval_time: 15m, alertname: PoolFullSoon}
      - {eval_time: 15m, alertname: HostDown}
      - {eval_time: 15m, alertname: MetricAbsent}
  - name: fullness, by its steps
    interval: 1m
    input_series:
      - {series: 'lumeo_host_up{host="db1"}', values: '1x20'}
      - {series: 'lumeo_snapshot_cow_used_ratio{host="db1",vg="vg0",lv="s"}', values: '0.7x5 0.8x5 0.9x5'}
      - {series: 'lumeo_thin_pool_data_allocated_bytes{host="db1",vg="vg0",pool="p"}', values: '85x20'}
      - {series: 'lumeo_thin_pool_data_capacity_bytes{host="db1",vg="vg0",pool="p"}', values: '100x20'}
      - {series: 'lumeo_thin_pool_metadata_used_bytes{host="db1",vg="vg0",pool="p"}', values: '86x20'}
      - {series: 'lumeo_thin_pool_metadata_capacity_bytes{host="db1",vg="vg0",pool="p"}', values: '100x20'}
      - {series: 'lumeo_thin_pool_disk_used_ratio{host="db1",vg="",pool="p"}', values: '0.92x20'}
      - {series: 'lumeo_filesystem_avail_bytes{host="db1",vg="vg0",lv="l",mountpoint="/srv"}', values: '4x20'}
      - {series: 'lumeo_filesystem_size_bytes{host="db1",vg="vg0",lv="l",mountpoint="/srv"}', values: '100x20'}
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 1m
        exp_samples:
          - {labels: '{alertname="SnapshotFull",severity="warning"}', value: 1}
          - {labels: '{alertname="PoolDataFull",severity="warning"}', value: 2}
          - {labels: '{alertname="PoolDiskFull",severity="warning"}', value: 1}
          - {labels: '{alertname="PoolMetadataFull",severity="warning"}', value: 1}
          - {labels: '{alertname="PoolMetadataFull",severity="critical"}', value: 1}
          - {labels: '{alertname="FileSystemFull",severity="warning"}', value: 1}
          - {labels: '{alertname="FileSystemFull",severity="critical"}', value: 1}
      - expr: count(ALERTS{alertname="SnapshotFull",alertstate="firing"})
        eval_time: 8m
        exp_samples: [{value: 2}]
      - expr: count(ALERTS{alertname="SnapshotFull",alertstate="firing",severity="critical"})
        eval_time: 15m
        exp_samples: [{value: 1}]
  - name: what is so or is not
    interval: 1m
    input_series:
      - {series: 'lumeo_host_up{host="db1"}', values: '1x30'}
      - {series: 'lumeo_host_up{host="db2"}', values: '0x30'}
      - {series: 'lumeo_snapshot_invalid{host="db1",vg="vg0",lv="s"}', values: '1x30'}
      - {series: 'lumeo_cleanup_failed{host="db1",policy="n"}', values: '1x30'}
      - {series: 'lumeo_thin_pool_state{host="db1",vg="vg0",pool="a",state="needs_check"}', values: '1x30'}
      - {series: 'lumeo_thin_pool_state{host="db1",vg="vg0",pool="b",state="ro"}', values: '1x30'}
      - {series: 'lumeo_thin_pool_state{host="db1",vg="vg0",pool="c",state="out_of_data"}', values: '1x30'}
      - {series: 'lumeo_thin_pool_state{host="db1",vg="vg0",pool="d",state="failed"}', values: '1x30'}
      - {series: 'lumeo_thin_pool_state{host="db1",vg="vg0",pool="e",state="rw"}', values: '1x30'}
      - {series: 'lumeo_extension_failed{host="db1",target="vg0/p"}', values: '1x30'}
      - {series: 'lumeo_vg_free_bytes{host="db1",vg="vg0"}', values: '9x30'}
      - {series: 'lumeo_vg_extension_step_bytes{host="db1",vg="vg0"}', values: '10x30'}
      - {series: 'lumeo_thin_pool_autoextend_misconfigured{host="db1",vg="vg0",pool="p"}', values: '1x30'}
      - {series: 'lumeo_thin_pool_extension_over_limit{host="db1",vg="vg0",pool="p"}', values: '1x30'}
      - {series: 'lumeo_policy_volumes{policy="m"}', values: '0x30'}
      - {series: 'lumeo_growth_rule_objects{rule="g"}', values: '0x30'}
      - {series: 'lumeo_snapshots_left_behind{host="db1",policy="o"}', values: '3x30'}
      - {series: 'lumeo_thin_pool_metadata_size_bytes{host="db1",vg="vg0",pool="p"}', values: '99x30'}
      - {series: 'lumeo_thin_pool_metadata_needed_bytes{host="db1",vg="vg0",pool="p"}', values: '100x30'}
      - {series: 'lumeo_policy_failed{host="db1",policy="n"}', values: '1x30'}
      - {series: 'lumeo_verification_failed{host="db1",policy="n"}', values: '1x30'}
      - {series: 'lumeo_policy_overdue{host="db1",policy="n"}', values: '1x30'}
      - {series: 'lumeo_copy_failed{host="db1",policy="n",target="b"}', values: '1x30'}
      - {series: 'lumeo_backup_failed{host="db1",policy="n",target="b"}', values: '1x30'}
      - {series: 'lumeo_backup_other_writer{host="db1",policy="n",target="b"}', values: '1x30'}
      - {series: 'lumeo_backup_verification_failed{host="db1",policy="n",target="b"}', values: '1x30'}
      - {series: 'lumeo_backup_holds_pool_used_ratio{host="db1",policy="n",target="b"}', values: '0.8x30'}
      - {series: 'lumeo_backed_up_to_timestamp_seconds{host="db1",policy="n",target="b"}', values: '-172800x30'}
      - {series: 'lumeo_vg_missing_pvs{host="db1",vg="vg0"}', values: '1x30'}
      - {series: 'lumeo_inventory_age_seconds{host="db1"}', values: '900x30'}
      - {series: 'lumeo_volume_iops_drop_ratio{host="db1",vg="vg0",lv="l"}', values: '0.5x30'}
      - {series: 'lumeo_volume_latency_seconds{host="db1",vg="vg0",lv="l"}', values: '0.1x30'}
      - {series: 'lumeo_unfinished_plans{host="db1"}', values: '1x30'}
      - {series: 'lumeo_audit_log_broken', values: '1x30'}
      - {series: 'lumeo_alert_channel_failing{channel="mail"}', values: '1x30'}
      - {series: 'lumeo_thin_pool_time_to_full_seconds{host="db1",vg="vg0",pool="p",resource="data",quantile="0.1"}', values: '600000x30'}
      - {series: 'lumeo_thin_pool_time_to_full_seconds{host="db1",vg="vg0",pool="p",resource="data",quantile="0.5"}', values: '600000x30'}
      - {series: 'lumeo_thin_pool_burn_time_to_full_seconds{host="db1",vg="vg0",pool="p"}', values: '1799x30'}
      - {series: 'lumeo_filesystem_time_to_full_seconds{host="db1",vg="vg0",lv="l",mountpoint="/srv",quantile="0.1"}', values: '600000x30'}
      - {series: 'lumeo_filesystem_burn_time_to_full_seconds{host="db1",vg="vg0",lv="l",mountpoint="/srv"}', values: '1799x30'}
      - {series: 'lumeo_snapshot_cow_time_to_full_seconds{host="db1",vg="vg0",lv="s",quantile="0.1"}', values: '86000x30'}
      - {series: 'lumeo_snapshot_cow_time_to_full_seconds{host="db1",vg="vg0",lv="t",quantile="0.1"}', values: '87000x30'}
      - {series: 'lumeo_snapshot_cow_burn_time_to_full_seconds{host="db1",vg="vg0",lv="s"}', values: '1799x30'}
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="SnapshotInvalid",severity="critical"}', value: 1}
          - {labels: '{alertname="SnapshotCleanUpFailed",severity="warning"}', value: 1}
          - {labels: '{alertname="PoolNeedsCheck",severity="critical"}', value: 1}
          - {labels: '{alertname="PoolReadOnly",severity="critical"}', value: 1}
          - {labels: '{alertname="PoolOutOfSpace",severity="critical"}', value: 1}
          - {labels: '{alertname="PoolFailed",severity="critical"}', value: 1}
          - {labels: '{alertname="ExtensionFailed",severity="critical"}', value: 1}
          - {labels: '{alertname="GroupCannotExtend",severity="warning"}', value: 1}
          - {labels: '{alertname="PoolNotMonitored",severity="warning"}', value: 1}
          - {labels: '{alertname="AutoExtendBeyondLimit",severity="warning"}', value: 1}
          - {labels: '{alertname="PolicyMatchesNothing",severity="warning"}', value: 1}
          - {labels: '{alertname="PoolMetadataFillsFirst",severity="warning"}', value: 1}
          - {labels: '{alertname="GrowthRuleMatchesNothing",severity="warning"}', value: 1}
          - {labels: '{alertname="SnapshotsLeftBehind",severity="warning"}', value: 1}
          - {labels: '{alertname="SnapshotRunFailed",severity="warning"}', value: 1}
          - {labels: '{alertname="VerificationFailed",severity="critical"}', value: 1}
          - {labels: '{alertname="PolicyOverdue",severity="warning"}', value: 1}
          - {labels: '{alertname="CopyFailed",severity="warning"}', value: 1}
          - {labels: '{alertname="BackupFailed",severity="warning"}', value: 1}
          - {labels: '{alertname="BackupOtherWriter",severity="warning"}', value: 1}
          - {labels: '{alertname="BackupVerificationFailed",severity="critical"}', value: 1}
          - {labels: '{alertname="BackupHoldsFillPool",severity="warning"}', value: 1}
          - {labels: '{alertname="BackupOld",severity="warning"}', value: 1}
          - {labels: '{alertname="DeviceMissing",severity="critical"}', value: 1}
          - {labels: '{alertname="HostDown",severity="critical"}', value: 1}
          - {labels: '{alertname="InventoryOld",severity="warning"}', value: 1}
          - {labels: '{alertname="IopsDropped",severity="warning"}', value: 1}
          - {labels: '{alertname="LatencyHigh",severity="warning"}', value: 1}
          - {labels: '{alertname="PlanUnfinished",severity="warning"}', value: 1}
          - {labels: '{alertname="AuditLogBroken",severity="critical"}', value: 1}
          - {labels: '{alertname="ChannelFailing",severity="warning"}', value: 1}
          - {labels: '{alertname="PoolFullSoon",severity="warning"}', value: 1}
          - {labels: '{alertname="PoolFillingFast",severity="critical"}', value: 1}
          - {labels: '{alertname="FileSystemFullSoon",severity="warning"}', value: 1}
          - {labels: '{alertname="FileSystemFillingFast",severity="critical"}', value: 1}
          - {labels: '{alertname="SnapshotStoreFullSoon",severity="warning"}', value: 1}
          - {labels: '{alertname="SnapshotStoreFillingFast",severity="critical"}', value: 1}
      - expr: count(ALERTS{alertname="LatencyHigh",alertstate="firing"}) or vector(0)
        eval_time: 4m
        exp_samples: [{value: 0}]
  - name: nobody looks, and eight days passed since a verification, two since a copy, before the clock began at 0
    interval: 1m
    input_series:
      - {series: 'lumeo_verify_last_success_timestamp_seconds{host="db1",policy="n"}', values: '-690600x20'}
      - {series: 'lumeo_copied_up_to_timestamp_seconds{host="db1",policy="n",target="b"}', values: '-172200x20'}
    alert_rule_test:
      - {eval_time: 4m, alertname: MetricAbsent}
      - eval_time: 6m
        alertname: MetricAbsent
        exp_alerts:
          - exp_labels: {severity: critical, threshold: "1"}
            exp_annotations:
              summary: No system is being monitored
              description: No metrics are collected, so no other alert can fire.
              next_steps: "systemctl status lumeo-agent # read-only\njournalctl -u lumeo-agent -n 50 # read-only"
      - {eval_time: 9m, alertname: VerificationOld}
      - eval_time: 10m
        alertname: VerificationOld
        exp_alerts:
          - exp_labels: {severity: warning, threshold: "691200", host: db1, policy: n}
            exp_annotations:
              summary: No snapshot of policy n on db1 has been verified for 8d 0h 0m 0s
              description: It is unknown whether the policy's snapshots can be restored.
              next_steps: Verify a snapshot manually, and check the audit log for why the last verification failed or did not run.
      - {eval_time: 9m, alertname: CopyOld}
      - eval_time: 10m
        alertname: CopyOld
        exp_alerts:
          - exp_labels: {severity: warning, threshold: "172800", host: db1, policy: n, target: b}
            exp_annotations:
              summary: The newest snapshots that policy n copied from db1 to b are 2d 0h 0m 0s old
              description: The target has data only up to the last copied snapshot. If the host fails, all data written since then is lost.
              next_steps: "lumeo policy show 'n' # read-only\nIf no snapshots were created, fix the snapshot policy first; otherwise check why replication fails or is slow.\nlumeo audit list --verb snapshot.copy # read-only"
