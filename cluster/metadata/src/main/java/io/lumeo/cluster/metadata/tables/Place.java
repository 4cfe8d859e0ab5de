package io.lumeo.cluster.metadata.tables;

/// The state of a replica packed into a `long`: five flags, the datanode index, and three block
/// counts.
public final class Place {
  public static final long CURRENT = 1;

  /// Thin, but allocated since the datanode's last report, so it counts at full size.
  public static final long UNREPORTED = 2;

  /// Thin, but the datanode has not confirmed the release of its reservation.
  public static final long RELEASING = 4;

  /// Its blocks are included in the thin usage that the datanode reported.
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

  /// Returns the number of held blocks that a newer extent shares.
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
