package io.lumeo.lvm.plan;

import io.lumeo.block.StorageException.NotFound;
import io.lumeo.block.StorageException.OutOfSpace;
import io.lumeo.block.StorageException.Refused;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.lvm.LvmDriverConfig;
import io.lumeo.lvm.inventory.LvmHostState;
import io.lumeo.lvm.report.LogicalVolumeRow;
import io.lumeo.lvm.report.LvmReport.VolumeGroup;
import io.lumeo.lvm.report.LvmSegmentRow.ExtentRange;
import io.lumeo.lvm.report.PhysicalVolumeRow;
import io.lumeo.problem.Message;
import io.lumeo.storage.plan.PlanId;
import java.util.Collection;
import java.util.List;
import java.util.OptionalLong;

/// The context of one plan: its volume group, the host's state and the driver's rules.
public record LvmPlanContext(
    LvmHostState host, LvmPlanInputs inputs, LvmDriverConfig rules, PlanId id, VolumeGroup group) {
  public String groupUuid() {
    return group.group().uuid();
  }

  public String groupName() {
    return group.group().name();
  }

  long extentBytes() {
    return group.group().extentBytes();
  }

  /// Converts bytes to extents, rounding up.
  long extents(long bytes) {
    return Math.ceilDiv(bytes, extentBytes());
  }

  /// Formats a number of extents as a size.
  String formatSize(long extents) {
    return HumanFormat.bytes(extents * extentBytes());
  }

  /// Returns a volume of the volume group.
  ///
  /// @throws NotFound if none has that uuid
  public LogicalVolumeRow volume(String uuid) throws NotFound {
    return group.volumes().stream()
        .filter(volume -> volume.uuid().equals(uuid))
        .findFirst()
        .orElseThrow(() -> volumeNotFound(uuid));
  }

  public static NotFound volumeNotFound(String uuid) {
    return new NotFound(
        Message.of("volume %s no longer exists; rescan the host", HumanFormat.sanitize(uuid)));
  }

  /// Returns the probed content of a volume.
  LvmHostState.VolumeContent content(LogicalVolumeRow volume) throws NotFound {
    return host.content(volume.uuid())
        .orElseThrow(
            () -> new NotFound(Message.of("cannot probe the content of %s", volume.fullName())));
  }

  /// The condition that this plan has created a volume.
  PlanStepCondition createdCondition(String name, PlanStepCondition.CreatedVolumeKind kind) {
    return new PlanStepCondition.Created(groupUuid(), name, id.text(), kind);
  }

  /// Qualifies a name with the volume group: `vg/name`.
  String qualify(String name) {
    return groupName() + "/" + name;
  }

  public String device(String name) {
    return "/dev/" + qualify(name);
  }

  List<LogicalVolumeRow> classicSnapshotsOf(LogicalVolumeRow volume) {
    return group.volumes().stream()
        .filter(other -> other.isClassicSnapshot() && other.origin().equals(volume.name()))
        .toList();
  }

  boolean hasThinPools() {
    return group.volumes().stream().anyMatch(LogicalVolumeRow::isThinPool);
  }

  /// The extents of the spare that LVM keeps for the repair of a pool's metadata; 0 when none.
  long spareExtents() {
    return extents(group.spareBytes());
  }

  /// Checks for enough free extents outside the reserve, on the given devices or, if empty, on any.
  void checkFreeSpace(long extents, Collection<String> devices) throws OutOfSpace, Refused {
    checkFreeSpace(extents, devices, reserveExtents());
  }

  /// Checks for enough free extents, including the reserve.
  void checkFreeSpaceWithReserve(long extents) throws OutOfSpace, Refused {
    checkFreeSpace(extents, List.of(), 0);
  }

  private void checkFreeSpace(long extents, Collection<String> devices, long reserve)
      throws OutOfSpace, Refused {
    for (var path : devices) {
      LvmChangeValidator.requireGroupDevice(this, path);
    }
    LvmChangeValidator.requireNoShrunkDevice(group);
    long free = freeExtents(devices);
    long groupFree = Math.min(free, freeExtents(List.of()) - reserve);
    if (extents > groupFree) {
      var needed =
          groupFree == free
              ? Message.of("%s is needed", formatSize(extents))
              : Message.of(
                  "%s is needed: %s for this change, and %s of headroom for pool metadata",
                  formatSize(extents + reserve), formatSize(extents), formatSize(reserve));
      throw new OutOfSpace(
          Message.of(
              "%s has %s free, but %s; add a device of at least %s to the volume group",
              groupName(),
              formatSize(groupFree == free ? free : groupFree + reserve),
              needed,
              HumanFormat.requiredBytes((extents - groupFree) * extentBytes())),
          (extents - groupFree) * extentBytes());
    }
  }

  long reserveExtents() {
    return Math.ceilDiv(group.group().extentCount() * rules.reservePercent(), 100);
  }

  /// Free extents on allocatable devices.
  private long freeExtents(Collection<String> devices) {
    return group.devices().stream()
        .filter(PhysicalVolumeRow::allocatable)
        .filter(device -> devices.isEmpty() || devices.contains(device.path()))
        .mapToLong(device -> device.freeBytes() / extentBytes())
        .sum();
  }

  /// The free extents directly after a volume's end. Empty if it lies on hidden volumes, as RAID
  /// does: only LVM knows where those end.
  OptionalLong freeExtentsAfter(LogicalVolumeRow volume) {
    var ends =
        volume.segments().isEmpty() ? List.<ExtentRange>of() : volume.segments().getLast().areas();
    return ends.stream().allMatch(end -> group.device(end.device()).isPresent())
        ? ends.stream().mapToLong(end -> ends.size() * freeAfter(end)).min()
        : OptionalLong.empty();
  }

  private long freeAfter(ExtentRange end) {
    long device = group.device(end.device()).orElseThrow().sizeBytes() / extentBytes();
    return group.volumes().stream()
            .flatMap(other -> other.segments().stream())
            .flatMap(segment -> segment.areas().stream())
            .filter(area -> area.device().equals(end.device()) && area.extent() >= end.end())
            .mapToLong(ExtentRange::extent)
            .min()
            .orElse(device)
        - end.end();
  }

  /// The number of allocatable devices with at least this many free extents.
  long devicesWithFreeExtents(long extents) {
    return group.devices().stream()
        .filter(PhysicalVolumeRow::allocatable)
        .filter(device -> device.freeBytes() / extentBytes() >= extents)
        .count();
  }
}
