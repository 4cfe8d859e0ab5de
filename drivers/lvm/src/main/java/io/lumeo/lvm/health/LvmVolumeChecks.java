package io.lumeo.lvm.health;

import static io.lumeo.common.text.HumanFormat.bytes;
import static io.lumeo.common.text.HumanFormat.shellQuote;
import static io.lumeo.problem.Remedy.manual;

import io.lumeo.lvm.inventory.LvmHostState.VolumeContent;
import io.lumeo.lvm.report.LogicalVolumeRow;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.Remedy;
import io.lumeo.storage.FileSystemInfo;
import io.lumeo.storage.Volume;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.health.ProblemCollector;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Change.MaintenanceTask;
import java.util.List;
import java.util.Optional;

/// LVM-specific health checks of volumes.
record LvmVolumeChecks(LvmHealthCheckContext host, ProblemCollector problems) {
  void run() {
    for (var volume : host.inventory().volumes()) {
      checkRepairCopy(volume);
      checkState(volume, host.row(volume.uuid()));
      host.state().content(volume.uuid()).ifPresent(content -> checkContent(volume, content));
    }
  }

  /// Only an operator knows whether a device is permanently lost.
  static List<Remedy> redundancyRemedies(LvmHealthCheckContext host, String name) {
    return List.of(
        host.diagnosticCommand("lvs -o+lv_health_status,raid_mismatch_count " + shellQuote(name)),
        manual(
            "Refresh the volume if its device is back, repair it if the device is lost, or"
                + " scrub it if its images differ; see lvmraid(7)."));
  }

  private void checkRepairCopy(Volume volume) {
    var name = name(volume);
    if (volume.tags().contains(VolumeTags.REPAIRED) || volume.name().matches(".*_meta[0-9]+")) {
      problems.add(
          ProblemCode.REPAIR_COPY_KEPT,
          volume,
          "%s holds old pool metadata from before a repair".formatted(name),
          List.of(manual("Then remove the old metadata volume; see lvremove(8).")));
    }
  }

  private void checkState(Volume volume, LogicalVolumeRow row) {
    var name = name(volume);
    if (row.suspended().isYes()) {
      problems.exempt(ProblemCode.VOLUME_DEGRADED, volume.uuid());
      problems.exempt(ProblemCode.VOLUME_FAILED, volume.uuid());
      problems.add(
          ProblemCode.VOLUME_SUSPENDED,
          volume,
          volume.health().state() == HealthStatus.State.DEGRADED
              ? volume.health().reason()
              : "%s is suspended".formatted(name),
          List.of(
              host.diagnosticCommand("dmsetup info " + shellQuote(row.deviceName())),
              manual(
                  "If the process that suspended the volume has exited, resume it; see"
                      + " dmsetup(8).")));
    } else if (volume.health().state() == HealthStatus.State.DEGRADED && !volume.isSnapshot()) {
      problems.add(
          ProblemCode.VOLUME_DEGRADED,
          volume,
          volume.health().reason(),
          redundancyRemedies(host, name));
    }
    if (row.skipsActivation() && !volume.isSnapshot() && !mayHaveDuplicateUuid(volume)) {
      problems.add(
          ProblemCode.ACTIVATION_SKIPPED,
          volume,
          "%s has the activation skip flag set".formatted(name),
          host.maintain(volume.uuid(), MaintenanceTask.AUTOACTIVATE));
    }
  }

  private void checkContent(Volume volume, VolumeContent content) {
    var name = name(volume);
    if (content.ambivalent()) {
      problems.add(
          ProblemCode.SIGNATURES_AMBIGUOUS,
          volume,
          "%s has multiple file system signatures".formatted(name),
          List.of(host.diagnosticCommand("wipefs --no-act " + shellQuote("/dev/" + name))));
    }
    checkReadOnlyMount(volume, content);
    checkFileSystemSize(volume, content);
  }

  /// A clone is rightly skipped at boot until its file system is known to have a UUID of its own.
  private boolean mayHaveDuplicateUuid(Volume volume) {
    if (VolumeTags.hasDeparted(volume.tags())) {
      return true;
    }
    if (volume.origin() == null) {
      return false;
    }
    var uuid = fileSystemUuid(volume);
    return uuid.isEmpty()
        || host.originOf(volume)
            .filter(origin -> !origin.isSnapshot() && !origin.active())
            .isPresent()
        || host.inventory().volumes().stream()
            .filter(other -> !other.isSnapshot() && !other.uuid().equals(volume.uuid()))
            .anyMatch(other -> fileSystemUuid(other).equals(uuid));
  }

  private static Optional<String> fileSystemUuid(Volume volume) {
    return Optional.ofNullable(volume.fileSystem()).map(FileSystemInfo::uuid);
  }

  private void checkReadOnlyMount(Volume volume, VolumeContent content) {
    var fileSystem = volume.fileSystem();
    if (fileSystem == null
        || !content.mountedReadOnly()
        || volume.readOnly()
        || volume.isSnapshot()) {
      return;
    }
    problems.add(
        ProblemCode.MOUNTED_READ_ONLY,
        volume,
        "%s is writable but mounted read-only at %s"
            .formatted(name(volume), fileSystem.mountPoint()),
        List.of(
            host.diagnosticCommand("dmesg"),
            host.diagnosticCommand(
                "findmnt " + shellQuote(String.valueOf(fileSystem.mountPoint())))));
  }

  /// Detects an extension that was interrupted before the file system was grown.
  private void checkFileSystemSize(Volume volume, VolumeContent content) {
    var fileSystem = volume.fileSystem();
    var fileSystemBytes = content.sizeBytes();
    long unit = host.extentBytes(volume);
    if (fileSystem == null
        || fileSystemBytes == null
        || volume.isSnapshot()
        || volume.sizeBytes() - fileSystemBytes < Math.max(1, unit)) {
      return;
    }
    var advice = host.advisor().propose(new Change.GrowFileSystem(volume.uuid()));
    if (advice.isEmpty()) {
      // The rest is too small for the file system to use.
      return;
    }
    problems.add(
        ProblemCode.FILE_SYSTEM_BEHIND,
        volume,
        "volume %s has a size of %s, but its %s file system is only %s"
            .formatted(
                name(volume), bytes(volume.sizeBytes()), fileSystem.type(), bytes(fileSystemBytes)),
        advice);
  }

  private String name(Volume volume) {
    return host.inventory().nameOf(volume);
  }
}
