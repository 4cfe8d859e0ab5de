package io.lumeo.lvm.report;

import io.lumeo.lvm.execution.LvmBackupStatus;
import io.lumeo.lvm.health.DeviceFaultDetector;
import io.lumeo.lvm.health.LvmHealthCheck;
import io.lumeo.lvm.inventory.LvmConfValues;
import io.lumeo.lvm.inventory.LvmHostState;
import io.lumeo.storage.health.HealthCheckResult;
import io.lumeo.storage.health.RemedyAdvisor;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Builds LVM and kernel state for an inventory with one volume group `vg` (uuid `G`) and one thin
/// pool (uuid `P`), so that the doctor's tests can run the LVM checks. Initially healthy.
public final class SampleReport {
  private final Map<String, Map<String, String>> fields = new HashMap<>();
  private final Map<String, LvmHostState.VolumeContent> contents = new HashMap<>();
  private final List<PhysicalVolumeRow> devices = new ArrayList<>();
  private final List<DeviceFaultDetector.DeviceFault> faults = new ArrayList<>();
  private final Map<String, String> ambiguousAtBoot = new HashMap<>();
  private String poolStatus = "4 1/2 3/4 - rw";
  private LvmConfValues settings;
  private LvmBackupStatus backups;

  public SampleReport() {
    watching(true, true, 70);
    backups(true, 7, 12);
    set("P", "discards", "passdown").set("P", "transaction_id", "4");
    set("spare", "lv_role", "spare").set("spare", "lv_size", 128 << 20);
  }

  /// Sets a field of a volume or of its segment. A uuid that the inventory lacks is a hidden
  /// volume.
  public SampleReport set(String uuid, String field, Object value) {
    fields.computeIfAbsent(uuid, _ -> new HashMap<>()).put(field, value.toString());
    return this;
  }

  /// Sets what `dmsetup status` says of the pool after the name of its target.
  public void poolStatus(String status) {
    poolStatus = status;
  }

  /// Sets what a probe finds on a volume.
  public void content(String uuid, Long sizeBytes, boolean mountedReadOnly, boolean ambivalent) {
    contents.put(
        uuid,
        new LvmHostState.VolumeContent(
            "ext4",
            "filesystem",
            "fs",
            sizeBytes,
            null,
            null,
            List.of("/"),
            mountedReadOnly,
            null,
            ambivalent,
            null));
  }

  public void watching(boolean monitoring, boolean daemonRuns, int snapshotThreshold) {
    var snapshots = new LvmConfValues.AutoExtendSettings(snapshotThreshold, 20);
    settings =
        new LvmConfValues(
            LvmConfValues.AutoExtendSettings.OFF,
            snapshots,
            monitoring,
            daemonRuns,
            Map.of(),
            "",
            "");
  }

  /// @param sequence of the group's backup; 0 for none
  public void backups(boolean enabled, long sequence, int archived) {
    var sequences = sequence == 0 ? Map.<String, Long>of() : Map.of("vg", sequence);
    backups =
        new LvmBackupStatus(enabled, "/etc/lvm/backup", sequences, "/etc/lvm/archive", archived);
  }

  public void device(String path, long size, long free, long device, boolean allocatable) {
    devices.add(
        new PhysicalVolumeRow(
            new LvmReportRow(
                Map.of(
                    "pv_name",
                    path,
                    "vg_name",
                    "vg",
                    "pv_size",
                    "" + size,
                    "pv_free",
                    "" + free,
                    "dev_size",
                    "" + device,
                    "pv_attr",
                    allocatable ? "a--" : "---"))));
  }

  /// @param kind the name of a kind of fault, which a device below `/dev/sda` has
  public void fault(String kind) {
    faults.add(
        new DeviceFaultDetector.DeviceFault(
            DeviceFaultDetector.DeviceFault.Kind.valueOf(kind), "/dev/lower", "/dev/sda"));
  }

  public void ambiguousAtBoot(String uuid, String reference) {
    ambiguousAtBoot.put(uuid, reference);
  }

  public HealthCheckResult diagnose(RemedyAdvisor advisor) {
    var inventory = advisor.inventory();
    var rows = new HashMap<String, Map<String, String>>();
    for (var volume : inventory.volumes()) {
      rows.put(
          volume.uuid(),
          new HashMap<>(
              Map.of("seg_monitor", "monitored", "origin_size", "" + volume.sizeBytes())));
    }
    fields.forEach((uuid, set) -> rows.computeIfAbsent(uuid, _ -> new HashMap<>()).putAll(set));
    var volumes = new ArrayList<LogicalVolumeRow>();
    rows.forEach((uuid, row) -> {
      row.putAll(Map.of("lv_uuid", uuid, "vg_name", "vg"));
      row.putIfAbsent("lv_name", uuid);
      volumes.add(
          new LogicalVolumeRow(
              new LvmReportRow(row), List.of(new LvmSegmentRow(new LvmReportRow(row)))));
    });
    var group = new VolumeGroupRow(new LvmReportRow(Map.of("vg_uuid", "G", "vg_attr", "wz--n-")));
    var report =
        new LvmReport(
            List.of(new LvmReport.VolumeGroup(group, devices, volumes)), List.of(), List.of());
    var status = Map.of("P", DmStatusParser.parseLine("0 8 thin-pool " + poolStatus).orElseThrow());
    var state =
        new LvmHostState(inventory.takenAt(), settings, report, status, contents, List.of());
    return new LvmHealthCheck(
            state, backups, faults, LvmWarning.parseAll(inventory.warnings()), ambiguousAtBoot)
        .diagnose(advisor);
  }
}
