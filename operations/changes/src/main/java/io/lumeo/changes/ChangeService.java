package io.lumeo.changes;

import io.lumeo.audit.AuditResult;
import io.lumeo.audit.AuditSummary;
import io.lumeo.audit.ExecutedCommand;
import io.lumeo.block.StorageException;
import io.lumeo.changes.ReplanLoop.Ending;
import io.lumeo.changes.ReplanLoop.Finished;
import io.lumeo.changes.ReplanLoop.Stale;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.process.TimeSource;
import io.lumeo.problem.Message;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.ChangeAuditContext;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.storage.plan.UnfinishedPlan;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The one way to change storage, for commands, REST, policies and the agent:
///
/// ```text
/// guards -> plan -> dry run ends here -> confirm -> record -> apply -> record -> announce
///            ^                                                  |
///            +------------- the pool has moved -----------------+
/// ```
///
/// A new service has no audit record, guards or listeners. Services derived from it share its
/// listeners. Safe for use by several threads.
public final class ChangeService {
  private final TimeSource time;
  private final List<Listener> listeners;
  private final @Nullable RecorderSource recorders;
  private final AdmissionCheck admissionCheck;
  private final boolean isDry;

  /// Notified of every applied plan, also a failed one, on the thread that applied it.
  @FunctionalInterface
  public interface Listener {
    /// Receives a plan that has, or may have, changed its system. Must neither block nor throw.
    ///
    /// @param isInDoubt whether the plan may be half done, or its end is not recorded
    void changed(Plan plan, boolean isInDoubt);
  }

  /// Opens the audit record for one change.
  @FunctionalInterface
  public interface RecorderSource {
    /// Opens the recorder.
    OpenRecorder open() throws IOException;

    /// Whether another component records the next change of a system.
    default boolean skips(StorageSystem system) {
      return false;
    }

    /// Describes the disk that is too full for the audit log, if any.
    default Optional<String> shortage() {
      return Optional.empty();
    }
  }

  /// The audit record while it is open.
  @FunctionalInterface
  public interface OpenRecorder extends AutoCloseable {
    ChangeRecorder recorder();

    @Override
    default void close() throws IOException {}
  }

  public ChangeService(TimeSource time) {
    this(time, new CopyOnWriteArrayList<>(), null, (_, _) -> new AdmissionCheck.Allowed(), false);
  }

  private ChangeService(
      TimeSource time,
      List<Listener> listeners,
      @Nullable RecorderSource recorders,
      AdmissionCheck admissionCheck,
      boolean isDry) {
    this.time = time;
    this.listeners = listeners;
    this.recorders = recorders;
    this.admissionCheck = admissionCheck;
    this.isDry = isDry;
  }

  /// Returns a copy that uses an open recorder.
  public ChangeService recordedIn(ChangeRecorder recorder) {
    return recordedIn(recorder, _ -> false);
  }

  /// Returns a copy that uses an open recorder, except for the systems that it
  /// [skips][RecorderSource#skips].
  public ChangeService recordedIn(ChangeRecorder recorder, Predicate<StorageSystem> skipped) {
    return recordedIn(
        new RecorderSource() {
          @Override
          public OpenRecorder open() {
            return () -> recorder;
          }

          @Override
          public boolean skips(StorageSystem system) {
            return skipped.test(system);
          }

          @Override
          public Optional<String> shortage() {
            return recorder.shortage();
          }
        });
  }

  /// Returns a copy that opens its recorder on demand.
  public ChangeService recordedIn(RecorderSource source) {
    return new ChangeService(time, listeners, source, admissionCheck, isDry);
  }

  /// Returns a copy with an admission check. The system's own checks always apply.
  public ChangeService guardedBy(AdmissionCheck rules) {
    return new ChangeService(time, listeners, recorders, rules, isDry);
  }

  /// Returns a copy that only plans if `dry` is set.
  public ChangeService dryRun(boolean dry) {
    return new ChangeService(time, listeners, recorders, admissionCheck, dry);
  }

  public boolean isDry() {
    return isDry;
  }

  public void subscribe(Listener listener) {
    listeners.add(listener);
  }

