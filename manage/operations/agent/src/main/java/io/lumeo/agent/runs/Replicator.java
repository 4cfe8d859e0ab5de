package io.lumeo.agent.runs;

import io.lumeo.agent.Author;
import io.lumeo.agent.ChangeService;
import io.lumeo.agent.HostSetup;
import io.lumeo.agent.Intent;
import io.lumeo.agent.Ledger;
import io.lumeo.agent.RunHistory;
import io.lumeo.agent.Task;
import io.lumeo.agent.TimeSource;
import io.lumeo.agent.Trouble;
import io.lumeo.agent.Troubles;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.CopySettings;
import io.lumeo.configuration.HostSettings;
import io.lumeo.configuration.PolicySettings;
import io.lumeo.policies.Retention;
import io.lumeo.policies.SnapshotTags;
import io.lumeo.storage.Change;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.OwnTags;
import io.lumeo.storage.Progress;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageFailure.NotFound;
import io.lumeo.storage.StorageFailure.Refused;
import io.lumeo.storage.StorageFailure.Unreachable;
import io.lumeo.storage.Volume;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/// Replicates one host's snapshots to other hosts by policy, one at a time, and cleans up what
/// copying no longer needs. For one thread.
///
/// It keeps no record of what was copied: each round compares both hosts, so missed, interrupted
/// and deleted copies are all made up for alike.
public final class Replicator {
  private static final System.Logger LOG = System.getLogger(Replicator.class.getName());

  /// The backoff key for an unreachable destination.
  private static final String DESTINATION = "";

  private static final int ATTEMPTS_IN_A_ROW = 3;

  private static final Instant NEVER = Instant.EPOCH;

  private final HostSetup host;
  private final Hosts hosts;
  private final ChangeService changes;
  private final Ledger ledger;
  private final RunHistory history;
  private final Troubles troubles;
  private final TimeSource time;
  private final Supplier<Configuration> configuration;
  private final BooleanSupplier stopping;
  private final Runnable alive;

  /// By the id of the copies, and for each by volume.
  private final Map<String, Backoff> attempts = new HashMap<>();

  /// Whether anything was copied at all up to a time that [#round] has noted.
  static boolean isReached(Instant upTo) {
    return !upTo.equals(NEVER);
  }

  /// The currently managed hosts.
  @FunctionalInterface
  public interface Hosts {
    Optional<HostSetup> named(String name);
  }

  /// @param host that has the snapshots
  /// @param configuration the current one; copies that it no longer wants are not resumed
  /// @param stopping whether the agent is about to end
  /// @param alive called repeatedly during a long copy
  public Replicator(
      HostSetup host,
      Hosts hosts,
      ChangeService changes,
      Ledger ledger,
      RunHistory history,
      Troubles troubles,
      TimeSource time,
      Supplier<Configuration> configuration,
      BooleanSupplier stopping,
      Runnable alive) {
    this.host = host;
    this.hosts = hosts;
    this.changes = changes;
    this.ledger = ledger;
    this.history = history;
    this.troubles = troubles;
    this.time = time;
    this.configuration = configuration;
    this.stopping = stopping;
    this.alive = alive;
  }

  /// Copies the oldest missing snapshot of each volume to each destination.
  ///
  /// @return when to look again: at once if more is missing
  /// @throws StorageFailure if the host cannot be looked at
  /// @throws IOException if something cannot be recorded
  public Instant round() throws StorageFailure, IOException {
    return round(host.system().outline());
  }

  /// The same with a fresh inventory.
  ///
  /// @param here that inventory
  public Instant round(Inventory here) throws StorageFailure, IOException {
    var rules = configuration.get();
    releaseForgotten(rules, here);
    removeForgotten(rules, here);
    attempts.keySet().retainAll(rules.policyIds());
    var next = Instant.MAX;
    var wanted = new HashSet<String>();
    for (var policy : rules.policies()) {
      for (var copies : policy.copies()) {
        wanted.add(copies.id());
        if (policy.enabled() && !stopping.getAsBoolean()) {
          var lookAgainAt = new Route(policy, copies, here).go();
          next = lookAgainAt.isBefore(next) ? lookAgainAt : next;
        }
      }
    }
    troubles.forgetGone(host.name(), Set.of(Trouble.Kind.COPY_FAILED), wanted);
    return next;
  }

  // --- what is no longer wanted

  /// The last copied snapshot is held as the base of the next copy. If none will come, nothing else
  /// would release it.
  private void releaseForgotten(Configuration rules, Inventory here) throws IOException {
    var wanted = rules.policyIds();
    for (var snapshot : VolumeSelection.snapshotVolumes(here).toList()) {
      var run = SnapshotTags.run(snapshot.tags()); // none of another installation's
      if (run != null) {
        for (var holder : VolumeSelection.facts(snapshot, false).holds()) {
          if (CopySettings.isOf(run.policy(), holder) && !wanted.contains(holder)) {
            release(
                snapshot, holder, "policy %s is no longer copied there".formatted(run.policy()));
          }
        }
      }
    }
  }

