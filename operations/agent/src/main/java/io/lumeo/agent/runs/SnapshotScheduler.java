package io.lumeo.agent.runs;

import static io.lumeo.problem.ProblemCode.SNAPSHOT_CLEAN_UP_FAILED;
import static io.lumeo.problem.ProblemCode.SNAPSHOT_RUN_FAILED;

import io.lumeo.agent.JobRunContext;
import io.lumeo.agent.JobRunRecord;
import io.lumeo.agent.ProblemStore;
import io.lumeo.agent.RecurringHostJob;
import io.lumeo.agent.libvirt.LibvirtDomain;
import io.lumeo.agent.migration.MigrationLocks;
import io.lumeo.block.StorageException;
import io.lumeo.configuration.settings.DomainSettings;
import io.lumeo.policies.ScheduledRunPlanner;
import io.lumeo.storage.Inventory;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Runs one host's snapshot policies: creates due snapshots, applies retention, empties the trash.
/// Not thread-safe.
public final class SnapshotScheduler {
  private static final Duration THAW_RETRY_INTERVAL = Duration.ofMinutes(1);

  /// How often retention runs without another trigger.
  private static final Duration RETENTION_INTERVAL = Duration.ofHours(1);

  /// When the clock has jumped by more, the trash is not emptied.
  private static final Duration CLOCK_LIMIT = Duration.ofHours(1);

  private final JobRunContext context;
  private final TrashPurger trash;
  private final Map<String, Instant> retainedAt = new HashMap<>();

  /// The interrupted runs whose post-snapshot hooks have already run.
  private final Set<JobRunRecord> released = new HashSet<>();

  /// The interrupted runs whose guests could not be thawed. They stay in progress.
  private final Set<JobRunRecord> frozen = new HashSet<>();

  /// The inventory at the start of this round, until the round changes something.
  private @Nullable Inventory current;

  public SnapshotScheduler(JobRunContext context) {
    this.context = context;
    this.trash = new TrashPurger(context);
  }

  /// Runs the policies that are due.
  ///
  /// @param policies all there are
  /// @return when the next is due
  /// @throws IOException if the host cannot be looked at; what is due stays due, or if something
  ///   cannot be recorded; what was begun is gone on with next time
  public Instant round(List<ResolvedPolicy> policies) throws IOException, InterruptedException {
    var seen = context.system().basicInventory();
    current = seen;
    try {
      return round(policies, seen);
    } finally {
      current = null;
    }
  }

  /// Runs a round with a given inventory, which is read again before anything is created or
  /// deleted.
  ///
  /// @param seen a fresh inventory
  public Instant round(List<ResolvedPolicy> policies, Inventory seen)
      throws IOException, InterruptedException {
    var inventory = resumeInterrupted(policies) ? context.system().basicInventory() : seen;
    var next = frozen.isEmpty() ? Instant.MAX : context.now().plus(THAW_RETRY_INTERVAL);
    for (var policy : policies) {
      if (policy.settings().enabled()) {
        var nextCheck = roundLocked(policy, inventory);
        next = nextCheck.isBefore(next) ? nextCheck : next;
      }
    }
    emptyTrash(policies, inventory);
    clearObsoleteProblems(policies);
    return next;
  }

  /// Clears the problems of paused or removed policies, which would never resolve.
  private void clearObsoleteProblems(List<ResolvedPolicy> policies) {
    var objects = new HashSet<String>();
    frozen.forEach(run -> objects.add(run.task().id()));
    for (var policy : policies) {
      objects.add(ProblemStore.trashOf(policy.id()));
      if (policy.settings().enabled()) {
        objects.add(policy.id());
      }
    }
    context
        .state()
        .problems()
        .clearMissing(
            context.name(), Set.of(SNAPSHOT_RUN_FAILED, SNAPSHOT_CLEAN_UP_FAILED), objects);
  }

