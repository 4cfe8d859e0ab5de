package io.lumeo.thin.metadata;

/// Packs and unpacks a block mapping: `data_block << 24 | time` in one `long`, as on disk.
///
/// Mappings stay packed on the I/O path to avoid an allocation per lookup.
public final class BlockMapping {
  /// The lookup result for a hole. No mapping is negative, because data block numbers have at most
  /// 39 bits here.
  public static final long HOLE = -1;

  /// The result of a non-blocking lookup that would have to block.
  public static final long UNKNOWN = -2;

  public static final int TIME_BITS = 24;
  public static final int MAX_TIME = (1 << TIME_BITS) - 1;

  private BlockMapping() {}

  public static long pack(long dataBlock, int time) {
    assert time >= 0 && time <= MAX_TIME : time;
    return dataBlock << TIME_BITS | time;
  }

  public static long dataBlock(long mapping) {
    return mapping >>> TIME_BITS;
  }

  public static int time(long mapping) {
    return (int) mapping & MAX_TIME;
  }
}
