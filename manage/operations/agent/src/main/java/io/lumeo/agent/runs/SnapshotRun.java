package io.lumeo.agent.runs;

import io.lumeo.agent.ActionResult;
import io.lumeo.agent.ChangeService;
import io.lumeo.agent.ForecastSource;
import io.lumeo.agent.HostSetup;
import io.lumeo.agent.Intent;
import io.lumeo.agent.Ledger;
import io.lumeo.configuration.TrashSettings;
import io.lumeo.policies.RunKey;
import io.lumeo.policies.SnapshotTags;
import io.lumeo.storage.Change;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.Volume;
import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/// Creates the snapshots of one policy on one host for one scheduled instant.
///
/// Refusals are found before any hook pauses an application. Once the pre-snapshot hooks have
/// started, the post-snapshot hooks always run.
public final class SnapshotRun {
  private final ChangeService changes;
  private final ForecastSource forecasts;
  private final Supplier<TrashSettings> trash;
  private final InstantSource clock;
  private final Hooks hooks;

  /// @param trash how long what policies delete can be taken back
  public SnapshotRun(
      ChangeService changes,
      Ledger ledger,
      ForecastSource forecasts,
      Supplier<TrashSettings> trash,
      InstantSource clock) {
    this.changes = changes;
    this.forecasts = forecasts;
    this.trash = trash;
    this.clock = clock;
    this.hooks = new Hooks(ledger);
  }

  /// A snapshot that is to be made.
  private record Wanted(Volume volume, SnapshotChoice.Make choice) {
    /// The same as a member of a consistency group.
    Wanted ofGroup(int size) {
      var change = choice.change();
      var tags = new TreeSet<>(change.tags());
      tags.add(SnapshotTags.ofGroup(size));
      return new Wanted(
          volume,
          new SnapshotChoice.Make(
              new Change.CreateSnapshot(
                  change.volume(),
                  change.name(),
                  change.store(),
                  change.active(),
                  change.readOnly(),
                  tags),
              choice.reason()));
    }

    /// What it takes of the group at once.
    long storeBytes() {
      return choice.change().store() instanceof Change.StoreSize.Bytes(var bytes) ? bytes : 0;
    }
  }

  /// Makes the run's snapshots of `volumes`. Those it has made already are left as they are, unless
  /// they are half of a group, so it may be called again for a run that was interrupted.
  ///
  /// @param volumes the uuids of the volumes
  /// @param current an inventory that no change has followed
  /// @throws StorageFailure if the host cannot be looked at
  /// @throws IOException if it cannot be recorded
  public RunReport run(
      HostSetup host,
      ResolvedPolicy terms,
      RunKey key,
      Collection<String> volumes,
      Inventory current)
      throws StorageFailure, IOException, InterruptedException {
    var report = new RunReport.Builder();
    var inventory = current;
    if (terms.settings().together()) {
      var made = made(inventory, key);
      if (SnapshotTags.isWholeGroup(made.stream().map(Volume::tags).toList())) {
        return report.build(); // what the policy selects since then is for its next run
      }
      inventory = changes.isDry() ? inventory : without(made, host, terms, inventory, report);
    }
    List<Wanted> wanted = new ArrayList<>();
    var indexed = IndexedInventory.of(inventory);
    for (var uuid : volumes) {
      var volume = indexed.volumes().get(uuid);
      if (volume != null) {
        indexed = choose(host, terms, key, volume, indexed, wanted, report);
      }
    }
    inventory = indexed.inventory();
    if (terms.settings().together()) {
      int size = wanted.size();
      wanted = wanted.stream().map(one -> one.ofGroup(size)).toList();
    }
    if (terms.settings().together() && !report.build().lines().isEmpty()) {
      leaveAll(host, terms, wanted, inventory, report);
      return report.build();
    }
    if (wanted.isEmpty()) {
      return report.build();
    }
    if (changes.isDry()) {
      make(host, terms, wanted, inventory, report);
    } else {
      makeBetweenHooks(host, terms, key, wanted, inventory, report);
    }
    return report.build();
  }

  /// An inventory with its snapshot index.
  private record IndexedInventory(
      Inventory inventory, Map<String, Volume> volumes, HostSnapshots snapshots) {
    static IndexedInventory of(Inventory inventory) {
      return new IndexedInventory(
          inventory,
          inventory.volumes().stream().collect(Collectors.toMap(Volume::uuid, v -> v, (a, _) -> a)),
          HostSnapshots.of(inventory));
    }
  }

  private static List<Volume> made(Inventory inventory, RunKey key) {
    return VolumeSelection.snapshotVolumes(inventory)
        .filter(snapshot -> key.equals(SnapshotTags.run(snapshot.tags())))
        .toList();
  }

  /// Removes the partial group of an interrupted run: it would be inconsistent with the rest, so
  /// the whole group is taken again.
  ///
  /// @return the host as it is then
  private Inventory without(
      List<Volume> made,
      HostSetup host,
      ResolvedPolicy terms,
      Inventory inventory,
      RunReport.Builder report)
      throws StorageFailure, IOException {
    if (made.isEmpty()) {
      return inventory;
    }
    for (var snapshot : made) {
      var removed =
          TrashRun.removeNow(
              changes,
              host,
              terms.actor(),
              snapshot.uuid(),
              "its run was interrupted before its group was complete, which is taken anew");
      if (!removed.isGood()) {
        report.add(inventory.nameOf(snapshot), removed);
      }
    }
    return host.system().outline();
  }

