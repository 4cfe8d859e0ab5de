package io.lumeo.ceph;

import java.util.List;

/// One step of a plan, as the journal keeps it.
///
/// @param targets what it makes or changes; several only of [Action#SNAPSHOT_AT_ONCE]
/// @param key the ids of what it changes; empty for what this plan makes, which goes by its path
/// @param value what is to be afterwards, as its action says
/// @param undo empty if nothing takes it back
record Step(
    Action action,
    List<Target> targets,
    String key,
    String value,
    List<String> arguments,
    List<String> undo) {
  /// In arguments, the key of what has no ids before an earlier step has made it.
  static final String NEW_KEY = "{id}";

  /// @param namespace its uuid
  /// @param path as [Item#path]
  record Target(String namespace, String path) {}

  enum Action {
    /// Of an image, a clone or a snapshot, under a name that only this plan has.
    MAKE,
    /// The value is how many of the targets, from the first, are frozen meanwhile.
    SNAPSHOT_AT_ONCE,
    /// The value is the label as JSON.
    LABEL,
    /// The value is the new path.
    RENAME,
    /// The value is the size in bytes.
    EXTEND,
    /// The same. Ceph drops the data first and writes the size last, so it must be ended once
    /// begun.
    SHRINK,
    /// The value is `true` or `false`.
    PROTECT,
    /// Out of Ceph's trash.
    RESTORE,
    REMOVE,
    /// The path is the image's, the value the snapshot's key. It rewrites object after object, so
    /// half of it is no state to keep.
    ROLL_BACK,
    /// What may be done twice: a trim, a quota, the growth of a file system.
    REPEATABLE
  }

  String path() {
    return targets.getFirst().path();
  }

  String namespace() {
    return targets.getFirst().namespace();
  }
}
