package io.lumeo.storage.content;

import org.jspecify.annotations.Nullable;

/// The result of [verifying][io.lumeo.storage.ScrubAccess#verify] a part of a pool's data.
///
/// @param nextOffset where to continue; null at the end
/// @param verifiedBytes the data that matches its checksums
/// @param damagedBytes the data that does not, or is unreadable
/// @param uncheckedBytes the data that had no checksums
/// @param unlistedBytes the part of the damage that the pool could not record, because it knows of
///   too much
public record VerifiedStep(
    @Nullable Long nextOffset,
    long verifiedBytes,
    long damagedBytes,
    long uncheckedBytes,
    long unlistedBytes) {
  /// All that the step has read.
  public long readBytes() {
    return verifiedBytes + damagedBytes + uncheckedBytes;
  }
}
