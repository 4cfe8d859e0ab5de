package io.lumeo.testing;

import static io.lumeo.testing.InMemoryVolumeBlocks.BLOCK_BYTES;

import io.lumeo.block.StorageException;
import io.lumeo.storage.content.PaddedDigest;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.content.VolumeRangeChannel;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/// Block-aligned I/O on ranges of an in-memory volume. The simulated connection can fail on any
/// call.
final class InMemoryVolumeIo implements VolumeRangeChannel {
  private final InMemoryVolumeBlocks blocks;
  private final List<VolumeRange> parts;
  private final Link line;

  /// The volume offset of each block in the run.
  private final List<Long> offsets = new ArrayList<>();

  /// The simulated connection to the volume.
  @FunctionalInterface
  interface Link {
    void pass() throws StorageException;
  }

  InMemoryVolumeIo(InMemoryVolumeBlocks blocks, List<VolumeRange> parts, Link line) {
    this.blocks = blocks;
    this.parts = List.copyOf(parts);
    this.line = line;
    for (var part : parts) {
      for (long at = part.offset(); at < part.end(); at += BLOCK_BYTES) {
        offsets.add(at);
      }
    }
  }

  @Override
  public long sizeBytes() {
    return VolumeRange.totalBytes(parts);
  }

  @Override
  public ByteBuffer read(long position, int lengthBytes) throws StorageException {
    line.pass();
    var bytes = ByteBuffer.allocate(Math.ceilDiv(lengthBytes, BLOCK_BYTES) * BLOCK_BYTES);
    for (long at = position; at < position + lengthBytes; at += BLOCK_BYTES) {
      bytes.put(blocks.read(offsetOf(at)));
    }
    return bytes.flip().limit(lengthBytes);
  }

  private long offsetOf(long position) {
    return offsets.get((int) (position / BLOCK_BYTES));
  }

  @Override
  public void write(long position, ByteBuffer bytes) throws StorageException {
    line.pass();
    for (int at = 0; at < bytes.remaining(); at += BLOCK_BYTES) {
      blocks.write(offsetOf(position + at), bytes.slice(bytes.position() + at, BLOCK_BYTES));
    }
  }

  @Override
  public void zero() throws StorageException {
    line.pass();
    parts.forEach(blocks::empty);
  }

  @Override
  public byte[] digest() throws StorageException {
    line.pass();
    var digest = new PaddedDigest();
    offsets.forEach(offset -> digest.update(blocks.read(offset)));
    return digest.finish();
  }

  @Override
  public void close() {}
}
