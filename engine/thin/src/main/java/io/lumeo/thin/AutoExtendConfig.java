package io.lumeo.thin;

/// The settings for extending the data file automatically at the low-water mark or when space runs
/// out.
///
/// @param stepBytes the size of each extension, rounded up to whole data blocks; positive
/// @param maximumBytes the size limit of the data file
public record AutoExtendConfig(long stepBytes, long maximumBytes) {
  public AutoExtendConfig {
    if (stepBytes <= 0 || maximumBytes <= 0) {
      throw new IllegalArgumentException(
          "auto-extend step and limit must be positive: step "
              + stepBytes
              + ", limit "
              + maximumBytes
              + " bytes");
    }
  }
}