  /// Applies a change and throws on failure. Since the caller sees errors, only applied plans and
  /// admission rejections are recorded, under a verb derived from the change.
  ///
  /// @throws IOException if the change fails or cannot be recorded: `Refused` before,
  ///   `PartiallyApplied` afterwards, or only from the request's change factory or confirmation
  public ChangeResult change(ChangeRequest request) throws IOException {
    return ReplanLoop.run(request.system, isFirst -> changeOnce(request, isFirst));
  }

  private Ending<ChangeResult> changeOnce(ChangeRequest request, boolean isFirst)
      throws IOException {
    var system = request.system;
    var factory = request.factory;
    var seen =
        factory == null ? Optional.<Inventory>empty() : Optional.of(request.scope.lookUp(system));
    var change = factory == null ? Objects.requireNonNull(request.change) : factory.of(seen.get());
    var derived = AuditIntent.of(request.author, system.name(), change, seen);
    var intent = request.verb == null ? derived : derived.withVerb(request.verb);
    var verdict = admissionCheck.check(system, change);
    if (verdict instanceof AdmissionCheck.Rejected(var reason) && !isDry) {
      recordRefusal(intent, "%s: %s".formatted(request.author.reason(), reason));
    }
    var plan = plan(system, change, verdict, seen.isPresent() || isFirst);
    if (seen.isPresent() && isResizeStale(system, plan, seen.get())) {
      return new Stale<>(
          Optional.empty(),
          () -> {
            throw new StorageException.StalePlan(
                Message.of("the volume is being resized concurrently; check its size and retry"));
          });
    }
    var planned = new ChangeResult(plan, seen, Optional.empty());
    if (isDry) {
      return new Finished<>(planned);
    }
    var isPlanSeen = request.confirm(planned);
    try {
      var outcome =
          plan.isEmpty()
              ? unchanged(plan, List.of())
              : applyOrThrow(
                  system,
                  request.author,
                  intent,
                  plan,
                  seen,
                  () ->
                      new ChangeAuditContext(
                              AuditSummary.BOOKKEEPING.equals(request.verb) ? intent.verb() : "",
                              intent.actor(),
                              request.author.reason())
                          .apply(system, plan, request.progress));
      return new Finished<>(new ChangeResult(plan, seen, Optional.of(outcome)));
    } catch (StorageException.StalePlan moved) {
      if (isPlanSeen) {
        throw moved;
      }
      return new Stale<>(
          Optional.of(plan),
          () -> {
            throw moved;
          });
    }
  }

  /// Applies a fixed change without confirmation. A change of internal tags is recorded as
  /// bookkeeping. Not for a dry run.
  public PlanOutcome change(StorageSystem system, ChangeAuthor author, Change change)
      throws StorageException {
    // The record of a snapshot needs the name of its volume, which only an inventory has.
    var request =
        change instanceof Change.CreateSnapshot
            ? new ChangeRequest(system, author, _ -> change).within(InventoryScope.existing(change))
            : new ChangeRequest(system, author, change);
    if (change instanceof Change.SetTags tags
        && Stream.concat(tags.add().stream(), tags.remove().stream())
            .allMatch(VolumeTags::isInternal)) {
      request.recordedAs(AuditSummary.BOOKKEEPING);
    }
    try {
      return change(request).outcome().orElseThrow();
    } catch (StorageException e) {
      throw e;
    } catch (IOException e) {
      throw new AssertionError("only a change factory or a confirmation throws this", e);
    }
  }

  /// Applies a change for an unattended run that continues after failures. Every result is
  /// recorded: also a dry run, a failure to plan, and nothing to do.
  ///
  /// @throws IOException if it cannot be recorded; if before the change, nothing was done
  public JobActionResult attempt(
      StorageSystem system,
      AuditIntent intent,
      Change change,
      String reason,
      ProgressMonitor progress)
      throws IOException {
    try {
      return ReplanLoop.run(
          system, isFirst -> attemptOnce(system, intent, change, reason, progress, isFirst));
    } catch (StorageException lockFailure) {
      return notApplied(intent, reason, JobActionResult.of(lockFailure));
    }
  }

