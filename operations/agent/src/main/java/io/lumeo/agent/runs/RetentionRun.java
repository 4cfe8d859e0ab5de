package io.lumeo.agent.runs;

import io.lumeo.agent.JobRunContext;
import io.lumeo.agent.ManagedHost;
import io.lumeo.agent.migration.MigrationLocks;
import io.lumeo.block.StorageException;
import io.lumeo.changes.AuditIntent;
import io.lumeo.changes.JobActionResult;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.policies.RetentionCandidate;
import io.lumeo.policies.RetentionPlan;
import io.lumeo.policies.RetentionPlanner;
import io.lumeo.policies.SnapshotTags;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.PlanOutcome;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/// Deletes the snapshots that a policy no longer keeps, following [#plan]. Dry runs and
/// explanations show the same plan.
public final class RetentionRun {
  private static final Set<RetentionCandidate.State> LOST =
      Set.of(RetentionCandidate.State.INVALID, RetentionCandidate.State.SALVAGED);

  private static final System.Logger LOG = System.getLogger(RetentionRun.class.getName());

  private final JobRunContext context;

  public RetentionRun(JobRunContext context) {
    this.context = context;
  }

  /// One policy's verdict on each snapshot of a host, with reasons.
  ///
  /// @param inspected the uuids of those that are being verified
  /// @param clockMoved by how much the clock was set lately
  public static RetentionPlan plan(
      ResolvedPolicy policy,
      Inventory inventory,
      Set<String> inspected,
      Instant now,
      Duration clockMoved) {
    return RetentionPlanner.plan(
        candidates(policy, inventory, inspected),
        policy.retention(),
        now,
        clockMoved,
        deletedVolumes(policy, inventory, now),
        classicLimits(policy, inventory));
  }

  /// The snapshots that a policy would delete now if the `planned` ones existed and the clock were
  /// trusted, oldest first.
  static List<RetentionCandidate> deletions(
      JobRunContext context,
      ResolvedPolicy policy,
      Inventory inventory,
      List<RetentionCandidate> planned) {
    var now = context.now();
    var snapshots = new ArrayList<>(candidates(policy, inventory, context.inspected()));
    snapshots.addAll(planned);
    return RetentionPlanner.plan(
            snapshots,
            policy.retention(),
            now,
            Duration.ZERO,
            deletedVolumes(policy, inventory, now),
            classicLimits(policy, inventory))
        .deletions();
  }

  /// All snapshots, of which those outside [the policy's scope][ResolvedPolicy#scope] are marked.
  private static List<RetentionCandidate> candidates(
      ResolvedPolicy policy, Inventory inventory, Set<String> inspected) {
    var outside =
        VolumeSelection.uuids(
            VolumeSelection.snapshotVolumes(inventory)
                .filter(policy.scope(inventory).negate())
                .toList());
    return VolumeSelection.snapshots(inventory, inspected).stream()
        .map(it ->
            outside.contains(it.uuid()) ? it.marked(RetentionCandidate.State.OUT_OF_SCOPE) : it)
        .toList();
  }

  /// Validation rejects rules that keep more, but a volume may have been created since.
  private static Map<String, Integer> classicLimits(ResolvedPolicy policy, Inventory inventory) {
    return inventory.volumes().stream()
        .filter(volume -> volume.supports(StorageCapability.CLASSIC_SNAPSHOT))
        .collect(
            Collectors.toMap(
                Volume::uuid, _ -> policy.settings().snapshot().perOrigin(), Math::max));
  }

  /// The volumes that only their snapshots remember. One in the trash counts once it has expired
  /// there, since on some systems its snapshots prevent the purge.
  private static Set<String> deletedVolumes(
      ResolvedPolicy policy, Inventory inventory, Instant now) {
    if (policy.retention().deletedVolumes() == null || inventory.isStale()) {
      return Set.of();
    }
    var existing =
        inventory.volumes().stream()
            .filter(it -> VolumeTags.trashedUntilIn(it.tags()).filter(now::isAfter).isEmpty())
            .map(Volume::uuid)
            .collect(Collectors.toSet());
    return VolumeSelection.snapshotVolumes(inventory)
        .filter(snapshot -> snapshot.origin() == null || !existing.contains(snapshot.origin()))
        .map(snapshot -> VolumeSelection.facts(snapshot).volume())
        .filter(uuid -> !uuid.isEmpty() && !existing.contains(uuid))
        .collect(Collectors.toSet());
  }

