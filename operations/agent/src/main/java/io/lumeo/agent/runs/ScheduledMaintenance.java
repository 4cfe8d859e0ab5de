package io.lumeo.agent.runs;

import io.lumeo.agent.JobRunContext;
import io.lumeo.agent.JobRunRecord;
import io.lumeo.agent.RecurringHostJob;
import io.lumeo.audit.AuditResult;
import io.lumeo.block.StorageException;
import io.lumeo.configuration.settings.SnapshotVerificationSettings;
import io.lumeo.configuration.settings.TrimSettings;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Volume;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.SortedSet;

/// Runs one host's slow scheduled tasks: verifications and trims. For one thread, separate from
/// that of [SnapshotScheduler].
public final class ScheduledMaintenance {
  /// How long after its due time a snapshot may still be in progress.
  private static final Duration SNAPSHOT_GRACE = Duration.ofMinutes(10);

  private final JobRunContext context;

  public ScheduledMaintenance(JobRunContext context) {
    this.context = context;
  }

  /// Runs the verifications and trims that are due.
  ///
  /// @return when the next is due
  /// @throws StorageException if the host cannot be looked at; what is due stays due
  public Instant round(List<ResolvedPolicy> policies, List<TrimSettings> trims)
      throws IOException, InterruptedException {
    endInterrupted();
    var next = Instant.MAX;
    var verified =
        policies.stream()
            .filter(policy ->
                policy.settings().enabled() && policy.settings().verification().isPresent())
            .toList();
    if (verified.isEmpty() && trims.isEmpty()) {
      return next;
    }
    var inventory = context.system().inventory();
    for (var policy : verified) {
      next = earlier(next, verify(policy, policy.settings().verification().get(), inventory));
    }
    for (var settings : trims) {
      next = earlier(next, trim(settings, inventory));
    }
    return next;
  }

  private static Instant earlier(Instant one, Instant other) {
    return one.isBefore(other) ? one : other;
  }

  /// Interrupted verifications and trims need no resuming; the next run is as good.
  private void endInterrupted() throws IOException {
    for (var run : context.history().inProgress(context.name())) {
      switch (run.task().kind()) {
        case VERIFICATION, TRIM -> {
          context
              .state()
              .recorder()
              .recordEvent(
                  context.intent("agent", "run.interrupted", run.task().toString()),
                  AuditResult.FAILED,
                  "the run of %s was interrupted".formatted(run.scheduledAt()));
          context.end(run, JobRunRecord.Result.INTERRUPTED, "the run was interrupted");
        }
        case SNAPSHOT,
            RETENTION,
            COPY,
            COMPARISON,
            BACKUP_VERIFICATION,
            BACKUP_PRUNE,
            BACKUP_DRILL,
            SCRUB -> {
          // Their own schedulers handle these.
        }
      }
    }
  }

  private Instant verify(
      ResolvedPolicy policy, SnapshotVerificationSettings settings, Inventory inventory)
      throws IOException, InterruptedException {
    var task = RecurringHostJob.verification(policy.id());
    var selected = policy.volumes(context.name(), inventory);
    if (!selected.isEmpty()) {
      // Its schedule begins now at the latest.
      context.history().handledUpTo(task, context.name(), context.now());
    }
    var volumes = toVerify(policy, inventory, selected);
    if (volumes.isEmpty()) {
      return Instant.MAX;
    }
    var due = context.beginDue(task, policy.actor(), settings.timetable().of(policy.id()));
    if (due.run().isPresent()) {
      var deadline =
          new JobRunDeadline(context.state().time(), settings.deadline(), context.stopping());
      var report = new SnapshotVerificationRun(context, deadline).run(policy, settings, volumes);
      // A verification cancelled by shutdown says nothing about any snapshot.
      var isCut = report.result() != JobRunRecord.Result.DONE && context.isStopping();
      context.end(
          due.run().get(),
          isCut ? JobRunRecord.Result.INTERRUPTED : report.result(),
          report.detail());
    }
    return due.next();
  }

  /// The volumes that have snapshots or should have. A volume newer than the policy's last run, or
  /// whose policy has not run yet, needs none. For copies: the source volumes that have any.
  private SortedSet<String> toVerify(
      ResolvedPolicy policy, Inventory inventory, List<Volume> volumes) {
    if (policy.isOfCopies()) {
      return policy.ownVolumes(inventory);
    }
    var lastDue = policy.timetable().newestDue(context.now().minus(SNAPSHOT_GRACE));
    var hasRun =
        context
            .history()
            .firstSeen(RecurringHostJob.snapshot(policy.id()), context.name())
            .filter(lastDue::isBefore)
            .isEmpty();
    return VolumeSelection.uuids(
        volumes.stream()
            .filter(volume ->
                (hasRun && !isYounger(volume, lastDue))
                    || SnapshotVerificationRun.newest(inventory, policy, volume.uuid()).isPresent())
            .toList());
  }

  private static boolean isYounger(Volume volume, Instant lastDue) {
    var created = volume.createdAt();
    return created != null && created.isAfter(lastDue);
  }

  private Instant trim(TrimSettings settings, Inventory inventory) throws IOException {
    var name = settings.name();
    var volumes = VolumeSelection.uuids(TrimRun.volumes(settings, context.name(), inventory));
    if (volumes.isEmpty()) {
      return Instant.MAX;
    }
    var due =
        context.beginDue(
            RecurringHostJob.trim(name), "trim:" + name, settings.timetable().of(name));
    if (due.run().isPresent()) {
      var trimmed = TrimRun.run(context, settings, volumes);
      context.end(due.run().get(), trimmed.report().result(), trimmed.detail());
    }
    return due.next();
  }
}
