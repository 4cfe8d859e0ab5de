package io.lumeo.storage;

/// Total and used space, in bytes.
///
/// @param sizeBytes the capacity, at least 0
/// @param usedBytes 0 to `sizeBytes`
public record SpaceUsage(long sizeBytes, long usedBytes) {

  public SpaceUsage {
    if (sizeBytes < 0 || usedBytes < 0 || usedBytes > sizeBytes) {
      throw new IllegalArgumentException(
          "invalid usage: %d of %d bytes".formatted(usedBytes, sizeBytes));
    }
  }

  public long freeBytes() {
    return sizeBytes - usedBytes;
  }

  /// The used fraction, 0 to 1; 0 if the size is 0.
  public double ratio() {
    return sizeBytes == 0 ? 0 : (double) usedBytes / sizeBytes;
  }
}
