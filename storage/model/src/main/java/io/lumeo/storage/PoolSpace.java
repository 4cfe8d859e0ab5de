package io.lumeo.storage;

import java.util.List;

/// The space of a pool, or of several, in the terms of the glossary. Commands, the REST API,
/// reports and metrics all show these values. They count each byte once, whatever its replicas.
///
/// @param capacityBytes the data that it can hold: the sum of the next three
/// @param usedBytes the space that holds data
/// @param reservedBytes the space that is set aside for a volume or thin pool, and known to be
///   empty
/// @param freeBytes the space that is left for any volume
/// @param fullRatio the part of the capacity that is used or reserved, 0 to 1; thresholds apply to
///   it
public record PoolSpace(
    long capacityBytes, long usedBytes, long reservedBytes, long freeBytes, double fullRatio) {

  /// Returns the space of one pool of an inventory.
  public static PoolSpace of(Inventory inventory, Pool pool) {
    return of(pool.dataCapacity(), reservedBytes(inventory, pool));
  }

  /// Returns the space of whole systems. Space that pools share counts once.
  public static PoolSpace of(List<Inventory> systems) {
    long allocated = 0;
    long reserved = 0;
    for (var system : systems) {
      for (var pool : system.rootPools()) {
        var space = of(system, pool);
        allocated += space.allocatedBytes();
        reserved += space.reservedBytes();
      }
    }
    return of(new SpaceUsage(Inventory.totalSizeBytes(systems), allocated), reserved);
  }

  /// Splits the allocated part of a capacity into used and reserved space.
  public static PoolSpace of(SpaceUsage capacity, long reservedBytes) {
    long reserved = Math.clamp(reservedBytes, 0, capacity.usedBytes());
    return new PoolSpace(
        capacity.sizeBytes(),
        capacity.usedBytes() - reserved,
        reserved,
        capacity.freeBytes(),
        capacity.ratio());
  }

  /// Returns the space that is used or reserved.
  public long allocatedBytes() {
    return usedBytes + reservedBytes;
  }

  /// Only systems with complete inventories have pools that are not thin.
  private static long reservedBytes(Inventory inventory, Pool pool) {
    var usable = pool.usable();
    if (usable != null) {
      return usable.reservedBytes();
    }
    if (pool.isThin()) {
      return 0;
    }
    long inPools =
        inventory.pools().stream()
            .filter(inner -> pool.uuid().equals(inner.parent()))
            .mapToLong(inner -> inner.data().freeBytes())
            .sum();
    return inPools
        + inventory.volumesStoredIn(pool).stream().mapToLong(VolumeSpace::reservedBytesOf).sum();
  }
}
