package io.lumeo.thin.disk;

import java.io.IOException;

/// Signals that the disk returned data that does not match its checksum. Like any other error of
/// the medium it is not a [io.lumeo.block.StorageException]: the pool remains usable.
public final class CorruptDataException extends IOException {
  private static final long serialVersionUID = 1;

  /// @param offset of the first such page in the data file, in bytes
  public CorruptDataException(long offset) {
    super(
        "the pool's data at byte %d does not match its checksum; scrub the pool to repair it"
            .formatted(offset));
  }
}