  /// Snapshots orphaned by removed policies, by policy id; no retention deletes them. Held ones are
  /// left out.
  ///
  /// @param known the ids of the policies that there are
  public static SortedMap<String, List<RetentionCandidate>> orphanedSnapshots(
      Inventory inventory, Set<String> known) {
    var left = new TreeMap<String, List<RetentionCandidate>>();
    for (var volume : VolumeSelection.snapshotVolumes(inventory).toList()) {
      var run = SnapshotTags.run(volume.tags()); // skip snapshots of other installations
      if (run == null || known.contains(run.policy())) {
        continue;
      }
      var snapshot = VolumeSelection.facts(volume);
      if (run.policy().equals(snapshot.owner()) && snapshot.holds().isEmpty()) {
        left.computeIfAbsent(run.policy(), _ -> new ArrayList<>()).add(snapshot);
      }
    }
    return left;
  }

  /// The ids of the removed policies that have [left snapshots][#orphanedSnapshots] on any of the
  /// systems.
  public static Set<String> formerPolicies(Collection<Inventory> systems, Set<String> known) {
    return systems.stream()
        .flatMap(inventory -> orphanedSnapshots(inventory, known).keySet().stream())
        .collect(Collectors.toSet());
  }

  /// Deletes the orphaned snapshots of a removed policy, except those in use.
  ///
  /// @param left of it, from [#orphanedSnapshots]
  /// @throws IOException if it cannot be recorded; nothing more is deleted then
  public JobRunReport deleteOrphaned(Inventory inventory, List<RetentionCandidate> left)
      throws IOException {
    var report = new JobRunReport();
    for (var snapshot : left) {
      if (LOST.containsAll(snapshot.states())) {
        report.add(snapshot.name(), delete(inventory, snapshot, "its policy no longer exists"));
      } else if (snapshot.states().contains(RetentionCandidate.State.MODIFIED)) {
        report.add(
            snapshot.name(),
            release(context.host(), inventory.volume(snapshot.uuid()).orElseThrow()));
      }
    }
    return report;
  }

  /// Scans the host and deletes expired snapshots, oldest first.
  ///
  /// @throws IOException if the host cannot be scanned, or its expiry is paused, or if a deletion
  ///   cannot be recorded; no further snapshots are deleted
  public JobRunReport run(ResolvedPolicy policy) throws IOException {
    if (context.system().isExpiryPaused()) {
      throw new StorageException.Refused(
          "cannot prune snapshots on %s: expiry is paused after a restore, or the cluster has no leader"
              .formatted(context.name()),
          RemedyAction.SHOW_CLUSTER.of().withInstruction("see '{command}'"));
    }
    try (var _ = MigrationLocks.forManualRun(context, policy)) {
      return runAfter(new JobRunReport(), policy);
    }
  }

  /// Applies retention for a caller that holds [the lock][MigrationLocks], after a snapshot run.
  /// Its snapshots count in a dry run too, so that it shows what the real run would delete.
  JobRunReport runAfter(JobRunReport created, ResolvedPolicy policy) throws IOException {
    if (context.system().isExpiryPaused()) {
      return new JobRunReport();
    }
    try (var _ = context.keepOpenIfPossible()) {
      return prune(created, policy);
    }
  }

  private JobRunReport prune(JobRunReport created, ResolvedPolicy policy) throws IOException {
    var now = context.now();
    var inventory = context.system().basicInventory();
    var snapshots = new ArrayList<>(candidates(policy, inventory, context.inspected()));
    for (var line : created.lines()) {
      if (line.result() instanceof JobActionResult.DryRun(var plan)) {
        for (var change : snapshotsIn(plan.change())) {
          snapshots.add(
              RetentionCandidate.planned(change.name(), change.volume(), now, policy.id()));
        }
      }
    }
    var plan =
        RetentionPlanner.plan(
            snapshots,
            policy.retention(),
            now,
            context.clockMoved().get(),
            deletedVolumes(policy, inventory, now),
            classicLimits(policy, inventory));
    var report = new JobRunReport();
    for (var verdict : plan.verdicts().reversed()) {
      if (!verdict.keep() && !context.isStopping()) {
        if (!report.lines().isEmpty() && !context.isDry()) {
          // A long batch leaves time to rename the snapshots at its end.
          var scope = InventoryScope.of(verdict.snapshot().uuid());
          inventory = inventory.updatedWith(scope, context.system().inventory(scope));
        }
        if (inventory
            .volume(verdict.snapshot().uuid())
            .filter(SnapshotTags::isModified)
            .isEmpty()) {
          var reason = String.join("; ", verdict.reasons());
          report.add(verdict.snapshot().name(), delete(inventory, verdict.snapshot(), reason));
        }
      }
    }
    for (var snapshot : modified(policy, inventory)) {
      report.add(snapshot.name(), release(context.host(), snapshot));
    }
    return report;
  }

