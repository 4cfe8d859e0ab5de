package io.lumeo.testing;

import static io.lumeo.testing.MemoryBlocks.BLOCK_BYTES;

import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.content.Extent;
import io.lumeo.storage.content.RunDigest;
import io.lumeo.storage.content.VolumeParts;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/// Parts of a volume in memory, in whole blocks. Its line can be cut at each call.
final class MemoryParts implements VolumeParts {
  private final MemoryBlocks blocks;
  private final List<Extent> parts;
  private final Line line;

  /// Where each block of the run lies in the volume.
  private final List<Long> offsets = new ArrayList<>();

  /// What stands between the caller and the volume.
  @FunctionalInterface
  interface Line {
    void pass() throws StorageFailure;
  }

  MemoryParts(MemoryBlocks blocks, List<Extent> parts, Line line) {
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
    return Extent.sum(parts);
  }

  @Override
  public ByteBuffer read(long position, int lengthBytes) throws StorageFailure {
    line.pass();
    var bytes = ByteBuffer.allocate(lengthBytes);
    for (long at = position; at < position + lengthBytes; at += BLOCK_BYTES) {
      bytes.put(blocks.read(offsetOf(at)));
    }
    return bytes.flip();
  }

  private long offsetOf(long position) {
    return offsets.get((int) (position / BLOCK_BYTES));
  }

  @Override
  public void write(long position, ByteBuffer bytes) throws StorageFailure {
    line.pass();
    for (int at = 0; at < bytes.remaining(); at += BLOCK_BYTES) {
      blocks.write(offsetOf(position + at), bytes.slice(bytes.position() + at, BLOCK_BYTES));
    }
  }

  @Override
  public void empty() throws StorageFailure {
    line.pass();
    parts.forEach(blocks::empty);
  }

  @Override
  public byte[] digest() throws StorageFailure {
    line.pass();
    var digest = new RunDigest();
    offsets.forEach(offset -> digest.add(blocks.read(offset)));
    return digest.end();
  }

  @Override
  public void close() {}
}