  /// Purging is irreversible, so it needs a trusted clock.
  private void emptyTrash(List<ResolvedPolicy> policies, Inventory seen) throws IOException {
    if (context.clockMoved().get().abs().compareTo(CLOCK_LIMIT) > 0) {
      return;
    }
    var now = context.now();
    var isIdle =
        TrashPurger.expired(seen, now).isEmpty() && trash.purgeableEarly(seen, now).isEmpty();
    if (!isIdle && context.system().isExpiryPaused()) {
      return;
    }
    var inventory = isIdle ? seen : context.system().basicInventory();
    reportUnpurged(trash.run(inventory, now), inventory, policies);
  }

  /// A snapshot that cannot be purged still takes space: reports that to its policy.
  private void reportUnpurged(
      JobRunReport emptied, Inventory inventory, List<ResolvedPolicy> policies) {
    var stuck = new HashMap<String, String>();
    for (var line : emptied.lines()) {
      if (!line.result().isSuccess()) {
        var message = line.object() + ": " + line.result().message();
        inventory
            .volume(line.object())
            .map(volume -> VolumeSelection.facts(volume).owner())
            .ifPresent(owner -> stuck.merge(owner, message, (one, other) -> one + "; " + other));
      }
    }
    for (var policy : policies) {
      context.report(
          SNAPSHOT_CLEAN_UP_FAILED, ProblemStore.trashOf(policy.id()), stuck.get(policy.id()));
    }
  }

  /// Resumes runs interrupted by a crash or an audit log failure.
  ///
  /// @return whether there were any
  private boolean resumeInterrupted(List<ResolvedPolicy> policies)
      throws IOException, InterruptedException {
    var any = false;
    for (var run : context.history().inProgress(context.name())) {
      if (run.task().kind() == RecurringHostJob.Kind.SNAPSHOT) {
        var policy = policies.stream().filter(one -> one.id().equals(run.task().id())).findFirst();
        if (policy.isPresent()) {
          try (var turn = MigrationLocks.forRun(context, policy.get()).orElse(null)) {
            if (turn != null) {
              resumeInterrupted(run, policy.get());
            }
          }
        } else {
          end(
              run,
              JobRunRecord.Result.FAILED,
              "the run was interrupted, and its policy no longer exists");
        }
        any = true;
      }
    }
    return any;
  }

  private void resumeInterrupted(JobRunRecord run, ResolvedPolicy policy)
      throws IOException, InterruptedException {
    current = null;
    var domain = policy.settings().domain();
    if (frozen.remove(run) || !released.contains(run)) {
      domain.ifPresent(settings -> thaw(run, settings));
    }
    // The application paused for this run is still waiting, even if the storage is unreachable.
    if (!released.contains(run)
        && new SnapshotHookRunner(context, policy, run.scheduledAt()).after().isEmpty()) {
      released.add(run);
    }
    if (domain.isPresent()) {
      var discarded =
          new SnapshotPolicyRun(context, policy, run.scheduledAt())
              .discard(context.system().basicInventory());
      if (frozen.contains(run)) {
        return;
      }
      if (!discarded.lines().isEmpty()) {
        end(run, JobRunRecord.Result.FAILED, discarded.detail());
        return;
      }
    }
    if (ScheduledRunPlanner.isStillDue(policy.timetable(), run.scheduledAt(), context.now())
        && policy.settings().enabled()) {
      var inventory = context.system().basicInventory();
      var volumes = VolumeSelection.uuids(policy.volumes(context.name(), inventory));
      released.remove(run); // its pre-snapshot hooks run again
      var report =
          new SnapshotPolicyRun(context, policy, run.scheduledAt()).resume(volumes, inventory);
      end(run, report.result(), report.detail());
      return;
    }
    end(
        run,
        JobRunRecord.Result.FAILED,
        "the run was interrupted, and it is too late to resume"
            + (released.contains(run) ? "" : "; a post-snapshot hook failed"));
  }