  /// The snapshots to release from a policy. One without capabilities cannot be changed now: a
  /// rollback may have renamed it for a merge.
  static List<Volume> modified(ResolvedPolicy policy, Inventory inventory) {
    return ReplicationBacklog.policySnapshots(policy, inventory).stream()
        .filter(snapshot -> SnapshotTags.isModified(snapshot) && !snapshot.capabilities().isEmpty())
        .toList();
  }

  /// Releases a snapshot from its policy, with a warning in the result, the audit log and the log.
  JobActionResult release(ManagedHost host, Volume snapshot) throws IOException {
    var owner = VolumeSelection.facts(snapshot).owner();
    var warning =
        ("warning: %s was renamed or made writable, so policy %s no longer manages it;"
                + " delete it yourself when it is no longer needed")
            .formatted(snapshot.name(), owner);
    var intent =
        AuditIntent.scheduled("policy:" + owner, "snapshot.release", host.name(), snapshot.uuid())
            .withName(snapshot.name());
    var result =
        context
            .state()
            .changes()
            .attempt(host.system(), intent, release(snapshot), warning, ProgressMonitor.none());
    if (!result.isSuccess() || context.isDry()) {
      return result;
    }
    LOG.log(System.Logger.Level.WARNING, warning);
    return new JobActionResult.Done(PlanOutcome.Result.DONE, warning);
  }

  /// The change that releases a snapshot from its policy.
  public static Change release(Volume snapshot) {
    return new Change.SetTags(
        snapshot.uuid(), new TreeSet<>(), SnapshotTags.ownership(snapshot.tags()));
  }

  /// Releases a snapshot that is about to be deleted, if it has data of its own although its
  /// permission no longer shows that. A dry run does not ask, because that may activate the pool.
  ///
  /// @param freesSpace whether its pool needs the space, which matters more than a failed check
  /// @return empty if it may be deleted
  Optional<JobActionResult> releaseIfWritten(Volume snapshot, boolean freesSpace)
      throws IOException {
    if (context.isDry()
        || snapshot.kind() != Volume.Kind.THIN_SNAPSHOT
        || VolumeTags.isInTrash(snapshot.tags())
        || !SnapshotTags.isCreatedReadOnly(snapshot.tags())) {
      return Optional.empty();
    }
    try {
      if (!context.system().data().wasWritten(snapshot.uuid())) {
        return Optional.empty();
      }
    } catch (StorageException failure) {
      if (!freesSpace) {
        return Optional.of(JobActionResult.notStarted(failure));
      }
      LOG.log(
          System.Logger.Level.WARNING,
          "{0} is deleted for space, without a check for writes: {1}",
          snapshot.name(),
          failure.getMessage());
      return Optional.empty();
    }
    return Optional.of(release(context.host(), snapshot));
  }

  private static List<Change.CreateSnapshot> snapshotsIn(Change change) {
    return switch (change) {
      case Change.CreateSnapshot one -> List.of(one);
      case Change.CreateSnapshots(var all) -> all;
      default -> List.of();
    };
  }

  private JobActionResult delete(Inventory inventory, RetentionCandidate snapshot, String reason)
      throws IOException {
    var volume = inventory.volume(snapshot.uuid());
    var kept =
        volume.isEmpty()
            ? Optional.<JobActionResult>empty()
            : releaseIfWritten(volume.get(), false);
    if (kept.isPresent()) {
      return kept.get();
    }
    var trash = context.configuration().trash();
    var kind = volume.map(Volume::kind).orElse(null);
    var timeToLive = kind == Volume.Kind.CLASSIC_SNAPSHOT ? trash.classic() : trash.thin();
    var intent = context.intent("policy:" + snapshot.owner(), "snapshot.delete", snapshot.uuid());
    return context.attempt(
        intent.withName(snapshot.name(), inventory),
        new Change.Trash(snapshot.uuid(), timeToLive),
        "%s: %s".formatted(snapshot.name(), reason));
  }
}
