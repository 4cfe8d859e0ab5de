package io.lumeo.service;

import io.lumeo.block.StorageException;
import io.lumeo.common.text.HumanFormat;

/// An absolute or relative size: `20G`, `+5G`, `-1G`.
///
/// @param sign -1 or 1 for a relative size, 0 for an absolute one
public record SizeChange(int sign, long bytes) {

  /// Returns the new size in bytes, given the current size.
  ///
  /// @throws StorageException if a relative change overflows or the result is not positive
  public long applyTo(long currentBytes) throws StorageException {
    if (sign == 0) {
      return bytes;
    }
    try {
      var changed = Math.addExact(currentBytes, sign * bytes);
      if (changed > 0) {
        return changed;
      }
    } catch (ArithmeticException _) {
      // Reported below, like a negative size.
    }
    throw new StorageException.InvalidArgument(
        "invalid size change %s%s for the current size of %s: the result is out of range"
            .formatted(
                sign < 0 ? "-" : "+", HumanFormat.bytes(bytes), HumanFormat.bytes(currentBytes)));
  }
}
