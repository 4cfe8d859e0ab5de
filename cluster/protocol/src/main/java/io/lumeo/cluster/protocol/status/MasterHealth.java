package io.lumeo.cluster.protocol.status;

import java.util.List;

/// A master's report on its own metadata disk.
///
/// @param appliedIndex the last log entry that it has applied
/// @param diskStalled whether it gave up leadership because of its disk, and still waits for it
/// @param joining whether it is asking to become a member
/// @param quarantined the names of the directories to which it has moved damaged metadata
public record MasterHealth(
    String node,
    long appliedIndex,
    boolean diskNearlyFull,
    boolean diskStalled,
    boolean joining,
    List<String> quarantined) {
  /// Whether it is replacing damaged metadata with a copy from the leader.
  public boolean isRecovering() {
    return joining && !quarantined.isEmpty();
  }
}
