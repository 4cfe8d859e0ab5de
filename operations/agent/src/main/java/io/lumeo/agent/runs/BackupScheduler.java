package io.lumeo.agent.runs;

import io.lumeo.agent.JobRunContext;
import io.lumeo.agent.JobRunRecord;
import io.lumeo.agent.ManagedHost;
import io.lumeo.agent.RecurringHostJob;
import io.lumeo.agent.backup.LastBackupRecorder;
import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Cancelled;
import io.lumeo.block.StorageException.CommandFailed;
import io.lumeo.block.StorageException.Damaged;
import io.lumeo.changes.ChangeAuthor;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.configuration.settings.BackupSettings;
import io.lumeo.policies.CronSchedule;
import io.lumeo.policies.SnapshotTags;
import io.lumeo.problem.ProblemCode;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Runs the backups of one host's policies, and their verifications, prunes and drills. The agent
/// has one for each repository, so that a slow one delays no other. Work that is missed or
/// interrupted stays due. Not thread-safe.
public final class BackupScheduler {
  private static final System.Logger LOG = System.getLogger(BackupScheduler.class.getName());
  private static final Duration MAX_BACKOFF = Duration.ofHours(1);

  static final Set<ProblemCode> PROBLEM_CODES =
      Set.of(
          ProblemCode.BACKUP_FAILED,
          ProblemCode.BACKUP_VERIFICATION_FAILED,
          ProblemCode.BACKUP_OTHER_WRITER);

  /// How soon to notice that a manual run has done the work.
  private static final Duration RECHECK_INTERVAL = Duration.ofMinutes(1);

  private final JobRunContext context;
  private final Function<String, Optional<ManagedHost>> hosts;
  private final Backoff attempts;

  private interface ScheduledTask {
    /// Runs the task once.
    ///
    /// @param round the number of earlier runs
    String run(long round) throws IOException;
  }

  /// @param context of the host that has the snapshots
  /// @param hosts finds a currently managed host by its name
  public BackupScheduler(JobRunContext context, Function<String, Optional<ManagedHost>> hosts) {
    this.context = context;
    this.hosts = hosts;
    attempts = new Backoff(context.state().time(), MAX_BACKOFF);
  }

  /// The subjects of the problems that a destination can have.
  public static List<String> problemSubjects(BackupSettings settings) {
    return Stream.concat(
            Stream.of(settings.id()), maintenanceJobs(settings).stream().map(Object::toString))
        .toList();
  }

  static List<RecurringHostJob> maintenanceJobs(BackupSettings settings) {
    return Stream.of(
            RecurringHostJob.Kind.BACKUP_VERIFICATION,
            RecurringHostJob.Kind.BACKUP_PRUNE,
            RecurringHostJob.Kind.BACKUP_DRILL)
        .map(kind -> new RecurringHostJob(kind, settings.id()))
        .toList();
  }

  /// Removes the holds and problems of destinations that are no longer configured, and the tags of
  /// backups that have vanished.
  public void cleanUp(Inventory inventory) throws IOException {
    var policies = context.configuration().policies();
    var all = policies.stream().flatMap(policy -> policy.backups().stream()).toList();
    releaseObsoleteHolds(inventory, all);
    var subjects =
        all.stream()
            .flatMap(settings -> problemSubjects(settings).stream())
            .collect(Collectors.toSet());

    context.state().problems().clearMissing(context.name(), PROBLEM_CODES, subjects);
    var author = new ChangeAuthor("agent", "schedule", "a backup has vanished or returned");
    new LastBackupRecorder(
            context.host(),
            (system, change) -> context.state().changes().change(system, author, change))
        .updateVanished(context.catalog(), inventory);
  }

  /// Runs the backup jobs that are due in one repository.
  ///
  /// @param inventory a recent inventory of the host
  /// @return when more is due
  public Instant round(String address, Inventory inventory) throws IOException {
    var policies = context.configuration().policies();
    var times = new ArrayList<>(List.of(Instant.MAX));
    for (var policy : policies) {
      for (var settings :
          policy.backups().stream()
              .filter(one -> policy.enabled() && one.repository().address().equals(address))
              .toList()) {
        try (var destination =
            new BackupDestination(
                context, ResolvedPolicy.of(policy), settings, ProgressMonitor.none())) {
          times.add(backUp(destination, inventory));
          var verification =
              new RecurringHostJob(RecurringHostJob.Kind.BACKUP_VERIFICATION, settings.id());

          if (!destination.volumes(inventory).isEmpty()
              || context.history().firstSeen(verification, context.name()).isPresent()) {
            times.addAll(maintain(destination, inventory));
          }
        }
      }
    }
    return Collections.min(times);
  }

