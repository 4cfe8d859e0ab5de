package io.lumeo.agent.runs;

import io.lumeo.agent.JobRunContext;
import io.lumeo.agent.RecurringHostJob;
import io.lumeo.agent.migration.MigrationLocks;
import io.lumeo.block.StorageException;
import io.lumeo.changes.JobActionResult;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.RetryWindow;
import io.lumeo.configuration.settings.BackupSettings;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Volume;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.storage.plan.PoolLockManager;
import java.io.IOException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Stream;

/// A manual run of a policy on one host: hooks and snapshots, then retention. It decides as the
/// agent would.
///
/// @param selected how many volumes the policy is for there
/// @param created the results of its hooks and snapshots
/// @param deleted the results of its retention
public record ManualPolicyRun(int selected, JobRunReport created, JobRunReport deleted) {

  /// Runs a policy.
  ///
  /// @param inventory of the host, just read
  /// @throws StorageException if the host cannot be looked at
  public static ManualPolicyRun run(
      JobRunContext context, ResolvedPolicy policy, Inventory inventory)
      throws IOException, InterruptedException {
    try (var _ = MigrationLocks.forManualRun(context, policy)) {
      return runLocked(context, policy, inventory);
    }
  }

  private static ManualPolicyRun runLocked(
      JobRunContext context, ResolvedPolicy policy, Inventory inventory)
      throws IOException, InterruptedException {
    var task = RecurringHostJob.snapshot(policy.id());
    var volumes = policy.volumes(context.name(), inventory).stream().map(Volume::uuid).toList();
    if (!context.isDry()) {
      context.history().selected(task, context.name(), volumes.size());
    }
    var created = new JobRunReport();
    if (!volumes.isEmpty()) {
      var began = context.now().truncatedTo(ChronoUnit.SECONDS);
      created = new SnapshotPolicyRun(context, policy, began).run(volumes, inventory);
      if (!context.isDry()) {
        context.history().add(task, context.name(), began, created.endedAt(context.now()));
      }
    }
    return new ManualPolicyRun(
        volumes.size(), created, new RetentionRun(context).runAfter(created, policy));
  }

  /// All results, in order.
  public JobRunReport report() {
    var all = new JobRunReport();
    Stream.concat(created.lines().stream(), deleted.lines().stream())
        .forEach(line -> all.add(line.object(), line.result()));
    return all;
  }

  /// Backs up all snapshots that wait for one of the policy's repositories, regardless of its
  /// schedule.
  ///
  /// @param before the inventory from before the run. The report includes what the agent has backed
  ///   up since then
  public static JobRunReport backUp(
      JobRunContext context,
      ResolvedPolicy policy,
      BackupSettings settings,
      Inventory before,
      ProgressMonitor progress,
      Consumer<String> warnings)
      throws IOException {
    var report = new JobRunReport();
    try (var destination = new BackupDestination(context, policy, settings, progress);
        var _ = awaitLock(destination)) {
      var inventory = context.system().basicInventory();
      var backlog = new BackupBacklog(destination);
      BiConsumer<String, String> onDone =
          (name, summary) ->
              report.add(name, new JobActionResult.Done(PlanOutcome.Result.DONE, summary));
      backlog.backUp(inventory, backlog.releaseUnneeded(inventory), onDone);
      backlog.reportBackedUpBetween(before, inventory, onDone);
      destination.reconcile().ifPresent(warnings);
      if (report.lines().isEmpty()) {
        report.add(
            settings.name(),
            new JobActionResult.Done(
                PlanOutcome.Result.UNCHANGED,
                "no backup was made: there is no new snapshot that its retention would keep"));
      }
    } catch (StorageException failure) {
      report.add(settings.name(), new JobActionResult.Failed(failure));
    }
    return report;
  }

  private static PoolLockManager.HeldLock awaitLock(BackupDestination destination)
      throws StorageException {
    var retry = new RetryWindow(Duration.ofDays(1), Duration.ofSeconds(1));
    do {
      var lock = destination.tryLock();
      if (lock.isPresent()) {
        return lock.get();
      }
      destination.progress().report("wait for the agent's backup", 0, 0);
    } while (!destination.progress().isCancelled() && retry.awaitNextAttempt());
    throw new StorageException.Busy(
        "another process is still backing up to %s; the snapshots wait for the next run"
            .formatted(destination.settings().name()));
  }
}
