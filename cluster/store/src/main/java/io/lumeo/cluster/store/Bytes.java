package io.lumeo.cluster.store;

import static java.lang.foreign.MemoryLayout.PathElement.groupElement;
import static java.nio.ByteOrder.LITTLE_ENDIAN;

import io.lumeo.block.BlockDevice;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.StructLayout;
import java.lang.foreign.ValueLayout;
import java.util.zip.CRC32C;

/// What the formats of a store have in common: little-endian numbers, sectors, pages, CRC32C.
final class Bytes {
  static final ValueLayout.OfInt U32 = ValueLayout.JAVA_INT_UNALIGNED.withOrder(LITTLE_ENDIAN);
  static final ValueLayout.OfLong U64 = ValueLayout.JAVA_LONG_UNALIGNED.withOrder(LITTLE_ENDIAN);

  static final int SECTOR = BlockDevice.SECTOR_BYTES;

  /// What has one checksum in the data.
  static final int PAGE = 4096;

  /// As many as the largest data block has.
  static final MemorySegment ZEROES = Arena.global().allocate(1 << 20, PAGE).asReadOnly();

  private Bytes() {}

  static long offset(StructLayout layout, String field) {
    return layout.byteOffset(groupElement(field));
  }

  static MemorySegment onHeap(long lengthBytes) {
    return MemorySegment.ofArray(new byte[Math.toIntExact(lengthBytes)]);
  }

  /// Memory that goes to the kernel without a copy, and that the garbage collector frees.
  static MemorySegment offHeap(long lengthBytes) {
    return Arena.ofAuto().allocate(lengthBytes, PAGE);
  }

  static boolean isZero(MemorySegment bytes) {
    return bytes.mismatch(ZEROES.asSlice(0, bytes.byteSize())) < 0;
  }

  static int crc(MemorySegment bytes) {
    var crc = new CRC32C();
    crc.update(bytes.asByteBuffer());
    return (int) crc.getValue();
  }

  /// Puts into the first four bytes the checksum of the rest, bound to the `place` it belongs in.
  static void seal(MemorySegment bytes, int place) {
    bytes.set(U32, 0, crc(bytes.asSlice(Integer.BYTES)) ^ place);
  }

  static boolean isSealed(MemorySegment bytes, int place) {
    return bytes.get(U32, 0) == (crc(bytes.asSlice(Integer.BYTES)) ^ place);
  }
}
