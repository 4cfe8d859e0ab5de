package io.lumeo.cluster.metadata;

/// What is reserved for an extent, from the least to the most.
public enum Provisioning {
  THIN,
  THICK,
  /// Thick, and in the performance tier.
  PINNED
}
