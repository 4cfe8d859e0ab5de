package io.lumeo.cluster.protocol;

/// The sizes that a cluster cuts volumes into. Real clusters use [#STANDARD]; the simulator uses
/// tiny ones.
///
/// @param blockBytes the unit of thin allocation and of copying between replicas
/// @param extentBlocks the blocks of an extent, the unit of placement, replication and repair
public record Geometry(int blockBytes, int extentBlocks) {
  /// Extents of 256 MiB in blocks of 256 KiB.
  public static final Geometry STANDARD = new Geometry(256 << 10, 1024);

  public long extentBytes() {
    return (long) blockBytes * extentBlocks;
  }

  /// How many slots the table of a volume of this size has.
  public int slots(long sizeBytes) {
    return Math.toIntExact(Math.ceilDiv(sizeBytes, extentBytes()));
  }
}
