package io.lumeo.storage;

/// An operation that a driver, a pool or a volume supports. A driver declares the capabilities that
/// [changes][io.lumeo.storage.plan.Change] require in its
/// [DriverCapabilities][io.lumeo.storage.plan.DriverCapabilities]. An inventory lists, for each
/// pool and volume, those that callers choose by.
public enum StorageCapability {
  /// Snapshots that share blocks with their origin and need no size.
  THIN_SNAPSHOT,
  /// Snapshots with a copy-on-write store of their own, which can overflow.
  CLASSIC_SNAPSHOT,
  /// The volume can grow while in use.
  EXTEND_ONLINE,
  /// The pool's data can grow.
  EXTEND_DATA,
  /// The pool's metadata can grow.
  EXTEND_METADATA,
  /// Devices can be added to the pool.
  ADD_DEVICES,
  /// A snapshot can replace its origin's content.
  ROLL_BACK,
  /// A snapshot can become a new writable volume.
  CLONE,
  /// Blocks that a file system has freed return to the pool.
  TRIM,
  /// Deleted volumes are retained for a time.
  TRASH,
  /// The volume can shrink.
  SHRINK,
  /// A volume's use of pool space can be limited.
  QUOTA,
  /// The IOPS and bandwidth of a volume can be limited.
  IO_LIMITS,
  /// A new volume can read its unwritten ranges from a file or device.
  EXTERNAL_ORIGIN,
  /// The system can extend the pool automatically.
  AUTO_EXTEND,
  /// The system can break down the volume's space usage and predict the effect of operations.
  EXPLAIN,
  /// The pool spans several nodes, which can be listed and administered.
  NODES,
  /// Volumes in all pools of the system with this capability can be snapshotted atomically.
  CROSS_POOL_SNAPSHOTS,
  /// The pool has no checksums of its own, and can be compared with those of its backups.
  SCRUB,
  /// Damaged data can be rewritten in place, also in snapshots.
  REPAIR_DATA,
  /// A recovered volume can have the UUID of the lost one.
  RESTORE_UUID,
  /// Counting exclusive space only reads metadata: it activates nothing and runs no program.
  FAST_SPACE_COUNT,

  /// The pool's host encrypts volumes, with key files that it holds. The volumes of other pools are
  /// encrypted by their clients.
  HOST_ENCRYPTION,
  /// Several snapshots can be created atomically.
  ATOMIC_SNAPSHOTS,
  /// The system can grow the file system of a volume that is not mounted on this host.
  GROW_FILE_SYSTEM,
  /// Access to a volume over NBD can be granted and revoked.
  GRANTS,
  /// The system records who has a volume attached.
  HOLDERS,
  /// The system records the errors of its disks.
  ERROR_LOG,
  /// A pool accepts the messages of the kernel's thin-pool target.
  POOL_MESSAGES,
  /// A thin pool can be created inside another pool.
  CREATE_POOL,
  /// The system can rebuild a pool's damaged metadata.
  REPAIR_METADATA,
  /// A pool's metadata can be restored from a backup.
  RESTORE_METADATA,
  /// The system has maintenance tasks.
  MAINTENANCE
}
