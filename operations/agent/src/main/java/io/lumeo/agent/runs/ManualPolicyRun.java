package io.lumeo.agent.runs;

import io.lumeo.agent.JobRunContext;
import io.lumeo.agent.RecurringHostJob;
import io.lumeo.agent.migration.MigrationLocks;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.Volume;
import java.io.IOException;
import java.time.temporal.ChronoUnit;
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
  /// @throws StorageSystemException if the host cannot be looked at
  /// @throws IOException if it cannot be recorded
  /// @throws InterruptedException if the thread is interrupted
  public static ManualPolicyRun run(
      JobRunContext context, ResolvedPolicy policy, Inventory inventory)
      throws StorageSystemException, IOException, InterruptedException {
    try (var _ = MigrationLocks.forManualRun(context, policy)) {
      return runLocked(context, policy, inventory);
    }
  }

  private static ManualPolicyRun runLocked(
      JobRunContext context, ResolvedPolicy policy, Inventory inventory)
      throws StorageSystemException, IOException, InterruptedException {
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
}
