package io.lumeo.agent.runs;

import io.lumeo.agent.RunContext;
import io.lumeo.agent.Task;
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
/// @param made the results of its hooks and snapshots
/// @param deleted the results of its retention
public record RunNow(int selected, RunReport made, RunReport deleted) {

  /// Runs a policy.
  ///
  /// @param inventory of the host, just read
  /// @throws StorageSystemException if the host cannot be looked at
  /// @throws IOException if it cannot be recorded
  public static RunNow run(RunContext context, ResolvedPolicy policy, Inventory inventory)
      throws StorageSystemException, IOException, InterruptedException {
    try (var _ = MigrationLocks.forRunByHand(context, policy)) {
      return runInTurn(context, policy, inventory);
    }
  }

  private static RunNow runInTurn(RunContext context, ResolvedPolicy policy, Inventory inventory)
      throws StorageSystemException, IOException, InterruptedException {
    var task = Task.snapshot(policy.id());
    var volumes = policy.volumes(context.name(), inventory).stream().map(Volume::uuid).toList();
    if (!context.isDry()) {
      context.history().selected(task, context.name(), volumes.size());
    }
    var made = new RunReport();
    if (!volumes.isEmpty()) {
      var began = context.now().truncatedTo(ChronoUnit.SECONDS);
      made = new SnapshotRun(context, policy, began).run(volumes, inventory);
      if (!context.isDry()) {
        context.history().add(task, context.name(), began, made.endedAt(context.now()));
      }
    }
    return new RunNow(volumes.size(), made, new RetentionRun(context).runAfter(made, policy));
  }

  /// All results, in order.
  public RunReport report() {
    var all = new RunReport();
    Stream.concat(made.lines().stream(), deleted.lines().stream())
        .forEach(line -> all.add(line.object(), line.result()));
    return all;
  }
}
