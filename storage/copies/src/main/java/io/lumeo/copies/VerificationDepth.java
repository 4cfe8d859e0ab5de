package io.lumeo.copies;

/// Which differences the comparison of a copy with its source finds.
public enum VerificationDepth {
  /// Those of what was written. Systems that record checksums then need not read their data.
  WRITES,
  /// Also a write that a disk has lost or damaged. A copy that replaces its source needs this.
  DISKS
}
