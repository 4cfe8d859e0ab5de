package io.lumeo.cluster.metadata.tables;

/// The state of a replica packed into a `long`: five flags, the datanode index, and three block
/// counts.
public final class PackedReplicaState {
  public static final long CURRENT = 1;

  /// Thin, but allocated since the datanode's last report, so it counts at full size.
  public static final long UNREPORTED = 2;

  /// Thin, but the datanode has not confirmed the release of its reservation.
  public static final long RELEASING = 4;

  /// Its blocks are included in the thin usage that the datanode reported.
  public static final long REPORTED_THIN = 8;

  /// The datanode has not confirmed the extent's last provisioning.
  public static final long PROVISION_PENDING = 16;

  public static final int MAX_NODES = 1 << 16;
  static final int MAX_BLOCKS = (1 << 14) - 1;

  private static final int NODE_SHIFT = 5;
  private static final int HELD_SHIFT = 21;
  private static final int SHARED_SHIFT = 35;
  private static final int MAPPED_SHIFT = 49;

  private PackedReplicaState() {}

  static long of(DatanodeRow node) {
    return (long) node.index << NODE_SHIFT;
  }

  public static int nodeIndex(long replica) {
    return (int) (replica >>> NODE_SHIFT) & (MAX_NODES - 1);
  }

  public static boolean hasFlag(long replica, long flag) {
    return (replica & flag) != 0;
  }

  public static long withFlags(long replica, long flags, boolean set) {
    return set ? replica | flags : replica & ~flags;
  }

  public static int heldBlocks(long replica) {
    return (int) (replica >>> HELD_SHIFT) & MAX_BLOCKS;
  }

  /// Returns the number of held blocks that a newer extent shares.
  public static int sharedBlocks(long replica) {
    return (int) (replica >>> SHARED_SHIFT) & MAX_BLOCKS;
  }

  static int mappedBlocks(long replica) {
    return (int) (replica >>> MAPPED_SHIFT) & MAX_BLOCKS;
  }

  public static long withBlockCounts(
      long replica, int heldBlocks, int sharedBlocks, int mappedBlocks) {
    return (replica & ((1L << HELD_SHIFT) - 1))
        | ((long) heldBlocks << HELD_SHIFT)
        | ((long) sharedBlocks << SHARED_SHIFT)
        | ((long) mappedBlocks << MAPPED_SHIFT);
  }
}
