package io.lumeo.block;

/// The I/O limits of a volume, for reads and writes together. 0 means no limit.
///
/// @param maxIops requests per second
/// @param maxBytesPerSecond the bandwidth
public record IoLimits(long maxIops, long maxBytesPerSecond) {
  /// No limit.
  public static final IoLimits NONE = new IoLimits(0, 0);

  public IoLimits {
    if (maxIops < 0 || maxBytesPerSecond < 0) {
      throw new IllegalArgumentException("an I/O limit cannot be negative; use 0 for no limit");
    }
  }

  /// Whether either limit is set.
  public boolean isLimited() {
    return maxIops != 0 || maxBytesPerSecond != 0;
  }
}