  private Ending<JobActionResult> attemptOnce(
      StorageSystem system,
      AuditIntent intent,
      Change change,
      String reason,
      ProgressMonitor progress,
      boolean isFirst)
      throws IOException {
    Plan plan;
    try {
      plan = plan(system, change, admissionCheck.check(system, change), isFirst);
    } catch (StorageException failure) {
      return new Finished<>(notApplied(intent, reason, JobActionResult.notStarted(failure)));
    } catch (RuntimeException bug) {
      var message = "system %s cannot plan the change: %s".formatted(system.name(), bug);
      return new Finished<>(notApplied(intent, reason, new JobActionResult.Failed(message, false)));
    }
    if (isDry) {
      return new Finished<>(notApplied(intent, reason, new JobActionResult.DryRun(plan)));
    }
    if (plan.isEmpty()) {
      return new Finished<>(
          notApplied(intent, reason, new JobActionResult.Done(unchanged(plan, plan.notes()))));
    }
    var fullReason =
        Stream.concat(Stream.of(reason), warnings(plan)).collect(Collectors.joining("; "));
    var purpose = new ChangeAuditContext(intent.verb(), intent.actor(), fullReason);
    var applied =
        apply(system, intent, plan, fullReason, null, () -> purpose.apply(system, plan, progress));
    return applied.thrown() instanceof StorageException.StalePlan
        ? new Stale<>(Optional.of(plan), applied::result)
        : new Finished<>(applied.result());
  }

  /// Records that a rule rejected an action.
  public JobActionResult refuse(AuditIntent intent, String reason) throws IOException {
    return refuse(intent, Message.verbatim(reason));
  }

  /// Records a refusal whose reason the console translates.
  public JobActionResult refuse(AuditIntent intent, Message reason) throws IOException {
    return recordResult(intent, new JobActionResult.Refused(reason), reason.text());
  }

  /// Records that a run skipped an action that is handled elsewhere.
  public JobActionResult skip(AuditIntent intent, String reason) throws IOException {
    return recordResult(
        intent, new JobActionResult.Done(PlanOutcome.Result.UNCHANGED, reason), reason);
  }

  /// A change that has no plan, such as one of the nodes of a cluster.
  @FunctionalInterface
  public interface UnplannedChange<T> {
    /// Applies the change.
    T run() throws StorageException;
  }

  /// Applies a change that has no plan, between the audit records of its intent and its outcome.
  /// Not for a dry run.
  ///
  /// @throws StorageException also if it cannot be recorded: `Refused` before, `PartiallyApplied`
  ///   afterwards
  public <T> T perform(AuditIntent intent, String reason, UnplannedChange<T> change)
      throws StorageException {
    if (recorders == null) {
      return change.run();
    }
    var isBegun = false;
    StorageException failure;
    try (var open = recorders.open()) {
      var recorder = open.recorder();
      var pending = recorder.recordIntent(intent, reason);
      isBegun = true;
      try {
        var result = change.run();
        pending.end(List.of(recorder.line(intent, AuditResult.DONE, reason)));
        return result;
      } catch (StorageException e) {
        failure = e;
        var message = "%s; %s".formatted(reason, e.getMessage());
        pending.end(List.of(recorder.line(intent, JobActionResult.of(e).auditResult(), message)));
      }
    } catch (IOException e) {
      throw isBegun
          ? new StorageException.PartiallyApplied(
              "operation %s finished, but its outcome could not be recorded: %s"
                  .formatted(intent.verb(), e.getMessage()),
              e)
          : notRecorded(e);
    }
    throw failure;
  }

  /// Finishes an interrupted plan. Not for a dry run.
  public PlanOutcome finish(
      StorageSystem system,
      ChangeAuthor author,
      UnfinishedPlan unfinished,
      ProgressMonitor progress)
      throws StorageException {
    return recover(
        system,
        author,
        "plan.finish",
        unfinished.plan(),
        () -> system.recovery().resume(unfinished, progress));
  }

  /// Undoes an interrupted plan. Not for a dry run.
  ///
  /// @throws StorageException if the plan cannot be rolled back or recorded
  public PlanOutcome undo(
      StorageSystem system,
      ChangeAuthor author,
      UnfinishedPlan unfinished,
      ProgressMonitor progress)
      throws StorageException {
    return recover(
        system,
        author,
        "plan.undo",
        unfinished.plan(),
        () -> system.recovery().undo(unfinished, progress));
  }

