package io.lumeo.nbd.writer;

import java.lang.foreign.MemorySegment;

/// Notices when a guest looks for the partition table, as it does when it boots or gets a new disk,
/// but not after a live migration. QEMU itself reads only the guest's first sector. Thread-safe.
final class PartitionScanDetector {
  private static final int SECTOR_BYTES = 512;
  private static final int PAGE_BYTES = 4096;

  // From the LUKS1 On-Disk Format Specification, section 3.
  private static final long LUKS1_MAGIC_AND_VERSION = 0x4c55_4b53_babe_0001L;
  private static final int PAYLOAD_SECTOR_OFFSET = 104;

  /// Where the guest's disk starts in the volume.
  private volatile long diskOffset;

  private volatile boolean hasScanned;

  /// Takes a completed read.
  void onRead(long offset, MemorySegment data) {
    long lengthBytes = data.byteSize();
    // QEMU reads the 592 bytes of the header. A guest that decrypts by itself reads whole pages.
    if (offset == 0
        && lengthBytes > SECTOR_BYTES
        && lengthBytes < PAGE_BYTES
        && data.asByteBuffer().getLong() == LUKS1_MAGIC_AND_VERSION) {
      diskOffset =
          Integer.toUnsignedLong(data.asByteBuffer().getInt(PAYLOAD_SECTOR_OFFSET)) * SECTOR_BYTES;
    } else if (offset < diskOffset + PAGE_BYTES
        && offset + lengthBytes > diskOffset + SECTOR_BYTES) {
      hasScanned = true;
    }
  }

  boolean hasScanned() {
    return hasScanned;
  }
}
