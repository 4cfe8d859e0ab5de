package io.lumeo.cluster.metadata;

/// The result of choosing a datanode for an additional replica.
public sealed interface PlacementResult {
  record Found(String node) implements PlacementResult {}

  /// No datanode is suitable.
  ///
  /// @param reason the cause and advice; identical for all extents with the same cause
  record None(String reason) implements PlacementResult {}
}
