package io.lumeo.thin.log;

import io.lumeo.block.StorageException;
import io.lumeo.thin.ThinDeviceId;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.zip.CRC32C;

/// One change in a [MappingLog]. Its 32 big-endian bytes are its position, two operands, the kind
/// with the 24-bit device ID, and a CRC-32C.
public sealed interface MappingLogRecord {
  int BYTES = 32;

  ThinDeviceId device();

  /// Maps a virtual block to a free data block, whose content has been written.
  record MapBlock(ThinDeviceId device, long virtualBlock, long dataBlock)
      implements MappingLogRecord {}

  /// Unmaps the virtual blocks `[begin, end)`.
  record UnmapBlocks(ThinDeviceId device, long begin, long end) implements MappingLogRecord {}

  /// Stores it in its slot of a ring.
  default void write(MemorySegment ring, long position) {
    var out = slot(ring, position).putLong(position);
    switch (this) {
      case MapBlock(var device, long virtualBlock, long dataBlock) ->
          out.putLong(virtualBlock).putLong(dataBlock).putInt(device.value());
      case UnmapBlocks(var device, long begin, long end) ->
          out.putLong(begin).putLong(end).putInt(Integer.MIN_VALUE | device.value());
    }
    out.putInt(checksum(out));
  }

  /// Returns empty if the slot is unused or has an older record.
  static Optional<MappingLogRecord> read(MemorySegment ring, long position)
      throws StorageException {
    var in = slot(ring, position);
    if (in.getInt(BYTES - Integer.BYTES) != checksum(in)
        && !in.equals(ByteBuffer.allocate(BYTES))) {
      throw new StorageException.Damaged("record %d has a wrong checksum".formatted(position));
    }
    if (in.getLong() != position) {
      return Optional.empty();
    }
    long first = in.getLong();
    long second = in.getLong();
    int kindAndDevice = in.getInt();
    var device = new ThinDeviceId(kindAndDevice & ThinDeviceId.MAX);
    return Optional.of(
        kindAndDevice < 0
            ? new UnmapBlocks(device, first, second)
            : new MapBlock(device, first, second));
  }

  static long offset(MemorySegment ring, long position) {
    return Math.floorMod(position, ring.byteSize() / BYTES) * BYTES;
  }

  /// The checksum of all but the last four bytes.
  static int checksum(ByteBuffer bytes) {
    var crc = new CRC32C();
    crc.update(bytes.slice(0, bytes.capacity() - Integer.BYTES));
    return (int) crc.getValue();
  }

  private static ByteBuffer slot(MemorySegment ring, long position) {
    return ring.asSlice(offset(ring, position), BYTES).asByteBuffer();
  }
}
