package io.lumeo.lvm;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgramRequirement;
import io.lumeo.lvm.execution.LvmBackupStatus;
import io.lumeo.lvm.health.DeviceFaultDetector;
import io.lumeo.lvm.health.LvmHealthCheck;
import io.lumeo.lvm.inventory.LvmInventoryMapper;
import io.lumeo.lvm.inventory.LvmStateReader;
import io.lumeo.lvm.report.LvmWarning;
import io.lumeo.lvm.transfer.ThinDeltaReader;
import io.lumeo.problem.Problem;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.SystemMonitoring;
import io.lumeo.storage.UsageSample;
import io.lumeo.storage.health.HealthCheckResult;
import io.lumeo.storage.health.RemedyAdvisor;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/// The health checks and usage samples of a host's LVM. Thread-safe.
final class LvmMonitoring implements SystemMonitoring {
  private final String name;
  private final LvmHostTracker tracker;
  private final HostCommandRunner host;
  private final LvmStateReader reader;

  LvmMonitoring(String name, LvmHostTracker tracker) {
    this.name = name;
    this.tracker = tracker;
    this.host = tracker.host();
    this.reader = tracker.reader();
  }

  @Override
  public HealthCheckResult diagnose(Function<Inventory, RemedyAdvisor> advisors)
      throws StorageException {
    var checkup = readHealthCheck();
    var result = checkup.diagnose(advisors.apply(LvmInventoryMapper.of(name, checkup.state())));
    var problems = new ArrayList<>(result.problems());
    if (checkup.state().report().thinPools().findAny().isPresent()) {
      thinToolsProblem().ifPresent(problems::add);
    }
    return new HealthCheckResult(result.inventory(), problems, result.exemptions());
  }

  private Optional<Problem> thinToolsProblem() throws StorageException {
    try {
      return ProgramRequirement.THIN_TOOLS.problem(
          host.run(ThinDeltaReader.versionCommand()).stdout());
    } catch (StorageException.CommandFailed _) {
      return Optional.empty(); // they are not installed, which the first copy reports
    }
  }

  /// Reads the input of the health checks, without side effects on the host or on disk.
  LvmHealthCheck readHealthCheck() throws StorageException {
    var state = tracker.readInDetail();
    var messages = new ArrayList<>(state.warnings());
    var faults = new DeviceFaultDetector(host).faults(state.report(), messages);
    var backups = LvmBackupStatus.read(host);
    return new LvmHealthCheck(
        state,
        backups,
        faults,
        LvmWarning.parseAll(messages),
        reader.bootReferences().findAmbiguous(state));
  }

  @Override
  public List<UsageSample> usage() throws StorageException {
    return reader.usage(tracker.knownState());
  }
}
