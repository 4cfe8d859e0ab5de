package io.lumeo.storage.content;

import io.lumeo.block.StorageException;
import java.nio.ByteBuffer;

/// A channel that presents ranges of one volume as a contiguous byte sequence, for copying to
/// another system. Not thread-safe.
public interface VolumeRangeChannel extends AutoCloseable {
  /// The maximum size of one read or write.
  int MAX_IO_BYTES = 4 << 20;

  /// The total length of the ranges.
  long sizeBytes();

  /// Reads data.
  ///
  /// @param position the offset in the concatenated ranges
  /// @param lengthBytes at most [#MAX_IO_BYTES], and not beyond the end
  ByteBuffer read(long position, int lengthBytes) throws StorageException;

  /// Whether several threads may [#read] at once.
  default boolean allowsConcurrentReads() {
    return false;
  }

  /// Writes data, which is durable once [#digest] or [#close] has returned.
  ///
  /// @param position the offset in the concatenated ranges
  /// @param bytes at most [#MAX_IO_BYTES], and not beyond the end
  void write(long position, ByteBuffer bytes) throws StorageException;

  /// Zeroes all ranges, and frees their space where possible.
  void zero() throws StorageException;

  /// The [PaddedDigest] of the stored data, computed on the system that holds it.
  byte[] digest() throws StorageException;

  /// Releases the volume and restores its activation state.
  @Override
  void close() throws StorageException;
}
