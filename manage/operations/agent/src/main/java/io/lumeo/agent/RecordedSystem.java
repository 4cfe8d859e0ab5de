package io.lumeo.agent;

import io.lumeo.audit.AuditResult;
import io.lumeo.storage.Change;
import io.lumeo.storage.ForwardingSystem;
import io.lumeo.storage.Outcome;
import io.lumeo.storage.Plan;
import io.lumeo.storage.Progress;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.UnfinishedPlan;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// A system that is changed in somebody's name, with every change in the record: a line before it,
/// and one after it, and with whatever is refused by the owner's rules. Looks, plans and dry runs
/// leave no other line.
///
/// Safe for use by several threads as far as its books are.
public final class RecordedSystem extends ForwardingSystem {
  private final Books books;
  private final Author author;
  private final TimeSource time;
  private final Gate gate;

  /// What a note of a plan begins with that is a warning.
  private static final String WARNING = "warning: ";

  /// Where the record is kept.
  @FunctionalInterface
  public interface Books {
    /// Opens it.
    ///
    /// @throws IOException if it cannot be written to
    Book open() throws IOException;
  }

  /// The record, open.
  public interface Book extends AutoCloseable {
    Ledger ledger();

    @Override
    void close() throws IOException;
  }

  /// Who changes it.
  ///
  /// @param id as the record calls people and policies: `uid:0`, `policy:databases`
  /// @param why what each line begins with, for people
  /// @param source where that came from: `schedule`, `local`, an address
  public record Author(String id, String why, String source) {
    /// A person.
    ///
    /// @param name for people
    public static Author byHand(String id, String name, String source) {
      return new Author(id, "by hand, by " + name, source);
    }
  }

  /// The same system, recorded. The books are opened for each change and closed after it.
  ///
  /// @param gate the owner's rules
  public RecordedSystem(
      StorageSystem system, Books books, Author author, TimeSource time, Gate gate) {
    super(system);
    this.books = books;
    this.author = author;
    this.time = time;
    this.gate = gate;
  }

  @Override
  public Outcome apply(Plan plan, Progress progress) throws StorageFailure {
    return plan.isEmpty()
        ? system.apply(plan, progress)
        : recorded(plan, "lvm." + plan.change().kind(), () -> system.apply(plan, progress));
  }

  @Override
  public Outcome finish(UnfinishedPlan half, Progress progress) throws StorageFailure {
    return recorded(half.plan(), "plan.finish", () -> system.finish(half, progress));
  }

  @Override
  public Outcome undo(UnfinishedPlan half, Progress progress) throws StorageFailure {
    return recorded(half.plan(), "plan.undo", () -> system.undo(half, progress));
  }

  @FunctionalInterface
  private interface Work {
    Outcome run() throws StorageFailure;
  }

  private Outcome recorded(Plan plan, String verb, Work work) throws StorageFailure {
    try (var book = open();
        var _ = book.ledger().applying(plan)) {
      return recorded(book.ledger(), plan, verb, work);
    } catch (IOException e) {
      throw halfRecorded(plan, e);
    }
  }

  private Book open() throws StorageFailure.Refused {
    try {
      return books.open();
    } catch (IOException e) {
      throw notRecorded(e);
    }
  }

  private static StorageFailure.Refused notRecorded(IOException e) {
    return new StorageFailure.Refused(
        "nothing was done, as it could not be recorded: %s".formatted(e.getMessage()));
  }

  private static StorageFailure.Partial halfRecorded(Plan plan, IOException e) {
    return new StorageFailure.Partial(
        "plan %s has ended, and its end could not be recorded: %s; an agent will note that when it starts"
            .formatted(plan.id(), e.getMessage()),
        e);
  }

  private Outcome recorded(Ledger ledger, Plan plan, String verb, Work work)
      throws StorageFailure, IOException {
    var reason =
        "%s: %s"
            .formatted(
                author.why(),
                Stream.concat(plan.steps().stream().map(Plan.Step::title), warnings(plan).stream())
                    .collect(Collectors.joining(", ")));
    var intent =
        new Intent(author.id(), author.source(), verb, system.name(), List.of(plan.pool()));
    var open = begin(ledger, intent, plan, reason);
    var page = CommandRecorder.Page.of(arguments -> RealHand.isOf(plan, arguments));
    var gain = TrimGain.before(system, plan);
    var began = time.nanos();
    try {
      var upshot = gain.of(CommandRecorder.<Outcome, StorageFailure>during(page, work::run));
      ledger.end(
          open,
          Failures.result(upshot),
          "%s; %s".formatted(reason, upshot.words()),
          page.lines(),
          since(began),
          RealHand.traces(upshot));
      var outcome = upshot.outcome();
      for (var warning : warnings(plan)) {
        outcome = outcome.alsoWith(warning);
      }
      return outcome;
    } catch (StorageFailure failure) {
      var result = Failures.result(Failures.duringTheChange(failure));
      failed(ledger, open, result, reason, failure, page, since(began));
      throw failure;
    } catch (RuntimeException bug) {
      failed(ledger, open, AuditResult.PARTIAL, reason, bug, page, since(began));
      throw bug;
    }
  }

  private static Ledger.Open begin(Ledger ledger, Intent intent, Plan plan, String reason)
      throws StorageFailure.Refused {
    try {
      return ledger.begin(intent, plan, reason);
    } catch (IOException e) {
      throw notRecorded(e);
    }
  }

  private static void failed(
      Ledger ledger,
      Ledger.Open open,
      AuditResult result,
      String reason,
      Exception failure,
      CommandRecorder.Page page,
      Duration took)
      throws IOException {
    ledger.end(
        open,
        result,
        "%s; %s".formatted(reason, Failures.words(failure)),
        page.lines(),
        took,
        Ledger.Traces.NONE);
  }

  private Duration since(long began) {
    return Duration.ofNanos(time.nanos() - began);
  }

  @Override
  public Plan plan(Change change) throws StorageFailure {
    return judged(change, system::plan);
  }

  @Override
  public Plan planFromLastLook(Change change) throws StorageFailure {
    return judged(change, system::planFromLastLook);
  }

  @FunctionalInterface
  private interface Planning {
    Plan of(Change change) throws StorageFailure;
  }

  private Plan judged(Change change, Planning planning) throws StorageFailure {
    return switch (gate.judge(system, change)) {
      case Gate.Open() -> planning.of(change);
      case Gate.Warned(var reason) -> warned(planning.of(change), reason);
      case Gate.Closed(var reason) -> throw refused(change, reason);
    };
  }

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

  private StorageFailure.Refused refused(Change change, String reason)
      throws StorageFailure.Refused {
    try (var book = books.open()) {
      book.ledger()
          .note(
              new Intent(
                  author.id(), author.source(), "lvm." + change.kind(), system.name(), List.of()),
              AuditResult.REFUSED,
              "%s: %s".formatted(author.why(), reason));
      return new StorageFailure.Refused(reason);
    } catch (IOException e) {
      throw notRecorded(e);
    }
  }
}
