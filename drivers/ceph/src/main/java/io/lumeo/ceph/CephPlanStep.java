package io.lumeo.ceph;

import java.util.List;

/// One step of a Ceph plan, as stored in the journal.
///
/// @param targets the volumes that it creates or changes; several only for a group snapshot
/// @param key Ceph's ids of the target; empty for a volume that this plan creates, which is found
///   by path
/// @param value the desired state, as defined by the action
/// @param undo empty if the step is irreversible
record CephPlanStep(
    Action action,
    List<Target> targets,
    String key,
    String value,
    List<String> arguments,
    List<String> undo) {
  /// An argument placeholder for the key of a volume that an earlier step creates.
  static final String NEW_KEY = "{id}";

  /// @param namespace its uuid
  /// @param path as [RbdVolume#path]
  record Target(String namespace, String path) {}

  enum Action {
    /// Creates an image, clone or snapshot under a name unique to this plan.
    CREATE,
    /// The value is the number of leading targets that are frozen.
    GROUP_SNAPSHOT,
    /// The value is the label as JSON.
    LABEL,
    /// The value is the new path.
    RENAME,
    /// The value is the size in bytes.
    EXTEND,
    /// The value is the size in bytes. Ceph drops the data before it writes the size, so a started
    /// shrink must be finished.
    SHRINK,
    /// The value is `true` or `false`.
    PROTECT,
    /// Restores an image from Ceph's trash.
    RESTORE,
    REMOVE,
    /// The path is the image's and the value is the snapshot's key. Ceph rewrites one object at a
    /// time, so a started rollback must be finished.
    ROLL_BACK,
    /// An idempotent command: a trim, a quota change or file system growth.
    REPEATABLE
  }

  String path() {
    return targets.getFirst().path();
  }

  String namespace() {
    return targets.getFirst().namespace();
  }
}
