package io.lumeo.cluster.protocol.files;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/// The replication and erasure coding settings for file data. Only files with equal settings share
/// a segment.
///
/// @param replicas 1 to 3
/// @param erasureCoding the erasure coding that later replaces the replicas, or null
public record RedundancyPolicy(int replicas, @Nullable ErasureCoding erasureCoding) {
  public static final RedundancyPolicy DEFAULT = new RedundancyPolicy(3, null);

  /// Erasure coding into `data` + `parity` fragments.
  ///
  /// @param after how long a sealed segment stays replicated
  /// @param minFileBytes smaller files stay replicated
  public record ErasureCoding(int data, int parity, Duration after, long minFileBytes) {}

  /// Returns the effective policy for a file of the given size.
  public RedundancyPolicy forFileSize(long fileBytes) {
    return erasureCoding == null || fileBytes >= erasureCoding.minFileBytes()
        ? this
        : new RedundancyPolicy(replicas, null);
  }
}
