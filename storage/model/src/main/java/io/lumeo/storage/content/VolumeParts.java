package io.lumeo.storage.content;

import io.lumeo.storage.StorageFailure;
import java.nio.ByteBuffer;

/// A channel that presents ranges of one volume as a contiguous byte sequence, for copying to
/// another system. Not thread-safe.
public interface VolumeParts extends AutoCloseable {
  /// The maximum size of one read or write.
  int MOST_BYTES = 4 << 20;

  /// The total length of the ranges.
  long sizeBytes();

  /// Reads data.
  ///
  /// @param position the offset in the concatenated ranges
  /// @param lengthBytes at most [#MOST_BYTES], and not beyond the end
  /// @throws StorageFailure if the read fails
  ByteBuffer read(long position, int lengthBytes) throws StorageFailure;

  /// Writes data, which is durable once [#digest] or [#close] has returned.
  ///
  /// @param position the offset in the concatenated ranges
  /// @param bytes at most [#MOST_BYTES], and not beyond the end
  /// @throws StorageFailure if the write fails
  void write(long position, ByteBuffer bytes) throws StorageFailure;

  /// Zeroes all ranges, and frees their space where possible.
  ///
  /// @throws StorageFailure if the volume cannot be written
  void empty() throws StorageFailure;

  /// The [RunDigest] of the stored data, computed on the system that holds it.
  ///
  /// @throws StorageFailure if the data cannot be flushed or read
  byte[] digest() throws StorageFailure;

  /// Releases the volume and restores its activation state.
  @Override
  void close() throws StorageFailure;
}
