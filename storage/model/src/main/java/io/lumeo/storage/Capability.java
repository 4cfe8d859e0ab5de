package io.lumeo.storage;

/// An operation a pool or volume supports.
public enum Capability {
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
  /// What is removed is kept for a while.
  TRASH,
  /// The volume can be made smaller.
  SHRINK,
  /// What a volume takes of its pool can be limited.
  QUOTA,
  /// A new volume of the pool can read a file or device where it has not been written.
  EXTERNAL_ORIGIN,
  /// The system can extend the pool itself, by its own rules.
  EXTENDS_ITSELF,
  /// The system can say what the volume costs and what would change that.
  EXPLAIN,
  /// The pool lies on several nodes, which can be listed and administered.
  NODES,
  /// Volumes of all pools of the system that have this can be snapshotted at one instant.
  SNAPSHOTS_AT_ONCE
}
