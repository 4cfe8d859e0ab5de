package io.lumeo.storage.content;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.StorageException;
import io.lumeo.block.WriteZeroesMode;
import io.lumeo.storage.naming.VolumeTags;
import java.io.Closeable;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.List;

/// Ranges of a volume that is open as a [BlockDevice]. Checksums are computed in this process. Only
/// reads are thread-safe.
public final class BlockDeviceRangeChannel implements VolumeRangeChannel {

  private final String volume;
  private final BlockDevice device;
  private final Closeable pool;
  private final List<VolumeRange> extents;
  private final long sizeBytes;
  private boolean written;

  /// @param volume its name, for messages
  /// @param pool the open pool that contains the volume; closed after the device
  public BlockDeviceRangeChannel(
      String volume, BlockDevice device, Closeable pool, List<VolumeRange> extents) {
    this.volume = volume;
    this.device = device;
    this.pool = pool;
    this.extents = List.copyOf(extents);
    this.sizeBytes = VolumeRange.totalBytes(extents);
  }

  /// Checks that only incomplete copies are opened for writing.
  ///
  /// @throws StorageException.Refused if write access is requested for any other volume
  public static void checkAccess(String volume, Collection<String> tags, boolean writable)
      throws StorageException.Refused {
    if (writable && !VolumeTags.isIncompleteCopy(tags)) {
      throw new StorageException.Refused(
          ("cannot write to '%s': direct writes are allowed only while a volume receives a"
                  + " copy, and it is not an incomplete copy")
              .formatted(volume));
    }
  }

  @Override
  public long sizeBytes() {
    return sizeBytes;
  }

  @Override
  public ByteBuffer read(long position, int lengthBytes) throws StorageException {
    var bytes = ByteBuffer.allocate(lengthBytes);
    var segment = MemorySegment.ofBuffer(bytes);
    forEach(
        "read",
        position,
        lengthBytes,
        (offset, done, length) -> device.read(offset, segment.asSlice(done, length)));
    return bytes;
  }

  @Override
  public boolean allowsConcurrentReads() {
    return true;
  }

  @Override
  public void write(long position, ByteBuffer bytes) throws StorageException {
    var segment = MemorySegment.ofBuffer(bytes);
    written = true;
    forEach(
        "write to",
        position,
        segment.byteSize(),
        (offset, done, length) -> device.write(offset, segment.asSlice(done, length)));
  }

  @Override
  public void zero() throws StorageException {
    written = true;
    forEach(
        "zero",
        0,
        sizeBytes,
        (offset, _, length) -> device.writeZeroes(offset, length, WriteZeroesMode.MAY_PUNCH));
  }

  @Override
  public byte[] digest() throws StorageException {
    flush();
    return PaddedDigest.of(this);
  }

  private void flush() throws StorageException {
    if (written) {
      try {
        device.flush();
      } catch (IOException e) {
        throw failure("flush", e);
      }
      written = false;
    }
  }

  @Override
  public void close() throws StorageException {
    try (pool;
        device) {
      flush();
    } catch (IOException e) {
      throw StorageException.from("close '%s'".formatted(volume), e);
    }
  }

  private interface RangeAction {
    /// Acts on one part of a range.
    ///
    /// @param offset the offset in the volume
    /// @param done the bytes of the range that precede it
    void apply(long offset, long done, long lengthBytes) throws IOException;
  }

  /// Applies an action to each extent that overlaps a range of the concatenated data.
  private void forEach(String verb, long position, long lengthBytes, RangeAction action)
      throws StorageException {
    try {
      long begin = 0;
      for (var extent : extents) {
        long from = Math.max(position, begin);
        long to = Math.min(position + lengthBytes, begin + extent.lengthBytes());
        if (from < to) {
          action.apply(extent.offset() + from - begin, from - position, to - from);
        }
        begin += extent.lengthBytes();
      }
    } catch (IOException e) {
      throw failure(verb, e);
    }
  }

  private StorageException failure(String verb, IOException failure) {
    return StorageException.withContext("%s '%s'".formatted(verb, volume), failure);
  }
}
