package io.lumeo.lvm.plan;

import io.lumeo.lvm.report.SegmentRow;
import io.lumeo.lvm.report.VolumeRow;
import io.lumeo.storage.RaidLayout;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.StorageSystemException.OutOfSpace;
import java.util.List;

/// The extents needed to grow a volume, given its layout.
///
/// @param extents the additional logical extents, rounded up to full stripes
/// @param taken the physical extents, including redundancy
/// @param devices the number of devices that they must span
public record SpaceDemand(long extents, long taken, long devices) {

  /// Computes the requirement for appending `more` extents to a volume.
  static SpaceDemand of(VolumeRow volume, long more) throws StorageSystemException {
    if (volume.segments().isEmpty()) {
      return new SpaceDemand(more, more, 1);
    }
    var last = volume.segments().getLast();
    Guards.isExtendable(volume.fullName(), last);
    if (last.type().equals("thin")) {
      return new SpaceDemand(more, 0, 0);
    }
    var spread = Spread.of(last);
    long rounded = Math.ceilDiv(more, spread.data()) * spread.data();
    return new SpaceDemand(rounded, rounded / spread.data() * spread.devices(), spread.devices());
  }

  /// The layout, for choosing a growth size. Parity counts as a full copy, which errs on the large
  /// side.
  public static RaidLayout layout(VolumeRow volume) {
    if (volume.segments().isEmpty()) {
      return RaidLayout.LINEAR;
    }
    var spread = Spread.of(volume.segments().getLast());
    return new RaidLayout((int) spread.data(), (int) Math.ceilDiv(spread.devices(), spread.data()));
  }

  /// Stripe geometry of a segment: its devices, and how many of them hold distinct data.
  private record Spread(long devices, long data) {
    private static final long MOST = 1 << 10;

    static Spread of(SegmentRow segment) {
      long devices = Math.clamp(segment.stripes(), 1, MOST);
      var type = segment.type();
      if (type.equals("mirror") || type.equals("raid1")) {
        return new Spread(Math.max(2, devices), 1);
      }
      if (type.startsWith("raid10")) {
        return new Spread(devices, Math.max(1, devices / 2));
      }
      long parity = type.startsWith("raid6") ? 2 : type.matches("raid[45].*") ? 1 : 0;
      boolean isStriped = type.equals("striped") || type.startsWith("raid");
      return isStriped ? new Spread(devices, Math.max(1, devices - parity)) : new Spread(1, 1);
    }
  }

  /// Checks that the group has the space outside its reserve.
  void checkRoom(PlanContext context) throws StorageSystemException {
    if (taken > 0) {
      context.checkRoom(taken, List.of());
      checkSpread(context);
    }
  }

  /// Checks for the space, reserve included.
  void checkRoomWithReserve(PlanContext context, long besides) throws StorageSystemException {
    context.checkRoomWithReserve(taken + besides);
    checkSpread(context);
  }

  private void checkSpread(PlanContext context) throws OutOfSpace {
    long each = devices == 0 ? 0 : Math.ceilDiv(taken, devices);
    if (devices > 1 && context.devicesWithRoom(each) < devices) {
      throw new OutOfSpace(
          "the volume spans %d devices, but %s does not have that many with %s free on each"
              .formatted(devices, context.groupName(), context.size(each)),
          each * context.extentBytes());
    }
  }
}