  private PlanOutcome recover(
      StorageSystem system, ChangeAuthor author, String verb, Plan plan, DriverCall work)
      throws StorageException {
    if (isDry) {
      throw new IllegalStateException("a dry run cannot %s %s".formatted(verb, plan.id()));
    }
    var intent = AuditIntent.of(author, system.name(), plan.change(), Optional.empty());
    return applyOrThrow(system, author, intent.withVerb(verb), plan, Optional.empty(), work);
  }

  /// Planning from the cached inventory is safe: the system rechecks under its lock before
  /// applying.
  private static Plan plan(
      StorageSystem system, Change change, AdmissionCheck.Verdict verdict, boolean isInventoryFresh)
      throws StorageException {
    if (verdict instanceof AdmissionCheck.Rejected(var reason)) {
      throw new StorageException.Refused(reason);
    }
    var plan = isInventoryFresh ? system.planFromCachedState(change) : system.plan(change);
    return verdict instanceof AdmissionCheck.Warned(var reason) ? plan.withWarning(reason) : plan;
  }

  /// Whether a volume was resized between building the change and planning it. A relative resize
  /// would then lose the concurrent one.
  private static boolean isResizeStale(StorageSystem system, Plan plan, Inventory seen)
      throws StorageException {
    var uuid =
        switch (plan.change()) {
          case Change.ExtendVolume extend -> extend.volume();
          case Change.ShrinkVolume shrink -> shrink.volume();
          default -> null;
        };
    if (uuid == null
        || seen.pool(plan.pool()).filter(pool -> pool.sequence() == plan.sequence()).isPresent()) {
      return false;
    }
    var before = seen.volume(uuid).map(Volume::sizeBytes);
    return !before.equals(
        system.inventory(InventoryScope.of(uuid)).volume(uuid).map(Volume::sizeBytes));
  }

  private static Stream<String> warnings(Plan plan) {
    return plan.warnings().stream().map(warning -> "warning: " + warning);
  }

  private static PlanOutcome unchanged(Plan plan, List<String> effects) {
    return new PlanOutcome(plan.id(), PlanOutcome.Result.UNCHANGED, List.of(), effects, List.of());
  }

  /// Applies a user's plan. Its steps serve as the description, whereas a scheduled run supplies a
  /// reason.
  private PlanOutcome applyOrThrow(
      StorageSystem system,
      ChangeAuthor author,
      AuditIntent intent,
      Plan plan,
      Optional<Inventory> seen,
      DriverCall work)
      throws StorageException {
    var reason =
        Stream.concat(plan.steps().stream().map(Plan.Step::title), warnings(plan))
            .collect(Collectors.joining(", ", author.reason() + ": ", ""));
    Execution execution;
    try {
      execution =
          apply(system, intent, plan, reason, new ChangeAuditFields(plan.change(), seen), work);
    } catch (OutcomeNotRecordedException e) {
      throw new StorageException.PartiallyApplied(
          ("plan %s finished, but its outcome could not be recorded: %s; the agent will"
                  + " record this when it starts")
              .formatted(plan.id(), e.getMessage()),
          e);
    } catch (IOException e) {
      throw notRecorded(e);
    }
    return execution.outcome();
  }

  /// Applies a plan between its two audit lines, and announces it.
  ///
  /// @param fields what the record keeps of a person's change; null for a run
  /// @throws IOException if it cannot be recorded; only with [OutcomeNotRecordedException] was
  ///   anything done
  private Execution apply(
      StorageSystem system,
      AuditIntent intent,
      Plan plan,
      String reason,
      @Nullable ChangeAuditFields fields,
      DriverCall work)
      throws IOException {
    var isBegun = false;
    var isInDoubt = true;
    try {
      Execution execution;
      if (recorders == null || recorders.skips(system)) {
        isBegun = true;
        execution = execute(system, plan, fields == null || !system.recordsChanges(), work);
      } else {
        try (var open = recorders.open();
            var _ = open.recorder().applying(plan)) {
          var begun = open.recorder().begin(intent, plan, reason);
          isBegun = true;
          execution = execute(system, plan, true, work);
          var message = "%s; %s".formatted(reason, execution.result().message());
          open.recorder().end(begun, message, execution, fields);
        }
      }
      isInDoubt = execution.result() instanceof JobActionResult.Failed failed && failed.uncertain();
      return execution.alsoWith(warnings(plan).toList());
    } catch (IOException e) {
      throw isBegun ? new OutcomeNotRecordedException(e) : e;
    } finally {
      if (isBegun) {
        notifyListeners(plan, isInDoubt);
      }
    }
  }