  private Instant backUp(BackupDestination destination, Inventory inventory) throws IOException {
    var id = destination.settings().id();
    var backlog = new BackupBacklog(destination);
    try (var lock = destination.tryLock().orElse(null)) {
      if (lock == null) {
        return context.now().plus(RECHECK_INTERVAL);
      }
      var waiting =
          backlog.releaseUnneeded(inventory).stream()
              .collect(Collectors.partitioningBy(backlog::isDue));
      var due = waiting.getOrDefault(true, List.of());
      // A command may have adopted the other writer's backups meanwhile.
      if (!due.isEmpty()
          || context
              .state()
              .problems()
              .isOpen(context.name(), ProblemCode.BACKUP_OTHER_WRITER, id)) {
        if (attempts.pause(id).isPositive()) {
          return context.now().plus(Collections.min(List.of(attempts.pause(id), RECHECK_INTERVAL)));
        }
        backlog.backUp(inventory, due, (_, _) -> {});
        context.report(ProblemCode.BACKUP_OTHER_WRITER, id, destination.reconcile().orElse(null));
      }
      attempts.succeeded(id);
      context.report(
          ProblemCode.BACKUP_FAILED,
          id,
          destination.volumes(inventory).stream()
              .filter(volume -> volume.kind() != Volume.Kind.THIN)
              .findFirst()
              .map(volume ->
                  "%s is not a thin volume and cannot be backed up; leave it out of this policy"
                      .formatted(inventory.displayNameOf(volume)))
              .orElse(null));
      return waiting.getOrDefault(false, List.of()).stream()
          .map(backlog::dueAt)
          .min(Comparator.naturalOrder())
          .orElse(Instant.MAX);
    } catch (StorageException failure) {
      return retry(id, failure);
    } catch (RuntimeException | OutOfMemoryError bug) {
      return retry(id, unexpected(bug));
    }
  }

  private List<Instant> maintain(BackupDestination destination, Inventory inventory)
      throws IOException {
    var settings = destination.settings();
    var maintenance = new BackupMaintenance(destination, hosts);
    var times = new ArrayList<Instant>();
    // A verification that finds damage makes the prune due, which must wait for the next round's
    // repair.
    times.add(
        runIfDue(
            destination,
            RecurringHostJob.Kind.BACKUP_PRUNE,
            settings.pruneSchedule(),
            _ -> maintenance.prune()));
    times.add(
        runIfDue(
            destination,
            RecurringHostJob.Kind.BACKUP_VERIFICATION,
            settings.verifySchedule(),
            maintenance::verify));

    var drill = settings.drill().orElse(null);
    var job = new RecurringHostJob(RecurringHostJob.Kind.BACKUP_DRILL, settings.id());
    if (drill == null) {
      context.resolve(ProblemCode.BACKUP_FAILED, job.toString());
      context.resolve(ProblemCode.BACKUP_VERIFICATION_FAILED, job.toString());
    } else if (destination.volumes(inventory).stream()
        .anyMatch(volume -> VolumeTags.lastBackupIn(volume.tags(), settings.id()).isPresent())) {
      times.add(
          runIfDue(
              destination, job.kind(), drill.schedule(), round -> maintenance.drill(drill, round)));
    } else {
      // This starts its schedule. A drill that becomes due waits for the first backup.
      context.history().handledUpTo(job, context.name(), context.now());
    }
    return times;
  }

