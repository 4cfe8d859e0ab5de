package io.lumeo.agent.runs;

import io.lumeo.agent.JobRunContext;
import io.lumeo.agent.JobRunRecord;
import io.lumeo.agent.RecurringHostJob;
import io.lumeo.agent.backup.ScrubRun;
import io.lumeo.agent.change.ChangeAuthor;
import io.lumeo.agent.process.ThreadLivenessTracker;
import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.copies.backup.ScrubMode;
import io.lumeo.copies.backup.ScrubReport;
import io.lumeo.policies.CronSchedule;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.naming.VolumeTags;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/// Scrubs the Lumeo pools of one host, and its other pools that have backups. It never repairs. A
/// scrub that is missed, interrupted or unable to compare anything stays due. Not thread-safe.
public final class ScrubScheduler {
  private static final System.Logger LOG = System.getLogger(ScrubScheduler.class.getName());

  private final JobRunContext context;
  private final Backoff attempts;

  public ScrubScheduler(JobRunContext context) {
    this.context = context;
    attempts = new Backoff(context.state().time(), Duration.ofHours(1));
  }

  /// Runs the scrubs that are due.
  ///
  /// @param inventory a recent inventory of the host
  /// @return when more is due
  public Instant round(Inventory inventory) throws IOException {
    var times = new ArrayList<>(List.of(Instant.MAX));
    for (var pool : inventory.pools()) {
      if (isWanted()
          && pool.supports(StorageCapability.SCRUB)
          && (pool.ioErrors() != null
              || inventory.volumesStoredIn(pool).stream()
                  .anyMatch(volume -> VolumeTags.lastBackupIn(volume.tags()).isPresent()))) {
        times.add(runIfDue(pool));
      }
    }
    return Collections.min(times);
  }

  private boolean isWanted() {
    return !context.isStopping()
        && context.configuration().scrub().enabled()
        && !context.host().throughHelper();
  }

  private Instant runIfDue(Pool pool) throws IOException {
    var settings = context.configuration().scrub();
    var job = new RecurringHostJob(RecurringHostJob.Kind.SCRUB, pool.uuid());
    var begunAt = context.now();
    var last = context.history().handledUpTo(job, context.name(), begunAt);
    if (last.isAfter(begunAt)) {
      // The clock was set back.
      context.history().markHandled(job, context.name(), begunAt, List.of());
    }
    var dueAt = CronSchedule.parse(settings.schedule(), job.toString()).next(last, settings.zone());
    if (dueAt.isAfter(begunAt)) {
      return dueAt;
    }
    if (attempts.pause(pool.uuid()).isZero()) {
      try {
        var report = scrub(pool);
        var result = report.hasDamage() ? JobRunRecord.Result.FAILED : JobRunRecord.Result.DONE;
        context
            .history()
            .add(
                job,
                context.name(),
                begunAt,
                new JobRunRecord.End(context.now(), result, report.summary()));
        context.history().markHandled(job, context.name(), context.now(), List.of());
        attempts.succeeded(pool.uuid());
      } catch (StorageException failure) {
        attempts.failed(pool.uuid(), failure.getMessage());
        LOG.log(
            System.Logger.Level.WARNING,
            "the scrub of %s on %s did not finish: %s"
                .formatted(pool.name(), context.name(), failure.getMessage()));
      }
    }
    return context.now().plus(attempts.pause(pool.uuid()));
  }

  private ScrubReport scrub(Pool pool) throws IOException {
    var state = context.state();
    var author = new ChangeAuthor("agent", "schedule", "scheduled scrub");
    var run =
        new ScrubRun(
            context.host(),
            new SnapshotCopyRun(state.changes(), state.recorder(), author),
            BackupDestination.catalog(context),
            state.secrets(),
            state.time());
    var progress =
        new ProgressMonitor() {
          @Override
          public void report(String activity, long done, long total) {
            ThreadLivenessTracker.progress();
          }

          @Override
          public boolean isCancelled() {
            return !isWanted();
          }
        };
    var configuration = context.configuration();
    return run.scrub(
        pool,
        run.repositories(configuration.allRepositories()),
        ScrubMode.CHECK,
        configuration.scrub().readLimit(),
        progress);
  }
}
