package io.lumeo.service;

import io.lumeo.block.StorageException;
import io.lumeo.common.text.Words;

/// A new size, or with a sign how much more or less: `20G`, `+5G`, `-1G`.
///
/// @param sign -1, 0 or 1; 0 for a new size
public record SizeChange(int sign, long bytes) {

  /// The new size of what has `nowBytes`.
  public long applyTo(long nowBytes) throws StorageException {
    if (sign == 0) {
      return bytes;
    }
    try {
      var changed = Math.addExact(nowBytes, sign * bytes);
      if (changed > 0) {
        return changed;
      }
    } catch (ArithmeticException _) {
      // Said below: it is as unacceptable as a negative size.
    }
    throw new StorageException.InvalidArgument(
        "%s%s from %s leaves no size there is; choose another"
            .formatted(
                sign < 0 ? "-" : "+", Words.flooredBytes(bytes), Words.flooredBytes(nowBytes)));
  }
}
