package io.lumeo.agent.runs;

import io.lumeo.agent.ActionResult;
import io.lumeo.agent.ChangeService;
import io.lumeo.agent.ForecastSource;
import io.lumeo.agent.HostSetup;
import io.lumeo.agent.Ledger;
import io.lumeo.agent.RunHistory;
import io.lumeo.agent.RunRecord;
import io.lumeo.agent.Task;
import io.lumeo.agent.Trouble;
import io.lumeo.agent.Troubles;
import io.lumeo.configuration.TrashSettings;
import io.lumeo.policies.RunKey;
import io.lumeo.policies.SnapshotFacts;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.StorageFailure;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Runs one host's snapshot policies: creates due snapshots, applies retention, empties the trash.
/// For one thread.
public final class SnapshotScheduler {
  /// How often retention runs without another trigger.
  private static final Duration RETENTION_EVERY = Duration.ofHours(1);

  /// When the clock has jumped by more, the trash is not emptied.
  private static final Duration CLOCK_LIMIT = Duration.ofHours(1);

  private final HostSetup host;
  private final RunHistory history;
  private final Troubles troubles;
  private final InstantSource clock;
  private final Supplier<Duration> clockMoved;
  private final Set<String> inspected;
  private final DueRuns dueRuns;
  private final SnapshotRun snapshots;
  private final RetentionRun retention;
  private final TrashRun trash;
  private final Map<String, Instant> retainedAt = new HashMap<>();

  /// The interrupted runs whose post-snapshot hooks have already run.
  private final Set<RunKey> released = new HashSet<>();

  /// The inventory at the start of this round, until the round changes something.
  private @Nullable Inventory current;

  /// Creates the scheduler of one host.
  ///
  /// @param clockMoved by how much the clock was set lately
  /// @param inspected the uuids of snapshots that a verification is looking into; others change it
  /// @param trashed how long what is deleted can be taken back
  /// @param stopping whether the agent is about to end: what need not be done now is left
  public SnapshotScheduler(
      HostSetup host,
      ChangeService changes,
      Ledger ledger,
      RunHistory history,
      Troubles troubles,
      ForecastSource forecasts,
      InstantSource clock,
      Supplier<Duration> clockMoved,
      Set<String> inspected,
      Supplier<TrashSettings> trashed,
      BooleanSupplier stopping) {
    this.host = host;
    this.history = history;
    this.troubles = troubles;
    this.clock = clock;
    this.clockMoved = clockMoved;
    this.inspected = inspected;
    this.dueRuns = new DueRuns(history, ledger);
    this.snapshots = new SnapshotRun(changes, ledger, forecasts, trashed, clock);
    this.retention = new RetentionRun(changes, trashed, stopping);
    this.trash = new TrashRun(changes, trashed, stopping);
  }

  /// Does what is due.
  ///
  /// @param policies all there are
  /// @return when the next is due
  /// @throws StorageFailure if the host cannot be looked at; what is due stays due
  /// @throws IOException if something cannot be recorded; what was begun is gone on with next time
  public Instant round(List<ResolvedPolicy> policies)
      throws StorageFailure, IOException, InterruptedException {
    var seen = host.system().outline();
    current = seen;
    try {
      return round(policies, seen);
    } finally {
      current = null;
    }
  }

  /// The same with a fresh inventory. It is read again before anything is created or deleted.
  ///
  /// @param seen that inventory
  public Instant round(List<ResolvedPolicy> policies, Inventory seen)
      throws StorageFailure, IOException, InterruptedException {
    var inventory = resumeInterrupted(policies) ? host.system().outline() : seen;
    var next = Instant.MAX;
    for (var terms : policies) {
      if (terms.settings().enabled()) {
        var lookAgainAt = round(terms, inventory);
        next = lookAgainAt.isBefore(next) ? lookAgainAt : next;
      }
    }
    emptyTrash(policies, inventory);
    forgetTroublesOfOthers(policies);
    return next;
  }

