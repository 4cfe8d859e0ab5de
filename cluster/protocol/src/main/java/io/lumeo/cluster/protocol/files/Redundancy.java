package io.lumeo.cluster.protocol.files;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/// The replication and erasure coding settings for file data. Only files with equal settings share
/// a segment.
///
/// @param replicas 1 to 3
/// @param coding the erasure coding that later replaces the replicas, or null
public record Redundancy(int replicas, @Nullable Coding coding) {
  public static final Redundancy DEFAULT = new Redundancy(3, null);

  /// Erasure coding into `data` + `parity` fragments.
  ///
  /// @param after how long a sealed segment stays replicated
  /// @param minFileBytes smaller files stay replicated
  public record Coding(int data, int parity, Duration after, long minFileBytes) {}

  /// Returns the effective policy for a file of the given size.
  public Redundancy of(long fileBytes) {
    return coding == null || fileBytes >= coding.minFileBytes()
        ? this
        : new Redundancy(replicas, null);
  }
}
