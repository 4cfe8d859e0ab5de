package io.lumeo.block;

/// Controls whether [BlockDevice#writeZeroes] may deallocate the range.
public enum ZeroMode {
  /// Space may be freed; the range may become a hole.
  MAY_PUNCH,
  /// The range stays or becomes allocated (NBD's `NO_HOLE`).
  KEEP_ALLOCATED
}
