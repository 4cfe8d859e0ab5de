package io.lumeo.lvm.plan;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.OutOfSpace;
import io.lumeo.lvm.report.LogicalVolumeRow;
import io.lumeo.lvm.report.LvmSegmentRow;
import io.lumeo.problem.Message;
import io.lumeo.storage.RaidLayout;
import java.util.List;

/// The extents needed to grow a volume, given its layout.
///
/// @param extents the additional logical extents, rounded up to full stripes
/// @param physicalExtents the physical extents, including redundancy
/// @param devices the number of devices that they must span
public record LvmExtentRequirement(long extents, long physicalExtents, long devices) {

  /// Computes the requirement for appending `more` extents to a volume.
  static LvmExtentRequirement of(LogicalVolumeRow volume, long more) throws StorageException {
    if (volume.segments().isEmpty()) {
      return new LvmExtentRequirement(more, more, 1);
    }
    var last = volume.segments().getLast();
    LvmChangeValidator.requireExtendable(volume.fullName(), last);
    if (last.type().equals("thin")) {
      return new LvmExtentRequirement(more, 0, 0);
    }
    var spread = StripeGeometry.of(last);
    long rounded = Math.ceilDiv(more, spread.data()) * spread.data();
    return new LvmExtentRequirement(
        rounded, rounded / spread.data() * spread.devices(), spread.devices());
  }

  /// The layout, for choosing a growth size. Parity counts as a full copy, which errs on the large
  /// side.
  public static RaidLayout layout(LogicalVolumeRow volume) {
    if (volume.segments().isEmpty()) {
      return RaidLayout.LINEAR;
    }
    var spread = StripeGeometry.of(volume.segments().getLast());
    return new RaidLayout((int) spread.data(), (int) Math.ceilDiv(spread.devices(), spread.data()));
  }

  /// Stripe geometry of a segment: its devices, and how many of them hold distinct data.
  private record StripeGeometry(long devices, long data) {
    private static final long MAX_DEVICES = 1 << 10;

    static StripeGeometry of(LvmSegmentRow segment) {
      long devices = Math.clamp(segment.stripes(), 1, MAX_DEVICES);
      var type = segment.type();
      if (type.equals("mirror") || type.equals("raid1")) {
        return new StripeGeometry(Math.max(2, devices), 1);
      }
      if (type.startsWith("raid10")) {
        return new StripeGeometry(devices, Math.max(1, devices / 2));
      }
      long parity = type.startsWith("raid6") ? 2 : type.matches("raid[45].*") ? 1 : 0;
      boolean isStriped = type.equals("striped") || type.startsWith("raid");
      return isStriped
          ? new StripeGeometry(devices, Math.max(1, devices - parity))
          : new StripeGeometry(1, 1);
    }
  }

  /// Checks that the group has the space outside its reserve.
  void checkFreeSpace(LvmPlanContext context) throws StorageException {
    if (physicalExtents > 0) {
      context.checkFreeSpace(physicalExtents, List.of());
      checkDeviceCount(context);
    }
  }

  /// Checks for the space, reserve included.
  void checkFreeSpaceWithReserve(LvmPlanContext context, long additionalExtents)
      throws StorageException {
    context.checkFreeSpaceWithReserve(physicalExtents + additionalExtents);
    checkDeviceCount(context);
  }

  private void checkDeviceCount(LvmPlanContext context) throws OutOfSpace {
    long each = devices == 0 ? 0 : Math.ceilDiv(physicalExtents, devices);
    if (devices > 1 && context.devicesWithFreeExtents(each) < devices) {
      throw new OutOfSpace(
          Message.of(
              "the volume spans %d devices, but volume group %s does not have that many"
                  + " devices with %s free on each",
              devices, context.groupName(), context.formatSize(each)),
          each * context.extentBytes());
    }
  }
}
