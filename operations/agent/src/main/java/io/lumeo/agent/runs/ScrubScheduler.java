package io.lumeo.agent.runs;

import io.lumeo.agent.JobRunContext;
import io.lumeo.agent.JobRunRecord;
import io.lumeo.agent.RecurringHostJob;
import io.lumeo.agent.backup.ScrubRun;
import io.lumeo.block.StorageException;
import io.lumeo.changes.ChangeAuthor;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.process.ThreadLivenessTracker;
import io.lumeo.copies.backup.PoolScrubber.Scope;
import io.lumeo.copies.backup.ScrubMode;
import io.lumeo.copies.backup.ScrubReport;
import io.lumeo.policies.CronSchedule;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.ChecksumStatus;
import io.lumeo.storage.content.VolumeDamage;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.naming.VolumeTags;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/// Scrubs the Lumeo pools of one host, and its other pools that have backups, and repairs what it
/// can. A scrub that is missed, interrupted or unable to compare anything stays due.
///
/// Two things do not wait for the schedule, and cannot be turned off with it: the repair of damage
/// that a read has found, and the computing of missing checksums. Not thread-safe.
public final class ScrubScheduler {
  private static final System.Logger LOG = System.getLogger(ScrubScheduler.class.getName());

  private final JobRunContext context;
  private final ScrubRun.HostOpener hosts;
  private final Runnable onChange;
  private final Backoff attempts;
  private final Backoff repairs;
  private final Backoff builds;

  /// By pool, the damage that the last repair has left. Other damage ends the pause.
  private final Map<String, Map<String, List<VolumeRange>>> unrepaired = new HashMap<>();

  /// @param onChange called when a pool's damage or checksums have changed
  public ScrubScheduler(JobRunContext context, ScrubRun.HostOpener hosts, Runnable onChange) {
    this.hosts = hosts;
    this.onChange = onChange;
    builds = new Backoff(context.state().time(), Duration.ofHours(1));
    repairs = new Backoff(context.state().time(), Duration.ofHours(1));
    this.context = context;
    attempts = new Backoff(context.state().time(), Duration.ofHours(1));
  }

  /// Whether a [#round] has work that does not follow the schedule.
  public static boolean hasUrgentWork(Inventory inventory) {
    return inventory.pools().stream()
        .anyMatch(pool -> lacksChecksums(pool) || !damageIn(inventory, pool).isEmpty());
  }

  /// Runs the scrubs that are due.
  ///
  /// @param inventory a recent inventory of the host
  /// @return when more is due
  public Instant round(Inventory inventory) throws IOException {
    var times = new ArrayList<>(List.of(Instant.MAX));
    for (var pool : inventory.pools()) {
      if (isPossible() && pool.supports(StorageCapability.REPAIR_DATA)) {
        times.add(repairIfDue(pool, damageIn(inventory, pool)));
        times.add(buildIfDue(pool));
      }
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

  private boolean isPossible() {
    return !context.isStopping() && !context.host().throughHelper();
  }

  private boolean isWanted() {
    return isPossible() && context.configuration().scrub().enabled();
  }

  private static boolean lacksChecksums(Pool pool) {
    return pool.checksums() != null && pool.checksums().state() == ChecksumStatus.State.BUILDING;
  }

  /// The unreadable ranges of a pool that can verify a repair, by volume.
  private static Map<String, List<VolumeRange>> damageIn(Inventory inventory, Pool pool) {
    return pool.checksums() == null || pool.health().isOk()
        ? Map.of()
        : inventory.volumesStoredIn(pool).stream()
            .filter(volume -> !VolumeDamage.unreadableIn(volume).isEmpty())
            .collect(Collectors.toMap(Volume::uuid, VolumeDamage::unreadableIn));
  }

  /// Keeps trying, because a repository may come back or a copy be plugged in.
  private Instant repairIfDue(Pool pool, Map<String, List<VolumeRange>> damage) throws IOException {
    if (!damage.equals(unrepaired.put(pool.uuid(), damage))) {
      repairs.succeeded(pool.uuid());
    }
    if (damage.isEmpty()) {
      return Instant.MAX;
    }
    if (repairs.pause(pool.uuid()).isZero()) {
      var report = attempt(pool, Scope.KNOWN_DAMAGE, repairs);
      // Also after a success, in case the next inventory still shows the same damage.
      report.ifPresent(done -> repairs.failed(pool.uuid(), done.summary()));
      report.ifPresent(done -> LOG.log(System.Logger.Level.WARNING, done.describeRepair()));
    }
    return context.now().plus(repairs.pause(pool.uuid()));
  }

  /// A build that has ended pauses too, because a full disk can lose its result.
  private Instant buildIfDue(Pool pool) throws IOException {
    if (!lacksChecksums(pool)) {
      builds.succeeded(pool.uuid());
      return Instant.MAX;
    }
    if (builds.pause(pool.uuid()).isZero()) {
      attempt(pool, Scope.MISSING_CHECKSUMS, builds)
          .ifPresent(done -> builds.failed(pool.uuid(), done.summary()));
    }
    return context.now().plus(builds.pause(pool.uuid()));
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
      var report = attempt(pool, Scope.SCHEDULED, attempts).orElse(null);
      if (report != null) {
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
      }
    }
    return context.now().plus(attempts.pause(pool.uuid()));
  }

  /// Returns nothing if it did not finish.
  private Optional<ScrubReport> attempt(Pool pool, Scope scope, Backoff backoff)
      throws IOException {
    try {
      return Optional.of(scrub(pool, scope));
    } catch (StorageException failure) {
      backoff.failed(pool.uuid(), failure.getMessage());
      LOG.log(
          System.Logger.Level.WARNING,
          "the scrub of %s on %s did not finish: %s"
              .formatted(pool.name(), context.name(), failure.getMessage()));
      return Optional.empty();
    } finally {
      onChange.run();
    }
  }

  private ScrubReport scrub(Pool pool, Scope scope) throws IOException {
    var state = context.state();
    var author = new ChangeAuthor("agent", "schedule", reasonOf(scope));
    var run =
        new ScrubRun(
            context.host(),
            new SnapshotCopyRun(state.changes(), state.recorder(), author),
            context.catalog(),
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
            return scope == Scope.SCHEDULED ? !isWanted() : !isPossible();
          }
        };
    var configuration = context.configuration();
    return run.scrub(
        pool,
        new ScrubRun.Sources(
            run.repositories(configuration.allRepositories()), false, configuration.hosts(), hosts),
        scope,
        pool.supports(StorageCapability.REPAIR_DATA) ? ScrubMode.REPAIR : ScrubMode.CHECK,
        configuration.scrub().readLimit(),
        progress);
  }

  private static String reasonOf(Scope scope) {
    return switch (scope) {
      case FULL, SCHEDULED -> "scheduled scrub";
      case MISSING_CHECKSUMS -> "the pool lacks checksums";
      case KNOWN_DAMAGE -> "the pool has damaged data";
    };
  }
}
