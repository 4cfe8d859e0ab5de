package io.lumeo.agent.runs;

import io.lumeo.agent.JobRunContext;
import io.lumeo.agent.ManagedHost;
import io.lumeo.agent.RecurringHostJob;
import io.lumeo.agent.backup.UnownedCopies;
import io.lumeo.agent.backup.VerifiedTransfer;
import io.lumeo.agent.migration.MigrationLocks;
import io.lumeo.agent.migration.VolumeMigration;
import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.NotFound;
import io.lumeo.block.StorageException.Refused;
import io.lumeo.block.StorageException.Unavailable;
import io.lumeo.changes.AuditIntent;
import io.lumeo.changes.ChangeAuthor;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.process.ThreadLivenessTracker;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.configuration.settings.PolicySettings;
import io.lumeo.configuration.settings.SnapshotCopySettings;
import io.lumeo.copies.SnapshotCopier;
import io.lumeo.policies.RetentionPlanner;
import io.lumeo.policies.SnapshotTags;
import io.lumeo.problem.ProblemCode;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.ReplicaTags;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;

/// Replicates one host's snapshots to other hosts by policy, and cleans up what copying no longer
/// needs. The agent has one for each destination, so that a slow one delays no other. Not
/// thread-safe.
///
/// It keeps no record of what was copied: each round compares both hosts, so missed, interrupted
/// and deleted copies are all made up for alike.
public final class SnapshotReplicator {
  private static final System.Logger LOG = System.getLogger(SnapshotReplicator.class.getName());

  /// The backoff key for an unreachable destination.
  private static final String DESTINATION = "";

  private static final int ATTEMPTS_IN_A_ROW = 3;
  private static final Duration MAX_BACKOFF = Duration.ofHours(1);

  private static final Instant NEVER = Instant.EPOCH;

  private final JobRunContext context;
  private final Function<String, Optional<ManagedHost>> hosts;

  /// By the id of the copies, and for each by volume.
  private final Map<String, Backoff> attempts = new HashMap<>();

  /// Whether a time recorded by [#round] indicates that anything has been replicated.
  static boolean isReached(Instant upTo) {
    return !upTo.equals(NEVER);
  }

  /// @param context of the host that has the snapshots
  /// @param hosts finds a currently managed host by its name
  public SnapshotReplicator(JobRunContext context, Function<String, Optional<ManagedHost>> hosts) {
    this.context = context;
    this.hosts = hosts;
  }

  /// Removes the holds, partial copies and problems of destinations that are no longer configured.
  public void cleanUp(Inventory here) throws IOException {
    var rules = context.configuration();
    releaseObsoleteHolds(rules, here);
    removeAbandonedCopies(rules, here);
    context
        .state()
        .problems()
        .clearMissing(context.name(), Set.of(ProblemCode.COPY_FAILED), rules.policyIds());
  }

  /// Copies the oldest missing snapshot of each volume to one host.
  ///
  /// @param here a fresh inventory of the source host
  /// @return the time of the next round; now if more snapshots are missing
  public Instant round(String destination, Inventory here) throws IOException {
    var rules = context.configuration();
    attempts.keySet().retainAll(rules.policyIds());
    var next = Instant.MAX;
    for (var policy : rules.policies()) {
      for (var copies : policy.copies()) {
        if (policy.enabled() && copies.to().equals(destination) && !context.isStopping()) {
          var nextCheck = new Route(policy, copies, here).run();
          next = nextCheck.isBefore(next) ? nextCheck : next;
        }
      }
    }
    return next;
  }

  // --- cleanup

  /// The last copied snapshot is held as the base of the next copy. If none will come, nothing else
  /// would release it.
  private void releaseObsoleteHolds(Configuration rules, Inventory here) throws IOException {
    var wanted = rules.policyIds();
    for (var snapshot : VolumeSelection.snapshotVolumes(here).toList()) {
      var run = SnapshotTags.run(snapshot.tags()); // skip snapshots of other installations
      if (run != null) {
        for (var holder : VolumeSelection.facts(snapshot).holds()) {
          if (SnapshotCopySettings.isOf(run.policy(), holder) && !wanted.contains(holder)) {
            release(
                snapshot,
                holder,
                "policy %s is no longer copied to that target".formatted(run.policy()));
          }
        }
      }
    }
  }

  private void release(Volume snapshot, String holder, String reason) throws IOException {
    context.attempt(
        context.intent(actor(holder), "snapshot.release", snapshot.uuid()),
        new Change.SetTags(
            snapshot.uuid(), new TreeSet<>(), new TreeSet<>(List.of(VolumeTags.hold(holder)))),
        "%s is no longer held by %s: %s".formatted(snapshot.name(), holder, reason));
  }

