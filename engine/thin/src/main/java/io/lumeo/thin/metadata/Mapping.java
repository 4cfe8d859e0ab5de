package io.lumeo.thin.metadata;

/// The value of a mapping: `data_block << 24 | time` in one `long`, as on disk.
///
/// Kept packed on the path of reads and writes, where an object a look-up would be felt.
public final class Mapping {
  /// What a look-up answers for a hole: no mapping can be negative, since data blocks have 39 bits
  /// at most here.
  public static final long HOLE = -1;

  /// What is answered when it cannot be told without waiting.
  public static final long UNKNOWN = -2;

  public static final int TIME_BITS = 24;
  public static final int MAX_TIME = (1 << TIME_BITS) - 1;

  private Mapping() {}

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
