package io.lumeo.forecasts;

import io.lumeo.common.text.HumanFormat;
import io.lumeo.problem.Message;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.VolumeTags;
import java.util.Locale;

/// The over-provisioning of a thin pool: its volumes' virtual sizes against its real size. At a
/// ratio of 2 the pool is full when every volume is half written.
///
/// @param provisionedBytes the sizes of the active thin volumes, without snapshots and the trash
/// @param provisionedWithSnapshotsBytes the same with snapshots, each counted at its full size
/// @param sizeBytes the pool's data now
/// @param reachableBytes what the pool's data can be extended to
public record OverProvisioningRatio(
    long provisionedBytes,
    long provisionedWithSnapshotsBytes,
    long sizeBytes,
    long reachableBytes) {
  /// Whether a volume may be made, and why not.
  ///
  /// @param reason one sentence; empty when admitted
  public record Admission(boolean admitted, Message reason) {
    private static final Admission ADMITTED = new Admission(true, Message.verbatim(""));
  }

  /// Sums the virtual sizes in `pool`.
  ///
  /// @param reachableBytes what its data can be extended to; less than its size if the disk under
  ///   it is too small
  public static OverProvisioningRatio of(Inventory inventory, Pool pool, long reachableBytes) {
    var provisioned = 0L;
    var withSnapshots = 0L;
    for (var volume : inventory.volumes()) {
      if (volume.dataPool().equals(pool.uuid())
          && volume.active()
          && isThin(volume)
          && !VolumeTags.isInTrash(volume.tags())) {
        long bytes = volume.sizeBytes();
        withSnapshots += bytes;
        provisioned += volume.isSnapshot() ? 0 : bytes;
      }
    }
    return new OverProvisioningRatio(
        provisioned, withSnapshots, pool.dataSizeBytes(), reachableBytes);
  }

  private static boolean isThin(Volume volume) {
    return volume.kind() == Volume.Kind.THIN || volume.kind() == Volume.Kind.THIN_SNAPSHOT;
  }

  /// The provisioned size without snapshots, as a multiple of the pool's size.
  public double ratio() {
    return ratio(provisionedBytes, sizeBytes);
  }

  public double ratioWithSnapshots() {
    return ratio(provisionedWithSnapshotsBytes, sizeBytes);
  }

  /// The provisioned size without snapshots, as a multiple of the pool's maximum size.
  public double ratioOfReachable() {
    return ratio(provisionedBytes, reachableBytes);
  }

  private static double ratio(long provisioned, long size) {
    return size == 0 ? 0 : (double) provisioned / size;
  }

  /// Whether a volume of `newBytes` may be created: the ratio stays within the limit, and a share
  /// of the pool, or a day's growth at P90 if that is more, is physically free.
  ///
  /// @param freeBytes free in the pool now
  /// @param dayGrowthBytes what one day may add at P90
  /// @param limit of [#ratioOfReachable]
  /// @param minFreeRatio of the pool, 0 to 1
  public Admission admit(
      long newBytes, long freeBytes, double dayGrowthBytes, double limit, double minFreeRatio) {
    var after = ratio(provisionedBytes + newBytes, reachableBytes);
    if (after > limit) {
      return new Admission(
          false,
          Message.of(
              "the pool's volumes could grow to %s times its maximum size of %s, above"
                  + " the limit of %s; extend the pool, or remove volumes",
              String.format(Locale.ROOT, "%.2f", after),
              HumanFormat.bytes(reachableBytes),
              String.format(Locale.ROOT, "%.2f", limit)));
    }
    var minFree = Math.max(minFreeRatio * Math.min(sizeBytes, reachableBytes), dayGrowthBytes);
    if (freeBytes < minFree) {
      return new Admission(
          false,
          Message.of(
              "the pool has only %s free but needs %s (%d %% of its size, or one day's"
                  + " growth); extend it, or free space",
              HumanFormat.bytes(freeBytes),
              HumanFormat.bytes((long) minFree),
              Math.round(minFreeRatio * 100)));
    }
    return Admission.ADMITTED;
  }

  /// The ratios and what they mean, in one sentence.
  public String text() {
    return String.format(
        Locale.ROOT,
        "volumes may grow to %.2f times the pool (%.2f with snapshots, %.2f times its"
            + " maximum size); above 1, the pool can fill up before its volumes do",
        ratio(),
        ratioWithSnapshots(),
        ratioOfReachable());
  }
}