  /// Decides about one volume, and deletes what has to go first.
  ///
  /// @return the host as it is then
  private IndexedInventory choose(
      HostSetup host,
      ResolvedPolicy terms,
      RunKey key,
      Volume volume,
      IndexedInventory before,
      List<Wanted> wanted,
      RunReport.Builder report)
      throws StorageFailure, IOException {
    var indexed = before;
    while (true) {
      var name = indexed.inventory().nameOf(volume);
      switch (choice(host, terms, key, indexed, volume, wanted)) {
        case SnapshotChoice.Make make -> {
          wanted.add(new Wanted(volume, make));
          return indexed;
        }
        case SnapshotChoice.Made _ -> {
          return indexed;
        }
        case SnapshotChoice.Refused(var reason) -> {
          report.add(name, refuse(host, terms, volume, reason));
          return indexed;
        }
        case SnapshotChoice.DeleteFirst(var snapshot, var reason) -> {
          var removed = TrashRun.removeNow(changes, host, terms.actor(), snapshot.uuid(), reason);
          if (changes.isDry() || !removed.isGood()) {
            report.add(name, removed);
            return indexed;
          }
          indexed = IndexedInventory.of(host.system().outline());
        }
      }
    }
  }

  private SnapshotChoice choice(
      HostSetup host,
      ResolvedPolicy terms,
      RunKey key,
      IndexedInventory indexed,
      Volume volume,
      List<Wanted> wanted) {
    return SnapshotChoice.of(
        new SnapshotChoice.Question(
            terms,
            key,
            indexed.inventory(),
            indexed.snapshots(),
            volume,
            wanted.stream()
                .filter(other -> other.volume().pool().equals(volume.pool()))
                .mapToLong(Wanted::storeBytes)
                .sum(),
            forecasts.changedBytesPerHour(host.name(), volume.uuid()),
            trash.get(),
            clock.instant()));
  }

  private ActionResult refuse(HostSetup host, ResolvedPolicy terms, Volume volume, String reason)
      throws IOException {
    return changes.refuse(intent(host, terms, "snapshot.create", volume.uuid()), reason);
  }

  private static Intent intent(HostSetup host, ResolvedPolicy terms, String verb, String uuid) {
    return Intent.scheduled(terms.actor(), verb, host.name(), uuid);
  }

  /// Skips the whole group because one member cannot be taken.
  private void leaveAll(
      HostSetup host,
      ResolvedPolicy terms,
      List<Wanted> wanted,
      Inventory inventory,
      RunReport.Builder report)
      throws IOException {
    for (var one : wanted) {
      report.add(
          inventory.nameOf(one.volume()),
          refuse(
              host,
              terms,
              one.volume(),
              "the volumes of policy %s are taken together, and another of them cannot be"
                  .formatted(terms.id())));
    }
  }

  private void makeBetweenHooks(
      HostSetup host,
      ResolvedPolicy terms,
      RunKey key,
      List<Wanted> wanted,
      Inventory inventory,
      RunReport.Builder report)
      throws IOException, InterruptedException {
    try {
      var before = hooks.before(host, terms, key);
      if (before.isGood()) {
        make(host, terms, wanted, inventory, report);
      } else {
        report.add("before", before);
      }
    } finally {
      afterwards(host, terms, key, report);
    }
  }

  /// Even an interrupted agent resumes a database that it paused.
  private void afterwards(
      HostSetup host, ResolvedPolicy terms, RunKey key, RunReport.Builder report)
      throws IOException, InterruptedException {
    var interrupted = Thread.interrupted();
    try {
      var after = hooks.after(host, terms, key);
      if (!after.isGood()) {
        report.add("after", after);
      }
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /// Runs only the post-snapshot hooks, for a run that crashed between the hooks.
  public ActionResult runHooksAfter(HostSetup host, ResolvedPolicy terms, RunKey key)
      throws IOException, InterruptedException {
    return hooks.after(host, terms, key);
  }

  private void make(
      HostSetup host,
      ResolvedPolicy terms,
      List<Wanted> wanted,
      Inventory inventory,
      RunReport.Builder report)
      throws IOException {
    var made = new ArrayList<Change.CreateSnapshot>();
    Optional<String> trouble = Optional.empty();
    for (var one : wanted) {
      var name = inventory.nameOf(one.volume());
      var result =
          changes.attempt(
              host.system(),
              intent(host, terms, "snapshot.create", one.volume().uuid()),
              one.choice().change(),
              one.choice().reason());
      report.add(name, result);
      if (result.isGood()) {
        made.add(one.choice().change());
      } else if (terms.settings().together()) {
        trouble = Optional.of("%s failed: %s".formatted(name, result.words()));
        break;
      }
    }
    if (trouble.isPresent() && !changes.isDry()) {
      takeBack(host, terms, made, trouble.get(), report);
    }
  }

  /// An incomplete group is useless, so its snapshots are deleted at once.
  private void takeBack(
      HostSetup host,
      ResolvedPolicy terms,
      List<Change.CreateSnapshot> made,
      String reason,
      RunReport.Builder report)
      throws IOException {
    try {
      var inventory = host.system().outline();
      for (var change : made) {
        for (var snapshot : inventory.volumes()) {
          if (snapshot.isSnapshot() && snapshot.tags().containsAll(change.tags())) {
            var removed =
                TrashRun.removeNow(
                    changes,
                    host,
                    terms.actor(),
                    snapshot.uuid(),
                    "its group is not complete: " + reason);
            if (!removed.isGood()) {
              report.add(inventory.nameOf(snapshot), removed);
            }
          }
        }
      }
    } catch (StorageFailure failure) {
      report.add(
          "group",
          new ActionResult.Failed(
              "the snapshots that were made of it could not be removed: " + failure.getMessage(),
              true));
    }
  }
}
