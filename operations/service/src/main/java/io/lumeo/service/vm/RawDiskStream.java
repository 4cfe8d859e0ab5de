package io.lumeo.service.vm;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.ExtentState;
import io.lumeo.block.StorageException;
import java.io.IOException;
import java.io.InputStream;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.zip.CRC32C;
import java.util.zip.Checksum;

/// A raw disk of a known length that can be read only once. It is verified by a checksum of its
/// nonzero pages and their offsets. Not thread-safe.
final class RawDiskStream implements ImportSource {
  static final int CHUNK_BYTES = 4 << 20;

  private static final int PAGE_BYTES = 4096;
  private static final byte[] ZEROES = new byte[PAGE_BYTES];

  private final InputStream stream;
  private final String name;
  private final long lengthBytes;
  private final Checksum received = new CRC32C();
  private final byte[] chunk = new byte[CHUNK_BYTES];

  /// Receives consecutive pages that are not all zeroes.
  interface RunVisitor {
    void visit(int from, int lengthBytes) throws IOException;
  }

  /// @param name the stream's name in messages
  /// @param lengthBytes its exact length
  RawDiskStream(InputStream stream, String name, long lengthBytes) {
    this.stream = stream;
    this.name = name;
    this.lengthBytes = lengthBytes;
  }

  @Override
  public long sizeBytes() {
    return Math.ceilDiv(lengthBytes, BlockDevice.SECTOR_BYTES) * BlockDevice.SECTOR_BYTES;
  }

  @Override
  public void copyTo(RangeChannelDevice volume) throws IOException {
    for (long at = 0; at < lengthBytes; at += CHUNK_BYTES) {
      long offset = at;
      int wanted = (int) Math.min(CHUNK_BYTES, lengthBytes - offset);
      int count = stream.readNBytes(chunk, 0, wanted);
      if (count < wanted) {
        throw wrongLength("ended after %d of".formatted(offset + count));
      }
      Arrays.fill(chunk, count, CHUNK_BYTES, (byte) 0);
      forEachRun(
          chunk,
          chunkBytes(offset),
          (from, length) -> {
            update(received, offset, from, length);
            volume.write(offset + from, MemorySegment.ofArray(chunk).asSlice(from, length));
          });
    }
    if (stream.read() >= 0) {
      throw wrongLength("has more than");
    }
  }

  @Override
  public void verify(RangeChannelDevice volume) throws IOException {
    var stored = new CRC32C();
    for (long at = 0; at < lengthBytes; at += CHUNK_BYTES) {
      long offset = at;
      if (hasData(volume, offset)) {
        volume.read(offset, MemorySegment.ofArray(chunk).asSlice(0, chunkBytes(offset)));
        forEachRun(
            chunk, chunkBytes(offset), (from, length) -> update(stored, offset, from, length));
      }
    }
    if (stored.getValue() != received.getValue()) {
      throw new StorageException.Damaged(
          "the volume differs from %s, so nothing was created; check the pool's disk"
              .formatted(name));
    }
  }

  /// Visits the data in the first bytes of a buffer.
  static void forEachRun(byte[] buffer, int lengthBytes, RunVisitor visitor) throws IOException {
    int start = 0;
    for (int at = 0; at < lengthBytes; at += PAGE_BYTES) {
      int end = Math.min(lengthBytes, at + PAGE_BYTES);
      if (Arrays.equals(buffer, at, end, ZEROES, 0, end - at)) {
        if (start < at) {
          visitor.visit(start, at - start);
        }
        start = end;
      }
    }
    if (start < lengthBytes) {
      visitor.visit(start, lengthBytes - start);
    }
  }

  private int chunkBytes(long offset) {
    return (int) Math.min(CHUNK_BYTES, sizeBytes() - offset);
  }

  private boolean hasData(RangeChannelDevice volume, long offset) throws IOException {
    boolean[] found = {false};
    volume.extents(
        offset,
        chunkBytes(offset),
        (_, _, state) -> {
          found[0] = state == ExtentState.DATA;
          return !found[0];
        });
    return found[0];
  }

  private void update(Checksum checksum, long offset, int from, int length) {
    checksum.update(ByteBuffer.allocate(Long.BYTES).putLong(0, offset + from));
    checksum.update(chunk, from, length);
  }

  private StorageException wrongLength(String problem) {
    return new StorageException.InvalidArgument(
        "%s %s the %d bytes of --size, so nothing was created; check the size, and the program that writes it"
            .formatted(name, problem, lengthBytes));
  }
}
