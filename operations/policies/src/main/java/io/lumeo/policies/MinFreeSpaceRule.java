package io.lumeo.policies;

/// The free space that a pool needs before a snapshot is created.
///
/// @param free the required space; a percentage refers to the pool's size
/// @param action the action when less is free
public record MinFreeSpaceRule(SizeOrPercent free, Action action) {

  /// The action when free space is too low.
  public enum Action {
    /// Do not create the snapshot.
    REFUSE,
    /// Delete the policy's oldest snapshots until enough is free, keeping its minimum.
    DELETE_OLDEST
  }
}
