package io.lumeo.lvm.plan;

import io.lumeo.common.text.Words;
import io.lumeo.lvm.DriverRules;
import io.lumeo.lvm.inventory.HostState;
import io.lumeo.lvm.report.DeviceRow;
import io.lumeo.lvm.report.LvmReport.Group;
import io.lumeo.lvm.report.SegmentRow.Area;
import io.lumeo.lvm.report.VolumeRow;
import io.lumeo.storage.StorageFailure.NotFound;
import io.lumeo.storage.StorageFailure.OutOfSpace;
import io.lumeo.storage.StorageFailure.Refused;
import io.lumeo.storage.plan.PlanId;
import java.util.Collection;
import java.util.List;
import java.util.OptionalLong;

/// The context of one plan: its volume group, the host's state and the driver's rules.
public record PlanContext(
    HostState host, PlanInputs inputs, DriverRules rules, PlanId id, Group group) {
  public String groupUuid() {
    return group.group().uuid();
  }

  public String groupName() {
    return group.group().name();
  }

  long extentBytes() {
    return group.group().extentBytes();
  }

  /// How many whole extents hold so many bytes.
  long extents(long bytes) {
    return Math.ceilDiv(bytes, extentBytes());
  }

  /// The size of so many extents, for people.
  String size(long extents) {
    return Words.bytes(extents * extentBytes());
  }

  public VolumeRow volume(String uuid) throws NotFound {
    return group.volumes().stream()
        .filter(volume -> volume.uuid().equals(uuid))
        .findFirst()
        .orElseThrow(() -> noVolume(uuid));
  }

  public static NotFound noVolume(String uuid) {
    return new NotFound(
        "there is no volume %s any more; look at the host again".formatted(Words.printable(uuid)));
  }

  /// What was found on a volume that had to be probed.
  HostState.Content content(VolumeRow volume) throws NotFound {
    return host.content(volume.uuid())
        .orElseThrow(
            () -> new NotFound("what lies on %s could not be seen".formatted(volume.fullName())));
  }

  /// The condition that this plan has created a volume.
  Condition made(String name, Condition.Kind kind) {
    return new Condition.Made(groupUuid(), name, id.text(), kind);
  }

  /// The name with the group's: `vg/name`.
  String in(String name) {
    return groupName() + "/" + name;
  }

  public String device(String name) {
    return "/dev/" + in(name);
  }

  List<VolumeRow> classicSnapshotsOf(VolumeRow volume) {
    return group.volumes().stream()
        .filter(other -> other.isClassicSnapshot() && other.origin().equals(volume.name()))
        .toList();
  }

  boolean hasThinPools() {
    return group.volumes().stream().anyMatch(VolumeRow::isThinPool);
  }

  /// The extents of the spare that LVM keeps for the repair of a pool's metadata; 0 when none.
  long spareExtents() {
    return extents(group.spareBytes());
  }

  /// Checks that these devices, or any, have so many free extents outside the reserve.
  void checkRoom(long extents, Collection<String> devices) throws OutOfSpace, Refused {
    checkRoom(extents, devices, reserveExtents());
  }

  /// The same, where the reserve may be used.
  void checkRoomWithReserve(long extents) throws OutOfSpace, Refused {
    checkRoom(extents, List.of(), 0);
  }

  private void checkRoom(long extents, Collection<String> devices, long reserve)
      throws OutOfSpace, Refused {
    for (var path : devices) {
      Guards.deviceOfGroup(this, path);
    }
    Guards.hasNoShrunkDevice(group);
    long free = freeExtents(devices);
    long groupFree = Math.min(free, freeExtents(List.of()) - reserve);
    if (extents > groupFree) {
      throw new OutOfSpace(
          "%s has %s free%s and this needs %s; %s more is needed, add a device to the group"
              .formatted(
                  groupName(),
                  size(free),
                  reserve == 0 ? "" : ", of which %s stay in reserve".formatted(size(reserve)),
                  size(extents),
                  size(extents - groupFree)),
          (extents - groupFree) * extentBytes());
    }
  }

  long reserveExtents() {
    return Math.ceilDiv(group.group().extentCount() * rules.reservePercent(), 100);
  }

  /// Free extents on allocatable devices.
  private long freeExtents(Collection<String> devices) {
    return group.devices().stream()
        .filter(DeviceRow::allocatable)
        .filter(device -> devices.isEmpty() || devices.contains(device.path()))
        .mapToLong(device -> device.freeBytes() / extentBytes())
        .sum();
  }

  /// The free extents directly after a volume's end. Empty if it lies on hidden volumes, as RAID
  /// does: only LVM knows where those end.
  OptionalLong extentsBehind(VolumeRow volume) {
    var ends = volume.segments().isEmpty() ? List.<Area>of() : volume.segments().getLast().areas();
    return ends.stream().allMatch(end -> group.device(end.device()).isPresent())
        ? ends.stream().mapToLong(end -> ends.size() * freeBehind(end)).min()
        : OptionalLong.empty();
  }

  private long freeBehind(Area end) {
    long device = group.device(end.device()).orElseThrow().sizeBytes() / extentBytes();
    return group.volumes().stream()
            .flatMap(other -> other.segments().stream())
            .flatMap(segment -> segment.areas().stream())
            .filter(area -> area.device().equals(end.device()) && area.extent() >= end.end())
            .mapToLong(Area::extent)
            .min()
            .orElse(device)
        - end.end();
  }

  /// The number of allocatable devices with so much free.
  long devicesWithRoom(long extents) {
    return group.devices().stream()
        .filter(DeviceRow::allocatable)
        .filter(device -> device.freeBytes() / extentBytes() >= extents)
        .count();
  }
}