  private static String actor(String copies) {
    return "policy:" + copies;
  }

  /// Removes partial copies on this host that will never be completed. A sender completes or
  /// removes its own.
  private void removeAbandonedCopies(Configuration rules, Inventory here) throws IOException {
    var ids = rules.policyIds();
    var names = rules.hosts().stream().map(HostSettings::name).toList();
    for (var copy : here.volumes()) {
      var run = SnapshotTags.run(copy.tags());
      if (run != null
          && VolumeTags.isIncompleteCopy(copy.tags())
          && ReplicaTags.senderIn(copy.tags()).flatMap(rules::sender).isEmpty()
          && !(ids.contains(run.policy())
              && names.stream().anyMatch(name -> SnapshotTags.isFrom(name, copy.tags())))) {
        remove(context.host(), run.policy(), copy, "will never be completed");
      }
    }
  }

  private void remove(ManagedHost from, String copies, Volume partial, String reason)
      throws IOException {
    var intent = AuditIntent.scheduled(actor(copies), "trash.purge", from.name(), partial.uuid());
    var message = "%s is a partial copy and %s".formatted(partial.name(), reason);
    context
        .state()
        .changes()
        .attempt(
            from.system(),
            intent,
            new Change.Purge(partial.uuid()),
            message,
            ProgressMonitor.none());
  }

  // --- replication

  /// The replication of one policy to one destination.
  private final class Route {
    private final ResolvedPolicy policy;
    private final SnapshotCopySettings settings;
    private final ResolvedPolicy copies;
    private final Backoff attempts;
    private final Inventory here;

    /// The UUIDs of the policy's volumes.
    private final Set<String> selected;

    private List<String> problems = List.of();

    Route(PolicySettings policy, SnapshotCopySettings settings, Inventory here) {
      this.policy = ResolvedPolicy.of(policy);
      this.settings = settings;
      this.copies = ResolvedPolicy.of(policy.of(settings));
      this.attempts =
          SnapshotReplicator.this.attempts.computeIfAbsent(
              settings.id(), _ -> new Backoff(context.state().time(), MAX_BACKOFF));
      this.here = here;
      this.selected = VolumeSelection.uuids(this.policy.volumes(context.name(), here));
    }

    /// @return the time of the next round
    Instant run() throws IOException {
      boolean hasBegun =
          context
              .history()
              .firstSeen(RecurringHostJob.copy(copies.id()), context.name())
              .isPresent();
      if (ReplicationBacklog.policySnapshots(policy, here).isEmpty() && !hasBegun) {
        attempts.keepOnly(Set.of());
        reportProblems();
        return Instant.MAX;
      }
      if (!hasBegun) {
        recordProgress(
            Optional.empty()); // otherwise a host that is never reached would raise no alert
      }
      var pause = attempts.pause(DESTINATION);
      if (!pause.isPositive()) {
        try {
          var next = copyUnlessLocked();
          attempts.succeeded(DESTINATION);
          reportProblems();
          return next;
        } catch (StorageException failure) {
          attempts.failed(DESTINATION, failure.getMessage());
          reportProblems();
        }
      }
      return context.now().plus(attempts.pause(DESTINATION));
    }

    /// Skips a migration that is being transferred or finished manually. An interrupted cutover is
    /// left to the next one, since it may have deleted the copies already.
    private Instant copyUnlessLocked() throws IOException {
      var migration = VolumeMigration.of(policy.settings()).orElse(null);
      if (migration == null) {
        context.catalog().read().pending().checkPolicy(policy.id());
        return copyOldest(resolveTarget());
      }
      var name = MigrationLocks.ofCopying(migration);
      try (var lock = MigrationLocks.tryAcquire(context, migration, name).orElse(null)) {
        if (lock == null || migration.isFenced(here)) {
          return context.now().plus(MigrationLocks.RETRY);
        }
        if (migration.settings().host().isPresent()) {
          maintainTarget(resolveTarget().host());
        }
        return copyOldest(resolveTarget());
      }
    }

    /// No loop recovers the plans of a migration's own host, or empties its trash.
    private void maintainTarget(ManagedHost target) throws IOException {
      context.state().planRecovery(target).recoverAsGuest();
      var seen = target.system().basicInventory();
      for (var copy : RetentionRun.modified(copies, seen)) {
        new RetentionRun(context).release(target, copy);
      }
      var plan =
          RetentionRun.plan(copies, seen, Set.of(), context.now(), context.clockMoved().get());
      for (var verdict : plan.verdicts().reversed()) {
        if (!verdict.keep()) {
          var copy = verdict.snapshot();
          var intent =
              AuditIntent.scheduled(copies.actor(), "snapshot.purge", target.name(), copy.uuid());
          var reason = "%s: %s".formatted(copy.name(), String.join("; ", verdict.reasons()));
          context
              .state()
              .changes()
              .attempt(
                  target.system(),
                  intent,
                  new Change.Delete(copy.uuid()),
                  reason,
                  ProgressMonitor.none());
        }
      }
    }