  /// A task that finds damage is complete. One that cannot run is retried.
  ///
  /// @return when to call again
  private Instant runIfDue(
      BackupDestination destination,
      RecurringHostJob.Kind kind,
      String expression,
      ScheduledTask work)
      throws IOException {
    var settings = destination.settings();
    var task = new RecurringHostJob(kind, settings.id());
    var subject = task.toString();
    // Each host has its own time for H, because they may share the repository.
    var schedule = CronSchedule.parse(expression, subject + ":" + context.name());
    var begunAt = context.now();
    var last = context.history().handledUpTo(task, context.name(), begunAt);
    if (last.isAfter(begunAt)) {
      context
          .history()
          .markHandled(task, context.name(), begunAt, List.of()); // the clock was set back
    }
    var dueAt = schedule.next(last, settings.retention().zone());
    if (dueAt.isAfter(begunAt) || context.isStopping()) {
      return dueAt;
    }
    if (attempts.pause(subject).isPositive()) {
      return begunAt.plus(attempts.pause(subject));
    }
    long round =
        context.history().counts(task, context.name()).values().stream()
            .mapToLong(Long::longValue)
            .sum();
    JobRunRecord.End end;
    try {
      var detail =
          destination
              .run()
              .audit()
              .recorded(
                  verb(kind),
                  context.host(),
                  settings.id(),
                  settings.repository().address(),
                  () -> work.run(round),
                  Function.identity());
      end = new JobRunRecord.End(context.now(), JobRunRecord.Result.DONE, detail);
      context.resolve(ProblemCode.BACKUP_VERIFICATION_FAILED, subject);
    } catch (Damaged damage) {
      end = new JobRunRecord.End(context.now(), JobRunRecord.Result.FAILED, damage.getMessage());
      context.report(ProblemCode.BACKUP_VERIFICATION_FAILED, subject, damage.getMessage());
      if (kind == RecurringHostJob.Kind.BACKUP_VERIFICATION) {
        // restic's prune could keep a damaged blob instead of its repaired copy.
        context
            .history()
            .markHandled(
                new RecurringHostJob(RecurringHostJob.Kind.BACKUP_PRUNE, settings.id()),
                context.name(),
                Instant.EPOCH,
                List.of());
      }
    } catch (StorageException failure) {
      return retry(subject, failure);
    } catch (RuntimeException | OutOfMemoryError bug) {
      return retry(subject, unexpected(bug));
    }
    attempts.succeeded(subject);
    context.resolve(ProblemCode.BACKUP_FAILED, subject);
    context.history().add(task, context.name(), begunAt, end);
    context.history().markHandled(task, context.name(), begunAt, List.of());
    return context.now(); // a verification may have queued backups
  }

  private static String verb(RecurringHostJob.Kind kind) {
    if (kind == RecurringHostJob.Kind.BACKUP_VERIFICATION) {
      return "backup.verify";
    }
    return kind == RecurringHostJob.Kind.BACKUP_PRUNE ? "backup.prune" : "backup.drill";
  }

  /// It must raise an alert, and must not keep other destinations from running.
  private static StorageException unexpected(Throwable bug) {
    LOG.log(System.Logger.Level.WARNING, "a backup task failed", bug);
    return new CommandFailed("the task ended unexpectedly: " + bug, bug);
  }

  private Instant retry(String subject, StorageException failure) {
    attempts.failed(subject, failure.getMessage());
    if (!(failure instanceof Cancelled)) {
      LOG.log(
          System.Logger.Level.WARNING,
          "backup task %s on %s failed: %s"
              .formatted(subject, context.name(), failure.getMessage()));
      context.report(ProblemCode.BACKUP_FAILED, subject, failure.getMessage());
    }
    return context.now().plus(attempts.pause(subject));
  }

  /// Nothing else would release the holds of a destination that was removed.
  private void releaseObsoleteHolds(Inventory inventory, List<BackupSettings> all)
      throws IOException {
    var wanted =
        all.stream()
            .flatMap(settings -> Stream.of(settings.id(), settings.baseHold()))
            .collect(Collectors.toSet());
    for (var snapshot : VolumeSelection.snapshotVolumes(inventory).toList()) {
      var run = SnapshotTags.run(snapshot.tags());
      for (var holder : VolumeSelection.facts(snapshot).holds()) {
        if (run != null && BackupSettings.isOf(run.policy(), holder) && !wanted.contains(holder)) {
          context.attempt(
              context.intent("policy:" + run.policy(), "snapshot.release", snapshot.uuid()),
              new Change.SetTags(
                  snapshot.uuid(),
                  new TreeSet<>(),
                  new TreeSet<>(List.of(VolumeTags.hold(holder)))),
              "%s is no longer held by %s: policy %s no longer backs up there"
                  .formatted(snapshot.name(), holder, run.policy()));
        }
      }
    }
  }
}
