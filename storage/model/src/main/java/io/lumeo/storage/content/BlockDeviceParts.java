package io.lumeo.storage.content;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.ZeroMode;
import io.lumeo.storage.IoFailures;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.naming.OwnTags;
import java.io.Closeable;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.List;

/// Ranges of a volume that is open as a [BlockDevice]. Checksums are computed in this process. Not
/// thread-safe.
public final class BlockDeviceParts implements VolumeParts {

  private final String volume;
  private final BlockDevice device;
  private final Closeable pool;
  private final List<Extent> parts;
  private final long sizeBytes;
  private boolean written;

  /// @param volume its name, for messages
  /// @param pool the open pool that contains the volume; closed after the device
  public BlockDeviceParts(String volume, BlockDevice device, Closeable pool, List<Extent> parts) {
    this.volume = volume;
    this.device = device;
    this.pool = pool;
    this.parts = List.copyOf(parts);
    this.sizeBytes = Extent.sum(parts);
  }

  /// Checks that only incomplete copies are opened for writing.
  ///
  /// @throws StorageFailure.Refused if write access is requested for any other volume
  public static void checkAccess(String volume, Collection<String> tags, boolean writable)
      throws StorageFailure.Refused {
    if (writable && !OwnTags.isArriving(tags)) {
      throw new StorageFailure.Refused(
          "cannot write to '%s': it is not an incomplete copy"
              .formatted(volume));
    }
  }

  @Override
  public long sizeBytes() {
    return sizeBytes;
  }

  @Override
  public ByteBuffer read(long position, int lengthBytes) throws StorageFailure {
    var bytes = ByteBuffer.allocate(lengthBytes);
    var run = MemorySegment.ofBuffer(bytes);
    forEach(
        "read",
        position,
        lengthBytes,
        (offset, done, length) -> device.read(offset, run.asSlice(done, length)));
    return bytes;
  }

  @Override
  public void write(long position, ByteBuffer bytes) throws StorageFailure {
    var run = MemorySegment.ofBuffer(bytes);
    written = true;
    forEach(
        "write to",
        position,
        run.byteSize(),
        (offset, done, length) -> device.write(offset, run.asSlice(done, length)));
  }

  @Override
  public void empty() throws StorageFailure {
    written = true;
    forEach(
        "zero",
        0,
        sizeBytes,
        (offset, _, length) -> device.writeZeroes(offset, length, ZeroMode.MAY_PUNCH));
  }

  @Override
  public byte[] digest() throws StorageFailure {
    flush();
    var digest = new RunDigest();
    for (long at = 0; at < sizeBytes; at += MOST_BYTES) {
      digest.add(read(at, (int) Math.min(MOST_BYTES, sizeBytes - at)));
    }
    return digest.end();
  }

  private void flush() throws StorageFailure {
    if (written) {
      try {
        device.flush();
      } catch (IOException e) {
        throw failed("flush", e);
      }
      written = false;
    }
  }

  @Override
  public void close() throws StorageFailure {
    try (pool;
        device) {
      flush();
    } catch (IOException e) {
      throw failed("close", e);
    }
  }

  private interface Action {
    /// @param offset the offset in the volume
    /// @param done the bytes of the range that precede it
    void apply(long offset, long done, long lengthBytes) throws IOException;
  }

  /// Applies an action to each extent that overlaps a range of the concatenated data.
  private void forEach(String what, long position, long lengthBytes, Action action)
      throws StorageFailure {
    try {
      long begin = 0;
      for (var part : parts) {
        long from = Math.max(position, begin);
        long to = Math.min(position + lengthBytes, begin + part.lengthBytes());
        if (from < to) {
          action.apply(part.offset() + from - begin, from - position, to - from);
        }
        begin += part.lengthBytes();
      }
    } catch (IOException e) {
      throw failed(what, e);
    }
  }

  private StorageFailure failed(String what, IOException failure) {
    return IoFailures.of("%s '%s'".formatted(what, volume), failure);
  }
}
