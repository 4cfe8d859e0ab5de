package io.lumeo.cluster.store;

import static java.lang.foreign.MemoryLayout.PathElement.groupElement;
import static java.nio.ByteOrder.LITTLE_ENDIAN;

import io.lumeo.block.BlockDevice;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.StructLayout;
import java.lang.foreign.ValueLayout;
import java.util.zip.CRC32C;

/// Constants and helpers for the store's on-disk formats: little-endian numbers, sectors, pages and
/// CRC32C.
final class ExtentStoreEncoding {
  static final ValueLayout.OfInt U32 = ValueLayout.JAVA_INT_UNALIGNED.withOrder(LITTLE_ENDIAN);
  static final ValueLayout.OfLong U64 = ValueLayout.JAVA_LONG_UNALIGNED.withOrder(LITTLE_ENDIAN);

  static final int SECTOR = BlockDevice.SECTOR_BYTES;

  /// The number of data bytes that one checksum covers.
  static final int PAGE = 4096;

  /// A zero buffer the size of the largest data block.
  static final MemorySegment ZEROES = Arena.global().allocate(1 << 20, PAGE).asReadOnly();

  private ExtentStoreEncoding() {}

  static long offset(StructLayout layout, String field) {
    return layout.byteOffset(groupElement(field));
  }

  static MemorySegment onHeap(long lengthBytes) {
    return MemorySegment.ofArray(new byte[Math.toIntExact(lengthBytes)]);
  }

  /// Allocates garbage-collected native memory, which the kernel can access without a copy.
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

  /// Stores the checksum of the remaining bytes, salted with their location, in the first four
  /// bytes.
  static void setChecksum(MemorySegment bytes, int location) {
    bytes.set(U32, 0, crc(bytes.asSlice(Integer.BYTES)) ^ location);
  }

  static boolean hasValidChecksum(MemorySegment bytes, int location) {
    return bytes.get(U32, 0) == (crc(bytes.asSlice(Integer.BYTES)) ^ location);
  }
}
