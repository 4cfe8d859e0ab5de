# Alert rules for the metrics of a Lumeo agent, written from its own table of rules.
groups:
  - name: lumeo
    rules:
      - alert: SnapshotStoreFull
        expr: "lumeo_snapshot_cow_used_ratio >= 0.7"
        labels:
          severity: warning
          threshold: "0.7"
        annotations:
          summary: "Snapshot {{ $labels.vg }}/{{ $labels.lv }} on {{ $labels.host }} has used {{ $value | humanizePercentage }} of its store"
          description: "At 100 % the snapshot becomes invalid and its content is lost; the origin is not harmed."
          next_steps: "Extend it, or remove it if it is no longer needed.\nlumeo doctor --host {{ $labels.host }} # only looks"
      - alert: SnapshotStoreFull
        expr: "lumeo_snapshot_cow_used_ratio >= 0.8"
        labels:
          severity: warning
          threshold: "0.8"
        annotations:
          summary: "Snapshot {{ $labels.vg }}/{{ $labels.lv }} on {{ $labels.host }} has used {{ $value | humanizePercentage }} of its store"
          description: "At 100 % the snapshot becomes invalid and its content is lost; the origin is not harmed."
          next_steps: "Extend it, or remove it if it is no longer needed.\nlumeo doctor --host {{ $labels.host }} # only looks"
      - alert: SnapshotStoreFull
        expr: "lumeo_snapshot_cow_used_ratio >= 0.9"
        labels:
          severity: critical
          threshold: "0.9"
        annotations:
          summary: "Snapshot {{ $labels.vg }}/{{ $labels.lv }} on {{ $labels.host }} has used {{ $value | humanizePercentage }} of its store"
          description: "At 100 % the snapshot becomes invalid and its content is lost; the origin is not harmed."
          next_steps: "Extend it, or remove it if it is no longer needed.\nlumeo doctor --host {{ $labels.host }} # only looks"
      - alert: SnapshotStoreFullSoon
        expr: "lumeo_snapshot_cow_time_to_full_seconds{quantile=\"0.1\"} < 86400"
        for: 300s
        labels:
          severity: warning
          threshold: "86400"
        annotations:
          summary: "The store of snapshot {{ $labels.vg }}/{{ $labels.lv }} on {{ $labels.host }} may be full in {{ $value | humanizeDuration }}"
          description: "By its growth so far there is one chance in ten that it is full by then. The snapshot is lost then; its origin is not harmed."
          next_steps: "Extend it, or remove it if it is no longer needed.\nlumeo doctor --host {{ $labels.host }} # only looks"
      - alert: SnapshotStoreFillingFast
        expr: "lumeo_snapshot_cow_burn_time_to_full_seconds < 1800"
        labels:
          severity: critical
          threshold: "1800"
        annotations:
          summary: "The store of snapshot {{ $labels.vg }}/{{ $labels.lv }} on {{ $labels.host }} is full in {{ $value | humanizeDuration }} at the rate of the last minutes"
          description: "Something writes much faster than usual; when the store is full, the snapshot is lost."
          next_steps: "Extend it at once.\nlumeo doctor --host {{ $labels.host }} # only looks"
      - alert: SnapshotInvalid
        expr: "lumeo_snapshot_invalid >= 1"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "Snapshot {{ $labels.vg }}/{{ $labels.lv }} on {{ $labels.host }} is invalid"
          description: "Its store overflowed: what it held is lost and cannot be brought back. The origin is not harmed, but there is no way back to that moment."
          next_steps: "lvs -o+lv_snapshot_invalid,origin {{ $labels.vg }}/{{ $labels.lv }} # only looks\nTake a new snapshot with a larger store."
      - alert: SnapshotCleanUpFailed
        expr: "lumeo_cleanup_failed >= 1"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "Policy {{ $labels.policy }} could not remove its expired snapshots on {{ $labels.host }}"
          description: "Old snapshots go on holding space, and the pool fills sooner than foreseen."
          next_steps: "lvs -o+lv_active,lv_device_open,lv_tags # only looks\nA snapshot that is mounted or exported cannot be removed: unmount it, and the next run removes it."
      - alert: PoolDataFull
        expr: "lumeo_thin_pool_data_used_bytes / lumeo_thin_pool_data_size_bytes >= 0.8"
        labels:
          severity: warning
          threshold: "0.8"
        annotations:
          summary: "Data of pool {{ $labels.vg }}/{{ $labels.pool }} on {{ $labels.host }} is {{ $value | humanizePercentage }} full"
          description: "When it is full, writes to every volume of the pool wait and then fail, although the volumes look as if they had room."
          next_steps: "Extend the pool, trim its file systems, or remove snapshots you can spare.\nlumeo doctor --host {{ $labels.host }} # only looks"
      - alert: PoolDataFull
        expr: "lumeo_thin_pool_data_used_bytes / lumeo_thin_pool_data_size_bytes >= 0.85"
        labels:
          severity: warning
          threshold: "0.85"
        annotations:
          summary: "Data of pool {{ $labels.vg }}/{{ $labels.pool }} on {{ $labels.host }} is {{ $value | humanizePercentage }} full"
          description: "When it is full, writes to every volume of the pool wait and then fail, although the volumes look as if they had room."
          next_steps: "Extend the pool, trim its file systems, or remove snapshots you can spare.\nlumeo doctor --host {{ $labels.host }} # only looks"
      - alert: PoolDataFull
        expr: "lumeo_thin_pool_data_used_bytes / lumeo_thin_pool_data_size_bytes >= 0.9"
        labels:
          severity: critical
          threshold: "0.9"
        annotations:
          summary: "Data of pool {{ $labels.vg }}/{{ $labels.pool }} on {{ $labels.host }} is {{ $value | humanizePercentage }} full"
          description: "When it is full, writes to every volume of the pool wait and then fail, although the volumes look as if they had room."
          next_steps: "Extend the pool, trim its file systems, or remove snapshots you can spare.\nlumeo doctor --host {{ $labels.host }} # only looks"
      - alert: PoolMetadataFull
        expr: "lumeo_thin_pool_metadata_used_bytes / lumeo_thin_pool_metadata_size_bytes >= 0.7"
        labels:
          severity: warning
          threshold: "0.7"
        annotations:
          summary: "Metadata of pool {{ $labels.vg }}/{{ $labels.pool }} on {{ $labels.host }} is {{ $value | humanizePercentage }} full"
          description: "When it is full, the whole pool turns read-only and needs a repair, however much data space is free."
          next_steps: "lumeo doctor --host {{ $labels.host }} # only looks\nEach snapshot takes metadata as it departs from its origin: remove what you can spare."
      - alert: PoolMetadataFull
        expr: "lumeo_thin_pool_metadata_used_bytes / lumeo_thin_pool_metadata_size_bytes >= 0.85"
        labels:
          severity: critical
          threshold: "0.85"
        annotations:
          summary: "Metadata of pool {{ $labels.vg }}/{{ $labels.pool }} on {{ $labels.host }} is {{ $value | humanizePercentage }} full"
          description: "When it is full, the whole pool turns read-only and needs a repair, however much data space is free."
          next_steps: "lumeo doctor --host {{ $labels.host }} # only looks\nEach snapshot takes metadata as it departs from its origin: remove what you can spare."
      - alert: PoolMetadataFull
        expr: "lumeo_thin_pool_metadata_used_bytes / lumeo_thin_pool_metadata_size_bytes >= 0.9"
        labels:
          severity: critical
          threshold: "0.9"
        annotations:
          summary: "Metadata of pool {{ $labels.vg }}/{{ $labels.pool }} on {{ $labels.host }} is {{ $value | humanizePercentage }} full"
          description: "When it is full, the whole pool turns read-only and needs a repair, however much data space is free."
          next_steps: "lumeo doctor --host {{ $labels.host }} # only looks\nEach snapshot takes metadata as it departs from its origin: remove what you can spare."
      - alert: PoolMetadataTooSmall
        expr: "lumeo_thin_pool_metadata_size_bytes / lumeo_thin_pool_metadata_needed_bytes < 1"
        for: 300s
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "Metadata of pool {{ $labels.vg }}/{{ $labels.pool }} on {{ $labels.host }} suffice for only {{ $value | humanizePercentage }} of its data"
          description: "They are full before the data are, and then the whole pool turns read-only, however much data space is free."
          next_steps: "Extend the metadata.\nlumeo doctor --host {{ $labels.host }} # only looks"
      - alert: PoolNeedsCheck
        expr: "lumeo_thin_pool_state{state=\"needs_check\"} >= 1"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "Pool {{ $labels.vg }}/{{ $labels.pool }} on {{ $labels.host }} needs its metadata checked"
          description: "The kernel found an error in the pool's metadata and takes no changes of it until it has been checked; volumes may be read-only now or after the next activation."
          next_steps: "dmesg | grep -i thin # only looks\nlumeo doctor --host {{ $labels.host }} # only looks"
      - alert: PoolReadOnly
        expr: "lumeo_thin_pool_state{state=\"ro\"} >= 1"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "Pool {{ $labels.vg }}/{{ $labels.pool }} on {{ $labels.host }} is read-only"
          description: "Writes to every volume of the pool fail; most often its metadata is full or could not be written."
          next_steps: "dmesg | grep -i thin # only looks\nlvs -o+lv_health_status,metadata_percent {{ $labels.vg }}/{{ $labels.pool }} # only looks\nlumeo doctor --host {{ $labels.host }} # only looks"
      - alert: PoolOutOfData
        expr: "lumeo_thin_pool_state{state=\"out_of_data\"} >= 1"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "Pool {{ $labels.vg }}/{{ $labels.pool }} on {{ $labels.host }} has no free data space"
          description: "Writes that need new space wait, and fail after a minute unless the pool is extended; file systems on it may then turn read-only."
          next_steps: "Extend the pool, or remove snapshots you can spare.\nlumeo doctor --host {{ $labels.host }} # only looks"
      - alert: PoolFailed
        expr: "lumeo_thin_pool_state{state=\"failed\"} >= 1"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "Pool {{ $labels.vg }}/{{ $labels.pool }} on {{ $labels.host }} has failed"
          description: "No volume of the pool can be read or written."
          next_steps: "dmesg | grep -i thin # only looks\nlumeo doctor --host {{ $labels.host }} # only looks\nBefore a repair, copy the metadata: it is small, and a second repair may lose what the first kept."
      - alert: ExtensionFailed
        expr: "lumeo_extension_failed >= 1"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "{{ $labels.target }} on {{ $labels.host }} could not be extended"
          description: "It was to grow and did not, so that it goes on filling towards its end."
          next_steps: "vgs -o+vg_free # only looks\nlvs -a -o+lv_health_status,devices # only looks\nGive the group another device or extend by hand; the next attempt is made after the cool-down."
      - alert: GroupCannotExtend
        expr: "lumeo_vg_free_bytes / lumeo_vg_extension_step_bytes < 1"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "Volume group {{ $labels.vg }} on {{ $labels.host }} has free only {{ $value | humanizePercentage }} of what its next extension needs"
          description: "The next automatic extension in this group, which leaves the reserve alone, will be smaller than its step or fail, and its pool or snapshot will then fill."
          next_steps: "vgs {{ $labels.vg }} # only looks\nlumeo doctor --host {{ $labels.host }} # only looks"
      - alert: AutoextendMisconfigured
        expr: "lumeo_thin_pool_autoextend_misconfigured >= 1"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "Pool {{ $labels.vg }}/{{ $labels.pool }} on {{ $labels.host }} is to be extended by LVM, and LVM will not do it"
          description: "LVM extends a pool only if its profile tells it to and dmeventd monitors it: this one will fill to the end."
          next_steps: "lvs -o+lv_profile,seg_monitor {{ $labels.vg }}/{{ $labels.pool }} # only looks\nsystemctl status lvm2-monitor # only looks\nlumeo doctor --host {{ $labels.host }} # only looks"
      - alert: SelfExtensionBeyondLimit
        expr: "lumeo_thin_pool_extension_over_limit >= 1"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "LVM's next extension of pool {{ $labels.vg }}/{{ $labels.pool }} on {{ $labels.host }} passes the limits of its growth rule"
          description: "LVM knows neither a maximum nor a reserve: its next step makes the pool larger than its maximum, takes of the group's reserve, or finds no room in the group."
          next_steps: "lumeo grow explain --host {{ $labels.host }} # only looks\nGive the group another device, raise the maximum, or let Lumeo extend it within its limits with 'mode: managed'."
      - alert: PoolFullSoon
        expr: "lumeo_thin_pool_time_to_full_seconds{quantile=\"0.1\"} < 604800"
        for: 300s
        labels:
          severity: warning
          threshold: "604800"
        annotations:
          summary: "Pool {{ $labels.vg }}/{{ $labels.pool }} on {{ $labels.host }} may be full in {{ $value | humanizeDuration }} ({{ $labels.resource }})"
          description: "By its growth so far there is one chance in ten that it is full by then."
          next_steps: "lumeo forecast {{ $labels.vg }}/{{ $labels.pool }} --host {{ $labels.host }} # only looks\nPlan an extension, or remove what is no longer needed."
      - alert: PoolFillingFast
        expr: "lumeo_thin_pool_burn_time_to_full_seconds < 1800"
        labels:
          severity: critical
          threshold: "1800"
        annotations:
          summary: "Pool {{ $labels.vg }}/{{ $labels.pool }} on {{ $labels.host }} is full in {{ $value | humanizeDuration }} at the rate of the last minutes"
          description: "Something writes much faster than usual; when the pool is full, writes to all of its volumes fail."
          next_steps: "iostat -x 5 3 # only looks\nFind and stop the writer, or extend at once."
      - alert: FileSystemFull
        expr: "lumeo_filesystem_avail_bytes / lumeo_filesystem_size_bytes < 0.1"
        labels:
          severity: warning
          threshold: "0.1"
        annotations:
          summary: "File system {{ $labels.mountpoint }} on {{ $labels.host }} has only {{ $value | humanizePercentage }} left"
          description: "Programs that write there will fail, even if the volume group below has room."
          next_steps: "df -h {{ $labels.mountpoint }} # only looks\nlumeo doctor --host {{ $labels.host }} # only looks"
      - alert: FileSystemFull
        expr: "lumeo_filesystem_avail_bytes / lumeo_filesystem_size_bytes < 0.05"
        labels:
          severity: critical
          threshold: "0.05"
        annotations:
          summary: "File system {{ $labels.mountpoint }} on {{ $labels.host }} has only {{ $value | humanizePercentage }} left"
          description: "Programs that write there will fail, even if the volume group below has room."
          next_steps: "df -h {{ $labels.mountpoint }} # only looks\nlumeo doctor --host {{ $labels.host }} # only looks"
      - alert: FileSystemFullSoon
        expr: "lumeo_filesystem_time_to_full_seconds{quantile=\"0.1\"} < 604800"
        for: 300s
        labels:
          severity: warning
          threshold: "604800"
        annotations:
          summary: "File system {{ $labels.mountpoint }} on {{ $labels.host }} may be full in {{ $value | humanizeDuration }}"
          description: "By its growth so far there is one chance in ten that it is full by then."
          next_steps: "df -h {{ $labels.mountpoint }} # only looks\nPlan an extension, or remove what is no longer needed."
      - alert: FileSystemFillingFast
        expr: "lumeo_filesystem_burn_time_to_full_seconds < 1800"
        labels:
          severity: critical
          threshold: "1800"
        annotations:
          summary: "File system {{ $labels.mountpoint }} on {{ $labels.host }} is full in {{ $value | humanizeDuration }} at the rate of the last minutes"
          description: "Something writes much faster than usual; when it is full, programs that write there fail."
          next_steps: "lsof -w +D {{ $labels.mountpoint }} # only looks\nFind and stop the writer, or extend at once."
      - alert: PolicyMatchesNothing
        expr: "lumeo_policy_volumes < 1"
        for: 900s
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "Policy {{ $labels.policy }} selects no volume of any host"
          description: "It protects nothing: a name in it is wrong, or what it was for is gone or is called otherwise now."
          next_steps: "lumeo policy show {{ $labels.policy }} # only looks\nlvs -o+lv_tags # only looks\nCorrect the policy's volumes, or turn it off with 'enabled: false'."
      - alert: GrowthRuleMatchesNothing
        expr: "lumeo_growth_rule_objects < 1"
        for: 900s
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "Growth rule {{ $labels.rule }} lets nothing grow on any host"
          description: "What it was for fills to its end: a name in it is wrong, its file system is not mounted or is locked, or an earlier rule holds for it."
          next_steps: "lumeo grow explain # only looks\nlumeo host show # only looks"
      - alert: SnapshotsLeftBehind
        expr: "lumeo_snapshots_left_behind >= 1"
        for: 900s
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "Nobody deletes the {{ $value }} snapshots that policy {{ $labels.policy }} has left on {{ $labels.host }}"
          description: "Their policy is no longer in the configuration: they hold their space until somebody removes them."
          next_steps: "lumeo retention explain --host {{ $labels.host }} # only looks\nIf the policy goes on under another id, give it the old one: snapshots belong to it.\nIf they are not needed, prune them; a dry run shows what would go.\nlumeo snapshot prune {{ $labels.policy }} --host {{ $labels.host }} --dry-run # only looks"
      - alert: SnapshotRunFailed
        expr: "lumeo_policy_failed >= 1"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "Policy {{ $labels.policy }} on {{ $labels.host }} did not take all of its snapshots"
          description: "What changed since the run before is in no snapshot; the next run comes by the policy's schedule."
          next_steps: "lumeo audit list --actor policy:{{ $labels.policy }} # only looks\nMend what it names, then run the policy; a dry run shows whether it would work.\nlumeo policy run {{ $labels.policy }} --dry-run # only looks"
      - alert: PolicyOverdue
        expr: "lumeo_policy_overdue >= 1"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "Policy {{ $labels.policy }} on {{ $labels.host }} has not succeeded for more than one and a half of its periods"
          description: "The newest snapshot is older than was promised: a mishap now loses more work than it should."
          next_steps: "lvs -o+lv_time,lv_tags # only looks\nLook into the audit record for the reason of the last run."
      - alert: VerificationFailed
        expr: "lumeo_verification_failed >= 1"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "Snapshots of policy {{ $labels.policy }} on {{ $labels.host }} could not be proven readable"
          description: "The newest of them may be worthless, and the volume they were taken of may be damaged as well: do not count on them before one is proven again."
          next_steps: "lumeo audit list --actor policy:{{ $labels.policy }} --verb snapshot.verify # only looks\nPut a hold on the older snapshots, and verify them by hand."
      - alert: VerificationOld
        expr: "time() - lumeo_verify_last_success_timestamp_seconds >= 691200"
        labels:
          severity: warning
          threshold: "691200"
        annotations:
          summary: "No snapshot of policy {{ $labels.policy }} on {{ $labels.host }} has been verified for {{ $value | humanizeDuration }}"
          description: "Nobody knows whether its snapshots could be restored."
          next_steps: "Verify one by hand, and look into the audit record for why the last verification failed or did not run."
      - alert: CopyFailed
        expr: "lumeo_copy_failed >= 1"
        for: 900s
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "Snapshots of policy {{ $labels.policy }} on {{ $labels.host }} cannot be copied to {{ $labels.target }}"
          description: "What is newer than the last copy is lost if its host is. Copying is tried again at least every hour, and goes on from where it was."
          next_steps: "lumeo audit list --actor policy:{{ $labels.policy }} --verb snapshot.copy # only looks\nMend what it names; to try it at once, copy a snapshot by hand."
      - alert: CopyOld
        expr: "time() - lumeo_copied_up_to_timestamp_seconds >= 172800"
        labels:
          severity: warning
          threshold: "172800"
        annotations:
          summary: "The newest copies on {{ $labels.target }} of policy {{ $labels.policy }}'s snapshots on {{ $labels.host }} are {{ $value | humanizeDuration }} old"
          description: "If that host is lost, so is all that was written since."
          next_steps: "lumeo policy show {{ $labels.policy }} # only looks\nIf no snapshots were made, mend that first; else see why copying fails or takes so long.\nlumeo audit list --verb snapshot.copy # only looks"
      - alert: DeviceMissing
        expr: "lumeo_vg_missing_pvs >= 1"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "Volume group {{ $labels.vg }} on {{ $labels.host }} misses {{ $value }} of its devices"
          description: "Volumes on them are lost or without redundancy, and the group can hardly be changed."
          next_steps: "pvs -o+pv_missing,pv_uuid # only looks\nBring the device back (cable, multipath, power).\nlumeo doctor --host {{ $labels.host }} # only looks\nDo not take it out of the group before you know what lies there."
      - alert: HostDown
        expr: "lumeo_host_up < 1"
        for: 120s
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "Host {{ $labels.host }} does not answer"
          description: "Nothing on it is watched, snapshotted or extended; its other alerts stand as they were."
          next_steps: "lumeo host show --host {{ $labels.host }} # only looks"
      - alert: InventoryOld
        expr: "lumeo_inventory_age_seconds >= 900"
        labels:
          severity: warning
          threshold: "900"
        annotations:
          summary: "What is known of host {{ $labels.host }} is {{ $value | humanizeDuration }} old"
          description: "Alerts and forecasts of it speak of the past."
          next_steps: "lumeo host show --host {{ $labels.host }} # only looks\nA command that hangs there often waits for a dead device.\nps -eo state,pid,args | grep ^D # only looks"
      - alert: MetricAbsent
        expr: "absent(lumeo_host_up) >= 1"
        for: 300s
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "No host is being watched"
          description: "Nothing is measured, so that no other alert can come."
          next_steps: "systemctl status lumeo-agent # only looks\njournalctl -u lumeo-agent -n 50 # only looks"
      - alert: IopsDropped
        expr: "lumeo_volume_iops_drop_ratio >= 0.5"
        for: 300s
        labels:
          severity: warning
          threshold: "0.5"
        annotations:
          summary: "Volume {{ $labels.vg }}/{{ $labels.lv }} on {{ $labels.host }} does {{ $value | humanizePercentage }} fewer operations than usual at this time"
          description: "It is asked for work and gets less done than its baseline: a slow device, a rebuild, or too many snapshots."
          next_steps: "iostat -x 5 3 # only looks\nlvs -a -o+sync_percent,snap_percent,devices {{ $labels.vg }} # only looks"
      - alert: LatencyHigh
        expr: "lumeo_volume_latency_seconds >= 0.1"
        for: 300s
        labels:
          severity: warning
          threshold: "0.1"
        annotations:
          summary: "Operations on volume {{ $labels.vg }}/{{ $labels.lv }} on {{ $labels.host }} take {{ $value | humanizeDuration }}"
          description: "Whatever waits for this volume is slow."
          next_steps: "iostat -x 5 3 # only looks\ndmesg | tail -n 50 # only looks"
      - alert: PlanUnfinished
        expr: "lumeo_unfinished_plans >= 1"
        for: 900s
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "{{ $value }} changes on {{ $labels.host }} were begun and not ended"
          description: "A volume may be larger than its file system, or a step half done."
          next_steps: "Look into the audit record for the plan and its last step.\nThe agent finishes or undoes it when it can; it cannot while the host is busy or unreachable."
      - alert: RecordBroken
        expr: "lumeo_record_broken >= 1"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "The record of what was done is broken, or cannot be written"
          description: "Where it was changed, cut or put together anew, nobody can rely on it; while it cannot be written, nothing is changed on any host."
          next_steps: "lumeo audit verify # only looks\ndf -h /var/log/lumeo # only looks"
      - alert: ChannelFailing
        expr: "lumeo_alert_channel_failing >= 1"
        for: 300s
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "Channel {{ $labels.channel }} takes no messages"
          description: "Whoever listens there hears of no trouble."
          next_steps: "journalctl -u lumeo-agent -n 50 # only looks\nTest the channel once it is mended."
