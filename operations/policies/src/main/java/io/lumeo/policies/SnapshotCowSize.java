package io.lumeo.policies;

import org.jspecify.annotations.Nullable;

/// Computes the sizes of a classic snapshot's copy-on-write store. All are in bytes.
public final class SnapshotCowSize {
  /// The initial size of a store as a percentage of its origin, unless another is specified.
  public static final int DEFAULT_PERCENT = 20;

  /// LVM's default chunk, and the entries of the exception table that fit into one.
  private static final long CHUNK_BYTES = 4096;

  private static final long EXCEPTIONS_PER_CHUNK = 256;

  private SnapshotCowSize() {}

  /// Returns the size of a new store: a multiple of the unit, from one unit to [#complete].
  ///
  /// @param maximum null for none
  /// @param unitBytes the allocation unit, at least 1
  public static long initial(
      long originBytes, SizeOrPercent wanted, @Nullable SizeOrPercent maximum, long unitBytes) {
    var bytes = ByteMath.roundUp(wanted.toBytes(originBytes), unitBytes);
    if (maximum != null) {
      bytes = Math.min(bytes, ByteMath.roundDown(maximum.toBytes(originBytes), unitBytes));
    }
    return Math.clamp(bytes, unitBytes, complete(originBytes, unitBytes));
  }

  /// Whether a store cannot overflow. LVM may round the limit down by one unit.
  public static boolean isComplete(long storeBytes, long originBytes, long unitBytes) {
    return storeBytes > originBytes && storeBytes >= complete(originBytes, unitBytes) - unitBytes;
  }

  /// Returns the size at which a store cannot overflow: its origin, the exception table and a
  /// header, as in the kernel's `dm-snap-persistent.c`.
  ///
  /// @param unitBytes the allocation unit, at least 1
  public static long complete(long originBytes, long unitBytes) {
    var tables = ByteMath.ceilDiv(originBytes, CHUNK_BYTES * EXCEPTIONS_PER_CHUNK) + 1;
    return ByteMath.roundUp(ByteMath.plus(originBytes, tables * CHUNK_BYTES), unitBytes);
  }
}
