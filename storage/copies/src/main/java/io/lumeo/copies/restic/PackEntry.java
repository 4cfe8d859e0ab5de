package io.lumeo.copies.restic;

import java.util.Arrays;

/// The location of a blob in its pack.
///
/// @param lengthBytes of the encrypted blob
/// @param uncompressedBytes 0 if the blob is not compressed
record PackEntry(BlobType type, ResticId id, int offset, int lengthBytes, int uncompressedBytes) {
  boolean isCompressed() {
    return uncompressedBytes != 0;
  }

  /// Its size in the pack's header.
  int headerBytes() {
    return 1 + (isCompressed() ? 2 : 1) * Integer.BYTES + ResticId.BYTES;
  }

  /// Its encrypted bytes, padded with zeroes if the pack is truncated.
  byte[] slice(byte[] pack) {
    int from = Math.min(offset, pack.length);
    return Arrays.copyOfRange(pack, from, from + lengthBytes);
  }
}
