package io.lumeo.agent.runs;

import io.lumeo.agent.RecurringTask;
import io.lumeo.agent.RunContext;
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
public record ManualPolicyRun(int selected, RunReport created, RunReport deleted) {

  /// Runs a policy.
  ///
  /// @param inventory of the host, just read
  /// @throws StorageSystemException if the host cannot be looked at
  /// @throws IOException if it cannot be recorded
  /// @throws InterruptedException if the thread is interrupted
  public static ManualPolicyRun run(RunContext context, ResolvedPolicy policy, Inventory inventory)
      throws StorageSystemException, IOException, InterruptedException {
    try (var _ = MigrationLocks.forManualRun(context, policy)) {
      return runLocked(context, policy, inventory);
    }
  }

  private static ManualPolicyRun runLocked(
      RunContext context, ResolvedPolicy policy, Inventory inventory)
      throws StorageSystemException, IOException, InterruptedException {
    var task = RecurringTask.snapshot(policy.id());
    var volumes = policy.volumes(context.name(), inventory).stream().map(Volume::uuid).toList();
    if (!context.isDry()) {
      context.history().selected(task, context.name(), volumes.size());
    }
    var created = new RunReport();
    if (!volumes.isEmpty()) {
      var began = context.now().truncatedTo(ChronoUnit.SECONDS);
      created = new SnapshotRun(context, policy, began).run(volumes, inventory);
      if (!context.isDry()) {
        context.history().add(task, context.name(), began, created.endedAt(context.now()));
      }
    }
    return new ManualPolicyRun(
        volumes.size(), created, new RetentionRun(context).runAfter(created, policy));
  }

  /// All results, in order.
  public RunReport report() {
    var all = new RunReport();
    Stream.concat(created.lines().stream(), deleted.lines().stream())
        .forEach(line -> all.add(line.object(), line.result()));
    return all;
  }
}
