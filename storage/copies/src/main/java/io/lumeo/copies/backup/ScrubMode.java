package io.lumeo.copies.backup;

/// A scrub's response to the damage that it finds.
public enum ScrubMode {
  /// Records it.
  CHECK,
  /// Rewrites damaged data from backups and copies, for all volumes that share it.
  REPAIR,
  /// Also rewrites identical damage in blocks that were written later. Copy-on-write puts it there,
  /// but a client might also have written these very bytes.
  REPAIR_COPIES,
  /// Declares the present content valid, so that it can be backed up, copied and cloned again.
  ACCEPT;

  /// Whether it writes to volumes.
  public boolean repairs() {
    return this == REPAIR || this == REPAIR_COPIES;
  }
}
