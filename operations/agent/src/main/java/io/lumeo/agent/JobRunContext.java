package io.lumeo.agent;

import io.lumeo.audit.AuditResult;
import io.lumeo.changes.AuditIntent;
import io.lumeo.changes.JobActionResult;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.configuration.Configuration;
import io.lumeo.copies.backup.BackupCatalog;
import io.lumeo.policies.JobSchedule;
import io.lumeo.policies.ScheduledRunPlanner;
import io.lumeo.problem.Message;
import io.lumeo.problem.ProblemCode;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.plan.Change;
import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The context through which runs change a host, record their actions and report problems.
/// Thread-safe.
///
/// @param clockMoved the size of recent wall clock jumps
/// @param inspected the UUIDs of the snapshots under verification, which must not be deleted
/// @param stopping whether the process is shutting down; deferrable work is then skipped
public record JobRunContext(
    ManagedHost host,
    AgentState state,
    ForecastSource forecasts,
    Supplier<Duration> clockMoved,
    Set<String> inspected,
    BooleanSupplier stopping) {

  /// Creates the context of a manual run, which trusts the clock.
  public JobRunContext(
      ManagedHost host, AgentState state, ForecastSource forecasts, BooleanSupplier stopping) {
    this(host, state, forecasts, () -> Duration.ZERO, ConcurrentHashMap.newKeySet(), stopping);
  }

  /// The host's name.
  public String name() {
    return host.name();
  }

  public StorageSystem system() {
    return host.system();
  }

  public JobRunHistory history() {
    return state.runs();
  }

  public Configuration configuration() {
    return state.configuration().get();
  }

  public Instant now() {
    return state.time().instant();
  }

  public boolean isDry() {
    return state.changes().isDry();
  }

  public boolean isStopping() {
    return stopping.getAsBoolean();
  }

  /// The intent of a scheduled run on this host.
  public AuditIntent intent(String actor, String verb, String target) {
    return AuditIntent.scheduled(actor, verb, name(), target);
  }

  /// Changes the host; see [io.lumeo.changes.ChangeService#attempt].
  public JobActionResult attempt(AuditIntent intent, Change change, String reason)
      throws IOException {
    return state.changes().attempt(system(), intent, change, reason, ProgressMonitor.none());
  }

  /// Keeps the system open for a series of changes, because opening a pool reads all its volumes.
  /// No hook may run meanwhile: it could need the pool too.
  public Closeable keepOpenIfPossible() {
    try {
      return system().keepOpen();
    } catch (IOException _) {
      return () -> {}; // each change tries again, and records its failure
    }
  }

  /// Records that a rule rejected an action.
  public JobActionResult refuse(AuditIntent intent, String reason) throws IOException {
    return state.changes().refuse(intent, reason);
  }

  /// Records a refusal whose reason the console translates.
  public JobActionResult refuse(AuditIntent intent, Message reason) throws IOException {
    return state.changes().refuse(intent, reason);
  }

  /// Opens or updates a problem; a null reason resolves it.
  public void report(ProblemCode code, String object, @Nullable String reason) {
    if (reason == null) {
      resolve(code, object);
    } else {
      state.problems().report(name(), code, object, reason, now());
    }
  }

  /// Resolves a problem, if it is open.
  public void resolve(ProblemCode code, String object) {
    state.problems().clear(name(), code, object);
  }

  /// The scheduling decision for one task.
  ///
  /// @param run the started run to execute now
  /// @param next when the next run is due
  public record DueRun(Optional<JobRunRecord> run, Instant next) {}

  /// Begins the run of a task that is due, at most once: its start is stored first.
  ///
  /// @throws IOException if a skipped run cannot be recorded; nothing is begun then
  public DueRun beginDue(RecurringHostJob task, String actor, JobSchedule timetable)
      throws IOException {
    var now = now();
    var handled = history().handledUpTo(task, name(), now);
    var plan =
        ScheduledRunPlanner.plan(
            timetable, handled, at -> history().isBegun(task, name(), at), now);
    var verb = task.kind().name().toLowerCase(Locale.ROOT) + ".skip";
    for (var skip : plan.skips()) {
      var intent = new AuditIntent(actor, "schedule", verb, name(), List.of());
      state.recorder().recordEvent(intent, AuditResult.REFUSED, skip.reason());
    }
    var at = plan.run();
    if (!plan.skips().isEmpty() || !plan.handledUpTo().equals(handled)) {
      // The schedule moves past a run only together with its start, so that a crash loses none.
      var upTo = at != null && handled.isBefore(plan.handledUpTo()) ? handled : plan.handledUpTo();
      history().markHandled(task, name(), upTo, plan.skips());
    }
    return at != null && history().begin(task, name(), at, now, plan.handledUpTo())
        ? new DueRun(
            Optional.of(new JobRunRecord(task, name(), at, now, Optional.empty())),
            plan.nextDueAt())
        : new DueRun(Optional.empty(), plan.nextDueAt());
  }

  /// Stores how a run ended.
  public void end(JobRunRecord run, JobRunRecord.Result result, String detail) {
    history().end(run, new JobRunRecord.End(now(), result, detail));
  }

  /// The installation's record of its backups and their destinations.
  public BackupCatalog catalog() {
    return new BackupCatalog(
        configuration().state(),
        warning ->
            System.getLogger(JobRunContext.class.getName())
                .log(System.Logger.Level.WARNING, warning));
  }
}
