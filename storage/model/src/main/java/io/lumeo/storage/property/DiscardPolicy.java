package io.lumeo.storage.property;

/// The ways in which a thin pool treats a discard, with LVM's names.
public enum DiscardPolicy {
  /// Frees the blocks, and discards them on the data device.
  PASSDOWN,
  /// Only frees the blocks.
  NOPASSDOWN,
  IGNORE
}
