package io.lumeo.block;

/// Controls whether [BlockDevice#writeZeroes] may deallocate the range.
public enum WriteZeroesMode {
  /// Space may be freed; the range may become a hole.
  MAY_PUNCH,
  /// The range stays or becomes allocated (NBD's `NO_HOLE`).
  KEEP_ALLOCATED
}
