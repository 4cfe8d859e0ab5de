package io.lumeo.cluster.protocol.files;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/// How the bytes of files survive their datanodes. Files share a segment only if theirs is equal.
///
/// @param replicas 1 to 3
/// @param coding what replaces the replicas later, or null
public record Redundancy(int replicas, @Nullable Coding coding) {
  public static final Redundancy DEFAULT = new Redundancy(3, null);

  /// Erasure coding into `data` + `parity` fragments.
  ///
  /// @param after how long a sealed segment stays replicated
  /// @param minFileBytes smaller files stay replicated
  public record Coding(int data, int parity, Duration after, long minFileBytes) {}

  /// What this means for a file of that size.
  public Redundancy of(long fileBytes) {
    return coding == null || fileBytes >= coding.minFileBytes()
        ? this
        : new Redundancy(replicas, null);
  }
}