  private void release(Volume snapshot, String holder, String reason) throws IOException {
    changes.attempt(
        host.system(),
        Intent.scheduled(actor(holder), "snapshot.release", host.name(), snapshot.uuid()),
        new Change.SetTags(
            snapshot.uuid(), new TreeSet<>(), new TreeSet<>(List.of(OwnTags.hold(holder)))),
        "%s is held by %s no longer: %s".formatted(snapshot.name(), holder, reason));
  }

  private static String actor(String copies) {
    return "policy:" + copies;
  }

  /// Removes partial copies on this host that will never be completed.
  private void removeForgotten(Configuration rules, Inventory here) throws IOException {
    var ids = rules.policyIds();
    var names = rules.hosts().stream().map(HostSettings::name).toList();
    for (var copy : here.volumes()) {
      var run = SnapshotTags.run(copy.tags());
      if (run != null
          && OwnTags.isArriving(copy.tags())
          && !(ids.contains(run.policy())
              && names.stream().anyMatch(name -> SnapshotTags.isFrom(name, copy.tags())))) {
        remove(host, run.policy(), copy, "nothing more will come of it");
      }
    }
  }

  private void remove(HostSetup from, String copies, Volume half, String reason)
      throws IOException {
    TrashRun.purge(
        changes,
        from,
        actor(copies),
        half.uuid(),
        "%s is half a copy, and %s".formatted(half.name(), reason));
  }

  // --- what is missing

  /// The replication of one policy to one destination.
  private final class Route {
    private final ResolvedPolicy policy;
    private final CopySettings settings;
    private final ResolvedPolicy copies;
    private final Backoff attempts;
    private final Inventory here;

    Route(PolicySettings policy, CopySettings settings, Inventory here) {
      this.policy = ResolvedPolicy.of(policy);
      this.settings = settings;
      this.copies = ResolvedPolicy.of(policy.of(settings));
      this.attempts =
          Replicator.this.attempts.computeIfAbsent(settings.id(), _ -> new Backoff(time));
      this.here = here;
    }

    /// @return when to look again
    Instant go() throws IOException {
      if (CopyBacklog.made(policy, here).isEmpty()) {
        attempts.keepOnly(Set.of());
        tell();
        return Instant.MAX;
      }
      if (history.firstSeen(Task.copy(copies.id()), host.name()).isEmpty()) {
        note(Optional.empty()); // or nobody would hear of a host that is never reached
      }
      var pause = attempts.pause(DESTINATION);
      if (!pause.isPositive()) {
        try {
          var next = copyOldest(place());
          attempts.succeeded(DESTINATION);
          tell();
          return next;
        } catch (StorageFailure failure) {
          attempts.failed(DESTINATION, failure.getMessage());
          tell();
        }
      }
      return time.instant().plus(attempts.pause(DESTINATION));
    }

    private CopyTarget place() throws StorageFailure {
      var target =
          hosts
              .named(settings.to())
              .orElseThrow(
                  () -> new Unreachable("%s is not looked after yet".formatted(settings.to())));
      return CopyTarget.on(target, settings.pool());
    }

    /// Copies the oldest missing snapshot of each volume, so that no volume starves.
    private Instant copyOldest(CopyTarget there) throws StorageFailure, IOException {
      var selected = VolumeSelection.uuids(policy.volumes(host.name(), here));
      var missing = CopyBacklog.of(policy, copies, here, there, time.instant()).missing();
      removeUnwanted(there, missing);
      releaseUnselected(selected, missing.keySet());
      attempts.keepOnly(missing.keySet());
      var next = Instant.MAX;
      var carried = new ArrayList<String>();
      for (var ofVolume : missing.entrySet()) {
        var volume = ofVolume.getKey();
        if (!attempts.pause(volume).isPositive() && !stopping.getAsBoolean()) {
          copy(volume, ofVolume.getValue()).ifPresent(carried::add);
        }
        if (ofVolume.getValue().size() > 1 || attempts.failures(volume) > 0) {
          var again = time.instant().plus(attempts.pause(volume));
          next = again.isBefore(next) ? again : next;
        }
      }
      note(CopyBacklog.reached(policy, selected, here, carried.isEmpty() ? there : place()));
      return next;
    }

