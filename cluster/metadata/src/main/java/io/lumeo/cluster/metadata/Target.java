package io.lumeo.cluster.metadata;

/// Where a further replica of an extent should go.
public sealed interface Target {
  record Found(String node) implements Target {}

  /// Nowhere.
  ///
  /// @param reason why, and what to do; the same words for all extents that wait for the same
  record None(String reason) implements Target {}
}
