package io.lumeo.tuning;

/// The part of a volume that a workload accesses.
record FioRange(long offsetBytes, long sizeBytes) {
  private static final long ALIGNMENT_BYTES = 64 << 10;

  /// A random workload accesses this share of its range, so that it ends on slow disks too.
  private static final int RANDOM_SHARE = 16;

  /// Returns the bytes that a random workload transfers.
  long randomBytes() {
    return sizeBytes / RANDOM_SHARE;
  }

  /// Returns one of `count` equal parts that share no 64 KiB chunk.
  FioRange part(int index, int count) {
    long partBytes = sizeBytes / count / ALIGNMENT_BYTES * ALIGNMENT_BYTES;
    return new FioRange(offsetBytes + index * partBytes, partBytes);
  }
}
