package io.lumeo.lvm.health;

import io.lumeo.lvm.execution.LvmBackupStatus;
import io.lumeo.lvm.inventory.LvmHostState;
import io.lumeo.lvm.report.LvmWarning;
import io.lumeo.storage.health.HealthCheckResult;
import io.lumeo.storage.health.ProblemCollector;
import io.lumeo.storage.health.RemedyAdvisor;
import java.util.List;
import java.util.Map;

/// The LVM-specific health check of a host, with all of its input.
///
/// @param faults faults of physical volumes and their underlying devices
/// @param warnings warnings of the host's tools
/// @param ambiguousAtBoot by volume uuid, the boot-time UUID or label reference and its file, if a
///   snapshot or clone that also matches is active at boot
public record LvmHealthCheck(
    LvmHostState state,
    LvmBackupStatus backups,
    List<DeviceFaultDetector.DeviceFault> faults,
    List<LvmWarning> warnings,
    Map<String, String> ambiguousAtBoot) {
  /// Runs the LVM-specific checks.
  ///
  /// @param advisor the advisor for the inventory of this state
  public HealthCheckResult diagnose(RemedyAdvisor advisor) {
    var host = LvmHealthCheckContext.of(advisor, state);
    var problems = new ProblemCollector(advisor.inventory());
    new ThinPoolChecks(host, problems).run();
    new LvmSnapshotChecks(host, ambiguousAtBoot, problems).run();
    new LvmVolumeChecks(host, problems).run();
    new VolumeGroupChecks(host, problems).run();
    new LvmHostChecks(host, backups, problems).run();
    new PhysicalVolumeChecks(host, problems).run(faults, warnings);
    return problems.result();
  }
}