    private SnapshotCopyTarget resolveTarget() throws StorageException {
      var target =
          hosts
              .apply(settings.to())
              .orElseThrow(() ->
                  new Unavailable(
                      "destination system %s is not managed yet".formatted(settings.to())));
      var there = SnapshotCopyTarget.on(target, settings.pool());
      if (VolumeMigration.of(policy.settings()).isEmpty()) { // a migration cannot be adopted
        there.checkWritable(context.catalog(), policy.id(), settings, here);
      }
      there.claim(context.catalog());
      return there;
    }

    /// Copies the oldest missing snapshot of each volume, so that no volume starves.
    private Instant copyOldest(SnapshotCopyTarget there) throws IOException {
      confirmSelection(there);
      var missing = ReplicationBacklog.of(policy, copies, here, there, context.now()).missing();
      removeUnwanted(there, missing);
      releaseUnselected(missing.keySet());
      attempts.keepOnly(missing.keySet());
      var next = Instant.MAX;
      var hasCopied = false;
      for (var ofVolume : missing.entrySet()) {
        var volume = ofVolume.getKey();
        if (!attempts.pause(volume).isPositive() && !context.isStopping()) {
          hasCopied |= copy(volume, ofVolume.getValue());
        }
        if (ofVolume.getValue().size() > 1 || attempts.failures(volume) > 0) {
          var again = context.now().plus(attempts.pause(volume));
          next = again.isBefore(next) ? again : next;
        }
      }
      var after = hasCopied ? resolveTarget() : there;
      recordProgress(ReplicationBacklog.replicatedUpTo(policy, selected, here, after));
      var comparison = new ScheduledSnapshotCopyComparison(context, policy, settings);
      var due = comparison.runIfDue(copyRun(), here, after, new CopyProgress());
      problems = new ArrayList<>(comparison.problems(after));
      UnownedCopies.find(policy.id(), settings, after.host(), after.inventory())
          .warning(context.configuration().commandOptions())
          .ifPresent(problems::add);
      return due.isBefore(next) ? due : next;
    }

    /// Tells the destination's retention [which volumes][ResolvedPolicy#selectedTag] it applies to.
    private void confirmSelection(SnapshotCopyTarget there) throws StorageException {
      var confirmed = new HashSet<String>();
      var all = ReplicationBacklog.policySnapshots(copies, there.inventory());
      var tag = copies.selectedTag();
      all.stream()
          .filter(copy -> copy.tags().contains(tag))
          .forEach(copy -> confirmed.add(VolumeSelection.facts(copy).volume()));
      for (var copy :
          all.stream().sorted(Comparator.comparing(SnapshotCopier::takenAt).reversed()).toList()) {
        var volume = VolumeSelection.facts(copy).volume();
        var present = SnapshotTags.selections(copy.tags());
        var wanted = new TreeSet<>(present);
        boolean isOurs = SnapshotTags.isFrom(context.name(), copy.tags());
        boolean expires = selected.contains(volume) || (isOurs && expiresAsDeleted(volume));
        if (expires && confirmed.add(volume)) {
          wanted = new TreeSet<>(Set.of(tag));
        } else if (!expires && isOurs) {
          wanted.clear();
        }
        if (!wanted.equals(present)) {
          copyRun()
              .applier()
              .applyOrThrow(
                  there.host().system(), new Change.SetTags(copy.uuid(), wanted, present));
        }
      }
    }

    private boolean expiresAsDeleted(String volume) {
      return policy.retention().deletedVolumes() != null && here.volume(volume).isEmpty();
    }

    /// An unreadable snapshot must not block later ones: after some attempts the next is tried.
    ///
    /// @return whether it was copied
    private boolean copy(String volume, List<Volume> missing) throws IOException {
      var turn = attempts.failures(volume) / ATTEMPTS_IN_A_ROW % missing.size();
      var snapshot = missing.get(turn);
      var name = here.displayNameOf(snapshot);
      try {
        var there = resolveTarget(); // names were given since
        var stop =
            RetentionPlanner.reasonToStop(
                VolumeSelection.snapshots(there.inventory(), Set.of()), copies.retention(), volume);
        if (stop != null) {
          throw new Refused(stop);
        }
        copyRun().copy(job(snapshot, there), VerifiedTransfer.of(context), new CopyProgress());
        attempts.succeeded(volume);
        return true;
      } catch (StorageException failure) {
        if (!isAbandoned() && !isGone(failure, snapshot)) {
          attempts.failed(volume, "%s: %s".formatted(name, failure.getMessage()));
        }
      } catch (RuntimeException bug) {
        // A driver exception must not block the other volumes.
        LOG.log(System.Logger.Level.WARNING, () -> "%s was not copied".formatted(name), bug);
        attempts.failed(volume, "%s: the copy ended unexpectedly: %s".formatted(name, bug));
      }
      return false;
    }

