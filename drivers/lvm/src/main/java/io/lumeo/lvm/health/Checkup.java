package io.lumeo.lvm.health;

import io.lumeo.lvm.execution.LvmBackups;
import io.lumeo.lvm.inventory.HostState;
import io.lumeo.lvm.report.LvmWarning;
import io.lumeo.storage.health.Advisor;
import io.lumeo.storage.health.CheckResult;
import io.lumeo.storage.health.ProblemCollector;
import java.util.List;
import java.util.Map;

/// The input of LVM's own checks: a host's state, read in detail, and what lies beside LVM's
/// report.
///
/// @param faults of the devices of physical volumes, or of those below them
/// @param warnings warnings of the host's tools
/// @param ambiguousAtBoot by volume uuid, the boot-time UUID or label reference and its file, if a
///   snapshot or clone that also matches is active at boot
public record Checkup(
    HostState state,
    LvmBackups backups,
    List<DeviceStack.Fault> faults,
    List<LvmWarning> warnings,
    Map<String, String> ambiguousAtBoot) {
  /// What is wrong by what only LVM knows.
  ///
  /// @param advisor of the inventory of this state
  public CheckResult diagnose(Advisor advisor) {
    var host = CheckedHost.of(advisor, state);
    var problems = new ProblemCollector(advisor.inventory());
    new ThinPoolChecks(host, problems).run();
    new SnapshotChecks(host, ambiguousAtBoot, problems).run();
    new VolumeChecks(host, problems).run();
    new GroupChecks(host, problems).run();
    new HostChecks(host, backups, problems).run();
    new DeviceChecks(host, problems).run(faults, warnings);
    return problems.result();
  }
}
