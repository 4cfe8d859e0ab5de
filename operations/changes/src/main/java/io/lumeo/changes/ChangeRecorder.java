package io.lumeo.changes;

import static io.lumeo.audit.AuditEntry.BEGIN;

import io.lumeo.audit.AuditEntry;
import io.lumeo.audit.AuditLog;
import io.lumeo.audit.AuditQuery;
import io.lumeo.audit.AuditRecord;
import io.lumeo.audit.AuditResult;
import io.lumeo.block.StorageException;
import io.lumeo.common.Sha256;
import io.lumeo.common.process.ProcessIdentity;
import io.lumeo.state.StateDatabase;
import io.lumeo.state.StateDatabaseException;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.SizeDiff;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jdbi.v3.core.Handle;
import org.jspecify.annotations.Nullable;

/// Writes changes to the audit log: an intent line before each, an outcome line after it, and one
/// line for each refusal or dry run.
///
/// A change without its outcome line is *open*. For crash recovery it is noted in the state file
/// before the intent and removed after the outcome. The note names the process, since a live
/// process closes its own changes.
///
/// Thread-safe.
public final class ChangeRecorder {

  private static final String COMPONENT = "ledger";
  private static final List<String> SCRIPTS =
      List.of(
          """
          CREATE TABLE ledger_open (
            plan TEXT PRIMARY KEY,
            hash TEXT NOT NULL,
            system TEXT NOT NULL,
            pool TEXT NOT NULL,
            sequence INTEGER NOT NULL,
            actor TEXT NOT NULL,
            source TEXT NOT NULL,
            verb TEXT NOT NULL,
            targets TEXT NOT NULL
          );
          CREATE TABLE ledger_holder (
            plan TEXT PRIMARY KEY,
            process INTEGER NOT NULL,
            started INTEGER NOT NULL
          ) WITHOUT ROWID;
          CREATE TABLE ledger_end (
            plan TEXT PRIMARY KEY,
            sequence INTEGER NOT NULL
          ) WITHOUT ROWID;
          """);

  /// For how many plans the outcome line is indexed.
  private static final int MAX_INDEXED_OUTCOMES = 1000;

  /// Pruning costs more than a write, so it runs once in so many lines. The number is odd because
  /// every other line is an outcome.
  private static final int PRUNE_INTERVAL = 99;

  private final AuditLog audit;
  private final StateDatabase database;

  /// The plans that this process is applying.
  private final Set<String> inProgress;

  /// The person who triggered scheduled work by hand, or null.
  private final @Nullable String user;

  /// A change whose end is not recorded.
  ///
  /// @param plan the plan's id
  /// @param hash what its lines have in common
  /// @param pool whose sequence was `sequence` before
  public record OpenChange(
      AuditIntent intent, String plan, String hash, String pool, long sequence) {
    /// Whether it is a read-only inspection.
    boolean isRead() {
      return pool.isEmpty();
    }
  }

  private ChangeRecorder(
      AuditLog audit, StateDatabase database, Set<String> inProgress, @Nullable String user) {
    this.audit = audit;
    this.database = database;
    this.inProgress = inProgress;
    this.user = user;
  }

  /// Opens an agent's recorder.
  ///
  /// @throws StateDatabaseException if a newer version wrote the state file
  public static ChangeRecorder open(AuditLog audit, StateDatabase database)
      throws StateDatabaseException {
    database.migrate(COMPONENT, SCRIPTS);
    return new ChangeRecorder(audit, database, ConcurrentHashMap.newKeySet(), null);
  }

  /// Returns a recorder for manual runs, whose entries name the user instead of a schedule.
  ///
  /// @param user the actor name: `uid:0`
  public ChangeRecorder requestedBy(String user) {
    return new ChangeRecorder(audit, database, inProgress, user);
  }

  /// Describes the disk that is too full for the audit log, if any.
  Optional<String> shortage() {
    return audit.reserve().shortage();
  }

  private AuditIntent named(AuditIntent intent) {
    return user == null ? intent : intent.requestedBy(user);
  }

  /// Records that a plan is about to be applied.
  ///
  /// @throws IOException if that is not durable; then it must not be applied
  public OpenChange begin(AuditIntent intent, Plan plan, String reason) throws IOException {
    var open = new OpenChange(named(intent), plan.id(), hash(plan), plan.pool(), plan.sequence());
    remember(open);
    try {
      audit.begin(intentLine(open, reason).withChanges(before(open), new TreeMap<>()));
    } catch (IOException e) {
      write(handle -> forget(handle, open));
      throw e;
    }
    return open;
  }