    /// An unreadable snapshot must not block later ones: after some attempts the next is tried.
    ///
    /// @return what was done, if it was
    private Optional<String> copy(String volume, List<Volume> missing) throws IOException {
      var turn = attempts.failures(volume) / ATTEMPTS_IN_A_ROW % missing.size();
      var snapshot = missing.get(turn);
      var name = here.nameOf(snapshot);
      try {
        var there = place(); // names were given since
        var stop =
            Retention.reasonToStop(
                VolumeSelection.snapshots(there.inventory(), Set.of()), copies.retention(), volume);
        if (stop != null) {
          throw new Refused(stop);
        }
        var job = job(snapshot, there);
        var copied = new CopyRun(changes, ledger, author()).copy(job, new CopyProgress());
        attempts.succeeded(volume);
        return Optional.of("%s %s".formatted(name, CopyRun.words(job, copied)));
      } catch (StorageFailure failure) {
        if (!isAbandoned() && !isGone(failure, snapshot)) {
          attempts.failed(volume, "%s: %s".formatted(name, failure.getMessage()));
        }
      } catch (RuntimeException bug) {
        // Whatever a driver throws, the other volumes have their turn.
        LOG.log(System.Logger.Level.WARNING, () -> "%s was not copied".formatted(name), bug);
        attempts.failed(volume, "%s: the copy ended unexpectedly: %s".formatted(name, bug));
      }
      return Optional.empty();
    }

    private CopyRun.Job job(Volume snapshot, CopyTarget there) throws Refused {
      var run = Objects.requireNonNull(SnapshotTags.run(snapshot.tags()));
      return CopyRun.Job.of(
          host,
          here,
          snapshot,
          there,
          there.freeName(host.name(), snapshot.name()),
          SnapshotTags.ofCopy(VolumeSelection.facts(snapshot, false), run, copies.id()),
          copies.id());
    }

    private Author author() {
      return new Author(
          policy.actor(),
          "schedule",
          "policy %s is to be on %s too".formatted(policy.id(), settings.to()));
    }

    /// Its own policy may have deleted it since it was seen, as it was too old.
    private boolean isGone(StorageFailure failure, Volume snapshot) {
      try {
        return failure instanceof NotFound
            && host.system().outline().volume(snapshot.uuid()).isEmpty();
      } catch (StorageFailure unknown) {
        return false; // the first failure is told
      }
    }

    /// Whether the copy should stop.
    private boolean isAbandoned() {
      return stopping.getAsBoolean()
          || configuration.get().policies().stream()
              .flatMap(any -> any.copies().stream())
              .noneMatch(any -> any.id().equals(copies.id()));
    }

    /// Receives the progress of a copy.
    private final class CopyProgress implements Progress {
      @Override
      public void report(String what, long done, long total) {
        alive.run();
      }

      @Override
      public boolean isCancelled() {
        return isAbandoned();
      }
    }

    /// Removes partial copies that retention would no longer keep.
    private void removeUnwanted(CopyTarget there, Map<String, List<Volume>> missing)
        throws IOException {
      var wanted =
          missing.values().stream()
              .flatMap(List::stream)
              .map(Volume::uuid)
              .collect(Collectors.toUnmodifiableSet());
      for (var half : there.inventory().volumes()) {
        var run = SnapshotTags.run(half.tags());
        if (run != null
            && run.policy().equals(copies.id())
            && OwnTags.isArriving(half.tags())
            && SnapshotTags.isFrom(host.name(), half.tags())
            && OwnTags.copiedIn(half.tags()).filter(wanted::contains).isEmpty()) {
          remove(there.host(), copies.id(), half, "would not be kept any more");
        }
      }
    }

    /// Releases the holds of volumes that the policy no longer selects.
    private void releaseUnselected(Set<String> selected, Set<String> missing) throws IOException {
      for (var snapshot : CopyBacklog.made(policy, here)) {
        var facts = VolumeSelection.facts(snapshot, false);
        if (facts.holds().contains(copies.id())
            && !selected.contains(facts.volume())
            && !missing.contains(facts.volume())) {
          release(snapshot, copies.id(), "its volume is not the policy's any more");
        }
      }
    }

    /// Records the time up to which replication is complete.
    private void note(Optional<Instant> reached) {
      var task = Task.copy(copies.id());
      var now = time.instant();
      var known = history.handledUpTo(task, host.name(), now);
      var upTo = reached.orElse(NEVER);
      if (!known.equals(upTo)) {
        history.settle(task, host.name(), upTo, List.of());
      }
    }

    private void tell() {
      var reasons = new ArrayList<>(attempts.reasons());
      CopyBacklog.made(policy, here).stream()
          .filter(snapshot -> snapshot.kind() == Volume.Kind.CLASSIC_SNAPSHOT)
          .findFirst()
          .ifPresent(classic ->
              reasons.add(
                  "%s is a classic snapshot, and only thin ones can be copied: leave its volume out of this policy"
                      .formatted(here.nameOf(classic))));
      if (reasons.isEmpty()) {
        troubles.clear(host.name(), Trouble.Kind.COPY_FAILED, copies.id());
      } else {
        troubles.report(
            host.name(),
            Trouble.Kind.COPY_FAILED,
            copies.id(),
            String.join("; ", reasons),
            time.instant());
      }
    }
  }
}
