package io.lumeo.storage;

import org.jspecify.annotations.Nullable;

/// The space of a volume or snapshot, in the terms of the glossary. Commands, the REST API, reports
/// and metrics all show these values. They count each byte once, whatever its replicas. Used plus
/// reserved space equals exclusive plus shared space.
///
/// @param usedBytes the space that holds its data, shared or not; the whole size of a thick volume
///   if its system does not track writes; null if unknown
/// @param reservedBytes the space that is set aside for it, and known to be empty
/// @param exclusiveBytes the space that deleting it alone would free; null if not counted
/// @param sharedBytes the space that other volumes or snapshots would keep; null if unknown
/// @param snapshotsBytes the space that deleting all its snapshots would free, including those in
///   the trash; null for a snapshot, or if unknown
public record VolumeSpace(
    @Nullable Long usedBytes,
    long reservedBytes,
    @Nullable Long exclusiveBytes,
    @Nullable Long sharedBytes,
    @Nullable Long snapshotsBytes) {

  /// Returns the space of a volume whose exclusive space has not been counted.
  public static VolumeSpace of(Volume volume) {
    return new VolumeSpace(usedBytesOf(volume), reservedBytesOf(volume), null, null, null);
  }

  /// Returns the space of a volume with the results of [SpaceAccounting], which are raw. A count
  /// can be older than the inventory, so it is limited to the space that the volume has now.
  public static VolumeSpace of(
      Inventory inventory,
      Volume volume,
      long rawExclusiveBytes,
      @Nullable Long rawSnapshotsBytes) {
    var used = usedBytesOf(volume);
    long reserved = reservedBytesOf(volume);
    int replicas = inventory.replicasOf(volume);
    long exclusive =
        Math.min(rawExclusiveBytes / replicas, used == null ? Long.MAX_VALUE : used + reserved);
    return new VolumeSpace(
        used,
        reserved,
        exclusive,
        used == null ? null : Long.valueOf(used + reserved - exclusive),
        rawSnapshotsBytes == null ? null : Long.valueOf(rawSnapshotsBytes / replicas));
  }

  static long reservedBytesOf(Volume volume) {
    var used = usedBytesOf(volume);
    return used == null ? 0 : volume.allocatedBytes() - used;
  }

  private static @Nullable Long usedBytesOf(Volume volume) {
    var data = volume.data();
    if (data != null) {
      return Math.min(data.usedBytes(), volume.allocatedBytes());
    }
    return switch (volume.kind()) {
      case THICK, OTHER, CLASSIC_SNAPSHOT -> volume.sizeBytes();
      case THIN, THIN_SNAPSHOT -> null;
    };
  }
}
