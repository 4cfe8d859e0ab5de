package io.lumeo.block;

/// The allocation state of a byte range of a [BlockDevice].
public enum ExtentState {
  /// Nothing is allocated; reads as zeroes; a write there needs space.
  HOLE,
  /// Allocated and known to read as zeroes.
  ZERO,
  /// Allocated exclusively to this device; a write there needs no space.
  DATA,
  /// Shared with another device; a write there needs space for a copy.
  SHARED;

  /// Whether a write in the extent may need space that is not yet allocated.
  public boolean needsSpaceToWrite() {
    return this == HOLE || this == SHARED;
  }

  /// Whether the extent is known to read as zeroes.
  public boolean readsAsZeroes() {
    return this == HOLE || this == ZERO;
  }
}
