package io.lumeo.agent.runs;

import io.lumeo.agent.RunContext;
import io.lumeo.agent.change.ActionResult;
import io.lumeo.agent.change.Intent;
import io.lumeo.common.DeferredInterrupt;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.policies.RunKey;
import io.lumeo.policies.SnapshotTags;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import java.util.stream.Collectors;

/// One run of a policy on one host: creates the snapshots of one scheduled instant. Used once.
///
/// Refusals are found before any hook pauses an application. Once the pre-snapshot hooks have
/// started, the post-snapshot hooks always run.
final class SnapshotRun {
  private final RunContext context;
  private final ResolvedPolicy policy;
  private final RunKey key;
  private final RunReport report = new RunReport();
  private final List<Wanted> wanted = new ArrayList<>();

  /// A snapshot that is to be made.
  ///
  /// @param name of its volume, for people
  private record Wanted(String name, Volume volume, Change.CreateSnapshot change, String reason) {
    /// What it takes of the pool at once.
    long storeBytes() {
      return change.store() instanceof Change.StoreSize.Bytes(var bytes) ? bytes : 0;
    }
  }

  SnapshotRun(RunContext context, ResolvedPolicy policy, Instant scheduledAt) {
    this.context = context;
    this.policy = policy;
    this.key = new RunKey(policy.id(), scheduledAt);
  }

  /// Repeats a run that was interrupted. Half a group would be inconsistent with the rest, so it is
  /// deleted first and the whole group is taken again.
  RunReport resume(Collection<String> volumes, Inventory current)
      throws StorageSystemException, IOException, InterruptedException {
    var made = policy.settings().together() ? made(current) : List.<Volume>of();
    if (made.isEmpty() || isWholeGroup(made)) {
      return run(volumes, current);
    }
    deleteAll(
        made,
        current,
        "the run was interrupted, so its incomplete snapshot group is recreated");
    return report.lines().isEmpty() ? run(volumes, context.system().basicInventory()) : report;
  }

  /// Makes the run's snapshots. Those that are there already are left as they are.
  ///
  /// @param volumes their uuids
  /// @param current an inventory that no change has followed
  /// @throws StorageSystemException if the host cannot be looked at
  /// @throws IOException if it cannot be recorded
  RunReport run(Collection<String> volumes, Inventory current)
      throws StorageSystemException, IOException, InterruptedException {
    var together = policy.settings().together();
    var made = together ? made(current) : List.<Volume>of();
    if (isWholeGroup(made)) {
      return report; // what the policy selects since then is for its next run
    }
    if (!made.isEmpty()) {
      var reason = "another run of the policy began in the same second; run it again";
      report.add("group", context.refuse(intent("snapshot.create", made.getFirst()), reason));
      return report;
    }
    var host = HostSnapshots.of(current);
    for (var uuid : volumes) {
      host = choose(uuid, host);
    }
    var isAtOnce = together && canBeAtOnce(current);
    if (together && !report.lines().isEmpty()) {
      refuseGroup();
    } else if (context.isDry()) {
      make(isAtOnce);
    } else if (!wanted.isEmpty()) {
      makeBetweenHooks(isAtOnce);
    }
    return report;
  }

  private static boolean isWholeGroup(List<Volume> made) {
    return SnapshotTags.isWholeGroup(made.stream().map(Volume::tags).toList());
  }

  private List<Volume> made(Inventory inventory) {
    return VolumeSelection.snapshotVolumes(inventory)
        .filter(snapshot -> key.equals(SnapshotTags.run(snapshot.tags())))
        .toList();
  }

  /// Decides about one volume, and deletes what has to go first.
  ///
  /// @return the host as it is then
  private HostSnapshots choose(String uuid, HostSnapshots before)
      throws StorageSystemException, IOException {
    for (var host = before; ; host = HostSnapshots.of(context.system().basicInventory())) {
      var volume = host.volume(uuid);
      if (volume == null || host.has(uuid, key)) {
        return host;
      }
      var name = host.inventory().nameOf(volume);
      var promisedBytes =
          wanted.stream()
              .filter(one -> one.volume.pool().equals(volume.pool()))
              .mapToLong(Wanted::storeBytes)
              .sum();
      switch (SnapshotChoice.of(context, policy, key, host, volume, promisedBytes)) {
        case SnapshotChoice.Make(var change, var reason) -> {
          wanted.add(new Wanted(name, volume, change, reason));
          return host;
        }
        case SnapshotChoice.Refused(var reason) -> {
          report.add(name, context.refuse(intent("snapshot.create", volume), reason));
          return host;
        }
        case SnapshotChoice.DeleteFirst(var snapshot, var reason) -> {
          var deleted = delete(Objects.requireNonNull(host.volume(snapshot.uuid())), reason);
          if (context.isDry() || !deleted.isGood()) {
            report.add(name, deleted);
            return host;
          }
        }
      }
    }
  }

