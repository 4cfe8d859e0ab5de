package io.lumeo.storage.content;

import io.lumeo.storage.StorageFailure;
import java.nio.ByteBuffer;

/// Extents of one volume as a single byte run, for copying to another system. Not thread-safe.
public interface VolumeParts extends AutoCloseable {
  /// The most that is read or written at once.
  int MOST_BYTES = 4 << 20;

  /// How much they are together.
  long sizeBytes();

  /// Reads some of them.
  ///
  /// @param position where in the run
  /// @param lengthBytes at most [#MOST_BYTES], and not beyond the end
  ByteBuffer read(long position, int lengthBytes) throws StorageFailure;

  /// Writes some of them. It is durable when [#digest] or [#close] has returned.
  ///
  /// @param position where in the run
  /// @param bytes at most [#MOST_BYTES], and not beyond the end
  void write(long position, ByteBuffer bytes) throws StorageFailure;

  /// Makes all of them read as zeroes, and gives back what space they take where that is possible.
  void empty() throws StorageFailure;

  /// The [RunDigest] of the stored run, computed on the system that holds it.
  byte[] digest() throws StorageFailure;

  /// Releases the volume and restores its activation state.
  @Override
  void close() throws StorageFailure;
}
