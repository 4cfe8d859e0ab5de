# Alert rules for the metrics of a Lumeo agent, written from its own table of rules.
groups:
  - name: lumeo
    rules:
      - alert: PoolFailed
        expr: "lumeo_thin_pool_state{state=\"failed\"} >= 1"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "Pool {{ $labels.vg }}/{{ $labels.pool }} on {{ $labels.host }} has failed"
          description: "No volume of the pool can be read or written."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks\nBefore a repair, copy the metadata: it is small, and a second repair may lose what the first kept."
      - alert: PoolReadOnly
        expr: "lumeo_thin_pool_state{state=\"ro\"} >= 1"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "Pool {{ $labels.vg }}/{{ $labels.pool }} on {{ $labels.host }} is read-only"
          description: "Writes to every volume of the pool fail; most often its metadata is full or could not be written."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: PoolOutOfSpace
        expr: "lumeo_thin_pool_state{state=\"out_of_data\"} >= 1"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "Pool {{ $labels.vg }}/{{ $labels.pool }} on {{ $labels.host }} has no free data space"
          description: "Writes that need new space wait, and fail after a time-out unless the pool is extended; file systems on it may then turn read-only."
          next_steps: "Extend the pool, or remove snapshots you can spare.\nlumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: PoolNeedsCheck
        expr: "lumeo_thin_pool_state{state=\"needs_check\"} >= 1"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "Pool {{ $labels.vg }}/{{ $labels.pool }} on {{ $labels.host }} needs its metadata checked"
          description: "The kernel found an error in the pool's metadata and takes no changes of it until it has been checked; volumes may be read-only now or after the next activation."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: TransactionIdMismatch
        expr: "lumeo_problem{code=\"transaction-id-mismatch\"} >= 1"
        for: "120s"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "LVM's metadata and a pool's own are of different moments: {{ $labels.object }} on {{ $labels.host }}"
          description: "LVM will refuse every change of the pool and, once it is inactive, to start it again; most often a vgcfgrestore did this. Keep it active and copy the data off first."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: DeviceMissing
        expr: "lumeo_vg_missing_pvs >= 1"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "Volume group {{ $labels.vg }} on {{ $labels.host }} misses {{ $value }} of its devices"
          description: "Volumes on them are lost or without redundancy, and the group can hardly be changed."
          next_steps: "pvs -o+pv_missing,pv_uuid # only looks; run it on host {{ $labels.host }}\nBring the device back (cable, multipath, power). If a label was overwritten, see \"A group's metadata is lost\" in the troubleshooting guide.\nlumeo doctor --host '{{ $labels.host }}' # only looks\nDo not take it out of the group before you know what lies there."
      - alert: DeviceDuplicate
        expr: "lumeo_problem{code=\"device-duplicate\"} >= 1"
        for: "120s"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "Two devices say that they are the same physical volume: {{ $labels.object }} on {{ $labels.host }}"
          description: "LVM changes nothing in their group, and may choose the other one at the next start."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: DeviceShrunk
        expr: "lumeo_problem{code=\"device-shrunk\"} >= 1"
        for: "120s"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "A device is smaller than its physical volume: {{ $labels.object }} on {{ $labels.host }}"
          description: "What lies beyond its end cannot be read, and volumes that reach there do not start."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: DeviceMismatch
        expr: "lumeo_problem{code=\"device-mismatch\"} >= 1"
        for: "120s"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "An active volume runs on another device than the one LVM finds: {{ $labels.object }} on {{ $labels.host }}"
          description: "After its next activation it shows what is on the other device, which may be old."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: DeviceOrphaned
        expr: "lumeo_problem{code=\"device-orphaned\"} >= 1"
        for: "120s"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "A device belongs to a group whose metadata are not found: {{ $labels.object }} on {{ $labels.host }}"
          description: "It looks free and is not: its volumes cannot be reached."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: DeviceOffline
        expr: "lumeo_problem{code=\"device-offline\"} >= 1"
        for: "120s"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "A device below a group is offline, blocked or suspended: {{ $labels.object }} on {{ $labels.host }}"
          description: "What has no other copy or path waits or fails."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: DeviceReadOnly
        expr: "lumeo_problem{code=\"device-read-only\"} >= 1"
        for: "120s"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "A device below a group takes no writes: {{ $labels.object }} on {{ $labels.host }}"
          description: "Its volumes cannot be started for writing, and its group cannot be changed."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: DeviceFileDeleted
        expr: "lumeo_problem{code=\"device-file-deleted\"} >= 1"
        for: "120s"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "The file of a loop device below a group was deleted: {{ $labels.object }} on {{ $labels.host }}"
          description: "All that is on it is lost when the loop device is detached or the host stops."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: GroupMetadataDamaged
        expr: "lumeo_problem{code=\"group-metadata-damaged\"} >= 1"
        for: "120s"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "A device's copy of LVM's metadata cannot be read: {{ $labels.object }} on {{ $labels.host }}"
          description: "The disk fails, or something else writes to it. With the last good copy its group is lost."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: VolumeFailed
        expr: "lumeo_problem{code=\"volume-failed\"} >= 1"
        for: "120s"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "A volume has failed: {{ $labels.object }} on {{ $labels.host }}"
          description: "What it holds cannot be read in full, or writes to it fail."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: MergeFailed
        expr: "lumeo_problem{code=\"merge-failed\"} >= 1"
        for: "120s"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "A snapshot could not be merged into its origin: {{ $labels.object }} on {{ $labels.host }}"
          description: "The origin may be half of one moment and half of another: restore it from elsewhere."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: SnapshotInvalid
        expr: "lumeo_snapshot_invalid >= 1"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "Snapshot {{ $labels.vg }}/{{ $labels.lv }} on {{ $labels.host }} is invalid"
          description: "Its store overflowed: what it held is lost and cannot be brought back. The origin is not harmed, but there is no way back to that moment."
          next_steps: "lvs -o+lv_snapshot_invalid,origin {{ $labels.vg }}/{{ $labels.lv }} # only looks; run it on host {{ $labels.host }}\nTake a new snapshot with a larger store."
      - alert: PoolMetadataFull
        expr: "lumeo_thin_pool_metadata_used_bytes / lumeo_thin_pool_metadata_size_bytes >= 0.7"
        labels:
          severity: warning
          threshold: "0.7"
        annotations:
          summary: "Metadata of pool {{ $labels.vg }}/{{ $labels.pool }} on {{ $labels.host }} is {{ $value | humanizePercentage }} full"
          description: "When it is full, the whole pool turns read-only and needs a repair, however much data space is free."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks\nEach snapshot takes metadata as it departs from its origin: remove what you can spare."
      - alert: PoolMetadataFull
        expr: "lumeo_thin_pool_metadata_used_bytes / lumeo_thin_pool_metadata_size_bytes >= 0.85"
        labels:
          severity: critical
          threshold: "0.85"
        annotations:
          summary: "Metadata of pool {{ $labels.vg }}/{{ $labels.pool }} on {{ $labels.host }} is {{ $value | humanizePercentage }} full"
          description: "When it is full, the whole pool turns read-only and needs a repair, however much data space is free."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks\nEach snapshot takes metadata as it departs from its origin: remove what you can spare."
      - alert: PoolMetadataFull
        expr: "lumeo_thin_pool_metadata_used_bytes / lumeo_thin_pool_metadata_size_bytes >= 0.9"
        labels:
          severity: critical
          threshold: "0.9"
        annotations:
          summary: "Metadata of pool {{ $labels.vg }}/{{ $labels.pool }} on {{ $labels.host }} is {{ $value | humanizePercentage }} full"
          description: "When it is full, the whole pool turns read-only and needs a repair, however much data space is free."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks\nEach snapshot takes metadata as it departs from its origin: remove what you can spare."
      - alert: PoolDataFull
        expr: "lumeo_thin_pool_data_used_bytes / lumeo_thin_pool_data_size_bytes >= 0.8"
        labels:
          severity: warning
          threshold: "0.8"
        annotations:
          summary: "Data of pool {{ $labels.vg }}/{{ $labels.pool }} on {{ $labels.host }} is {{ $value | humanizePercentage }} full"
          description: "When it is full, writes to every volume of the pool wait and then fail, although the volumes look as if they had room."
          next_steps: "Extend the pool, trim its file systems, or remove snapshots you can spare.\nlumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: PoolDataFull
        expr: "lumeo_thin_pool_data_used_bytes / lumeo_thin_pool_data_size_bytes >= 0.85"
        labels:
          severity: warning
          threshold: "0.85"
        annotations:
          summary: "Data of pool {{ $labels.vg }}/{{ $labels.pool }} on {{ $labels.host }} is {{ $value | humanizePercentage }} full"
          description: "When it is full, writes to every volume of the pool wait and then fail, although the volumes look as if they had room."
          next_steps: "Extend the pool, trim its file systems, or remove snapshots you can spare.\nlumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: PoolDataFull
        expr: "lumeo_thin_pool_data_used_bytes / lumeo_thin_pool_data_size_bytes >= 0.9"
        labels:
          severity: critical
          threshold: "0.9"
        annotations:
          summary: "Data of pool {{ $labels.vg }}/{{ $labels.pool }} on {{ $labels.host }} is {{ $value | humanizePercentage }} full"
          description: "When it is full, writes to every volume of the pool wait and then fail, although the volumes look as if they had room."
          next_steps: "Extend the pool, trim its file systems, or remove snapshots you can spare.\nlumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: SnapshotFull
        expr: "lumeo_snapshot_cow_used_ratio >= 0.7"
        labels:
          severity: warning
          threshold: "0.7"
        annotations:
          summary: "Snapshot {{ $labels.vg }}/{{ $labels.lv }} on {{ $labels.host }} has used {{ $value | humanizePercentage }} of its store"
          description: "At 100 % the snapshot becomes invalid and its content is lost; the origin is not harmed."
          next_steps: "Extend it, or remove it if it is no longer needed.\nlumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: SnapshotFull
        expr: "lumeo_snapshot_cow_used_ratio >= 0.8"
        labels:
          severity: warning
          threshold: "0.8"
        annotations:
          summary: "Snapshot {{ $labels.vg }}/{{ $labels.lv }} on {{ $labels.host }} has used {{ $value | humanizePercentage }} of its store"
          description: "At 100 % the snapshot becomes invalid and its content is lost; the origin is not harmed."
          next_steps: "Extend it, or remove it if it is no longer needed.\nlumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: SnapshotFull
        expr: "lumeo_snapshot_cow_used_ratio >= 0.9"
        labels:
          severity: critical
          threshold: "0.9"
        annotations:
          summary: "Snapshot {{ $labels.vg }}/{{ $labels.lv }} on {{ $labels.host }} has used {{ $value | humanizePercentage }} of its store"
          description: "At 100 % the snapshot becomes invalid and its content is lost; the origin is not harmed."
          next_steps: "Extend it, or remove it if it is no longer needed.\nlumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: FileSystemFull
        expr: "lumeo_filesystem_avail_bytes / lumeo_filesystem_size_bytes < 0.1"
        labels:
          severity: warning
          threshold: "0.1"
        annotations:
          summary: "File system {{ $labels.mountpoint }} on {{ $labels.host }} has only {{ $value | humanizePercentage }} left"
          description: "Programs that write there will fail, even if the pool below has room."
          next_steps: "df -h {{ $labels.mountpoint }} # only looks; run it on host {{ $labels.host }}\nlumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: FileSystemFull
        expr: "lumeo_filesystem_avail_bytes / lumeo_filesystem_size_bytes < 0.05"
        labels:
          severity: critical
          threshold: "0.05"
        annotations:
          summary: "File system {{ $labels.mountpoint }} on {{ $labels.host }} has only {{ $value | humanizePercentage }} left"
          description: "Programs that write there will fail, even if the pool below has room."
          next_steps: "df -h {{ $labels.mountpoint }} # only looks; run it on host {{ $labels.host }}\nlumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: VolumeSuspended
        expr: "lumeo_problem{code=\"volume-suspended\"} >= 1"
        for: "120s"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "A volume is suspended: {{ $labels.object }} on {{ $labels.host }}"
          description: "Every write to it waits, and LVM's commands behind it."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: VolumeDegraded
        expr: "lumeo_problem{code=\"volume-degraded\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "A copy of a mirrored volume is gone, or lags: {{ $labels.object }} on {{ $labels.host }}"
          description: "The next failure takes all that is on it."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: ArrayDegraded
        expr: "lumeo_problem{code=\"array-degraded\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "An MD RAID below a group lacks a disk: {{ $labels.object }} on {{ $labels.host }}"
          description: "The next failure may take all that is on it, and LVM sees nothing until then."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: PathFailed
        expr: "lumeo_problem{code=\"path-failed\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "A multipath device below a group has lost a path: {{ $labels.object }} on {{ $labels.host }}"
          description: "When the last one fails, all I/O to it waits or fails."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: DeviceReturned
        expr: "lumeo_problem{code=\"device-returned\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "A device is back, and its group was changed without it: {{ $labels.object }} on {{ $labels.host }}"
          description: "LVM goes on treating it as missing, or it holds old metadata and perhaps the only copy of volumes that were removed with it."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: GroupMetadataStale
        expr: "lumeo_problem{code=\"group-metadata-stale\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "A device's copy of LVM's metadata, or its header, is old: {{ $labels.object }} on {{ $labels.host }}"
          description: "If the device was put back to an earlier state, its data are as old."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: GroupNameDuplicate
        expr: "lumeo_problem{code=\"group-name-duplicate\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "Several groups have one name: {{ $labels.object }} on {{ $labels.host }}"
          description: "Neither is changed by that name, and the wrong one may be activated at the next start."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: DevicesFileStale
        expr: "lumeo_problem{code=\"devices-file-stale\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "LVM's devices file lists a device that is not found: {{ $labels.object }} on {{ $labels.host }}"
          description: "If the disk has only got another id, as in a cloned machine, LVM no longer sees its group."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: MonitorNotRunning
        expr: "lumeo_problem{code=\"monitor-not-running\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "LVM is to extend things and dmeventd does not run, or is told of nothing: {{ $labels.host }}"
          description: "Nothing that is activated from now on is extended, whatever the thresholds say."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: PoolNotWatched
        expr: "lumeo_thin_pool_autoextend_misconfigured >= 1"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "Pool {{ $labels.vg }}/{{ $labels.pool }} on {{ $labels.host }} is to be extended by LVM, and LVM will not do it"
          description: "LVM extends a pool only if its profile tells it to and dmeventd monitors it: this one will fill to the end."
          next_steps: "lvs -o+lv_profile,seg_monitor {{ $labels.vg }}/{{ $labels.pool }} # only looks; run it on host {{ $labels.host }}\nsystemctl status lvm2-monitor # only looks; run it on host {{ $labels.host }}\nlumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: PoolNotExtended
        expr: "lumeo_problem{code=\"pool-not-extended\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "A pool is over its threshold and was not extended: {{ $labels.object }} on {{ $labels.host }}"
          description: "The extension has failed or dmeventd does not see the pool; it will fill."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: GroupCannotExtend
        expr: "lumeo_vg_free_bytes / lumeo_vg_extension_step_bytes < 1"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "Volume group {{ $labels.vg }} on {{ $labels.host }} has free only {{ $value | humanizePercentage }} of what its next extension needs"
          description: "The next automatic extension in this group, which leaves the reserve alone, will be smaller than its step or fail, and its pool or snapshot will then fill."
          next_steps: "vgs {{ $labels.vg }} # only looks; run it on host {{ $labels.host }}\nlumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: PoolOverProvisioned
        expr: "lumeo_problem{code=\"pool-over-provisioned\"} >= 1"
        for: "120s"
        labels:
          severity: info
          threshold: "1"
        annotations:
          summary: "A pool has promised more than it has: {{ $labels.object }} on {{ $labels.host }}"
          description: "Unless somebody extends it in time, it is full before its volumes are."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: PoolOverProvisioned
        expr: "lumeo_problem{code=\"pool-over-provisioned\"} >= 2"
        for: "120s"
        labels:
          severity: warning
          threshold: "2"
        annotations:
          summary: "A pool has promised more than it has: {{ $labels.object }} on {{ $labels.host }}"
          description: "Unless somebody extends it in time, it is full before its volumes are."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: PoolMetadataFillsFirst
        expr: "lumeo_thin_pool_metadata_size_bytes / lumeo_thin_pool_metadata_needed_bytes < 1"
        for: "300s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "Metadata of pool {{ $labels.vg }}/{{ $labels.pool }} on {{ $labels.host }} suffice for only {{ $value | humanizePercentage }} of its data"
          description: "They are full before the data are, and then the whole pool turns read-only, however much data space is free."
          next_steps: "Extend the metadata.\nlumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: NoMetadataSpare
        expr: "lumeo_problem{code=\"no-metadata-spare\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "A group has no place to repair a pool's metadata into: {{ $labels.object }} on {{ $labels.host }}"
          description: "When the metadata must be repaired, a group that is full has nowhere to put them."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: SnapshotsRefused
        expr: "lumeo_problem{code=\"snapshots-refused\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "LVM would refuse the next thin snapshot: {{ $labels.object }} on {{ $labels.host }}"
          description: "The next snapshot, by hand or by a policy, fails."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: SnapshotNotExtended
        expr: "lumeo_problem{code=\"snapshot-not-extended\"} >= 1"
        for: "120s"
        labels:
          severity: info
          threshold: "1"
        annotations:
          summary: "Nothing extends a classic snapshot's store: {{ $labels.object }} on {{ $labels.host }}"
          description: "It is lost once more of its origin has changed than its store holds."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: FileSystemBehind
        expr: "lumeo_problem{code=\"file-system-behind\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "A volume is larger than its file system: {{ $labels.object }} on {{ $labels.host }}"
          description: "The volume was extended and what lies on it was not: the difference is of no use."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: ExtensionBlocked
        expr: "lumeo_problem{code=\"extension-blocked\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "A volume fills and cannot be extended, as it has classic snapshots: {{ $labels.object }} on {{ $labels.host }}"
          description: "When it must grow, the snapshots have to go first, or what uses it has to stop."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: MergeWaiting
        expr: "lumeo_problem{code=\"merge-waiting\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "A merge waits for its origin to be closed: {{ $labels.object }} on {{ $labels.host }}"
          description: "Until it is, the origin goes on with what it has, and what is written to it now is thrown away when the merge takes effect: at the next activation that finds it closed."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: MoveUnfinished
        expr: "lumeo_problem{code=\"move-unfinished\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "A move of data is going on, or was cut: {{ $labels.object }} on {{ $labels.host }}"
          description: "If no pvmove runs now, one was cut short, and the volumes that it moves are locked."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: ClassicSnapshotOfThin
        expr: "lumeo_problem{code=\"classic-snapshot-of-thin\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "A thin volume has a classic snapshot: {{ $labels.object }} on {{ $labels.host }}"
          description: "It copies what is overwritten and can overflow, where a thin one would do neither; a size given to lvcreate made it so."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: TooManyClassicSnapshots
        expr: "lumeo_problem{code=\"too-many-classic-snapshots\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "A volume has many classic snapshots: {{ $labels.object }} on {{ $labels.host }}"
          description: "Each write to a new place is copied for each of them."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: SnapshotOld
        expr: "lumeo_problem{code=\"snapshot-old\"} >= 1"
        for: "120s"
        labels:
          severity: info
          threshold: "1"
        annotations:
          summary: "A snapshot is old, and nobody holds it: {{ $labels.object }} on {{ $labels.host }}"
          description: "It keeps every block that its origin has changed since; a classic one also slows each write to its origin."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: SnapshotOld
        expr: "lumeo_problem{code=\"snapshot-old\"} >= 2"
        for: "120s"
        labels:
          severity: warning
          threshold: "2"
        annotations:
          summary: "A snapshot is old, and nobody holds it: {{ $labels.object }} on {{ $labels.host }}"
          description: "It keeps every block that its origin has changed since; a classic one also slows each write to its origin."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: SnapshotFromTheFuture
        expr: "lumeo_problem{code=\"snapshot-from-the-future\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "A snapshot is dated in the future: {{ $labels.object }} on {{ $labels.host }}"
          description: "The clock was wrong then or is now; retention leaves such a snapshot alone."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: AmbiguousAtBoot
        expr: "lumeo_problem{code=\"ambiguous-at-boot\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "A volume and its snapshot or clone look alike at boot: {{ $labels.object }} on {{ $labels.host }}"
          description: "The host may mount that one in its place, with the data of an earlier time."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: ActivationSkipped
        expr: "lumeo_problem{code=\"activation-skipped\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "A volume will not be there after the next start: {{ $labels.object }} on {{ $labels.host }}"
          description: "It is not there after the next start, and activating it by LVM says success and does nothing."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: SignaturesAmbiguous
        expr: "lumeo_problem{code=\"signatures-ambiguous\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "A volume bears the signatures of several file systems: {{ $labels.object }} on {{ $labels.host }}"
          description: "What is mounted or grown there is a guess; neither mount nor Lumeo takes it."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: MountedReadOnly
        expr: "lumeo_problem{code=\"mounted-read-only\"} >= 1"
        for: "120s"
        labels:
          severity: info
          threshold: "1"
        annotations:
          summary: "A volume that could be written is mounted read-only: {{ $labels.object }} on {{ $labels.host }}"
          description: "If nobody wanted that, the file system met an error and turned itself off: see the kernel's log, unmount and check it."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: GroupFull
        expr: "lumeo_problem{code=\"group-full\"} >= 1"
        for: "120s"
        labels:
          severity: info
          threshold: "1"
        annotations:
          summary: "A group has no extent free: {{ $labels.object }} on {{ $labels.host }}"
          description: "Nothing in it can be extended, and no classic snapshot made; thin pools and snapshots in it then fill."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: GroupFull
        expr: "lumeo_problem{code=\"group-full\"} >= 2"
        for: "120s"
        labels:
          severity: warning
          threshold: "2"
        annotations:
          summary: "A group has no extent free: {{ $labels.object }} on {{ $labels.host }}"
          description: "Nothing in it can be extended, and no classic snapshot made; thin pools and snapshots in it then fill."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: GroupMetadataFull
        expr: "lumeo_problem{code=\"group-metadata-full\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "LVM's own record of a group fills its place: {{ $labels.object }} on {{ $labels.host }}"
          description: "Each volume and snapshot takes some of it; when it is full, every change is refused."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: GroupNameTooLong
        expr: "lumeo_problem{code=\"group-name-too-long\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "A group's name leaves no room for the names of snapshots: {{ $labels.object }} on {{ $labels.host }}"
          description: "No policy can take a snapshot in it."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: BackupsOff
        expr: "lumeo_problem{code=\"backups-off\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "LVM keeps no backups of its metadata: {{ $labels.host }}"
          description: "When the labels of a group's devices are overwritten, nothing says where its volumes were."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: BackupOutdated
        expr: "lumeo_problem{code=\"backup-outdated\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "The backup of a group's metadata is older than the group: {{ $labels.object }} on {{ $labels.host }}"
          description: "What was made since cannot be found again if the labels of its devices are overwritten. LVM renews it by itself, unless that directory is full or cannot be written."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: ArchiveCrowded
        expr: "lumeo_problem{code=\"archive-crowded\"} >= 1"
        for: "120s"
        labels:
          severity: info
          threshold: "1"
        annotations:
          summary: "LVM's archive of old metadata has thousands of files: {{ $labels.object }} on {{ $labels.host }}"
          description: "LVM adds two with each change and reads all their names; its retain_min and retain_days keep at least so many, never at most."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: GroupNotUsable
        expr: "lumeo_problem{code=\"group-not-usable\"} >= 1"
        for: "120s"
        labels:
          severity: info
          threshold: "1"
        annotations:
          summary: "A group is exported, or another host's: {{ $labels.object }} on {{ $labels.host }}"
          description: "Nothing in it is used or looked after here."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: DeviceGrown
        expr: "lumeo_problem{code=\"device-grown\"} >= 1"
        for: "120s"
        labels:
          severity: info
          threshold: "1"
        annotations:
          summary: "A device is larger than LVM knows: {{ $labels.object }} on {{ $labels.host }}"
          description: "The device was made larger, and its group does not know."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: DeviceNotAllocatable
        expr: "lumeo_problem{code=\"device-not-allocatable\"} >= 1"
        for: "120s"
        labels:
          severity: info
          threshold: "1"
        annotations:
          summary: "A group counts free space that it may not use: {{ $labels.object }} on {{ $labels.host }}"
          description: "The group has less to give than it says."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: DiscardsIgnored
        expr: "lumeo_problem{code=\"discards-ignored\"} >= 1"
        for: "120s"
        labels:
          severity: info
          threshold: "1"
        annotations:
          summary: "What file systems free never comes back to their pool: {{ $labels.object }} on {{ $labels.host }}"
          description: "What file systems on it free never comes back, so that it only ever fills; to change that it must be inactive."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: MetadataSnapshotHeld
        expr: "lumeo_problem{code=\"metadata-snapshot-held\"} >= 1"
        for: "120s"
        labels:
          severity: info
          threshold: "1"
        annotations:
          summary: "Somebody has reserved a metadata snapshot and not given it back: {{ $labels.object }} on {{ $labels.host }}"
          description: "Metadata blocks that are replaced stay in use until it is released. If no thin_delta or thin_ls runs now, one was cut short."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: PoolInactive
        expr: "lumeo_problem{code=\"pool-inactive\"} >= 1"
        for: "120s"
        labels:
          severity: info
          threshold: "1"
        annotations:
          summary: "A pool is inactive: {{ $labels.object }} on {{ $labels.host }}"
          description: "How full it is cannot be seen, and whether it would start neither."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: TrashExpired
        expr: "lumeo_problem{code=\"trash-expired\"} >= 1"
        for: "120s"
        labels:
          severity: info
          threshold: "1"
        annotations:
          summary: "A volume is in the trash past its time: {{ $labels.object }} on {{ $labels.host }}"
          description: "It holds its space until it is purged."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: InspectionLeft
        expr: "lumeo_problem{code=\"inspection-left\"} >= 1"
        for: "120s"
        labels:
          severity: info
          threshold: "1"
        annotations:
          summary: "The clone of an inspection was left behind: {{ $labels.object }} on {{ $labels.host }}"
          description: "If none runs now, one was cut short: it holds blocks of its snapshot."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: RepairCopyKept
        expr: "lumeo_problem{code=\"repair-copy-kept\"} >= 1"
        for: "120s"
        labels:
          severity: info
          threshold: "1"
        annotations:
          summary: "The metadata of before a repair are still there: {{ $labels.object }} on {{ $labels.host }}"
          description: "It is the only way back. Keep it until everything on the pool has been checked."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: ToolWarning
        expr: "lumeo_problem{code=\"tool-warning\"} >= 1"
        for: "120s"
        labels:
          severity: info
          threshold: "1"
        annotations:
          summary: "A tool of the host complains: {{ $labels.host }}"
          description: "One of the host's own tools says so."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: ToolWarning
        expr: "lumeo_problem{code=\"tool-warning\"} >= 2"
        for: "120s"
        labels:
          severity: warning
          threshold: "2"
        annotations:
          summary: "A tool of the host complains: {{ $labels.host }}"
          description: "One of the host's own tools says so."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: NoMajority
        expr: "lumeo_problem{code=\"no-majority\"} >= 1"
        for: "120s"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "The masters of a cluster have no majority: {{ $labels.host }}"
          description: "Nothing can be changed or repaired, and a volume stops as soon as it needs a decision."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: MastersRolledBack
        expr: "lumeo_problem{code=\"masters-rolled-back\"} >= 1"
        for: "120s"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "The masters of a cluster were rolled back: {{ $labels.host }}"
          description: "The cluster serves nothing and deletes nothing until the masters are restored."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: DataUnavailable
        expr: "lumeo_problem{code=\"data-unavailable\"} >= 1"
        for: "120s"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "Data has no current replica that is up: {{ $labels.object }} on {{ $labels.host }}"
          description: "It can be neither read nor written until one of its datanodes is back."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: NodeDown
        expr: "lumeo_problem{code=\"node-down\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "A node of a cluster is down: {{ $labels.object }} on {{ $labels.host }}"
          description: "The others do its work, and the cluster survives one failure less."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: DiskFailed
        expr: "lumeo_problem{code=\"disk-failed\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "A disk of a datanode has failed: {{ $labels.object }} on {{ $labels.host }}"
          description: "Its space is gone, and its replicas are made again on other disks."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: ReplicasMissing
        expr: "lumeo_problem{code=\"replicas-missing\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "Data lacks replicas, and repair cannot go on: {{ $labels.object }} on {{ $labels.host }}"
          description: "The next failure may take the last replica."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: ReplicaDamaged
        expr: "lumeo_problem{code=\"replica-damaged\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "A replica fails its checksums and is not mended yet: {{ $labels.object }} on {{ $labels.host }}"
          description: "Damaged blocks are never returned, and are lost if no other replica has them."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: ReplicasCrowded
        expr: "lumeo_problem{code=\"replicas-crowded\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "Replicas share a zone or a host: {{ $labels.object }} on {{ $labels.host }}"
          description: "The failure of that zone or host takes two of them at once."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: ZonesTooFew
        expr: "lumeo_problem{code=\"zones-too-few\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "A cluster has too few zones for a rule of erasure coding: {{ $labels.object }} on {{ $labels.host }}"
          description: "If one zone fails, coded files cannot be read until it is back."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: CodingStalled
        expr: "lumeo_problem{code=\"coding-stalled\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "Files cannot be erasure-coded: {{ $labels.object }} on {{ $labels.host }}"
          description: "They stay replicated, and take more space than their rule is meant to."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: RestoreUnfinished
        expr: "lumeo_problem{code=\"restore-unfinished\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "A restore has left something to decide: {{ $labels.object }} on {{ $labels.host }}"
          description: "Data that may be newer than the backup is kept, and nobody can use it or its space."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: WalAsync
        expr: "lumeo_problem{code=\"wal-async\"} >= 1"
        for: "120s"
        labels:
          severity: info
          threshold: "1"
        annotations:
          summary: "Flushes do not wait for the disks of a datanode: {{ $labels.object }} on {{ $labels.host }}"
          description: "A power cut of the whole cluster may lose the last seconds of flushed writes, and damage file systems."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: ClusterSlow
        expr: "lumeo_problem{code=\"cluster-slow\"} >= 1"
        for: "120s"
        labels:
          severity: info
          threshold: "1"
        annotations:
          summary: "Something slows a cluster down: {{ $labels.object }} on {{ $labels.host }}"
          description: "A write takes as long as its slowest replica."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: DiskNearlyFull
        expr: "lumeo_problem{code=\"disk-nearly-full\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "A disk of a cluster is nearly full: {{ $labels.object }} on {{ $labels.host }}"
          description: "When one disk is full, writes that need it wait or fail, however much room the others have."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: TooFewReplicas
        expr: "lumeo_problem{code=\"too-few-replicas\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "A pool keeps too few replicas: {{ $labels.object }} on {{ $labels.host }}"
          description: "With two, or with writes to one, a single failure during a repair loses data."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: FlagLeftSet
        expr: "lumeo_problem{code=\"flag-left-set\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "A flag for maintenance is set: {{ $labels.object }} on {{ $labels.host }}"
          description: "While it is set, the cluster does not mend, check or serve as it otherwise would."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: ClocksDiffer
        expr: "lumeo_problem{code=\"clocks-differ\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "The clocks of a cluster differ: {{ $labels.object }} on {{ $labels.host }}"
          description: "Its nodes may lose their majority, and refuse the tickets of clients."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: VersionsMixed
        expr: "lumeo_problem{code=\"versions-mixed\"} >= 1"
        for: "120s"
        labels:
          severity: info
          threshold: "1"
        annotations:
          summary: "The nodes of a cluster run several versions: {{ $labels.object }} on {{ $labels.host }}"
          description: "That is meant only for the hours of an upgrade."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: ClusterAttention
        expr: "lumeo_problem{code=\"cluster-attention\"} >= 1"
        for: "120s"
        labels:
          severity: info
          threshold: "1"
        annotations:
          summary: "The masters of a cluster call for attention: {{ $labels.object }} on {{ $labels.host }}"
          description: "They tell of something that no other rule covers."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: ClusterAttention
        expr: "lumeo_problem{code=\"cluster-attention\"} >= 2"
        for: "120s"
        labels:
          severity: warning
          threshold: "2"
        annotations:
          summary: "The masters of a cluster call for attention: {{ $labels.object }} on {{ $labels.host }}"
          description: "They tell of something that no other rule covers."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: SnapshotsHoldSpace
        expr: "lumeo_problem{code=\"snapshots-hold-space\"} >= 1"
        for: "120s"
        labels:
          severity: info
          threshold: "1"
        annotations:
          summary: "The snapshots of a volume hold much of its pool: {{ $labels.object }} on {{ $labels.host }}"
          description: "They keep every block that it has changed since they were taken."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: VolumeUnused
        expr: "lumeo_problem{code=\"volume-unused\"} >= 1"
        for: "120s"
        labels:
          severity: info
          threshold: "1"
        annotations:
          summary: "Nobody has used a volume for months: {{ $labels.object }} on {{ $labels.host }}"
          description: "It takes space, and may have been forgotten."
          next_steps: "lumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: SnapshotStoreFullSoon
        expr: "lumeo_snapshot_cow_time_to_full_seconds{quantile=\"0.1\"} < 86400"
        for: "300s"
        labels:
          severity: warning
          threshold: "86400"
        annotations:
          summary: "The store of snapshot {{ $labels.vg }}/{{ $labels.lv }} on {{ $labels.host }} may be full in {{ $value | humanizeDuration }}"
          description: "By its growth so far there is one chance in ten that it is full by then. The snapshot is lost then; its origin is not harmed."
          next_steps: "Extend it, or remove it if it is no longer needed.\nlumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: SnapshotStoreFillingFast
        expr: "lumeo_snapshot_cow_burn_time_to_full_seconds < 1800"
        labels:
          severity: critical
          threshold: "1800"
        annotations:
          summary: "The store of snapshot {{ $labels.vg }}/{{ $labels.lv }} on {{ $labels.host }} is full in {{ $value | humanizeDuration }} at the rate of the last minutes"
          description: "Something writes much faster than usual; when the store is full, the snapshot is lost."
          next_steps: "Extend it at once.\nlumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: SnapshotCleanUpFailed
        expr: "lumeo_cleanup_failed >= 1"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "Policy {{ $labels.policy }} could not remove its expired snapshots on {{ $labels.host }}"
          description: "Old snapshots go on holding space, and the pool fills sooner than foreseen."
          next_steps: "lumeo audit list --actor 'policy:{{ $labels.policy }}' # only looks\nA snapshot that is mounted or exported cannot be removed: unmount it, and the next run removes it."
      - alert: ExtensionFailed
        expr: "lumeo_extension_failed >= 1"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "{{ $labels.target }} on {{ $labels.host }} could not be extended"
          description: "It was to grow and did not, so that it goes on filling towards its end."
          next_steps: "lumeo grow explain --host '{{ $labels.host }}' # only looks\nlumeo doctor --host '{{ $labels.host }}' # only looks\nAdd space or extend by hand; the next attempt is made after the cool-down."
      - alert: SelfExtensionBeyondLimit
        expr: "lumeo_thin_pool_extension_over_limit >= 1"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "LVM's next extension of pool {{ $labels.vg }}/{{ $labels.pool }} on {{ $labels.host }} passes the limits of its growth rule"
          description: "LVM knows neither a maximum nor a reserve: its next step makes the pool larger than its maximum, takes of the group's reserve, or finds no room in the group."
          next_steps: "lumeo grow explain --host '{{ $labels.host }}' # only looks\nGive the group another device, raise the maximum, or let Lumeo extend it within its limits with 'mode: managed'."
      - alert: PoolFullSoon
        expr: "lumeo_thin_pool_time_to_full_seconds{quantile=\"0.1\"} < 604800"
        for: "300s"
        labels:
          severity: warning
          threshold: "604800"
        annotations:
          summary: "Pool {{ $labels.vg }}/{{ $labels.pool }} on {{ $labels.host }} may be full in {{ $value | humanizeDuration }} ({{ $labels.resource }})"
          description: "By its growth so far there is one chance in ten that it is full by then."
          next_steps: "lumeo forecast '{{ $labels.vg }}/{{ $labels.pool }}' --host '{{ $labels.host }}' # only looks\nPlan an extension, or remove what is no longer needed."
      - alert: PoolFillingFast
        expr: "lumeo_thin_pool_burn_time_to_full_seconds < 1800"
        labels:
          severity: critical
          threshold: "1800"
        annotations:
          summary: "Pool {{ $labels.vg }}/{{ $labels.pool }} on {{ $labels.host }} is full in {{ $value | humanizeDuration }} at the rate of the last minutes"
          description: "Something writes much faster than usual; when the pool is full, writes to all of its volumes fail."
          next_steps: "iostat -x 5 3 # only looks; run it on host {{ $labels.host }}\nFind and stop the writer, or extend at once."
      - alert: FileSystemFullSoon
        expr: "lumeo_filesystem_time_to_full_seconds{quantile=\"0.1\"} < 604800"
        for: "300s"
        labels:
          severity: warning
          threshold: "604800"
        annotations:
          summary: "File system {{ $labels.mountpoint }} on {{ $labels.host }} may be full in {{ $value | humanizeDuration }}"
          description: "By its growth so far there is one chance in ten that it is full by then."
          next_steps: "df -h {{ $labels.mountpoint }} # only looks; run it on host {{ $labels.host }}\nPlan an extension, or remove what is no longer needed."
      - alert: FileSystemFillingFast
        expr: "lumeo_filesystem_burn_time_to_full_seconds < 1800"
        labels:
          severity: critical
          threshold: "1800"
        annotations:
          summary: "File system {{ $labels.mountpoint }} on {{ $labels.host }} is full in {{ $value | humanizeDuration }} at the rate of the last minutes"
          description: "Something writes much faster than usual; when it is full, programs that write there fail."
          next_steps: "lsof -w +D {{ $labels.mountpoint }} # only looks; run it on host {{ $labels.host }}\nFind and stop the writer, or extend at once."
      - alert: PolicyMatchesNothing
        expr: "lumeo_policy_volumes < 1"
        for: "900s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "Policy {{ $labels.policy }} selects no volume of any host"
          description: "It protects nothing: a name in it is wrong, or what it was for is gone or is called otherwise now."
          next_steps: "lumeo policy show '{{ $labels.policy }}' # only looks\nlumeo volume list # only looks\nCorrect the policy's volumes, or turn it off with 'enabled: false'."
      - alert: GrowthRuleMatchesNothing
        expr: "lumeo_growth_rule_objects < 1"
        for: "900s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "Growth rule {{ $labels.rule }} lets nothing grow on any host"
          description: "What it was for fills to its end: a name in it is wrong, its file system is not mounted or is locked, or an earlier rule holds for it."
          next_steps: "lumeo grow explain # only looks\nlumeo host show # only looks"
      - alert: SnapshotsLeftBehind
        expr: "lumeo_snapshots_left_behind >= 1"
        for: "900s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "Nobody deletes the {{ $value }} snapshots that policy {{ $labels.policy }} has left on {{ $labels.host }}"
          description: "Their policy is no longer in the configuration: they hold their space until somebody removes them."
          next_steps: "lumeo retention explain --host '{{ $labels.host }}' # only looks\nIf the policy goes on under another id, give it the old one: snapshots belong to it.\nIf they are not needed, prune them; a dry run shows what would go.\nlumeo snapshot prune '{{ $labels.policy }}' --host '{{ $labels.host }}' --dry-run # only looks"
      - alert: SnapshotRunFailed
        expr: "lumeo_policy_failed >= 1"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "Policy {{ $labels.policy }} on {{ $labels.host }} did not take all of its snapshots"
          description: "What changed since the run before is in no snapshot; the next run comes by the policy's schedule."
          next_steps: "lumeo audit list --actor 'policy:{{ $labels.policy }}' # only looks\nMend what it names, then run the policy; a dry run shows whether it would work.\nlumeo policy run '{{ $labels.policy }}' --dry-run # only looks"
      - alert: PolicyOverdue
        expr: "lumeo_policy_overdue >= 1"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "Policy {{ $labels.policy }} on {{ $labels.host }} has not succeeded for more than one and a half of its periods"
          description: "The newest snapshot is older than was promised: a mishap now loses more work than it should."
          next_steps: "lumeo policy show '{{ $labels.policy }}' # only looks\nLook into the audit record for the reason of the last run."
      - alert: VerificationFailed
        expr: "lumeo_verification_failed >= 1"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "Snapshots of policy {{ $labels.policy }} on {{ $labels.host }} could not be proven readable"
          description: "The newest of them may be worthless, and the volume they were taken of may be damaged as well: do not count on them before one is proven again."
          next_steps: "lumeo audit list --actor 'policy:{{ $labels.policy }}' --verb snapshot.verify # only looks\nPut a hold on the older snapshots, and verify them by hand."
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
        for: "900s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "Snapshots of policy {{ $labels.policy }} on {{ $labels.host }} cannot be copied to {{ $labels.target }}"
          description: "What is newer than the last copy is lost if its host is. Copying is tried again at least every hour, and goes on from where it was."
          next_steps: "lumeo audit list --actor 'policy:{{ $labels.policy }}' --verb snapshot.copy # only looks\nMend what it names; to try it at once, copy a snapshot by hand."
      - alert: CopyOld
        expr: "time() - lumeo_copied_up_to_timestamp_seconds >= 172800"
        labels:
          severity: warning
          threshold: "172800"
        annotations:
          summary: "The newest copies on {{ $labels.target }} of policy {{ $labels.policy }}'s snapshots on {{ $labels.host }} are {{ $value | humanizeDuration }} old"
          description: "If that host is lost, so is all that was written since."
          next_steps: "lumeo policy show '{{ $labels.policy }}' # only looks\nIf no snapshots were made, mend that first; else see why copying fails or takes so long.\nlumeo audit list --verb snapshot.copy # only looks"
      - alert: HostDown
        expr: "lumeo_host_up < 1"
        for: "120s"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "Host {{ $labels.host }} does not answer"
          description: "Nothing on it is watched, snapshotted or extended; its other alerts stand as they were."
          next_steps: "lumeo host show --host '{{ $labels.host }}' # only looks"
      - alert: InventoryOld
        expr: "lumeo_inventory_age_seconds >= 900"
        labels:
          severity: warning
          threshold: "900"
        annotations:
          summary: "What is known of host {{ $labels.host }} is {{ $value | humanizeDuration }} old"
          description: "Alerts and forecasts of it speak of the past."
          next_steps: "lumeo host show --host '{{ $labels.host }}' # only looks\nA command that hangs there often waits for a dead device.\nps -eo state,pid,args | grep ^D # only looks; run it on host {{ $labels.host }}"
      - alert: MetricAbsent
        expr: "absent(lumeo_host_up) >= 1"
        for: "300s"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "No host is being watched"
          description: "Nothing is measured, so that no other alert can come."
          next_steps: "systemctl status lumeo-agent # only looks\njournalctl -u lumeo-agent -n 50 # only looks"
      - alert: IopsDropped
        expr: "lumeo_volume_iops_drop_ratio >= 0.5"
        for: "300s"
        labels:
          severity: warning
          threshold: "0.5"
        annotations:
          summary: "Volume {{ $labels.vg }}/{{ $labels.lv }} on {{ $labels.host }} does {{ $value | humanizePercentage }} fewer operations than usual at this time"
          description: "It is asked for work and gets less done than its baseline: a slow device, a rebuild, or too many snapshots."
          next_steps: "iostat -x 5 3 # only looks; run it on host {{ $labels.host }}\nlumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: LatencyHigh
        expr: "lumeo_volume_latency_seconds >= 0.1"
        for: "300s"
        labels:
          severity: warning
          threshold: "0.1"
        annotations:
          summary: "Operations on volume {{ $labels.vg }}/{{ $labels.lv }} on {{ $labels.host }} take {{ $value | humanizeDuration }}"
          description: "Whatever waits for this volume is slow."
          next_steps: "iostat -x 5 3 # only looks; run it on host {{ $labels.host }}\nlumeo doctor --host '{{ $labels.host }}' # only looks"
      - alert: PlanUnfinished
        expr: "lumeo_unfinished_plans >= 1"
        for: "900s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "{{ $value }} changes on {{ $labels.host }} were begun and not ended"
          description: "A volume may be larger than its file system, or a step half done."
          next_steps: "Look into the audit record for the plan and its last step.\nThe agent finishes or undoes it when it can; it cannot while the host is busy or unreachable."
      - alert: RecordBroken
        expr: "lumeo_audit_log_broken >= 1"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "The record of what was done is broken, or cannot be written"
          description: "Where it was changed, cut or put together anew, nobody can rely on it; while it cannot be written, nothing is changed on any host."
          next_steps: "lumeo audit verify # only looks\nSee whether the disk that holds the record is full."
      - alert: ChannelFailing
        expr: "lumeo_alert_channel_failing >= 1"
        for: "300s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "Channel {{ $labels.channel }} takes no messages"
          description: "Whoever listens there hears of no trouble."
          next_steps: "lumeo audit list --verb message.deliver # only looks\nThat lists the messages that were given up, and why.\nTest the channel once it is mended."