  /// Records the start of an inspection or a copy, which has no plan because it changes nothing
  /// permanently.
  ///
  /// @param object the id of the object; only one read of it is tracked at a time
  /// @throws IOException if the entry is not durable; the read must then not start
  public OpenChange beginRead(AuditIntent intent, String object, String reason) throws IOException {
    var open = new OpenChange(named(intent), "look-" + object, "", "", -1);
    inProgress.add(open.plan());
    try {
      remember(open);
      audit.begin(intentLine(open, reason));
    } catch (IOException e) {
      inProgress.remove(open.plan());
      throw e;
    }
    return open;
  }

  /// Records the outcome of an inspection or a copy.
  ///
  /// @throws IOException if that is not durable; then it stays open
  public void endRead(OpenChange inspection, AuditResult result, String reason) throws IOException {
    endRead(inspection, line(inspection.intent(), result, reason));
  }

  /// Ends a read that has failed or was cancelled, and records which under [AuditEntry#PROBLEM].
  public void endRead(OpenChange inspection, StorageException failure, String title)
      throws IOException {
    var line =
        line(
            inspection.intent(),
            JobActionResult.notStarted(failure).auditResult(),
            "%s: %s".formatted(title, failure.getMessage()));
    var after = new TreeMap<>(line.after());
    after.put(
        AuditEntry.PROBLEM,
        failure instanceof StorageException.Cancelled
            ? AuditEntry.CANCELLED
            : failure.problem().code().id());
    endRead(inspection, line.withAfter(after));
  }

  private void endRead(OpenChange inspection, AuditEntry outcome) throws IOException {
    try {
      audit.end(List.of(outcome));
      write(handle -> forget(handle, inspection));
    } finally {
      inProgress.remove(inspection.plan());
    }
  }

  /// Records that something without a plan is about to be done.
  ///
  /// @throws IOException if that is not durable; then it must not be done
  public PendingAuditedChange recordIntent(AuditIntent intent, String reason) throws IOException {
    return PendingAuditedChange.begin(audit, line(intent, AuditResult.DONE, reason));
  }

  /// Builds the audit entry for an intent's outcome. Nothing is written.
  public AuditEntry line(AuditIntent intent, AuditResult result, String reason) {
    return AuditEntry.of(intent.actor(), named(intent).source(), intent.verb(), result, reason)
        .withSystem(intent.system())
        .withTargets(intent.targets(), "")
        .withChanges(name(intent), new TreeMap<>());
  }

  private static SortedMap<String, String> name(AuditIntent intent) {
    var fields = new TreeMap<String, String>();
    int at = intent.name().indexOf('@');
    if (at > 0) {
      fields.put(AuditEntry.ORIGIN_NAME, intent.name().substring(0, at));
    }
    if (!intent.name().isEmpty()) {
      fields.put("name", intent.name().substring(at + 1));
    }
    return fields;
  }

  private void remember(OpenChange open) throws IOException {
    var intent = open.intent();
    audit.admit(intent.verb());
    var holder = ProcessIdentity.self();
    write(handle -> {
      forget(handle, open);
      handle.execute(
          "INSERT INTO ledger_holder VALUES (?, ?, ?)",
          open.plan(),
          holder.id(),
          holder.startTicks());
      return handle.execute(
          "INSERT INTO ledger_open VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)",
          open.plan(),
          open.hash(),
          intent.system(),
          open.pool(),
          open.sequence(),
          intent.actor(),
          intent.source(),
          intent.verb(),
          String.join("\n", intent.targets()));
    });
  }

  /// Records the outcome of a plan that was applied, with the sizes before and after.
  ///
  /// @param fields what else to keep of a person's change
  /// @throws IOException if that is not durable; then it stays open
  void end(
      OpenChange open,
      String reason,
      ChangeService.Execution execution,
      @Nullable ChangeAuditFields fields)
      throws IOException {
    var line = outcomeLine(open, execution.result().auditResult(), reason);
    if (!(execution.result() instanceof JobActionResult.Done(var outcome, var reclaimedBytes))) {
      end(open, line.withCommands(execution.commands(), execution.took(), Optional.empty()));
      return;
    }
    var before = text(outcome.difference().before());
    before.putAll(line.before());
    var after = text(outcome.difference().after());
    after.put("volumes", String.join(" ", outcome.volumes()));
    after.put("result", outcome.result().name());
    reclaimedBytes.ifPresent(bytes -> after.put(TrimMeasurement.RECLAIMED, String.valueOf(bytes)));
    var done =
        line.withCommands(
                execution.commands(), execution.took(), Optional.ofNullable(outcome.backup()))
            .withChanges(before, after);
    end(open, fields == null ? done : fields.addedTo(done, outcome));
  }

  /// Records the outcome of an interrupted plan.
  void end(OpenChange open, AuditResult result, String reason) throws IOException {
    end(open, outcomeLine(open, result, reason));
  }

