package io.lumeo.agent.runs;

import io.lumeo.agent.ActionResult;
import io.lumeo.agent.ChangeService;
import io.lumeo.agent.HostSetup;
import io.lumeo.agent.Intent;
import io.lumeo.configuration.TrashSettings;
import io.lumeo.policies.Retention;
import io.lumeo.policies.RetentionPlan;
import io.lumeo.policies.SnapshotFacts;
import io.lumeo.policies.SnapshotTags;
import io.lumeo.storage.Change;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.Volume;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/// Deletes the snapshots that a policy no longer keeps, following [#plan]. Dry runs and
/// explanations show the same plan.
public final class RetentionRun {
  private static final Set<SnapshotFacts.State> LOST = Set.of(SnapshotFacts.State.INVALID);

  private final ChangeService changes;
  private final Supplier<TrashSettings> trash;
  private final BooleanSupplier stopping;

  /// @param trash how long what is deleted can be taken back, as it is configured then
  public RetentionRun(ChangeService changes, Supplier<TrashSettings> trash) {
    this(changes, trash, () -> false);
  }

  /// @param stopping whether the agent is about to end: then the rest is left for the next
  RetentionRun(ChangeService changes, Supplier<TrashSettings> trash, BooleanSupplier stopping) {
    this.changes = changes;
    this.trash = trash;
    this.stopping = stopping;
  }

  /// One policy's verdict on each snapshot of a host, with reasons.
  ///
  /// @param inspected the uuids of those that a verification is looking into
  /// @param clockMoved by how much the clock was set lately
  public static RetentionPlan plan(
      ResolvedPolicy terms,
      Inventory inventory,
      Set<String> inspected,
      Instant now,
      Duration clockMoved) {
    return Retention.plan(
        VolumeSelection.snapshots(inventory, inspected), terms.retention(), now, clockMoved);
  }

  /// Snapshots orphaned by removed policies, by policy id; no retention deletes them. Held ones are
  /// left out.
  ///
  /// @param known the ids of the policies that there are
  public static SortedMap<String, List<SnapshotFacts>> leftBehind(
      Inventory inventory, Set<String> known) {
    var left = new TreeMap<String, List<SnapshotFacts>>();
    for (var volume : VolumeSelection.snapshotVolumes(inventory).toList()) {
      var snapshot = VolumeSelection.facts(volume, false);
      var run = SnapshotTags.run(volume.tags()); // none of another installation's
      if (run != null
          && run.policy().equals(snapshot.owner())
          && !known.contains(run.policy())
          && snapshot.holds().isEmpty()) {
        left.computeIfAbsent(run.policy(), _ -> new ArrayList<>()).add(snapshot);
      }
    }
    return left;
  }

  /// The ids of the removed policies that have [left snapshots][#leftBehind] on any of the systems.
  public static Set<String> formerPolicies(Collection<Inventory> systems, Set<String> known) {
    return systems.stream()
        .flatMap(inventory -> leftBehind(inventory, known).keySet().stream())
        .collect(Collectors.toSet());
  }

  /// Deletes the orphaned snapshots of a removed policy, except those in use.
  ///
  /// @param left of it, from [#leftBehind]
  /// @throws IOException if it cannot be recorded; nothing more is deleted then
  public RunReport runLeftBehind(HostSetup host, Inventory inventory, List<SnapshotFacts> left)
      throws IOException {
    var report = new RunReport.Builder();
    for (var snapshot : left) {
      if (LOST.containsAll(snapshot.states())) {
        report.add(
            snapshot.name(),
            delete(host, inventory, snapshot, "policy:" + snapshot.owner(), "its policy is gone"));
      }
    }
    return report.build();
  }

  /// Applies retention after the snapshots of `made`. They count in a dry run too, so that it shows
  /// what the real run would delete.
  ///
  /// @param made the results of the policy's snapshots just before
  /// @throws StorageFailure if the host cannot be looked at
  /// @throws IOException if it cannot be recorded
  public RunReport runAfter(
      RunReport made,
      HostSetup host,
      ResolvedPolicy terms,
      Set<String> inspected,
      Instant now,
      Duration clockMoved)
      throws StorageFailure, IOException {
    var inventory = host.system().outline();
    var snapshots = new ArrayList<>(VolumeSelection.snapshots(inventory, inspected));
    for (var line : made.lines()) {
      if (line.result() instanceof ActionResult.Would(var plan)
          && plan.change() instanceof Change.CreateSnapshot change) {
        snapshots.add(wouldBe(terms, change, now));
      }
    }
    return run(
        host, terms, inventory, Retention.plan(snapshots, terms.retention(), now, clockMoved));
  }

  private static SnapshotFacts wouldBe(
      ResolvedPolicy terms, Change.CreateSnapshot change, Instant now) {
    return new SnapshotFacts(
        change.name(),
        change.name(),
        change.volume(),
        now,
        terms.id(),
        new TreeSet<>(),
        Set.of(),
        new TreeSet<>());
  }

  /// Does what the plan says, the oldest first.
  ///
  /// @param inventory what the plan was made from
  /// @throws IOException if it cannot be recorded; nothing more is deleted then
  public RunReport run(
      HostSetup host, ResolvedPolicy terms, Inventory inventory, RetentionPlan plan)
      throws IOException {
    var report = new RunReport.Builder();
    for (var verdict : plan.verdicts().reversed()) {
      if (!verdict.keep() && !stopping.getAsBoolean()) {
        report.add(
            verdict.snapshot().name(),
            delete(
                host,
                inventory,
                verdict.snapshot(),
                terms.actor(),
                String.join("; ", verdict.reasons())));
      }
    }
    return report.build();
  }

  private ActionResult delete(
      HostSetup host, Inventory inventory, SnapshotFacts snapshot, String actor, String reason)
      throws IOException {
    var classic =
        inventory
            .volume(snapshot.uuid())
            .map(volume -> volume.kind() == Volume.Kind.CLASSIC_SNAPSHOT)
            .orElse(false);
    return changes.attempt(
        host.system(),
        Intent.scheduled(actor, "snapshot.delete", host.name(), snapshot.uuid()),
        new Change.Trash(snapshot.uuid(), classic ? trash.get().classic() : trash.get().thin()),
        "%s: %s".formatted(snapshot.name(), reason));
  }

  /// Looks at the host and deletes what is not kept.
  ///
  /// @throws StorageFailure if the host cannot be looked at
  /// @throws IOException if it cannot be recorded
  public RunReport run(
      HostSetup host, ResolvedPolicy terms, Set<String> inspected, Instant now, Duration clockMoved)
      throws StorageFailure, IOException {
    var inventory = host.system().outline();
    return run(host, terms, inventory, plan(terms, inventory, inspected, now, clockMoved));
  }
}
