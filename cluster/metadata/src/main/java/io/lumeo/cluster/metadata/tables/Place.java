package io.lumeo.cluster.metadata.tables;

/// One located replica in 64 bits: five flags, the datanode's index, and three counts of blocks.
public final class Place {
  public static final long CURRENT = 1;

  /// Thin, but allocated since the datanode's last report: it counts in full.
  public static final long UNREPORTED = 2;

  /// Thin, but the datanode has not confirmed that it gave up the reservation.
  public static final long RELEASING = 4;

  /// Its blocks are part of the thin use that the datanode reported.
  public static final long REPORTED_THIN = 8;

  /// The datanode has not confirmed the extent's last provisioning.
  public static final long DISOBEDIENT = 16;

  public static final int MAX_NODES = 1 << 16;
  static final int MAX_BLOCKS = (1 << 14) - 1;

  private static final int NODE_SHIFT = 5;
  private static final int HELD_SHIFT = 21;
  private static final int SHARED_SHIFT = 35;
  private static final int MAPPED_SHIFT = 49;

  private Place() {}

  static long on(NodeRow node) {
    return (long) node.index << NODE_SHIFT;
  }

  public static int node(long place) {
    return (int) (place >>> NODE_SHIFT) & (MAX_NODES - 1);
  }

  public static boolean is(long place, long flag) {
    return (place & flag) != 0;
  }

  public static long with(long place, long flags, boolean set) {
    return set ? place | flags : place & ~flags;
  }

  public static int heldBlocks(long place) {
    return (int) (place >>> HELD_SHIFT) & MAX_BLOCKS;
  }

  /// The held blocks that a younger extent shares.
  public static int sharedBlocks(long place) {
    return (int) (place >>> SHARED_SHIFT) & MAX_BLOCKS;
  }

  static int mappedBlocks(long place) {
    return (int) (place >>> MAPPED_SHIFT) & MAX_BLOCKS;
  }

  public static long holding(long place, int heldBlocks, int sharedBlocks, int mappedBlocks) {
    return (place & ((1L << HELD_SHIFT) - 1))
        | ((long) heldBlocks << HELD_SHIFT)
        | ((long) sharedBlocks << SHARED_SHIFT)
        | ((long) mappedBlocks << MAPPED_SHIFT);
  }
}
