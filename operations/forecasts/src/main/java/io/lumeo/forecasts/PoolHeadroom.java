package io.lumeo.forecasts;

import org.jspecify.annotations.Nullable;

/// The limits on extending a pool.
///
/// @param sizeBytes the pool's current size
/// @param groupFreeBytes the free space of its volume group
/// @param reserveBytes the space that must stay free there
/// @param capBytes the pool's maximum size, or null for none
public record PoolHeadroom(
    long sizeBytes, long groupFreeBytes, long reserveBytes, @Nullable Long capBytes) {

  /// The size that the pool can reach; never less than it has, even when that is above the cap.
  public long reachableBytes() {
    var maximum = sizeBytes + Math.max(0, groupFreeBytes - reserveBytes);
    var capped = capBytes == null ? maximum : Math.min(maximum, capBytes);
    return Math.max(sizeBytes, capped);
  }
}
