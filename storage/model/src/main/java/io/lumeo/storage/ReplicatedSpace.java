package io.lumeo.storage;

/// The client data that fits into a pool whose own sizes are raw, that is, count every replica.
///
/// @param sizeBytes the capacity
/// @param usedBytes the allocated part of it, including `reservedBytes`
/// @param reservedBytes the allocated space that holds no data
/// @param replicas the number of replicas that these sizes assume
public record ReplicatedSpace(long sizeBytes, long usedBytes, long reservedBytes, int replicas) {
  /// Returns the capacity and its allocated part.
  public SpaceUsage capacity() {
    return new SpaceUsage(sizeBytes, usedBytes);
  }

  /// Returns these sizes in the terms of the glossary.
  public PoolSpace space() {
    return PoolSpace.of(capacity(), reservedBytes);
  }
}
