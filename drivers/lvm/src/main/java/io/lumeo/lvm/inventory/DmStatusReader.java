package io.lumeo.lvm.inventory;

import io.lumeo.block.StorageException;
import io.lumeo.commands.HostCommand;
import io.lumeo.lvm.HostCommandRunner;
import io.lumeo.lvm.report.DeviceMapperUuid;
import io.lumeo.lvm.report.DmStatusParser;
import io.lumeo.lvm.report.DmTargetStatus;
import io.lumeo.lvm.report.LogicalVolumeRow;
import io.lumeo.lvm.report.LvmReport;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Reads `dmsetup status` of a host's active volumes, without LVM's locks and without forcing a
/// metadata commit.
public record DmStatusReader(HostCommandRunner host) {
  private static final Duration DEADLINE = Duration.ofSeconds(20);

  static final HostCommand COMMAND =
      HostCommand.of("dmsetup", "status", "--noflush").withTimeout(DEADLINE);

  private static final HostCommand NAMES = DeviceMapperUuid.listing("name");

  /// Returns the status of each active volume that has a useful one, by uuid. Device names are
  /// derived from volume names; uuids are queried only if a name is missing, as after a rename.
  ///
  /// @param report a current or earlier report
  public Map<String, DmTargetStatus> read(LvmReport report) throws StorageException {
    var names = new HashMap<String, DeviceMapperUuid>();
    var active =
        report.volumes().filter(LogicalVolumeRow::active).map(DmStatusReader::namesOf).toList();
    if (active.isEmpty()) {
      return Map.of();
    }
    active.forEach(names::putAll);
    var statuses = DmStatusParser.parse(host.expectSuccess(COMMAND));
    boolean isAsReported =
        active.stream().allMatch(any -> any.keySet().stream().anyMatch(statuses::containsKey));
    return byVolume(
        isAsReported ? names : DeviceMapperUuid.list(host, NAMES),
        statuses,
        report.reassignedUuids());
  }

  private static Map<String, DeviceMapperUuid> namesOf(LogicalVolumeRow volume) {
    var name = volume.deviceName();
    return Map.of(
        name,
        new DeviceMapperUuid(volume.lvmUuid(), ""),
        name + "-tpool",
        new DeviceMapperUuid(volume.lvmUuid(), "tpool"),
        name + "-real",
        new DeviceMapperUuid(volume.lvmUuid(), "real"));
  }

  private static Map<String, DmTargetStatus> byVolume(
      Map<String, DeviceMapperUuid> names,
      Map<String, DmTargetStatus> statuses,
      Map<String, String> reassigned) {
    var byVolume = new HashMap<String, DmTargetStatus>();
    names.forEach((name, uuid) -> {
      var status = statuses.get(name);
      if (status != null && reportsUsage(uuid.layer(), status)) {
        byVolume.put(
            reassigned.getOrDefault(uuid.volume(), uuid.volume()),
            status instanceof DmTargetStatus.ThinPool pool && uuid.layer().equals("tpool")
                ? pool.asLayered()
                : status);
      }
    });
    return byVolume;
  }

  /// A volume can have several devices. Usage comes from the `tpool` layer, an origin's hidden
  /// `real` layer or the volume itself, never from a snapshot's store.
  private static boolean reportsUsage(String layer, DmTargetStatus status) {
    return List.of("", "tpool", "real").contains(layer)
        && !(status instanceof DmTargetStatus.Other);
  }
}