  /// Clears the troubles of paused or removed policies, which nobody could resolve.
  private void forgetTroublesOfOthers(List<ResolvedPolicy> policies) {
    var objects = new HashSet<String>();
    for (var terms : policies) {
      objects.add(Trouble.trashOf(terms.id()));
      if (terms.settings().enabled()) {
        objects.add(terms.id());
      }
    }
    troubles.forgetGone(
        host.name(), Set.of(Trouble.Kind.SNAPSHOT_FAILED, Trouble.Kind.CLEAN_UP_FAILED), objects);
  }

  /// Purging is irreversible, so it needs a trusted clock.
  private void emptyTrash(List<ResolvedPolicy> policies, Inventory seen)
      throws StorageFailure, IOException {
    if (clockMoved.get().abs().compareTo(CLOCK_LIMIT) > 0) {
      return;
    }
    var now = clock.instant();
    var isIdle = TrashRun.expired(seen, now).isEmpty() && trash.purgeableEarly(seen, now).isEmpty();
    var inventory = isIdle ? seen : host.system().outline();
    reportUnpurged(trash.run(host, inventory, now), inventory, policies);
  }

  /// A snapshot that cannot be purged still takes space: reports that to its policy.
  private void reportUnpurged(
      RunReport emptied, Inventory inventory, List<ResolvedPolicy> policies) {
    var stuck = new HashMap<String, String>();
    for (var line : emptied.lines()) {
      if (!line.result().isGood()) {
        inventory
            .volume(line.object())
            .map(volume -> VolumeSelection.facts(volume, false))
            .map(SnapshotFacts::owner)
            .ifPresent(owner ->
                stuck.merge(
                    owner,
                    line.object() + ": " + line.result().words(),
                    (one, other) -> one + "; " + other));
      }
    }
    for (var terms : policies) {
      var reason = stuck.get(terms.id());
      var object = Trouble.trashOf(terms.id());
      if (reason == null) {
        troubles.clear(host.name(), Trouble.Kind.CLEAN_UP_FAILED, object);
      } else {
        troubles.report(host.name(), Trouble.Kind.CLEAN_UP_FAILED, object, reason, clock.instant());
      }
    }
  }

  /// Resumes runs interrupted by a crash or an audit log failure.
  ///
  /// @return whether there were any
  private boolean resumeInterrupted(List<ResolvedPolicy> policies)
      throws StorageFailure, IOException, InterruptedException {
    var any = false;
    for (var run : history.underWay(host.name())) {
      if (run.task().kind() == Task.Kind.SNAPSHOT) {
        var terms =
            policies.stream().filter(policy -> policy.id().equals(run.task().id())).findFirst();
        if (terms.isPresent()) {
          resumeInterrupted(run, terms.get());
        } else {
          end(run, RunRecord.Result.FAILED, "it was interrupted, and its policy is gone");
        }
        any = true;
      }
    }
    return any;
  }

  private void resumeInterrupted(RunRecord run, ResolvedPolicy terms)
      throws StorageFailure, IOException, InterruptedException {
    current = null;
    // The application paused for this run is still waiting, even if the storage is unreachable.
    if (!released.contains(key(run)) && snapshots.runHooksAfter(host, terms, key(run)).isGood()) {
      released.add(key(run));
    }
    if (DueRuns.isStillDue(run, terms.timetable(), clock.instant()) && terms.settings().enabled()) {
      var volumes = VolumeSelection.uuids(terms.volumes(host.name(), host.system().outline()));
      released.remove(key(run)); // its hooks before are run again
      make(run, terms, volumes);
      return;
    }
    end(
        run,
        RunRecord.Result.FAILED,
        "it was interrupted, and is too late to be gone on with"
            + (released.contains(key(run)) ? "" : "; a hook after it failed"));
  }