  /// Skips the whole group because one member cannot be taken.
  private void refuseGroup() throws IOException {
    var reason =
        "policy %s snapshots its volumes together, and another one cannot be snapshotted"
            .formatted(policy.id());
    for (var one : wanted) {
      report.add(one.name, context.refuse(intent("snapshot.create", one.volume), reason));
    }
  }

  private void makeBetweenHooks(boolean isAtOnce) throws IOException, InterruptedException {
    var hooks = new Hooks(context, policy, key.scheduledAt());
    try {
      var failure = hooks.before();
      if (failure.isEmpty()) {
        make(isAtOnce);
      } else {
        report.add("before", failure.get());
      }
    } finally {
      // Even an interrupted agent resumes a database that it paused.
      try (var _ = DeferredInterrupt.begin()) {
        hooks.after().ifPresent(failure -> report.add("after", failure));
      }
    }
  }

  private boolean canBeAtOnce(Inventory inventory) {
    return wanted.size() > 1
        && wanted.stream()
            .map(one -> inventory.pool(one.volume.pool()))
            .allMatch(pool -> pool.filter(it -> it.supports(StorageCapability.CROSS_POOL_SNAPSHOTS)).isPresent());
  }

  private void make(boolean isAtOnce) throws IOException {
    if (isAtOnce) {
      makeAtOnce();
    } else {
      makeInTurn();
    }
  }

  /// One plan, which makes all or none.
  private void makeAtOnce() throws IOException {
    var first = wanted.getFirst();
    var uuids = wanted.stream().map(one -> one.volume.uuid()).toList();
    var intent = JsonRecordMapper.with(intent("snapshot.create", first.volume), "targets", uuids);
    var change =
        new Change.CreateSnapshots(wanted.stream().map(one -> inGroup(one.change)).toList());
    report.add(
        wanted.stream().map(Wanted::name).collect(Collectors.joining(", ")),
        context.attempt(intent, change, first.reason));
  }

  private void makeInTurn() throws IOException {
    var together = policy.settings().together();
    var ownNames = new ArrayList<String>();
    for (var one : wanted) {
      var change = together ? inGroup(one.change) : one.change;
      var result = context.attempt(intent("snapshot.create", one.volume), change, one.reason);
      report.add(one.name, result);
      if (result.isGood() || (result instanceof ActionResult.Failed failed && failed.uncertain())) {
        ownNames.add(change.name());
      }
      if (together && !result.isGood()) {
        if (!context.isDry()) {
          takeBack(ownNames, "%s failed: %s".formatted(one.name, result.words()));
        }
        return;
      }
    }
  }

  private Change.CreateSnapshot inGroup(Change.CreateSnapshot change) {
    var tags = new TreeSet<>(change.tags());
    tags.add(SnapshotTags.ofGroup(wanted.size()));
    return new Change.CreateSnapshot(
        change.volume(), change.name(), change.store(), change.active(), change.readOnly(), tags);
  }

  /// An incomplete group is useless, so its snapshots are deleted at once. Only those that this run
  /// may have made: a run that began in the same second has the same key, and its group may be
  /// whole.
  private void takeBack(List<String> ownNames, String reason) throws IOException {
    try {
      var inventory = context.system().basicInventory();
      var own = made(inventory).stream().filter(one -> ownNames.contains(one.name())).toList();
      deleteAll(own, inventory, "its group is not complete: " + reason);
    } catch (StorageSystemException failure) {
      var words =
          "cannot delete the snapshots of the incomplete group: " + failure.getMessage();
      report.add("group", new ActionResult.Failed(words, true));
    }
  }

  private void deleteAll(List<Volume> snapshots, Inventory inventory, String reason)
      throws IOException {
    for (var snapshot : snapshots) {
      var deleted = delete(snapshot, reason);
      if (!deleted.isGood()) {
        report.add(inventory.nameOf(snapshot), deleted);
      }
    }
  }

  /// Deletes a snapshot permanently, since the trash frees nothing. A snapshot that was restored
  /// from the trash meanwhile is kept.
  private ActionResult delete(Volume snapshot, String reason) throws IOException {
    if (SnapshotTags.isModified(snapshot)) {
      return context.refuse(intent("snapshot.purge", snapshot), "it was renamed or made writable");
    }
    var change = new Change.Delete(snapshot.uuid(), VolumeTags.isInTrash(snapshot.tags()));
    return context.attempt(intent("snapshot.purge", snapshot), change, reason);
  }

  private Intent intent(String verb, Volume target) {
    return context.intent(policy.actor(), verb, target.uuid()).called(target.name());
  }
}
