# Alert rules for the metrics of a Lumeo agent, generated from its built-in rules.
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
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only\nBack up the pool metadata before a repair; the backup is small. Repeating a repair may lose more data."
      - alert: PoolIoErrors
        expr: "lumeo_problem{code=\"pool-io-errors\"} >= 1"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "The disk under a pool returns errors: {{ $labels.object }} on {{ $labels.host }}"
          description: "Reads, writes or flushes have failed. The counts stay until they are cleared, or until the pool is moved to another disk."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: PoolReadOnly
        expr: "lumeo_thin_pool_state{state=\"ro\"} >= 1"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "Pool {{ $labels.vg }}/{{ $labels.pool }} on {{ $labels.host }} is read-only"
          description: "Writes to all volumes of the pool fail. Usually its disk has failed a write, or its metadata is full."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: PoolOutOfSpace
        expr: "lumeo_thin_pool_state{state=\"out_of_data\"} >= 1"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "Pool {{ $labels.vg }}/{{ $labels.pool }} on {{ $labels.host }} is out of space"
          description: "Writes that need new space block until space becomes available. If the pool has a timeout, as in LVM, they then fail, and file systems in the pool may become read-only."
          next_steps: "Extend the pool, free space on its disk if that is full, or delete unneeded snapshots.\nlumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: PoolNeedsCheck
        expr: "lumeo_thin_pool_state{state=\"needs_check\"} >= 1"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "Pool {{ $labels.vg }}/{{ $labels.pool }} on {{ $labels.host }} needs a metadata check"
          description: "The kernel found an error in the pool's metadata and rejects changes until it is checked. Volumes may be read-only now or after the next activation."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: TransactionIdMismatch
        expr: "lumeo_problem{code=\"transaction-id-mismatch\"} >= 1"
        for: "120s"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "A pool's transaction id differs from the id in LVM's metadata: {{ $labels.object }} on {{ $labels.host }}"
          description: "LVM will reject every change to the pool and will not reactivate it. The usual cause is vgcfgrestore. Keep the pool active and copy the data off first."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: DeviceMissing
        expr: "lumeo_vg_missing_pvs >= 1"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "Volume group {{ $labels.vg }} on {{ $labels.host }} is missing {{ $value }} of its devices"
          description: "Volumes on these devices are lost or have no redundancy, and most changes to the volume group fail."
          next_steps: "pvs -o+pv_missing,pv_uuid # read-only; run it on host {{ $labels.host }}\nReconnect the missing device (check cable, multipath and power). If its LVM label was overwritten, see \"A group's metadata is lost\" in the troubleshooting guide.\nlumeo doctor --system '{{ $labels.host }}' # read-only\nDo not remove the device from the volume group until you know which volumes use it."
      - alert: DeviceDuplicate
        expr: "lumeo_problem{code=\"device-duplicate\"} >= 1"
        for: "120s"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "Two devices claim to be the same physical volume: {{ $labels.object }} on {{ $labels.host }}"
          description: "LVM rejects changes to the affected volume group, and may switch to the duplicate device after a reboot."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: DeviceShrunk
        expr: "lumeo_problem{code=\"device-shrunk\"} >= 1"
        for: "120s"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "A device is smaller than its physical volume: {{ $labels.object }} on {{ $labels.host }}"
          description: "Data beyond the end of the device is unreadable, and the affected volumes cannot be activated."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: DeviceMismatch
        expr: "lumeo_problem{code=\"device-mismatch\"} >= 1"
        for: "120s"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "An active volume uses a different device than LVM expects: {{ $labels.object }} on {{ $labels.host }}"
          description: "At its next activation, the volume switches to the device that LVM expects. The data on that device may be stale."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: DeviceOrphaned
        expr: "lumeo_problem{code=\"device-orphaned\"} >= 1"
        for: "120s"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "A device belongs to a volume group whose metadata is missing: {{ $labels.object }} on {{ $labels.host }}"
          description: "The device appears unused, but holds volumes that are now inaccessible."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: DeviceOffline
        expr: "lumeo_problem{code=\"device-offline\"} >= 1"
        for: "120s"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "A device of a volume group is offline, blocked or suspended: {{ $labels.object }} on {{ $labels.host }}"
          description: "I/O to the device blocks or fails unless there is another mirror or path."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: DeviceReadOnly
        expr: "lumeo_problem{code=\"device-read-only\"} >= 1"
        for: "120s"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "A device of a volume group is read-only: {{ $labels.object }} on {{ $labels.host }}"
          description: "Volumes on this device cannot be activated for writing, and its volume group cannot be changed."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: DeviceFileDeleted
        expr: "lumeo_problem{code=\"device-file-deleted\"} >= 1"
        for: "120s"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "The backing file of a volume group's loop device was deleted: {{ $labels.object }} on {{ $labels.host }}"
          description: "All of the loop device's data is lost when the device is detached or the host shuts down."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: GroupMetadataDamaged
        expr: "lumeo_problem{code=\"group-metadata-damaged\"} >= 1"
        for: "120s"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "A device's copy of LVM's metadata cannot be read: {{ $labels.object }} on {{ $labels.host }}"
          description: "The disk is failing, or another program writes to it. If the last good copy of the LVM metadata is lost, the volume group is lost too."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: VolumeFailed
        expr: "lumeo_problem{code=\"volume-failed\"} >= 1"
        for: "120s"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "A volume has failed: {{ $labels.object }} on {{ $labels.host }}"
          description: "Some of the volume's data cannot be read, or writes to the volume fail."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: MergeFailed
        expr: "lumeo_problem{code=\"merge-failed\"} >= 1"
        for: "120s"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "A snapshot could not be merged into its origin: {{ $labels.object }} on {{ $labels.host }}"
          description: "The origin may contain a mix of old and new data. Restore it from a backup."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: SnapshotInvalid
        expr: "lumeo_snapshot_invalid >= 1"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "Snapshot {{ $labels.vg }}/{{ $labels.lv }} on {{ $labels.host }} is invalid"
          description: "The snapshot's copy-on-write store overflowed, so its content is permanently lost. The origin is not affected, but cannot be rolled back to this snapshot."
          next_steps: "lvs -o+lv_snapshot_invalid,origin {{ $labels.vg }}/{{ $labels.lv }} # read-only; run it on host {{ $labels.host }}\nTake a new snapshot with a larger copy-on-write store."
      - alert: PoolMetadataFull
        expr: "lumeo_thin_pool_metadata_used_bytes / lumeo_thin_pool_metadata_capacity_bytes >= 0.7"
        labels:
          severity: warning
          threshold: "0.7"
        annotations:
          summary: "Metadata of pool {{ $labels.vg }}/{{ $labels.pool }} on {{ $labels.host }} is {{ $value | humanizePercentage }} full"
          description: "When the metadata is full, the pool becomes read-only and needs a repair, even if data space is free."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only\nDelete unneeded snapshots: each uses more metadata as it diverges from its origin."
      - alert: PoolMetadataFull
        expr: "lumeo_thin_pool_metadata_used_bytes / lumeo_thin_pool_metadata_capacity_bytes >= 0.85"
        labels:
          severity: critical
          threshold: "0.85"
        annotations:
          summary: "Metadata of pool {{ $labels.vg }}/{{ $labels.pool }} on {{ $labels.host }} is {{ $value | humanizePercentage }} full"
          description: "When the metadata is full, the pool becomes read-only and needs a repair, even if data space is free."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only\nDelete unneeded snapshots: each uses more metadata as it diverges from its origin."
      - alert: PoolMetadataFull
        expr: "lumeo_thin_pool_metadata_used_bytes / lumeo_thin_pool_metadata_capacity_bytes >= 0.9"
        labels:
          severity: critical
          threshold: "0.9"
        annotations:
          summary: "Metadata of pool {{ $labels.vg }}/{{ $labels.pool }} on {{ $labels.host }} is {{ $value | humanizePercentage }} full"
          description: "When the metadata is full, the pool becomes read-only and needs a repair, even if data space is free."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only\nDelete unneeded snapshots: each uses more metadata as it diverges from its origin."
      - alert: PoolDataFull
        expr: "lumeo_thin_pool_data_allocated_bytes / lumeo_thin_pool_data_capacity_bytes >= 0.8"
        labels:
          severity: warning
          threshold: "0.8"
        annotations:
          summary: "Data of pool {{ $labels.vg }}/{{ $labels.pool }} on {{ $labels.host }} is {{ $value | humanizePercentage }} full"
          description: "When the pool is full, writes to all of its volumes block or fail, even if the volumes show free space."
          next_steps: "Extend the pool, trim its file systems, or delete unneeded snapshots.\nlumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: PoolDataFull
        expr: "lumeo_thin_pool_data_allocated_bytes / lumeo_thin_pool_data_capacity_bytes >= 0.85"
        labels:
          severity: warning
          threshold: "0.85"
        annotations:
          summary: "Data of pool {{ $labels.vg }}/{{ $labels.pool }} on {{ $labels.host }} is {{ $value | humanizePercentage }} full"
          description: "When the pool is full, writes to all of its volumes block or fail, even if the volumes show free space."
          next_steps: "Extend the pool, trim its file systems, or delete unneeded snapshots.\nlumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: PoolDataFull
        expr: "lumeo_thin_pool_data_allocated_bytes / lumeo_thin_pool_data_capacity_bytes >= 0.9"
        labels:
          severity: critical
          threshold: "0.9"
        annotations:
          summary: "Data of pool {{ $labels.vg }}/{{ $labels.pool }} on {{ $labels.host }} is {{ $value | humanizePercentage }} full"
          description: "When the pool is full, writes to all of its volumes block or fail, even if the volumes show free space."
          next_steps: "Extend the pool, trim its file systems, or delete unneeded snapshots.\nlumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: PoolDiskFull
        expr: "lumeo_thin_pool_disk_used_ratio >= 0.9"
        labels:
          severity: warning
          threshold: "0.9"
        annotations:
          summary: "The disk under pool {{ $labels.vg }}/{{ $labels.pool }} on {{ $labels.host }} is nearly full"
          description: "The pool's files take disk space as they are written. When the disk is full, writes wait or fail, even if the pool is not full, unless the pool has reserved its space."
          next_steps: "Free or add space on the disk that holds the pool's files.\nlumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: PoolDiskFull
        expr: "lumeo_thin_pool_disk_used_ratio >= 0.95"
        labels:
          severity: critical
          threshold: "0.95"
        annotations:
          summary: "The disk under pool {{ $labels.vg }}/{{ $labels.pool }} on {{ $labels.host }} is nearly full"
          description: "The pool's files take disk space as they are written. When the disk is full, writes wait or fail, even if the pool is not full, unless the pool has reserved its space."
          next_steps: "Free or add space on the disk that holds the pool's files.\nlumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: SnapshotFull
        expr: "lumeo_snapshot_cow_used_ratio >= 0.7"
        labels:
          severity: warning
          threshold: "0.7"
        annotations:
          summary: "Snapshot {{ $labels.vg }}/{{ $labels.lv }} on {{ $labels.host }} has used {{ $value | humanizePercentage }} of its store"
          description: "At 100 % the snapshot becomes invalid and its content is lost. The origin is not affected."
          next_steps: "Extend the snapshot, or delete it if it is no longer needed.\nlumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: SnapshotFull
        expr: "lumeo_snapshot_cow_used_ratio >= 0.8"
        labels:
          severity: warning
          threshold: "0.8"
        annotations:
          summary: "Snapshot {{ $labels.vg }}/{{ $labels.lv }} on {{ $labels.host }} has used {{ $value | humanizePercentage }} of its store"
          description: "At 100 % the snapshot becomes invalid and its content is lost. The origin is not affected."
          next_steps: "Extend the snapshot, or delete it if it is no longer needed.\nlumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: SnapshotFull
        expr: "lumeo_snapshot_cow_used_ratio >= 0.9"
        labels:
          severity: critical
          threshold: "0.9"
        annotations:
          summary: "Snapshot {{ $labels.vg }}/{{ $labels.lv }} on {{ $labels.host }} has used {{ $value | humanizePercentage }} of its store"
          description: "At 100 % the snapshot becomes invalid and its content is lost. The origin is not affected."
          next_steps: "Extend the snapshot, or delete it if it is no longer needed.\nlumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: FileSystemFull
        expr: "lumeo_filesystem_avail_bytes / lumeo_filesystem_size_bytes < 0.1"
        labels:
          severity: warning
          threshold: "0.1"
        annotations:
          summary: "File system {{ $labels.mountpoint }} on {{ $labels.host }} has only {{ $value | humanizePercentage }} left"
          description: "Writes will fail when the file system is full, even if its pool has free space."
          next_steps: "df -h {{ $labels.mountpoint }} # read-only; run it on host {{ $labels.host }}\nlumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: FileSystemFull
        expr: "lumeo_filesystem_avail_bytes / lumeo_filesystem_size_bytes < 0.05"
        labels:
          severity: critical
          threshold: "0.05"
        annotations:
          summary: "File system {{ $labels.mountpoint }} on {{ $labels.host }} has only {{ $value | humanizePercentage }} left"
          description: "Writes will fail when the file system is full, even if its pool has free space."
          next_steps: "df -h {{ $labels.mountpoint }} # read-only; run it on host {{ $labels.host }}\nlumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: VolumeSuspended
        expr: "lumeo_problem{code=\"volume-suspended\"} >= 1"
        for: "120s"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "A volume is suspended: {{ $labels.object }} on {{ $labels.host }}"
          description: "All writes to the volume block, and so do LVM commands."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: VolumeDegraded
        expr: "lumeo_problem{code=\"volume-degraded\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "A mirror of a volume is missing or out of sync: {{ $labels.object }} on {{ $labels.host }}"
          description: "One more failure loses all data on the volume."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: VolumeAtQuota
        expr: "lumeo_problem{code=\"volume-at-quota\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "A volume has reached its quota: {{ $labels.object }} on {{ $labels.host }}"
          description: "Writes that need new space fail."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: ArrayDegraded
        expr: "lumeo_problem{code=\"array-degraded\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "An MD RAID array of a volume group is missing a disk: {{ $labels.object }} on {{ $labels.host }}"
          description: "One more failure may lose all data on the array. LVM does not detect this state."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: PathFailed
        expr: "lumeo_problem{code=\"path-failed\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "A multipath device of a volume group has lost a path: {{ $labels.object }} on {{ $labels.host }}"
          description: "If the last path fails, all I/O to the device blocks or fails."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: DeviceReturned
        expr: "lumeo_problem{code=\"device-returned\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "A missing device has returned after its volume group changed: {{ $labels.object }} on {{ $labels.host }}"
          description: "Either LVM still treats the device as missing, or the device has stale metadata. If the device was removed from the volume group, it may hold the only copy of volumes that were removed with it."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: GroupMetadataStale
        expr: "lumeo_problem{code=\"group-metadata-stale\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "A device has outdated LVM metadata or an outdated header: {{ $labels.object }} on {{ $labels.host }}"
          description: "If the device was rolled back to an earlier state, its data is stale too."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: GroupNameDuplicate
        expr: "lumeo_problem{code=\"group-name-duplicate\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "Several volume groups have the same name: {{ $labels.object }} on {{ $labels.host }}"
          description: "These volume groups cannot be changed by name, and the wrong one may be activated at the next boot."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: DevicesFileStale
        expr: "lumeo_problem{code=\"devices-file-stale\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "LVM's devices file lists a missing device: {{ $labels.object }} on {{ $labels.host }}"
          description: "If the disk's id has changed, as in a cloned machine, LVM no longer sees its volume group."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: MonitorNotRunning
        expr: "lumeo_problem{code=\"monitor-not-running\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "LVM auto-extend is configured, but dmeventd is not running or monitoring is disabled: {{ $labels.host }}"
          description: "LVM will not automatically extend pools and snapshots that are activated from now on, however full they become."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: PoolNotMonitored
        expr: "lumeo_thin_pool_autoextend_misconfigured >= 1"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "Pool {{ $labels.vg }}/{{ $labels.pool }} on {{ $labels.host }} relies on LVM auto-extend, which is not active"
          description: "LVM extends a pool only if its profile enables auto-extend and dmeventd monitors it. This pool will fill up."
          next_steps: "lvs -o+lv_profile,seg_monitor {{ $labels.vg }}/{{ $labels.pool }} # read-only; run it on host {{ $labels.host }}\nsystemctl status lvm2-monitor # read-only; run it on host {{ $labels.host }}\nlumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: PoolNotExtended
        expr: "lumeo_problem{code=\"pool-not-extended\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "A pool is over its auto-extend threshold and was not extended: {{ $labels.object }} on {{ $labels.host }}"
          description: "The extension failed or dmeventd does not monitor the pool, so it will fill up."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: GroupCannotExtend
        expr: "lumeo_vg_free_bytes / lumeo_vg_extension_step_bytes < 1"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "Volume group {{ $labels.vg }} on {{ $labels.host }} has only {{ $value | humanizePercentage }} of the free space needed for its next extension"
          description: "The next automatic extension cannot use the reserve (space that is kept free in the volume group), so it will be smaller than configured or fail. The pool or snapshot will then fill up."
          next_steps: "vgs {{ $labels.vg }} # read-only; run it on host {{ $labels.host }}\nlumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: PoolOverProvisioned
        expr: "lumeo_problem{code=\"pool-over-provisioned\"} >= 1"
        for: "120s"
        labels:
          severity: info
          threshold: "1"
        annotations:
          summary: "A pool is over-provisioned: {{ $labels.object }} on {{ $labels.host }}"
          description: "Unless the pool is extended in time, it runs out of space before its volumes are full."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: PoolOverProvisioned
        expr: "lumeo_problem{code=\"pool-over-provisioned\"} >= 2"
        for: "120s"
        labels:
          severity: warning
          threshold: "2"
        annotations:
          summary: "A pool is over-provisioned: {{ $labels.object }} on {{ $labels.host }}"
          description: "Unless the pool is extended in time, it runs out of space before its volumes are full."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: PoolMetadataFillsFirst
        expr: "lumeo_thin_pool_metadata_size_bytes / lumeo_thin_pool_metadata_needed_bytes < 1"
        for: "300s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "Metadata of pool {{ $labels.vg }}/{{ $labels.pool }} on {{ $labels.host }} is sufficient for only {{ $value | humanizePercentage }} of its data capacity"
          description: "The metadata will fill up first. The pool then becomes read-only, even if data space is free."
          next_steps: "Extend the pool's metadata.\nlumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: NoMetadataSpare
        expr: "lumeo_problem{code=\"no-metadata-spare\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "A volume group has no spare volume for pool metadata repair: {{ $labels.object }} on {{ $labels.host }}"
          description: "Pool metadata cannot be repaired if the volume group is full."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: SnapshotsRefused
        expr: "lumeo_problem{code=\"snapshots-refused\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "LVM would refuse the next thin snapshot: {{ $labels.object }} on {{ $labels.host }}"
          description: "The next manual or scheduled snapshot will fail."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: SnapshotNotExtended
        expr: "lumeo_problem{code=\"snapshot-not-extended\"} >= 1"
        for: "120s"
        labels:
          severity: info
          threshold: "1"
        annotations:
          summary: "A classic snapshot's copy-on-write space is not extended automatically: {{ $labels.object }} on {{ $labels.host }}"
          description: "The snapshot is lost when the changes to its origin volume exceed the size of its store (its copy-on-write space)."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: FileSystemBehind
        expr: "lumeo_problem{code=\"file-system-behind\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "A volume is larger than its file system: {{ $labels.object }} on {{ $labels.host }}"
          description: "The volume was extended but its file system was not, so the added space is unusable."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: ExtensionBlocked
        expr: "lumeo_problem{code=\"extension-blocked\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "A volume is filling up, and its classic snapshots prevent an extension: {{ $labels.object }} on {{ $labels.host }}"
          description: "To extend the volume, you must first delete its snapshots or stop using it."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: MergeWaiting
        expr: "lumeo_problem{code=\"merge-waiting\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "A snapshot merge is waiting for its origin to be closed: {{ $labels.object }} on {{ $labels.host }}"
          description: "The snapshot is merged the next time the origin volume is activated while not in use. Until then the volume keeps its current content. The merge will discard anything written in the meantime."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: MoveUnfinished
        expr: "lumeo_problem{code=\"move-unfinished\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "A pvmove is running or was interrupted: {{ $labels.object }} on {{ $labels.host }}"
          description: "The affected volumes are locked. If no pvmove process is running, the move was interrupted."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: ClassicSnapshotOfThin
        expr: "lumeo_problem{code=\"classic-snapshot-of-thin\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "A thin volume has a classic snapshot: {{ $labels.object }} on {{ $labels.host }}"
          description: "Unlike a thin snapshot, a classic snapshot copies overwritten blocks and can overflow. lvcreate creates this type when it is given a size."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: TooManyClassicSnapshots
        expr: "lumeo_problem{code=\"too-many-classic-snapshots\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "A volume has many classic snapshots: {{ $labels.object }} on {{ $labels.host }}"
          description: "Writes are slower, because the first write to a block copies that block once for every snapshot."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: SnapshotOld
        expr: "lumeo_problem{code=\"snapshot-old\"} >= 1"
        for: "120s"
        labels:
          severity: info
          threshold: "1"
        annotations:
          summary: "A snapshot is old and has no hold: {{ $labels.object }} on {{ $labels.host }}"
          description: "The snapshot retains every block that has since changed in its origin. A classic snapshot also slows down writes to its origin."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: SnapshotOld
        expr: "lumeo_problem{code=\"snapshot-old\"} >= 2"
        for: "120s"
        labels:
          severity: warning
          threshold: "2"
        annotations:
          summary: "A snapshot is old and has no hold: {{ $labels.object }} on {{ $labels.host }}"
          description: "The snapshot retains every block that has since changed in its origin. A classic snapshot also slows down writes to its origin."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: SnapshotFromTheFuture
        expr: "lumeo_problem{code=\"snapshot-from-the-future\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "A snapshot is dated in the future: {{ $labels.object }} on {{ $labels.host }}"
          description: "The clock is wrong, or was wrong when the snapshot was taken. Retention rules do not delete this snapshot."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: AmbiguousAtBoot
        expr: "lumeo_problem{code=\"ambiguous-at-boot\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "A volume cannot be distinguished from its snapshot or clone at boot: {{ $labels.object }} on {{ $labels.host }}"
          description: "At boot, the host may mount the snapshot or clone instead of the volume, and use outdated data."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: ActivationSkipped
        expr: "lumeo_problem{code=\"activation-skipped\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "A volume will not be activated at boot: {{ $labels.object }} on {{ $labels.host }}"
          description: "The volume is unavailable after a reboot. Activating it with LVM reports success but has no effect."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: SignaturesAmbiguous
        expr: "lumeo_problem{code=\"signatures-ambiguous\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "A volume has several file system signatures: {{ $labels.object }} on {{ $labels.host }}"
          description: "The file system type is ambiguous, so it can be neither mounted nor grown."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: MountedReadOnly
        expr: "lumeo_problem{code=\"mounted-read-only\"} >= 1"
        for: "120s"
        labels:
          severity: info
          threshold: "1"
        annotations:
          summary: "A writable volume is mounted read-only: {{ $labels.object }} on {{ $labels.host }}"
          description: "If this is not intended, the file system became read-only after an error. See the kernel log, then unmount and check it."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: GroupFull
        expr: "lumeo_problem{code=\"group-full\"} >= 1"
        for: "120s"
        labels:
          severity: info
          threshold: "1"
        annotations:
          summary: "A volume group has no free extents: {{ $labels.object }} on {{ $labels.host }}"
          description: "Nothing in the volume group can be extended, so its thin pools and snapshots will fill up. Creating a classic snapshot also fails."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: GroupFull
        expr: "lumeo_problem{code=\"group-full\"} >= 2"
        for: "120s"
        labels:
          severity: warning
          threshold: "2"
        annotations:
          summary: "A volume group has no free extents: {{ $labels.object }} on {{ $labels.host }}"
          description: "Nothing in the volume group can be extended, so its thin pools and snapshots will fill up. Creating a classic snapshot also fails."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: GroupMetadataFull
        expr: "lumeo_problem{code=\"group-metadata-full\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "The LVM metadata area of a volume group is nearly full: {{ $labels.object }} on {{ $labels.host }}"
          description: "Each volume and snapshot uses part of the LVM metadata area. When it is full, LVM rejects every change."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: GroupNameTooLong
        expr: "lumeo_problem{code=\"group-name-too-long\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "A volume group's name is too long to form snapshot names: {{ $labels.object }} on {{ $labels.host }}"
          description: "Policies cannot take snapshots in this volume group."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: BackupsOff
        expr: "lumeo_problem{code=\"backups-off\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "LVM metadata backups are disabled: {{ $labels.host }}"
          description: "If the labels of a volume group's devices are overwritten, its volumes cannot be located."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: BackupOutdated
        expr: "lumeo_problem{code=\"backup-outdated\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "The metadata backup of a volume group is outdated: {{ $labels.object }} on {{ $labels.host }}"
          description: "Volumes created since the last metadata backup cannot be recovered if the device labels are overwritten. LVM updates the backup automatically unless the backup directory is full or not writable."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: ArchiveTooLarge
        expr: "lumeo_problem{code=\"archive-too-large\"} >= 1"
        for: "120s"
        labels:
          severity: info
          threshold: "1"
        annotations:
          summary: "LVM's metadata archive has thousands of files: {{ $labels.object }} on {{ $labels.host }}"
          description: "Every LVM change adds two files to the archive directory and scans all of it. The LVM settings retain_min and retain_days set the minimum to keep, not a maximum."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: GroupNotUsable
        expr: "lumeo_problem{code=\"group-not-usable\"} >= 1"
        for: "120s"
        labels:
          severity: info
          threshold: "1"
        annotations:
          summary: "A volume group is exported or belongs to another host: {{ $labels.object }} on {{ $labels.host }}"
          description: "The volume group's volumes are not used or managed on this host."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: DeviceGrown
        expr: "lumeo_problem{code=\"device-grown\"} >= 1"
        for: "120s"
        labels:
          severity: info
          threshold: "1"
        annotations:
          summary: "A device is larger than its physical volume: {{ $labels.object }} on {{ $labels.host }}"
          description: "The device was extended, but its volume group does not use the new space."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: DeviceNotAllocatable
        expr: "lumeo_problem{code=\"device-not-allocatable\"} >= 1"
        for: "120s"
        labels:
          severity: info
          threshold: "1"
        annotations:
          summary: "A volume group has free space that is not allocatable: {{ $labels.object }} on {{ $labels.host }}"
          description: "The volume group has less usable space than it reports."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: DiscardsIgnored
        expr: "lumeo_problem{code=\"discards-ignored\"} >= 1"
        for: "120s"
        labels:
          severity: info
          threshold: "1"
        annotations:
          summary: "A pool ignores discards: {{ $labels.object }} on {{ $labels.host }}"
          description: "Space freed by file systems never returns to the pool, so its usage only grows. To enable discards, deactivate the pool first."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: MetadataSnapshotHeld
        expr: "lumeo_problem{code=\"metadata-snapshot-held\"} >= 1"
        for: "120s"
        labels:
          severity: info
          threshold: "1"
        annotations:
          summary: "A metadata snapshot was reserved and not released: {{ $labels.object }} on {{ $labels.host }}"
          description: "Old metadata blocks cannot be freed until the metadata snapshot is released. Unless thin_delta or thin_ls is running now, the snapshot was left by a run that was interrupted."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: PoolInactive
        expr: "lumeo_problem{code=\"pool-inactive\"} >= 1"
        for: "120s"
        labels:
          severity: info
          threshold: "1"
        annotations:
          summary: "A pool is inactive: {{ $labels.object }} on {{ $labels.host }}"
          description: "The pool's usage is unknown. Lumeo cannot tell whether the pool can be activated."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: TrashExpired
        expr: "lumeo_problem{code=\"trash-expired\"} >= 1"
        for: "120s"
        labels:
          severity: info
          threshold: "1"
        annotations:
          summary: "A volume in the trash has expired: {{ $labels.object }} on {{ $labels.host }}"
          description: "The volume uses space until it is purged."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: InspectionLeft
        expr: "lumeo_problem{code=\"inspection-left\"} >= 1"
        for: "120s"
        labels:
          severity: info
          threshold: "1"
        annotations:
          summary: "A temporary inspection clone was left behind: {{ $labels.object }} on {{ $labels.host }}"
          description: "Unless a snapshot is being inspected now, this clone was left by an inspection that was interrupted. The clone prevents the blocks of its snapshot from being freed."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: RepairCopyKept
        expr: "lumeo_problem{code=\"repair-copy-kept\"} >= 1"
        for: "120s"
        labels:
          severity: info
          threshold: "1"
        annotations:
          summary: "The old metadata of a repaired pool still exists: {{ $labels.object }} on {{ $labels.host }}"
          description: "The old metadata is the only way to undo the repair. Keep it until all volumes of the pool have been checked."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: ToolWarning
        expr: "lumeo_problem{code=\"tool-warning\"} >= 1"
        for: "120s"
        labels:
          severity: info
          threshold: "1"
        annotations:
          summary: "A storage tool reports a warning: {{ $labels.host }}"
          description: "The warning comes from one of the host's own storage tools (LVM or Ceph)."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: ToolWarning
        expr: "lumeo_problem{code=\"tool-warning\"} >= 2"
        for: "120s"
        labels:
          severity: warning
          threshold: "2"
        annotations:
          summary: "A storage tool reports a warning: {{ $labels.host }}"
          description: "The warning comes from one of the host's own storage tools (LVM or Ceph)."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: MountFailed
        expr: "lumeo_problem{code=\"mount-failed\"} >= 1"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "A mounted file system has failed: {{ $labels.object }} on {{ $labels.host }}"
          description: "Programs that use the file system get I/O errors until it is mounted again."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: MountWaiting
        expr: "lumeo_problem{code=\"mount-waiting\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "A mounted file system is waiting for its server: {{ $labels.object }} on {{ $labels.host }}"
          description: "Programs that use the file system hang, and continue when the server is reachable again. They wait until then, or until the volume is unmounted by force."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: MountUnsupervised
        expr: "lumeo_problem{code=\"mount-unsupervised\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "An attached volume is not supervised: {{ $labels.object }} on {{ $labels.host }}"
          description: "Its I/O continues, but would hang after a restart of its server."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: ShareFailed
        expr: "lumeo_problem{code=\"share-failed\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "A share does not work: {{ $labels.object }} on {{ $labels.host }}"
          description: "The volume is mounted, but its clients cannot reach it or its snapshots."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: SwapOnVolume
        expr: "lumeo_problem{code=\"swap-on-volume\"} >= 1"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "A volume is used for swap: {{ $labels.object }} on {{ $labels.host }}"
          description: "The whole machine can hang when memory is short, because the process that serves the volume needs memory to write it."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: PoolDataDamaged
        expr: "lumeo_problem{code=\"pool-data-damaged\"} >= 1"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "A pool has damaged data: {{ $labels.object }} on {{ $labels.host }}"
          description: "The disk returns errors, or other data than was written. In a Lumeo pool, reads of these ranges fail until they are repaired from a backup or copy, overwritten or accepted."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: PoolChecksumsMissing
        expr: "lumeo_problem{code=\"pool-checksums-missing\"} >= 1"
        for: "300s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "A pool has data without checksums: {{ $labels.object }} on {{ $labels.host }}"
          description: "Another program has written the pool, or its checksums were lost. Damage to that data goes unnoticed until they have been computed, which a server does in the background."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: SnapshotFreezeFailed
        expr: "lumeo_problem{code=\"snapshot-freeze-failed\"} >= 1"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "A volume was not frozen for its latest snapshot: {{ $labels.object }} on {{ $labels.host }}"
          description: "The snapshot and its backups are only crash-consistent: they lack what had not been synced."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: SettingIneffective
        expr: "lumeo_problem{code=\"setting-ineffective\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "A setting has no effect: {{ $labels.object }} on {{ $labels.host }}"
          description: "Nothing is extended or trimmed by this setting, so space may run out."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: NbdCertificateExpiring
        expr: "lumeo_problem{code=\"nbd-certificate-expiring\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "An NBD certificate expires soon or has expired: {{ $labels.object }} on {{ $labels.host }}"
          description: "Clients on other machines cannot use their volumes after it expires."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: NoQuorum
        expr: "lumeo_problem{code=\"no-quorum\"} >= 1"
        for: "120s"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "The masters of a cluster have no quorum: {{ $labels.host }}"
          description: "The cluster cannot apply changes or repair data, and a volume's I/O stops as soon as it requires a response from the masters."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: MastersRolledBack
        expr: "lumeo_problem{code=\"masters-rolled-back\"} >= 1"
        for: "120s"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "The masters of a cluster were rolled back to an older state: {{ $labels.host }}"
          description: "The cluster does not serve or delete data until the masters are restored."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: DataUnavailable
        expr: "lumeo_problem{code=\"data-unavailable\"} >= 1"
        for: "120s"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "Data has no current replica online: {{ $labels.object }} on {{ $labels.host }}"
          description: "The data cannot be read or written until one of its datanodes returns."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: WritesBlocked
        expr: "lumeo_problem{code=\"writes-blocked\"} >= 1"
        for: "120s"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "Writes wait for replicas: {{ $labels.object }} on {{ $labels.host }}"
          description: "Fewer replicas than min-replicas are available, so writes wait until a datanode returns or repair adds a replica. Reads continue."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: NodeDown
        expr: "lumeo_problem{code=\"node-down\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "A cluster node is down: {{ $labels.object }} on {{ $labels.host }}"
          description: "The other nodes take over its work, but the cluster can now tolerate fewer failures."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: DiskFailed
        expr: "lumeo_problem{code=\"disk-failed\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "A disk of a datanode has failed: {{ $labels.object }} on {{ $labels.host }}"
          description: "The disk's capacity is lost, and its replicas are rebuilt on other disks."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: ReplicasMissing
        expr: "lumeo_problem{code=\"replicas-missing\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "Data is under-replicated, and repair is blocked: {{ $labels.object }} on {{ $labels.host }}"
          description: "One more failure may destroy the last replica."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: ReplicaDamaged
        expr: "lumeo_problem{code=\"replica-damaged\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "A replica has checksum errors and is not repaired yet: {{ $labels.object }} on {{ $labels.host }}"
          description: "Damaged blocks are never returned to clients. Their data is lost if no other replica has an intact copy."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: ReplicasColocated
        expr: "lumeo_problem{code=\"replicas-colocated\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "Replicas of the same data share a zone or a host: {{ $labels.object }} on {{ $labels.host }}"
          description: "If the shared zone or host fails, two replicas of the same data are lost at once."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: ZonesTooFew
        expr: "lumeo_problem{code=\"zones-too-few\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "A cluster has too few zones for an erasure coding rule: {{ $labels.object }} on {{ $labels.host }}"
          description: "If one zone fails, erasure-coded files cannot be read until it returns."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: ErasureCodingStalled
        expr: "lumeo_problem{code=\"erasure-coding-stalled\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "Files cannot be erasure-coded: {{ $labels.object }} on {{ $labels.host }}"
          description: "The files stay replicated, and use more space than they would with erasure coding."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: RestoreUnfinished
        expr: "lumeo_problem{code=\"restore-unfinished\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "A restore needs an operator's decision: {{ $labels.object }} on {{ $labels.host }}"
          description: "Data that may be newer than the backup is retained. It uses space but is not accessible."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: WalAsync
        expr: "lumeo_problem{code=\"wal-async\"} >= 1"
        for: "120s"
        labels:
          severity: info
          threshold: "1"
        annotations:
          summary: "Flushes do not wait for the disks of a datanode: {{ $labels.object }} on {{ $labels.host }}"
          description: "A cluster-wide power failure may lose the last seconds of flushed writes and corrupt file systems."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: ClusterSlow
        expr: "lumeo_problem{code=\"cluster-slow\"} >= 1"
        for: "120s"
        labels:
          severity: info
          threshold: "1"
        annotations:
          summary: "A cluster is running slowly: {{ $labels.object }} on {{ $labels.host }}"
          description: "Each write takes as long as the slowest replica needs to store it."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: DiskNearlyFull
        expr: "lumeo_problem{code=\"disk-nearly-full\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "A disk of a cluster is nearly full: {{ $labels.object }} on {{ $labels.host }}"
          description: "When one disk is full, writes to it block or fail, even if other disks have free space."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: TooFewReplicas
        expr: "lumeo_problem{code=\"too-few-replicas\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "Data may have too few replicas: {{ $labels.object }} on {{ $labels.host }}"
          description: "If data has only two replicas, or is written with only one replica online, a failure during a repair can lose it."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: FlagLeftSet
        expr: "lumeo_problem{code=\"flag-left-set\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "A maintenance flag is set: {{ $labels.object }} on {{ $labels.host }}"
          description: "While the maintenance flag is set, the cluster may suspend repair, scrubbing or client I/O, depending on the flag."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: ClockSkew
        expr: "lumeo_problem{code=\"clock-skew\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "The clocks of a cluster are out of sync: {{ $labels.object }} on {{ $labels.host }}"
          description: "The cluster's nodes may lose quorum and reject client authentication tickets."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: DateUnconfirmed
        expr: "lumeo_problem{code=\"date-unconfirmed\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "The date of a cluster has jumped: {{ $labels.object }} on {{ $labels.host }}"
          description: "No files, versions or uploads expire until the clock is corrected or accepted."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: CertificateExpiring
        expr: "lumeo_problem{code=\"certificate-expiring\"} >= 1"
        for: "120s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "A cluster certificate expires soon: {{ $labels.object }} on {{ $labels.host }}"
          description: "Its holder has not renewed it, and loses access to the cluster when it expires."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: CertificateExpired
        expr: "lumeo_problem{code=\"certificate-expired\"} >= 1"
        for: "120s"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "The certificates of cluster nodes have expired: {{ $labels.host }}"
          description: "The nodes cannot serve data until an administrator approves new certificates."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: VersionsMixed
        expr: "lumeo_problem{code=\"versions-mixed\"} >= 1"
        for: "120s"
        labels:
          severity: info
          threshold: "1"
        annotations:
          summary: "The nodes of a cluster run different versions: {{ $labels.object }} on {{ $labels.host }}"
          description: "Versions should differ only during an upgrade."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: ClusterProblem
        expr: "lumeo_problem{code=\"cluster-problem\"} >= 1"
        for: "120s"
        labels:
          severity: info
          threshold: "1"
        annotations:
          summary: "The masters of a cluster report a problem: {{ $labels.object }} on {{ $labels.host }}"
          description: "No other alert rule covers this problem."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: ClusterProblem
        expr: "lumeo_problem{code=\"cluster-problem\"} >= 2"
        for: "120s"
        labels:
          severity: warning
          threshold: "2"
        annotations:
          summary: "The masters of a cluster report a problem: {{ $labels.object }} on {{ $labels.host }}"
          description: "No other alert rule covers this problem."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: SnapshotsHoldSpace
        expr: "lumeo_problem{code=\"snapshots-hold-space\"} >= 1"
        for: "120s"
        labels:
          severity: info
          threshold: "1"
        annotations:
          summary: "The snapshots of a volume use a large share of its pool: {{ $labels.object }} on {{ $labels.host }}"
          description: "The snapshots retain every block that has changed since they were taken."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: VolumeUnused
        expr: "lumeo_problem{code=\"volume-unused\"} >= 1"
        for: "120s"
        labels:
          severity: info
          threshold: "1"
        annotations:
          summary: "A volume has not been used for months: {{ $labels.object }} on {{ $labels.host }}"
          description: "The volume uses space and may no longer be needed."
          next_steps: "lumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: SnapshotStoreFullSoon
        expr: "lumeo_snapshot_cow_time_to_full_seconds{quantile=\"0.1\"} < 86400"
        for: "300s"
        labels:
          severity: warning
          threshold: "86400"
        annotations:
          summary: "The copy-on-write store of snapshot {{ $labels.vg }}/{{ $labels.lv }} on {{ $labels.host }} may be full in {{ $value | humanizeDuration }}"
          description: "Based on past growth, there is a 10 % chance that the snapshot's copy-on-write store is full by the forecast time. The snapshot is then lost; its origin is not affected."
          next_steps: "Extend the snapshot, or delete it if it is no longer needed.\nlumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: SnapshotStoreFillingFast
        expr: "lumeo_snapshot_cow_burn_time_to_full_seconds < 1800"
        labels:
          severity: critical
          threshold: "1800"
        annotations:
          summary: "The copy-on-write store of snapshot {{ $labels.vg }}/{{ $labels.lv }} on {{ $labels.host }} will be full in {{ $value | humanizeDuration }} at the current rate"
          description: "The write rate is much higher than usual. When its copy-on-write store is full, the snapshot is lost."
          next_steps: "Extend the snapshot immediately.\nlumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: SnapshotCleanUpFailed
        expr: "lumeo_cleanup_failed >= 1"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "Policy {{ $labels.policy }} could not remove its expired snapshots on {{ $labels.host }}"
          description: "Old snapshots still use space, so the pool fills up sooner than forecast."
          next_steps: "lumeo audit list --actor 'policy:{{ $labels.policy }}' # read-only\nA snapshot that is mounted or exported cannot be removed: unmount it, and the next run removes it."
      - alert: ExtensionFailed
        expr: "lumeo_extension_failed >= 1"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "{{ $labels.target }} on {{ $labels.host }} could not be extended"
          description: "The automatic extension failed, so free space continues to shrink."
          next_steps: "lumeo auto-extend explain --system '{{ $labels.host }}' # read-only\nlumeo doctor --system '{{ $labels.host }}' # read-only\nAdd space or extend manually; the agent retries after the cooldown."
      - alert: AutoExtendBeyondLimit
        expr: "lumeo_thin_pool_extension_over_limit >= 1"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "LVM's next extension of pool {{ $labels.vg }}/{{ $labels.pool }} on {{ $labels.host }} will exceed the limits of its growth rule"
          description: "LVM's auto-extend ignores the limits configured in Lumeo. The next extension will exceed the pool's maximum size, use the reserve of free space in the volume group, or fail for lack of space."
          next_steps: "lumeo auto-extend explain --system '{{ $labels.host }}' # read-only\nAdd a device to the volume group, raise the maximum size in the growth rule, or set 'mode: managed' so that Lumeo extends the pool within the rule's limits."
      - alert: PoolFullSoon
        expr: "lumeo_thin_pool_time_to_full_seconds{quantile=\"0.1\"} < 604800"
        for: "300s"
        labels:
          severity: warning
          threshold: "604800"
        annotations:
          summary: "Pool {{ $labels.vg }}/{{ $labels.pool }} on {{ $labels.host }} may be full in {{ $value | humanizeDuration }} ({{ $labels.resource }})"
          description: "Based on past growth, there is a 10 % chance that the pool is full by the forecast time."
          next_steps: "lumeo forecast '{{ $labels.vg }}/{{ $labels.pool }}' --system '{{ $labels.host }}' # read-only\nPlan to extend the pool, or delete unneeded data."
      - alert: PoolFillingFast
        expr: "lumeo_thin_pool_burn_time_to_full_seconds < 1800"
        labels:
          severity: critical
          threshold: "1800"
        annotations:
          summary: "Pool {{ $labels.vg }}/{{ $labels.pool }} on {{ $labels.host }} will be full in {{ $value | humanizeDuration }} at the current rate"
          description: "The write rate is much higher than usual. When the pool is full, writes to all of its volumes fail."
          next_steps: "iostat -x 5 3 # read-only; run it on host {{ $labels.host }}\nFind and stop the process that is writing, or add space immediately."
      - alert: FileSystemFullSoon
        expr: "lumeo_filesystem_time_to_full_seconds{quantile=\"0.1\"} < 604800"
        for: "300s"
        labels:
          severity: warning
          threshold: "604800"
        annotations:
          summary: "File system {{ $labels.mountpoint }} on {{ $labels.host }} may be full in {{ $value | humanizeDuration }}"
          description: "Based on past growth, there is a 10 % chance that the file system is full by the forecast time."
          next_steps: "df -h {{ $labels.mountpoint }} # read-only; run it on host {{ $labels.host }}\nPlan to extend the volume, or delete unneeded data."
      - alert: FileSystemFillingFast
        expr: "lumeo_filesystem_burn_time_to_full_seconds < 1800"
        labels:
          severity: critical
          threshold: "1800"
        annotations:
          summary: "File system {{ $labels.mountpoint }} on {{ $labels.host }} will be full in {{ $value | humanizeDuration }} at the current rate"
          description: "The write rate is much higher than usual. When the file system is full, writes to it fail."
          next_steps: "lsof -w +D {{ $labels.mountpoint }} # read-only; run it on host {{ $labels.host }}\nFind and stop the process that is writing, or add space immediately."
      - alert: PolicyMatchesNothing
        expr: "lumeo_policy_volumes < 1"
        for: "900s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "Policy {{ $labels.policy }} matches no volume on any system"
          description: "The policy takes no snapshots: a name in it is wrong, or its volumes were deleted or renamed."
          next_steps: "lumeo policy show '{{ $labels.policy }}' # read-only\nlumeo volume list # read-only\nCorrect the policy's volumes, or turn it off with 'enabled: false'."
      - alert: GrowthRuleMatchesNothing
        expr: "lumeo_growth_rule_objects < 1"
        for: "900s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "Growth rule {{ $labels.rule }} matches nothing on any system"
          description: "The pool or volume that the rule should extend may fill up. Possible causes: the rule contains a wrong name, the file system is unmounted or locked, or an earlier rule takes precedence."
          next_steps: "lumeo auto-extend explain # read-only\nlumeo system show # read-only"
      - alert: SnapshotsLeftBehind
        expr: "lumeo_snapshots_left_behind >= 1"
        for: "900s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "Removed policy {{ $labels.policy }} has left {{ $value }} snapshots on {{ $labels.host }}"
          description: "The policy is no longer configured, so its snapshots use space until they are deleted manually."
          next_steps: "lumeo policy explain --system '{{ $labels.host }}' # read-only\nIf the policy was renamed, restore its old id: snapshots are tied to the id.\nIf the snapshots are not needed, prune them; a dry run lists them first.\nlumeo snapshot prune '{{ $labels.policy }}' --system '{{ $labels.host }}' --dry-run # read-only"
      - alert: SnapshotRunFailed
        expr: "lumeo_policy_failed >= 1"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "Policy {{ $labels.policy }} on {{ $labels.host }} did not take all of its snapshots"
          description: "Data written since the policy's previous run is not in any of its snapshots until the next scheduled run."
          next_steps: "lumeo audit list --actor 'policy:{{ $labels.policy }}' # read-only\nFix the error shown in the audit log, then run the policy; test it with a dry run.\nlumeo policy run '{{ $labels.policy }}' --dry-run # read-only"
      - alert: PolicyOverdue
        expr: "lumeo_policy_overdue >= 1"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "Policy {{ $labels.policy }} on {{ $labels.host }} has not succeeded for more than 1.5 schedule intervals"
          description: "The newest snapshot is older than the schedule allows, so a failure now loses more data than intended."
          next_steps: "lumeo policy show '{{ $labels.policy }}' # read-only\nCheck the audit log for the result of the last run."
      - alert: VerificationFailed
        expr: "lumeo_verification_failed >= 1"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "Snapshots of policy {{ $labels.policy }} on {{ $labels.host }} failed verification"
          description: "The newest snapshot may be unusable, and its volume may be damaged too. Do not rely on these snapshots until one passes verification."
          next_steps: "lumeo audit list --actor 'policy:{{ $labels.policy }}' --verb snapshot.verify # read-only\nPut a hold on the older snapshots to prevent their deletion, and verify them manually."
      - alert: VerificationOld
        expr: "time() - lumeo_verify_last_success_timestamp_seconds >= 691200"
        labels:
          severity: warning
          threshold: "691200"
        annotations:
          summary: "No snapshot of policy {{ $labels.policy }} on {{ $labels.host }} has been verified for {{ $value | humanizeDuration }}"
          description: "It is unknown whether the policy's snapshots can be restored."
          next_steps: "Verify a snapshot manually, and check the audit log for why the last verification failed or did not run."
      - alert: CopyFailed
        expr: "lumeo_copy_failed >= 1"
        for: "900s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "Snapshots of policy {{ $labels.policy }} on {{ $labels.host }} cannot be copied to {{ $labels.target }}"
          description: "If the host fails, data newer than the last copy is lost. Copying is retried at least hourly and resumes where it stopped."
          next_steps: "lumeo audit list --actor 'policy:{{ $labels.policy }}' --verb snapshot.copy # read-only\nFix the error shown in the audit log; to retry immediately, copy a snapshot manually."
      - alert: CopyOld
        expr: "time() - lumeo_copied_up_to_timestamp_seconds >= 172800"
        labels:
          severity: warning
          threshold: "172800"
        annotations:
          summary: "The newest snapshots that policy {{ $labels.policy }} copied from {{ $labels.host }} to {{ $labels.target }} are {{ $value | humanizeDuration }} old"
          description: "The target has data only up to the last copied snapshot. If the host fails, all data written since then is lost."
          next_steps: "lumeo policy show '{{ $labels.policy }}' # read-only\nIf no snapshots were created, fix the snapshot policy first; otherwise check why replication fails or is slow.\nlumeo audit list --verb snapshot.copy # read-only"
      - alert: ReceivedCopyOld
        expr: "time() - lumeo_received_up_to_timestamp_seconds >= 172800"
        labels:
          severity: warning
          threshold: "172800"
        annotations:
          summary: "The newest copy of {{ $labels.replica }} that {{ $labels.sender }} has sent to {{ $labels.host }} is {{ $value | humanizeDuration }} old"
          description: "The sender is down, cannot reach this machine, or no longer replicates the volume. If it fails, all data written since then is lost."
          next_steps: "lumeo replica list --system '{{ $labels.host }}' # read-only\nCheck the sender's alerts. If it has deleted the volume, delete its copies."
      - alert: BackupFailed
        expr: "lumeo_backup_failed >= 1"
        for: "900s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "Backups of policy {{ $labels.policy }} on {{ $labels.host }} to {{ $labels.target }} are failing"
          description: "A backup, verification, prune or drill cannot run. It is retried at least hourly, and snapshots are held until they are backed up."
          next_steps: "lumeo audit list --actor 'policy:{{ $labels.policy }}' # read-only\nFix the error; the agent then continues where it stopped."
      - alert: BackupOld
        expr: "time() - lumeo_backed_up_to_timestamp_seconds >= 172800"
        labels:
          severity: warning
          threshold: "172800"
        annotations:
          summary: "A volume of policy {{ $labels.policy }} on {{ $labels.host }} has had no backup to {{ $labels.target }} for {{ $value | humanizeDuration }}"
          description: "If the host fails, all data written since the last good backup is lost."
          next_steps: "lumeo policy show '{{ $labels.policy }}' # read-only\nIf no snapshots were created, fix the snapshot policy first; otherwise check why backups fail or are slow.\nlumeo audit list --actor 'policy:{{ $labels.policy }}' --verb backup.create # read-only"
      - alert: BackupVerificationFailed
        expr: "lumeo_backup_verification_failed >= 1"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "Backups of policy {{ $labels.policy }} on {{ $labels.host }} in {{ $labels.target }} are damaged"
          description: "The affected backups cannot be restored completely. Those whose snapshots still exist are uploaded again, and new backups do not use the damaged data."
          next_steps: "lumeo audit list --actor 'policy:{{ $labels.policy }}' --verb backup.verify # read-only\nCheck the repository's storage, verify all its backups, and forget those that stay damaged."
      - alert: BackupOtherWriter
        expr: "lumeo_backup_other_writer >= 1"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "Another installation has backed up the volumes of policy {{ $labels.policy }} on {{ $labels.host }} to {{ $labels.target }}"
          description: "The pool or machine was copied, moved or recovered. Retention deletes none of the backups that the other one wrote."
          next_steps: "lumeo policy show '{{ $labels.policy }}' # read-only\nIf the other installation is gone, adopt its backups; otherwise give one of the two another repository."
      - alert: BackupHoldsFillPool
        expr: "lumeo_backup_holds_pool_used_ratio >= 0.8"
        labels:
          severity: warning
          threshold: "0.8"
        annotations:
          summary: "A pool on {{ $labels.host }} is {{ $value | humanizePercentage }} full while policy {{ $labels.policy }} holds expired snapshots for {{ $labels.target }}"
          description: "Snapshots are kept beyond their retention until they are backed up, or as the base of the next backup. Their space cannot be reused."
          next_steps: "lumeo policy explain --system '{{ $labels.host }}' # read-only\nGet the backups running or extend the pool; as a last resort, release the oldest held snapshots."
      - alert: HostDown
        expr: "lumeo_host_up < 1"
        for: "120s"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "System {{ $labels.host }} is not responding"
          description: "Monitoring, snapshots and automatic extensions have stopped on this host. The host's other alerts are not updated until it responds."
          next_steps: "lumeo system show --system '{{ $labels.host }}' # read-only"
      - alert: InventoryOld
        expr: "lumeo_inventory_age_seconds >= 900"
        labels:
          severity: warning
          threshold: "900"
        annotations:
          summary: "The inventory of system {{ $labels.host }} is {{ $value | humanizeDuration }} old"
          description: "The host's alerts and forecasts are based on outdated data."
          next_steps: "lumeo system show --system '{{ $labels.host }}' # read-only\nA hung command on the host is often waiting for a failed device.\nps -eo state,pid,args | grep ^D # read-only; run it on host {{ $labels.host }}"
      - alert: MetricAbsent
        expr: "absent(lumeo_host_up) >= 1"
        for: "300s"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "No system is being monitored"
          description: "No metrics are collected, so no other alert can fire."
          next_steps: "systemctl status lumeo-agent # read-only\njournalctl -u lumeo-agent -n 50 # read-only"
      - alert: IopsDropped
        expr: "lumeo_volume_iops_drop_ratio >= 0.5"
        for: "300s"
        labels:
          severity: warning
          threshold: "0.5"
        annotations:
          summary: "Volume {{ $labels.vg }}/{{ $labels.lv }} on {{ $labels.host }} completes {{ $value | humanizePercentage }} fewer operations than usual at this time"
          description: "The volume is busy, but its throughput is below its baseline. Possible causes are a slow device, a rebuild or too many snapshots."
          next_steps: "iostat -x 5 3 # read-only; run it on host {{ $labels.host }}\nlumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: LatencyHigh
        expr: "lumeo_volume_latency_seconds >= 0.1"
        for: "300s"
        labels:
          severity: warning
          threshold: "0.1"
        annotations:
          summary: "Operations on volume {{ $labels.vg }}/{{ $labels.lv }} on {{ $labels.host }} take {{ $value | humanizeDuration }} to complete"
          description: "Applications that use this volume are slowed down."
          next_steps: "lumeo iostat --system '{{ $labels.host }}' # read-only\nlumeo doctor --system '{{ $labels.host }}' # read-only"
      - alert: PlanUnfinished
        expr: "lumeo_unfinished_plans >= 1"
        for: "900s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "{{ $value }} changes on {{ $labels.host }} are unfinished"
          description: "A step may be partially applied; for example, a volume may be larger than its file system."
          next_steps: "Check the audit log for the plan and its last step.\nThe agent resumes or rolls back the plan once the host is reachable and not busy."
      - alert: AuditLogBroken
        expr: "lumeo_audit_log_broken >= 1"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "The audit log is corrupt or cannot be written"
          description: "Any part of the audit log that was modified, truncated or rewritten cannot be trusted. While the log cannot be written, all changes are rejected on every host."
          next_steps: "lumeo audit verify # read-only\nCheck whether the disk that holds the audit log is full."
      - alert: ChannelFailing
        expr: "lumeo_alert_channel_failing >= 1"
        for: "300s"
        labels:
          severity: warning
          threshold: "1"
        annotations:
          summary: "Notifications to channel {{ $labels.channel }} are failing"
          description: "The recipients of this channel receive no alerts."
          next_steps: "lumeo audit list --verb message.deliver # read-only\nThe audit log lists the undelivered messages and their errors.\nTest the channel after fixing it."
      - alert: ComponentFailed
        expr: "lumeo_component_failed >= 1"
        labels:
          severity: critical
          threshold: "1"
        annotations:
          summary: "A component of the server has failed or is stuck: {{ $labels.component }}"
          description: "Volumes are still served, but whatever needs this component does not work. The server retries it, and needs no restart once the cause is fixed."
          next_steps: "Fix the cause, which the doctor and the log name. The server retries the component by itself."