  private Instant round(ResolvedPolicy terms, Inventory inventory)
      throws StorageFailure, IOException, InterruptedException {
    var volumes = VolumeSelection.uuids(terms.volumes(host.name(), inventory));
    var task = Task.snapshot(terms.id());
    history.selected(task, host.name(), volumes.size());
    if (volumes.isEmpty()) {
      retainOrphans(terms, inventory);
      return Instant.MAX;
    }
    var due =
        dueRuns.ask(task, host.name(), terms.actor(), terms.timetable(), volumes, clock.instant());
    if (due.run().isPresent()) {
      make(due.run().get(), terms, due.volumes());
    }
    if (due.run().isPresent()) {
      retain(terms);
    } else if (isRetentionDue(terms)) {
      retain(terms, inventory);
    }
    return due.lookAgainAt();
  }

  /// Retention still applies when the volumes are gone or renamed, or their snapshots would take
  /// space for ever.
  private void retainOrphans(ResolvedPolicy terms, Inventory inventory)
      throws StorageFailure, IOException {
    var owns =
        VolumeSelection.snapshots(inventory, inspected).stream()
            .anyMatch(snapshot -> terms.id().equals(snapshot.owner()));
    if (owns && isRetentionDue(terms)) {
      retain(terms, inventory);
    }
  }

  private void make(RunRecord run, ResolvedPolicy terms, Collection<String> volumes)
      throws StorageFailure, IOException, InterruptedException {
    var inventory = current != null ? current : host.system().outline();
    current = null;
    var report = snapshots.run(host, terms, key(run), volumes, inventory);
    end(run, report.result(), report.detail());
  }

  private static RunKey key(RunRecord run) {
    return new RunKey(run.task().id(), run.scheduledAt());
  }

  private void end(RunRecord run, RunRecord.Result result, String detail) {
    released.remove(key(run));
    var now = clock.instant();
    history.end(run, new RunRecord.End(now, result, detail));
    if (result == RunRecord.Result.DONE) {
      troubles.clear(host.name(), Trouble.Kind.SNAPSHOT_FAILED, run.task().id());
    } else {
      troubles.report(host.name(), Trouble.Kind.SNAPSHOT_FAILED, run.task().id(), detail, now);
    }
  }

  private boolean isRetentionDue(ResolvedPolicy terms) {
    var last = retainedAt.get(terms.id());
    var now = clock.instant();
    return last == null || last.isAfter(now) || !now.isBefore(last.plus(RETENTION_EVERY));
  }

  /// Reads a fresh inventory only if the last one shows something to delete.
  private void retain(ResolvedPolicy terms, Inventory seen) throws StorageFailure, IOException {
    var now = clock.instant();
    if (RetentionRun.plan(terms, seen, inspected, now, clockMoved.get()).deletions().isEmpty()) {
      retainedAt.put(terms.id(), now);
      troubles.clear(host.name(), Trouble.Kind.CLEAN_UP_FAILED, terms.id());
    } else {
      retain(terms);
    }
  }

  private void retain(ResolvedPolicy terms) throws StorageFailure, IOException {
    var now = clock.instant();
    retainedAt.put(terms.id(), now);
    current = null;
    var report = retention.run(host, terms, inspected, now, clockMoved.get());
    if (report.lines().isEmpty()) {
      troubles.clear(host.name(), Trouble.Kind.CLEAN_UP_FAILED, terms.id());
      return;
    }
    history.add(
        Task.retention(terms.id()),
        host.name(),
        now,
        new RunRecord.End(clock.instant(), report.result(), report.detail()));
    if (report.lines().stream().map(RunReport.Line::result).allMatch(ActionResult::isGood)) {
      troubles.clear(host.name(), Trouble.Kind.CLEAN_UP_FAILED, terms.id());
    } else {
      troubles.report(host.name(), Trouble.Kind.CLEAN_UP_FAILED, terms.id(), report.detail(), now);
    }
  }
}
