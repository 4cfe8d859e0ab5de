package io.lumeo.thin;

import io.lumeo.block.StorageException;

/// The 24-bit id of a thin device within its pool, as in the kernel.
public record ThinDeviceId(int value) implements Comparable<ThinDeviceId> {
  /// The largest id the format can hold.
  public static final int MAX = (1 << 24) - 1;

  public ThinDeviceId {
    if (value < 0 || value > MAX) {
      throw new IllegalArgumentException("thin id " + value + " must be between 0 and " + MAX);
    }
  }

  /// Validates an id from untrusted input.
  ///
  /// @throws StorageException.InvalidArgument if it does not fit in 24 bits
  public static ThinDeviceId of(long value) throws StorageException {
    if (value < 0 || value > MAX) {
      throw new StorageException.InvalidArgument(
          "thin id %d does not fit in 24 bits; choose one from 0 to %d".formatted(value, MAX));
    }
    return new ThinDeviceId((int) value);
  }

  @Override
  public int compareTo(ThinDeviceId other) {
    return Integer.compare(value, other.value);
  }

  @Override
  public String toString() {
    return Integer.toString(value);
  }
}
