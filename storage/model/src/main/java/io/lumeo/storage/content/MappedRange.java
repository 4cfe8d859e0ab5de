package io.lumeo.storage.content;

/// A range of a thin volume, and its position in the pool's data. Volumes share data if they map it
/// to the same position.
public record MappedRange(long offset, long lengthBytes, long dataOffset) {
  /// Every data block size is a multiple of this.
  public static final int UNIT_BYTES = 64 << 10;

  /// The exclusive end offset in the volume.
  public long end() {
    return offset + lengthBytes;
  }
}