  /// Calls the driver and captures its commands.
  ///
  /// @param measuresTrim whether to find out what a trim reclaims, which costs two inventories
  Execution execute(StorageSystem system, Plan plan, boolean measuresTrim, DriverCall work) {
    var transcript = new InstrumentedCommandRunner.Transcript(plan);
    var gain =
        measuresTrim && plan.change() instanceof Change.Trim(var volume)
            ? new TrimMeasurement(system, volume)
            : null;
    var began = time.nanos();
    JobActionResult result;
    Exception thrown = null;
    try {
      var outcome = transcript.<PlanOutcome, StorageException>during(work::run);
      result = gain == null ? new JobActionResult.Done(outcome) : gain.of(outcome);
    } catch (StorageException failure) {
      result = JobActionResult.of(failure);
      thrown = failure;
    } catch (RuntimeException bug) {
      // The next poll shows what the driver did.
      result =
          new JobActionResult.Failed(
              "the operation on system %s ended unexpectedly: %s".formatted(system.name(), bug),
              true);
      thrown = bug;
    }
    return new Execution(
        result, thrown, transcript.lines(), Duration.ofNanos(time.nanos() - began));
  }

  /// Tells the listeners of a plan that was applied.
  void notifyListeners(Plan plan, boolean isInDoubt) {
    listeners.forEach(listener -> listener.changed(plan, isInDoubt));
  }

  private JobActionResult notApplied(AuditIntent intent, String reason, JobActionResult result)
      throws IOException {
    return recordResult(intent, result, "%s; %s".formatted(reason, result.message()));
  }

  private JobActionResult recordResult(AuditIntent intent, JobActionResult result, String reason)
      throws IOException {
    if (recorders != null) {
      try (var open = recorders.open()) {
        open.recorder()
            .recordEvent(intent, isDry ? AuditResult.DRY_RUN : result.auditResult(), reason);
      }
    }
    return result;
  }

  private void recordRefusal(AuditIntent intent, String reason) throws StorageException {
    try {
      refuse(intent, reason);
    } catch (IOException e) {
      throw notRecorded(e);
    }
  }

  private StorageException notRecorded(IOException e) {
    var refusal = "the change was rejected because it cannot be audited: ";
    var shortage = Optional.ofNullable(recorders).flatMap(RecorderSource::shortage);
    return shortage.isPresent()
        ? new StorageException.OutOfSpace(
            refusal + shortage.get() + "; free some space on that disk")
        : new StorageException.Refused(refusal + e.getMessage());
  }

  /// A call of the driver.
  @FunctionalInterface
  interface DriverCall {
    PlanOutcome run() throws StorageException;
  }

  /// The result of a driver applying or finishing a plan. The driver's exception is kept, so that
  /// the outcome is recorded before it is rethrown.
  ///
  /// @param commands the plan's commands that were actually run
  record Execution(
      JobActionResult result,
      @Nullable Exception thrown,
      List<ExecutedCommand> commands,
      Duration took) {

    /// Returns a copy with additional effects, if it has an outcome.
    Execution alsoWith(List<String> effects) {
      if (!(result instanceof JobActionResult.Done(var outcome, var reclaimedBytes))) {
        return this;
      }
      for (var effect : effects) {
        outcome = outcome.withEffect(effect);
      }
      return new Execution(new JobActionResult.Done(outcome, reclaimedBytes), null, commands, took);
    }

    /// Returns the outcome, or throws what the driver threw.
    PlanOutcome outcome() throws StorageException {
      if (thrown instanceof StorageException failure) {
        throw failure;
      }
      if (thrown instanceof RuntimeException bug) {
        throw bug;
      }
      return ((JobActionResult.Done) result).outcome();
    }
  }

  /// A plan was applied, and its outcome line could not be written.
  private static final class OutcomeNotRecordedException extends IOException {
    private static final long serialVersionUID = 1;

    OutcomeNotRecordedException(IOException cause) {
      super(cause.getMessage(), cause);
    }
  }
}
