package io.lumeo.agent;

import io.lumeo.audit.AuditResult;
import io.lumeo.storage.Change;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Outcome;
import io.lumeo.storage.Plan;
import io.lumeo.storage.Progress;
import io.lumeo.storage.Purpose;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.UnfinishedPlan;
import io.lumeo.storage.Volume;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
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
  /// How often a change is planned when the pool changes concurrently.
  private static final int ATTEMPTS = 3;

  private static final String WARNING = "warning: ";

  private final TimeSource time;
  private final List<Listener> listeners;
  private final @Nullable LedgerSource ledgers;
  private final AdmissionCheck gate;
  private final boolean isDry;

  /// Notified of every applied plan, also a failed one, on the thread that applied it.
  @FunctionalInterface
  public interface Listener {
    /// Must neither block nor throw.
    ///
    /// @param isInDoubt whether the plan may be half done, or its end is not recorded
    void changed(Plan plan, boolean isInDoubt);
  }

  /// Opens the audit record for one change.
  @FunctionalInterface
  public interface LedgerSource {
    OpenLedger open() throws IOException;

    /// Whether the next change of a system is left to somebody else to record.
    default boolean skips(StorageSystem system) {
      return false;
    }

    /// Which disk is too full for the record, if one is.
    default Optional<String> shortage() {
      return Optional.empty();
    }
  }

  /// The audit record while it is open.
  @FunctionalInterface
  public interface OpenLedger extends AutoCloseable {
    Ledger ledger();

    @Override
    default void close() throws IOException {}
  }

  public ChangeService(TimeSource time) {
    this(time, new CopyOnWriteArrayList<>(), null, (_, _) -> new AdmissionCheck.Open(), false);
  }

  private ChangeService(
      TimeSource time,
      List<Listener> listeners,
      @Nullable LedgerSource ledgers,
      AdmissionCheck gate,
      boolean isDry) {
    this.time = time;
    this.listeners = listeners;
    this.ledgers = ledgers;
    this.gate = gate;
    this.isDry = isDry;
  }

  /// The same, recording in a ledger that stays open.
  public ChangeService recordedIn(Ledger ledger) {
    return recordedIn(ledger, _ -> false);
  }

  /// The same, except for the systems that it [skips][LedgerSource#skips].
  public ChangeService recordedIn(Ledger ledger, Predicate<StorageSystem> skipped) {
    return recordedIn(
        new LedgerSource() {
          @Override
          public OpenLedger open() {
            return () -> ledger;
          }

          @Override
          public boolean skips(StorageSystem system) {
            return skipped.test(system);
          }

          @Override
          public Optional<String> shortage() {
            return ledger.shortage();
          }
        });
  }

  /// The same, recording in a ledger that is opened only when there is a line to write.
  public ChangeService recordedIn(LedgerSource source) {
    return new ChangeService(time, listeners, source, gate, isDry);
  }

  /// The same, with the owner's rules. The system's own guards always hold.
  public ChangeService guardedBy(AdmissionCheck rules) {
    return new ChangeService(time, listeners, ledgers, rules, isDry);
  }

  /// The same; if `dry`, it plans and changes nothing.
  public ChangeService dryRun(boolean dry) {
    return new ChangeService(time, listeners, ledgers, gate, dry);
  }

  public boolean isDry() {
    return isDry;
  }

  public void subscribe(Listener listener) {
    listeners.add(listener);
  }

  /// Makes a change and throws on failure. Since the caller sees errors, only applied plans and
  /// refusals by the owner's rules are recorded, under a verb derived from the change.
  ///
  /// @throws StorageFailure also if it cannot be recorded: `Refused` before, `Partial` afterwards
  /// @throws IOException from the request's wish or confirmation only
  public ChangeResult change(ChangeRequest request) throws StorageFailure, IOException {
    try {
      return new Execution(request, null).run();
    } catch (RecordFailure failure) {
      throw failure.forCaller;
    }
  }

  /// The same for a change that needs no wish and no confirmation. Not for a dry run.
  public Outcome change(StorageSystem system, Author author, Change change) throws StorageFailure {
    try {
      return change(new ChangeRequest(system, author, change)).outcome().orElseThrow();
    } catch (IOException e) {
      throw new AssertionError("only a wish or a confirmation throws this", e);
    }
  }

  /// Makes a change for an unattended run that continues after failures. Every result is recorded:
  /// also a dry run, a failure to plan, and nothing to do.
  ///
  /// @throws IOException if it cannot be recorded; if before the change, nothing was done
  public ActionResult attempt(
      StorageSystem system, Intent intent, Change change, String reason, Progress progress)
      throws IOException {
    var author = new Author(intent.actor(), intent.source(), reason);
    var execution =
        new Execution(new ChangeRequest(system, author, change).reportingTo(progress), intent);
    ActionResult result;
    try {
      var ended = execution.run();
      result =
          ended.outcome().isPresent()
              ? new ActionResult.Done(ended.outcome().get())
              : new ActionResult.Would(ended.plan());
    } catch (RecordFailure failure) {
      throw failure.cause;
    } catch (StorageFailure failure) {
      result = ActionResult.notBegun(failure);
    } catch (RuntimeException bug) {
      result = new ActionResult.Failed("%s cannot plan: %s".formatted(system.name(), bug), false);
    }
    return execution.recorded != null
        ? execution.recorded
        : noted(intent, result, "%s; %s".formatted(reason, result.words()));
  }

  /// The same without progress.
  public ActionResult attempt(StorageSystem system, Intent intent, Change change, String reason)
      throws IOException {
    return attempt(system, intent, change, reason, Progress.none());
  }

  /// Records that a rule forbids what a run wanted.
  public ActionResult refuse(Intent intent, String reason) throws IOException {
    return noted(intent, new ActionResult.Refused(reason), reason);
  }

  /// Records that a run leaves something to somebody else.
  public ActionResult skip(Intent intent, String reason) throws IOException {
    return noted(intent, ActionResult.Done.unchanged(reason), reason);
  }

  /// Finishes an interrupted plan. Not for a dry run.
  public Outcome finish(StorageSystem system, Author author, UnfinishedPlan half, Progress progress)
      throws StorageFailure {
    return settle(system, author, "plan.finish", half.plan(), () -> system.finish(half, progress));
  }

  /// Undoes an interrupted plan. Not for a dry run.
  public Outcome undo(StorageSystem system, Author author, UnfinishedPlan half, Progress progress)
      throws StorageFailure {
    return settle(system, author, "plan.undo", half.plan(), () -> system.undo(half, progress));
  }

  private Outcome settle(StorageSystem system, Author author, String verb, Plan plan, Work work)
      throws StorageFailure {
    if (isDry) {
      throw new IllegalStateException("a dry run cannot %s %s".formatted(verb, plan.id()));
    }
    var targets =
        ChangeVerbs.intent(author, system.name(), plan.change(), Optional.empty()).targets();
    var intent = new Intent(author.actor(), author.source(), verb, system.name(), targets);
    try {
      return new Execution(new ChangeRequest(system, author, plan.change()), null)
          .apply(plan, intent, work);
    } catch (RecordFailure failure) {
      throw failure.forCaller;
    }
  }

  private ActionResult noted(Intent intent, ActionResult result, String reason) throws IOException {
    if (ledgers != null) {
      try (var open = ledgers.open()) {
        open.ledger().note(intent, isDry ? AuditResult.DRY_RUN : result.auditResult(), reason);
      }
    }
    return result;
  }

  /// Tells the listeners of a plan that was applied.
  void announce(Plan plan, boolean isInDoubt) {
    listeners.forEach(listener -> listener.changed(plan, isInDoubt));
  }

  @FunctionalInterface
  private interface Work {
    Outcome run() throws StorageFailure;
  }

  /// The execution of one request.
  private final class Execution {
    private final ChangeRequest request;
    private final StorageSystem system;

    /// How a run wants it recorded; null where that is derived from the change.
    private final @Nullable Intent ofRun;

    /// The latest plan's recorded result, once its outcome is written.
    private @Nullable ActionResult recorded;

    /// What the latest plan was made from, if the request has a wish.
    private Optional<Inventory> seen = Optional.empty();

    Execution(ChangeRequest request, @Nullable Intent ofRun) {
      this.request = request;
      this.system = request.system;
      this.ofRun = ofRun;
    }

    ChangeResult run() throws StorageFailure, IOException, RecordFailure {
      for (var attempt = 1; ; attempt++) {
        recorded = null;
        var wish = request.wish;
        seen = wish == null ? Optional.empty() : Optional.of(system.outline());
        var change = wish == null ? Objects.requireNonNull(request.change) : wish.of(seen.get());
        var intent = ofRun != null ? ofRun : derivedIntent(change);
        var plan = plan(change, intent, seen.isPresent() || attempt == 1);
        if (isResizeStale(plan)) {
          if (attempt < ATTEMPTS) {
            continue;
          }
          throw new StorageFailure.Moved(
              "others keep changing the size of the volume; look at it and resize again");
        }
        var planned = new ChangeResult(plan, seen, Optional.empty());
        if (isDry) {
          return planned;
        }
        var isPlanSeen = confirm(planned);
        try {
          var outcome = plan.isEmpty() ? unchanged(plan) : apply(plan, intent, () -> send(plan));
          return new ChangeResult(plan, seen, Optional.of(outcome));
        } catch (StorageFailure.Moved moved) {
          if (isPlanSeen || attempt == ATTEMPTS) {
            throw moved;
          }
        }
      }
    }

    /// Whether a volume was resized between the wish and its plan. The wish may have added to the
    /// size that it saw, and then the other's addition would be lost.
    private boolean isResizeStale(Plan plan) throws StorageFailure {
      var uuid =
          switch (plan.change()) {
            case Change.ExtendVolume extend -> extend.volume();
            case Change.ShrinkVolume shrink -> shrink.volume();
            default -> null;
          };
      if (uuid == null
          || seen.isEmpty()
          || seen.get()
              .pool(plan.pool())
              .filter(pool -> pool.sequence() == plan.sequence())
              .isPresent()) {
        return false;
      }
      var before = seen.get().volume(uuid).map(Volume::sizeBytes);
      return !before.equals(system.outline().volume(uuid).map(Volume::sizeBytes));
    }

    private Intent derivedIntent(Change change) {
      var intent = ChangeVerbs.intent(request.author, system.name(), change, seen);
      var verb = Objects.requireNonNullElse(request.verb, intent.verb());
      return new Intent(intent.actor(), intent.source(), verb, intent.system(), intent.targets());
    }

    private Outcome send(Plan plan) throws StorageFailure {
      return ofRun == null
          ? system.apply(plan, request.progress)
          : new Purpose(ofRun.verb(), "%s: %s".formatted(ofRun.actor(), reason(plan)))
              .apply(system, plan, request.progress);
    }

    /// A run records why there was nothing to do; a caller has the plan's notes.
    private Outcome unchanged(Plan plan) {
      var effects = ofRun == null ? List.<String>of() : plan.notes();
      return new Outcome(plan.id(), Outcome.Result.UNCHANGED, List.of(), effects, List.of());
    }

    /// A plan from the last look is safe: the system looks again under its lock before it applies.
    private Plan plan(Change change, Intent intent, boolean isLookFresh)
        throws StorageFailure, RecordFailure {
      var verdict = gate.judge(system, change);
      if (verdict instanceof AdmissionCheck.Closed(var reason)) {
        throw refused(intent, reason);
      }
      var plan = isLookFresh ? system.planFromLastLook(change) : system.plan(change);
      return verdict instanceof AdmissionCheck.Warned(var reason) ? warned(plan, reason) : plan;
    }

    private StorageFailure refused(Intent intent, String reason) throws RecordFailure {
      try {
        if (ofRun == null && !isDry) {
          refuse(intent, "%s: %s".formatted(request.author.reason(), reason));
        }
        return new StorageFailure.Refused(reason);
      } catch (IOException e) {
        throw RecordFailure.before(e, ledgers);
      }
    }

    /// Returns whether the caller wants this plan and no other.
    private boolean confirm(ChangeResult planned) throws StorageFailure, IOException {
      var sequence = planned.plan().sequence();
      if (request.sequence != null && request.sequence != sequence) {
        throw new StorageFailure.Moved(
            "%s has changed since the plan was made: it was at sequence %d and is at %d; look at the plan again"
                .formatted(system.name(), request.sequence, sequence));
      }
      var isAgreed = request.confirmation != null && request.confirmation.confirm(planned.view());
      return isAgreed || request.sequence != null;
    }

    Outcome apply(Plan plan, Intent intent, Work work) throws StorageFailure, RecordFailure {
      var isBegun = false;
      try {
        if (ledgers == null || ledgers.skips(system)) {
          isBegun = true;
          return applied(plan, work, null);
        }
        try (var open = ledgers.open();
            var _ = open.ledger().applying(plan)) {
          var line = open.ledger().begin(intent, plan, reason(plan));
          isBegun = true;
          return applied(plan, work, new Entry(open.ledger(), line));
        }
      } catch (IOException e) {
        throw isBegun ? RecordFailure.after(plan, e) : RecordFailure.before(e, ledgers);
      } finally {
        if (isBegun) {
          announce(
              plan,
              recorded == null
                  || (recorded instanceof ActionResult.Failed failed && failed.uncertain()));
        }
      }
    }

    /// Whatever a driver throws, the end of the change is recorded before it is thrown on.
    private Outcome applied(Plan plan, Work work, @Nullable Entry entry)
        throws StorageFailure, IOException {
      var transcript = CommandRecorder.Transcript.of(plan);
      var gain =
          (entry != null || ofRun != null) && plan.change() instanceof Change.Trim(var volume)
              ? new TrimGain(system, volume)
              : null;
      var began = time.nanos();
      ActionResult.Done done;
      try {
        var outcome = CommandRecorder.<Outcome, StorageFailure>during(transcript, work::run);
        done = gain == null ? new ActionResult.Done(outcome) : gain.of(outcome);
      } catch (StorageFailure failure) {
        end(entry, plan, ActionResult.of(failure), transcript, began);
        throw failure;
      } catch (RuntimeException bug) {
        end(entry, plan, ActionResult.unexpected(system.name(), bug), transcript, began);
        throw bug;
      }
      end(entry, plan, done, transcript, began);
      var outcome = done.outcome();
      for (var warning : warnings(plan)) {
        outcome = outcome.alsoWith(warning);
      }
      recorded = new ActionResult.Done(outcome, done.reclaimedBytes());
      return outcome;
    }

    private void end(
        @Nullable Entry entry,
        Plan plan,
        ActionResult result,
        CommandRecorder.Transcript transcript,
        long began)
        throws IOException {
      if (entry != null) {
        var line =
            ofRun == null && result instanceof ActionResult.Done(var outcome, _)
                ? entry.line().alsoAbout(outcome.volumes())
                : entry.line();
        entry
            .ledger()
            .end(
                line,
                result.auditResult(),
                "%s; %s".formatted(reason(plan), result.words()),
                transcript.lines(),
                Duration.ofNanos(time.nanos() - began),
                delta(plan, line.intent(), result));
      }
      recorded = result;
    }

    private Ledger.Delta delta(Plan plan, Intent intent, ActionResult result) {
      var delta = Ledger.Delta.of(result);
      return result instanceof ActionResult.Done && seen.isPresent()
          ? ChangeFields.addedTo(delta, plan.change(), intent.targets(), seen.get())
          : delta;
    }

    /// A run has said what it does and why; of a person's change the plan's steps say it.
    private String reason(Plan plan) {
      var why = request.author.reason();
      var warnings = warnings(plan).stream();
      return ofRun != null
          ? Stream.concat(Stream.of(why), warnings).collect(Collectors.joining("; "))
          : Stream.concat(plan.steps().stream().map(Plan.Step::title), warnings)
              .collect(Collectors.joining(", ", why + ": ", ""));
    }
  }

  /// A change whose first line is written.
  private record Entry(Ledger ledger, Ledger.Open line) {}

  private static Plan warned(Plan plan, String reason) {
    var notes = new ArrayList<>(plan.notes());
    notes.add(WARNING + reason);
    return new Plan(
        plan.id(),
        plan.system(),
        plan.change(),
        plan.pool(),
        plan.sequence(),
        plan.preconditions(),
        plan.steps(),
        plan.expected(),
        notes);
  }

  private static List<String> warnings(Plan plan) {
    return plan.notes().stream().filter(note -> note.startsWith(WARNING)).toList();
  }

  /// The audit log cannot be written. This ends a run; other callers get an ordinary failure.
  private static final class RecordFailure extends Exception {
    private static final long serialVersionUID = 1;

    private final IOException cause;
    private final StorageFailure forCaller;

    private RecordFailure(IOException cause, StorageFailure forCaller) {
      super(cause);
      this.cause = cause;
      this.forCaller = forCaller;
    }

    static RecordFailure before(IOException e, @Nullable LedgerSource source) {
      var refusal = "nothing was done, as it could not be recorded: ";
      var shortage = Optional.ofNullable(source).flatMap(LedgerSource::shortage);
      return new RecordFailure(
          e,
          shortage.isPresent()
              ? new StorageFailure.OutOfSpace(
                  refusal + shortage.get() + "; free some space there", 0)
              : new StorageFailure.Refused(refusal + e.getMessage()));
    }

    static RecordFailure after(Plan plan, IOException e) {
      return new RecordFailure(
          e,
          new StorageFailure.Partial(
              "plan %s has ended, and its end could not be recorded: %s; an agent will note that when it starts"
                  .formatted(plan.id(), e.getMessage()),
              e));
    }
  }
}