    private SnapshotCopyRun.Job job(Volume snapshot, SnapshotCopyTarget there) throws Refused {
      var run = Objects.requireNonNull(SnapshotTags.run(snapshot.tags()));
      var facts = VolumeSelection.facts(snapshot);
      var tags = SnapshotTags.ofCopy(facts, run, copies.id());
      if (selected.contains(facts.volume())) {
        tags.add(copies.selectedTag());
      }
      var job =
          SnapshotCopyRun.Job.of(
              context.host(),
              here,
              snapshot,
              there,
              there.freeName(context.name(), snapshot.name()),
              tags,
              copies.id());
      return policy.settings().migration().isPresent() ? job.readingBack() : job;
    }

    private SnapshotCopyRun copyRun() {
      return new SnapshotCopyRun(context.state().changes(), context.state().recorder(), author());
    }

    private ChangeAuthor author() {
      return new ChangeAuthor(
          policy.actor(),
          "schedule",
          "policy %s replicates to %s".formatted(policy.id(), settings.to()));
    }

    /// Its own policy may have deleted it since it was seen, as it was too old.
    private boolean isGone(StorageException failure, Volume snapshot) {
      try {
        return failure instanceof NotFound
            && context.system().basicInventory().volume(snapshot.uuid()).isEmpty();
      } catch (StorageException unknown) {
        return false; // the original failure is reported
      }
    }

    /// Whether the copy should stop.
    private boolean isAbandoned() {
      return context.isStopping()
          || context.configuration().policies().stream()
              .filter(PolicySettings::enabled)
              .flatMap(any -> any.copies().stream())
              .noneMatch(any -> any.id().equals(copies.id()));
    }

    /// Receives the progress of a copy.
    private final class CopyProgress implements ProgressMonitor {
      @Override
      public void report(String what, long done, long total) {
        ThreadLivenessTracker.progress();
      }

      @Override
      public boolean isCancelled() {
        return isAbandoned();
      }
    }

    /// Removes partial copies that retention would no longer keep.
    private void removeUnwanted(SnapshotCopyTarget there, Map<String, List<Volume>> missing)
        throws IOException {
      var wanted =
          missing.values().stream()
              .flatMap(List::stream)
              .map(Volume::uuid)
              .collect(Collectors.toUnmodifiableSet());
      for (var partial : there.inventory().volumes()) {
        var run = SnapshotTags.run(partial.tags());
        if (run != null
            && run.policy().equals(copies.id())
            && VolumeTags.isIncompleteCopy(partial.tags())
            && SnapshotTags.isFrom(context.name(), partial.tags())
            && VolumeTags.copySourceIn(partial.tags()).filter(wanted::contains).isEmpty()) {
          remove(there.host(), copies.id(), partial, "would no longer be retained");
        }
      }
    }

    /// Releases the holds of volumes that the policy no longer selects.
    private void releaseUnselected(Set<String> missing) throws IOException {
      for (var snapshot : ReplicationBacklog.policySnapshots(policy, here)) {
        var facts = VolumeSelection.facts(snapshot);
        if (facts.holds().contains(copies.id())
            && !selected.contains(facts.volume())
            && !missing.contains(facts.volume())) {
          release(snapshot, copies.id(), "the policy no longer selects its volume");
        }
      }
    }

    /// Records the time up to which replication is complete.
    private void recordProgress(Optional<Instant> reached) {
      var task = RecurringHostJob.copy(copies.id());
      var now = context.now();
      var known = context.history().handledUpTo(task, context.name(), now);
      var upTo = reached.orElse(NEVER);
      if (!known.equals(upTo)) {
        context.history().markHandled(task, context.name(), upTo, List.of());
      }
    }

    private void reportProblems() {
      var reasons = new ArrayList<>(attempts.reasons());
      reasons.addAll(problems);
      ReplicationBacklog.policySnapshots(policy, here).stream()
          .filter(snapshot -> snapshot.kind() == Volume.Kind.CLASSIC_SNAPSHOT)
          .findFirst()
          .ifPresent(classic ->
              reasons.add(
                  ("%s is a classic snapshot, and only thin snapshots can be copied; leave"
                          + " its volume out of this policy")
                      .formatted(here.displayNameOf(classic))));
      var reason = reasons.isEmpty() ? null : String.join("; ", reasons);
      context.report(ProblemCode.COPY_FAILED, copies.id(), reason);
    }
  }
}