  /// The process that thaws a guest may have been killed with the agent, as systemd does.
  private void thaw(JobRunRecord run, DomainSettings settings) {
    var domain = new LibvirtDomain(context.host().commands(), settings.uri(), settings.name());
    try {
      if (domain.state() != LibvirtDomain.State.SHUT_OFF) {
        domain.virsh("domfsthaw");
      }
    } catch (StorageException failure) {
      frozen.add(run);
      context.report(
          SNAPSHOT_RUN_FAILED,
          run.task().id(),
          "domain %s may still be frozen after an interrupted run: %s; run 'virsh domfsthaw' on it"
              .formatted(settings.name(), failure.getMessage()));
    }
  }

  /// A person may be finishing a migration.
  private Instant roundLocked(ResolvedPolicy policy, Inventory inventory)
      throws IOException, InterruptedException {
    try (var turn = MigrationLocks.forRun(context, policy).orElse(null)) {
      return turn == null ? context.now().plus(MigrationLocks.RETRY) : round(policy, inventory);
    }
  }

  private Instant round(ResolvedPolicy policy, Inventory inventory)
      throws IOException, InterruptedException {
    var volumes = VolumeSelection.uuids(policy.volumes(context.name(), inventory));
    var task = RecurringHostJob.snapshot(policy.id());
    context.history().selected(task, context.name(), volumes.size());
    if (volumes.isEmpty()) {
      // Retention still applies when the volumes are gone or renamed, or their snapshots would
      // take space for ever.
      if (!policy.ownVolumes(inventory).isEmpty()) {
        retainIfDue(policy, inventory);
      }
      return Instant.MAX;
    }
    var due = context.beginDue(task, policy.actor(), policy.timetable());
    if (due.run().isPresent()) {
      createSnapshots(due.run().get(), policy, volumes);
      retain(policy);
    } else {
      retainIfDue(policy, inventory);
    }
    return due.next();
  }

  private void createSnapshots(JobRunRecord run, ResolvedPolicy policy, Collection<String> volumes)
      throws IOException, InterruptedException {
    var inventory = current != null ? current : context.system().basicInventory();
    current = null;
    var report = new SnapshotPolicyRun(context, policy, run.scheduledAt()).run(volumes, inventory);
    end(run, report.result(), report.detail());
  }

  private void end(JobRunRecord run, JobRunRecord.Result result, String detail) {
    released.remove(run);
    frozen.remove(run);
    context.end(run, result, detail);
    context.report(
        SNAPSHOT_RUN_FAILED, run.task().id(), result == JobRunRecord.Result.DONE ? null : detail);
  }

  /// Reads a fresh inventory only if the last one shows something to delete.
  private void retainIfDue(ResolvedPolicy policy, Inventory seen) throws IOException {
    var last = retainedAt.get(policy.id());
    var now = context.now();
    if (last != null && !last.isAfter(now) && now.isBefore(last.plus(RETENTION_INTERVAL))) {
      return;
    }
    var plan =
        RetentionRun.plan(policy, seen, context.inspected(), now, context.clockMoved().get());
    if (plan.deletions().isEmpty() && RetentionRun.modified(policy, seen).isEmpty()) {
      retainedAt.put(policy.id(), now);
      context.resolve(SNAPSHOT_CLEAN_UP_FAILED, policy.id());
    } else {
      retain(policy);
    }
  }

  private void retain(ResolvedPolicy policy) throws IOException {
    var began = context.now();
    retainedAt.put(policy.id(), began);
    current = null;
    var report = new RetentionRun(context).runAfter(new JobRunReport(), policy);
    if (!report.lines().isEmpty()) {
      var task = RecurringHostJob.retention(policy.id());
      context.history().add(task, context.name(), began, report.endedAt(context.now()));
    }
    var isDone = report.result() == JobRunRecord.Result.DONE;
    context.report(SNAPSHOT_CLEAN_UP_FAILED, policy.id(), isDone ? null : report.detail());
  }
}