  private void end(OpenChange open, AuditEntry outcome) throws IOException {
    var line = audit.end(List.of(outcome));
    write(handle -> {
      handle.execute(
          "INSERT INTO ledger_end VALUES (?, ?)"
              + " ON CONFLICT (plan) DO UPDATE SET sequence = excluded.sequence",
          open.plan(),
          line.sequence());
      if (line.sequence() % PRUNE_INTERVAL == 0) {
        handle.execute(
            "DELETE FROM ledger_end WHERE plan <="
                + " (SELECT plan FROM ledger_end ORDER BY plan DESC LIMIT 1 OFFSET ?)",
            MAX_INDEXED_OUTCOMES);
      }
      return forget(handle, open);
    });
  }

  /// The outcome line of a recent plan, if it has ended.
  public Optional<AuditRecord> endOf(String plan) {
    return database
        .read(handle ->
            handle
                .select("SELECT sequence FROM ledger_end WHERE plan = ?", plan)
                .mapTo(Long.class)
                .findOne())
        .flatMap(sequence -> audit.find(AuditQuery.bySequence(sequence)).stream().findFirst());
  }

  private static int forget(Handle handle, OpenChange open) {
    handle.execute("DELETE FROM ledger_holder WHERE plan = ?", open.plan());
    return handle.execute("DELETE FROM ledger_open WHERE plan = ?", open.plan());
  }

  /// Records an event that changed nothing: a refusal, a failure to plan, a dry run.
  ///
  /// @throws IOException if that is not durable
  public void recordEvent(AuditIntent intent, AuditResult result, String reason)
      throws IOException {
    audit.append(line(intent, result, reason));
  }

  /// Records a failed attempt with the commands that were run.
  void recordEvent(AuditIntent intent, String reason, ChangeService.Execution failed)
      throws IOException {
    var line = line(intent, AuditResult.FAILED, reason);
    audit.append(line.withCommands(failed.commands(), failed.took(), Optional.empty()));
  }

  /// The changes of a host whose end is not recorded, those under way included, oldest first.
  public List<OpenChange> open(String system) {
    return database.read(handle ->
        handle
            .select("SELECT * FROM ledger_open WHERE system = ? ORDER BY plan", system)
            .map((row, context) ->
                new OpenChange(
                    new AuditIntent(
                        row.getString("actor"),
                        row.getString("source"),
                        row.getString("verb"),
                        row.getString("system"),
                        row.getString("targets").lines().toList()),
                    row.getString("plan"),
                    row.getString("hash"),
                    row.getString("pool"),
                    row.getLong("sequence")))
            .list());
  }

  /// Marks a plan as being applied until the result is closed, so that recovery leaves it alone.
  ApplyScope applying(Plan plan) {
    inProgress.add(plan.id());
    return () -> inProgress.remove(plan.id());
  }

  /// The time in which a plan is applied.
  @FunctionalInterface
  interface ApplyScope extends AutoCloseable {
    @Override
    void close();
  }

  /// The plans that are being applied now, by this process or another.
  Set<String> inProgress() {
    var all = new HashSet<>(inProgress);
    all.addAll(elsewhere());
    return all;
  }

  /// The plans that another process is applying now.
  public Set<String> elsewhere() {
    return database.read(handle ->
        handle
            .select("SELECT plan, process, started FROM ledger_holder")
            .map((row, context) ->
                Map.entry(
                    row.getString("plan"),
                    new ProcessIdentity(row.getLong("process"), row.getLong("started"))))
            .stream()
            .filter(entry -> entry.getValue().isOtherLiveProcess())
            .map(Map.Entry::getKey)
            .collect(Collectors.toUnmodifiableSet()));
  }

  private void write(Function<Handle, Integer> change) throws IOException {
    try {
      database.write(change);
    } catch (RuntimeException e) {
      throw new IOException(
          "cannot write to the state file %s: %s; changes are blocked until it is writable"
              .formatted(database, e.getMessage()),
          e);
    }
  }

  private AuditEntry intentLine(OpenChange open, String reason) {
    var intent = open.intent();
    return line(intent.withVerb(BEGIN + intent.verb()), AuditResult.DONE, reason)
        .withTargets(intent.targets(), open.hash());
  }

  private AuditEntry outcomeLine(OpenChange open, AuditResult result, String reason) {
    return line(open.intent(), result, reason)
        .withTargets(open.intent().targets(), open.hash())
        .withChanges(before(open), new TreeMap<>());
  }

  private static SortedMap<String, String> before(OpenChange open) {
    var fields = name(open.intent());
    fields.put(SizeDiff.SEQUENCE, String.valueOf(open.sequence()));
    return fields;
  }

  private static SortedMap<String, String> text(Map<String, Long> figures) {
    var texts = new TreeMap<String, String>();
    figures.forEach((name, figure) -> texts.put(name, String.valueOf(figure)));
    return texts;
  }

  /// SHA-256 of the whole plan: equal only for plans that do the same.
  public static String hash(Plan plan) {
    return Sha256.hex(plan.toString());
  }
}
