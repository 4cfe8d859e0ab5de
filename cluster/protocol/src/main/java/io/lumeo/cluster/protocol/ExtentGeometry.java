package io.lumeo.cluster.protocol;

/// The block and extent sizes of a cluster. Production uses [#STANDARD]; the simulator uses tiny
/// sizes.
///
/// @param blockBytes the unit of thin allocation and of resync
/// @param extentBlocks the blocks per extent; an extent is the unit of placement, replication and
///   repair
public record ExtentGeometry(int blockBytes, int extentBlocks) {
  /// Extents of 256 MiB in blocks of 256 KiB.
  public static final ExtentGeometry STANDARD = new ExtentGeometry(256 << 10, 1024);

  public long extentBytes() {
    return (long) blockBytes * extentBlocks;
  }

  /// Returns the number of slots in the extent table of a volume of this size.
  public int slotCount(long sizeBytes) {
    return Math.toIntExact(Math.ceilDiv(sizeBytes, extentBytes()));
  }

  /// Whether a request of this size is part of a bulk transfer, where throughput matters more than
  /// latency.
  public boolean isBulk(long lengthBytes) {
    return lengthBytes > blockBytes / 4;
  }
}
