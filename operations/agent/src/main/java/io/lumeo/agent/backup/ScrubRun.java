package io.lumeo.agent.backup;

import io.lumeo.agent.ManagedHost;
import io.lumeo.agent.runs.SnapshotCopyRun;
import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.configuration.SecretReader;
import io.lumeo.configuration.settings.RepositorySettings;
import io.lumeo.copies.SnapshotCopier;
import io.lumeo.copies.backup.BackupCatalog;
import io.lumeo.copies.backup.PoolScrubber;
import io.lumeo.copies.backup.ScrubMode;
import io.lumeo.copies.backup.ScrubReport;
import io.lumeo.copies.objects.RateLimiter;
import io.lumeo.copies.restic.ResticRepository;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.iostat.JobIoMeter;
import io.lumeo.storage.plan.PlanOutcome;
import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;

/// Scrubs pools of one host against their repositories, and records that in the audit log.
public record ScrubRun(
    ManagedHost host,
    SnapshotCopyRun audit,
    BackupCatalog catalog,
    SecretReader secrets,
    InstantSource clock) {
  /// The configured repositories, and the others to which the host's volumes were backed up.
  public List<RepositorySettings> repositories(List<RepositorySettings> configured)
      throws StorageException {
    return repositories(configured, catalog, host.system().basicInventory());
  }

  /// As [#repositories(List)], for an inventory.
  public static List<RepositorySettings> repositories(
      List<RepositorySettings> configured, BackupCatalog catalog, Inventory inventory)
      throws StorageException {
    var byAddress = new LinkedHashMap<String, RepositorySettings>();
    configured.forEach(one -> byAddress.putIfAbsent(one.address(), one));
    catalog.read().lastBackups().stream()
        .filter(last -> inventory.volume(last.volume()).isPresent())
        .forEach(last -> byAddress.computeIfAbsent(last.address(), RepositorySettings::at));
    return List.copyOf(byAddress.values());
  }

  /// Scrubs a pool. Repositories that cannot be opened are among the report's errors, or fail the
  /// scrub if that leaves nothing to report.
  ///
  /// @param readLimit in bytes per second
  /// @throws StorageException if the pool does not support the mode or is inaccessible
  public ScrubReport scrub(
      Pool pool,
      List<RepositorySettings> repositories,
      ScrubMode mode,
      long readLimit,
      ProgressMonitor progress)
      throws IOException {
    SnapshotCopyRun.checkReadable(host);
    if (audit.changes().isDry()) {
      SnapshotCopier.ChangeApplier planner =
          (system, change) -> PlanOutcome.alreadyFinished(system.plan(change).id());
      return run(
          new PoolScrubber(
              host.system(), pool, ScrubMode.CHECK, planner, RateLimiter.of(readLimit), progress),
          repositories);
    }
    return audit.recorded(
        "pool.scrub",
        host,
        pool.uuid(),
        pool.name(),
        () -> {
          try (var io = JobIoMeter.start(pool.uuid(), "scrub", pool.name())) {
            return run(
                new PoolScrubber(
                    io.meter(host.system()),
                    pool,
                    mode,
                    audit.applier(),
                    RateLimiter.of(readLimit),
                    progress),
                repositories);
          }
        },
        report ->
            "%s: %s%s"
                .formatted(
                    report.pool(),
                    report.summary(),
                    report.errors().stream().findFirst().map("; "::concat).orElse("")));
  }

  private ScrubReport run(PoolScrubber scrubber, List<RepositorySettings> repositories)
      throws StorageException {
    var sessions = new ArrayList<RepositorySession>();
    var open = new ArrayList<ResticRepository>();
    var unavailable = new ArrayList<String>();
    try {
      for (var settings : repositories) {
        try {
          sessions.add(new RepositorySession(settings, false, secrets, catalog, clock));
          open.add(sessions.getLast().repository());
        } catch (StorageException.Cancelled stopped) {
          throw stopped;
        } catch (StorageException failure) {
          unavailable.add(
              "cannot use the repository %s: %s".formatted(settings.name(), failure.getMessage()));
        }
      }
      var report = scrubber.run(open, unavailable);
      if (report.snapshots() == 0 && report.affected().isEmpty() && !report.errors().isEmpty()) {
        throw new StorageException.CommandFailed(
            "nothing was compared: " + report.errors().getFirst());
      }
      return report;
    } finally {
      sessions.forEach(RepositorySession::close);
    }
  }
}
