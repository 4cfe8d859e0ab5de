package io.lumeo.copies.backup;

import io.lumeo.block.StorageException;
import io.lumeo.storage.content.ReadAhead;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.content.VolumeRangeChannel;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.LongConsumer;

/// Reads ranges of a volume and assembles them into slots, with zeroes between the ranges. Not
/// thread-safe.
final class SlotReader {
  private final ImageLayout layout;
  private final SlotConsumer consumer;
  private int slot = -1;
  private byte[] content = new byte[0];

  /// Receives each slot that overlaps a range, in ascending order.
  interface SlotConsumer {
    void accept(int slot, byte[] content) throws StorageException;
  }

  /// Opens some of the ranges.
  interface RangeOpener {
    VolumeRangeChannel open(List<VolumeRange> ranges) throws StorageException;
  }

  private SlotReader(ImageLayout layout, SlotConsumer consumer) {
    this.layout = layout;
    this.consumer = consumer;
  }

  /// @param ranges ascending, and within the layout
  /// @param onProgress receives the number of bytes read so far
  static void read(
      RangeOpener volume,
      List<VolumeRange> ranges,
      ImageLayout layout,
      LongConsumer onProgress,
      SlotConsumer consumer)
      throws StorageException {
    var reader = new SlotReader(layout, consumer);
    long done = 0;
    for (var batch : VolumeRange.batches(ranges)) {
      try (var channel = volume.open(batch);
          var buffers = ReadAhead.of(channel)) {
        var buffer = ByteBuffer.allocate(0);
        for (var range : batch) {
          for (long at = range.offset(); at < range.end(); ) {
            if (!buffer.hasRemaining()) {
              buffer = buffers.next();
              done += buffer.remaining();
              onProgress.accept(done);
            }
            at += reader.copy(buffer, at, range.end());
          }
        }
      }
    }
    reader.moveTo(-1);
  }

  /// Copies up to the end of the buffer, the range or the slot, and returns the length.
  private int copy(ByteBuffer buffer, long offset, long end) throws StorageException {
    moveTo(layout.slotAt(offset));
    int within = (int) (offset - layout.offset(slot));
    int length =
        (int) Math.min(end - offset, Math.min(buffer.remaining(), content.length - within));
    buffer.get(content, within, length);
    return length;
  }

  private void moveTo(int next) throws StorageException {
    if (next != slot) {
      if (slot >= 0) {
        consumer.accept(slot, content);
      }
      slot = next;
      content = new byte[next < 0 ? 0 : layout.lengthBytes(next)];
    }
  }
}
