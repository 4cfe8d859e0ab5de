package io.lumeo.agent.backup;

import io.lumeo.agent.ManagedHost;
import io.lumeo.agent.runs.SnapshotCopyRun;
import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.configuration.SecretReader;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.configuration.settings.RepositorySettings;
import io.lumeo.copies.SnapshotCopier;
import io.lumeo.copies.backup.BackupCatalog;
import io.lumeo.copies.backup.PoolScrubber;
import io.lumeo.copies.backup.ScrubMode;
import io.lumeo.copies.backup.ScrubReport;
import io.lumeo.copies.objects.RateLimiter;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.iostat.JobIoMeter;
import io.lumeo.storage.plan.PlanOutcome;
import java.io.IOException;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.List;

/// Scrubs and repairs the pools of one host, and records that in the audit log.
public record ScrubRun(
    ManagedHost host,
    SnapshotCopyRun audit,
    BackupCatalog catalog,
    SecretReader secrets,
    InstantSource clock) {
  /// Where good data may be found.
  ///
  /// @param areChosen whether a user has named the repositories, to have their backups compared
  /// @param hosts the configured systems
  public record Sources(
      List<RepositorySettings> repositories,
      boolean areChosen,
      List<HostSettings> hosts,
      HostOpener opener) {}

  /// Opens a system that may have copies.
  @FunctionalInterface
  public interface HostOpener {
    /// Creates its driver.
    ManagedHost open(HostSettings settings) throws IOException;
  }

  /// The configured repositories, and the others to which the host's volumes were backed up, or
  /// from which they were restored.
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
    var known = catalog.read();
    known.lastBackups().stream()
        .filter(last -> inventory.volume(last.volume()).isPresent())
        .forEach(last -> byAddress.computeIfAbsent(last.address(), RepositorySettings::at));
    inventory.pools().stream()
        .flatMap(pool -> known.repositoriesRestoredInto(pool.uuid()).stream())
        .forEach(address -> byAddress.computeIfAbsent(address, RepositorySettings::at));
    return List.copyOf(byAddress.values());
  }

  /// Scrubs a pool. Sources that it needs but cannot open are among the report's errors, or fail
  /// the scrub if that leaves nothing to report.
  ///
  /// @param readLimit in bytes per second
  /// @throws StorageException if the pool does not support the mode or is inaccessible
  public ScrubReport scrub(
      Pool pool,
      Sources sources,
      PoolScrubber.Scope scope,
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
          pool,
          scope,
          sources);
    }
    return audit.recorded(
        scope == PoolScrubber.Scope.KNOWN_DAMAGE ? "pool.heal" : "pool.scrub",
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
                pool,
                scope,
                sources);
          }
        },
        report ->
            "%s: %s%s"
                .formatted(
                    report.pool(),
                    scope == PoolScrubber.Scope.KNOWN_DAMAGE ? report.outcome() : report.summary(),
                    report.errors().stream().findFirst().map("; "::concat).orElse("")));
  }

  private ScrubReport run(PoolScrubber scrubber, Pool pool, PoolScrubber.Scope scope, Sources known)
      throws StorageException {
    try (var sources = new KnownScrubSources(this, known)) {
      var report = scrubber.run(scope, sources);
      if (pool.checksums() == null
          && report.snapshots() == 0
          && report.affected().isEmpty()
          && !report.errors().isEmpty()) {
        throw new StorageException.CommandFailed(
            "nothing was compared: " + report.errors().getFirst());
      }
      if (!report.damagedBackups().isEmpty() && sources.areWritable()) {
        sources.updateLastBackups();
      }
      return report;
    }
  }
}
