package io.lumeo.policies;

import io.lumeo.storage.Pool;

/// Estimates the metadata that a pool needs once its data is full. Metadata is usually too small
/// because only the data was extended.
public final class MetadataSizeEstimator {
  /// The minimum per chunk: one entry in a fully packed tree.
  private static final int MIN_BYTES_PER_CHUNK = 16;

  /// Below this data usage, metadata usage is mostly the fixed overhead (a tenth of its size) and
  /// cannot be projected.
  private static final double MIN_USAGE_TO_PROJECT = 0.25;

  private MetadataSizeEstimator() {}

  /// Estimates the metadata bytes that a pool needs when its data is full: the minimum, or more if
  /// current usage shows that snapshots have diverged. 0 for a pool without its own metadata or
  /// with an unknown chunk size.
  public static long bytes(Pool pool) {
    var metadata = pool.metadata();
    if (metadata == null || pool.unitBytes() == 0) {
      return 0;
    }
    var data = pool.data();
    var minimum = ByteMath.times(data.sizeBytes() / pool.unitBytes(), MIN_BYTES_PER_CHUNK);
    return data.ratio() < MIN_USAGE_TO_PROJECT
        ? minimum
        : Math.max(
            minimum, ByteMath.scale(metadata.usedBytes(), data.sizeBytes(), data.usedBytes()));
  }
}
