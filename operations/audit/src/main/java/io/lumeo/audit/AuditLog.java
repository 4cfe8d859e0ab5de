package io.lumeo.audit;

import io.lumeo.problem.RemedyAction;
import io.lumeo.state.StateDatabase;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.ReentrantLock;
import java.util.random.RandomGenerator;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// The tamper-evident audit log of every decision, including refusals and dry runs: JSON lines,
/// each with the previous one's hash. A record is durable when [#append] returns: first in the
/// file, then in the state file, then at the anchor. Safe for use by several threads and processes,
/// which append under a lock.
///
/// Someone who can write all the files can forge a chain; [#verify] detects changes to only some of
/// them.
public final class AuditLog implements AutoCloseable {
  private static final int MAX_TEXT = 16 << 10;
  private static final int REINDEX_BATCH_SIZE = 100;

  /// The changes that may use the reserve: those that delete, trim or extend, or end such a plan.
  /// Over HTTP an extension is a `change`, and a remedy may be any of them.
  private static final Pattern SPACE_FREEING_VERBS =
      Pattern.compile(
          "(.*\\.)?(delete|purge|trim|release|extend|add-devices)|(pool|volume|snapshot)\\.change"
              + "|pool\\.check|(grow|plan|remedy)\\..*");

  private final AuditLogLocation location;
  private final AuditSpaceReserve reserve;
  private final AuditIndex index;
  private final Optional<AuditAnchor> anchor;
  private final StateDatabase state;
  private final InstantSource clock;
  private final UlidGenerator ids;
  private final SecretRedactor redaction;
  private final ReentrantLock writing = new ReentrantLock();

  private final AuditFile file;

  /// Lines that are in the file and not in the state file yet.
  private final List<String> notIndexed = new ArrayList<>();

  private AuditIndex.Head head;
  private volatile boolean isKnownBroken;

  /// Whether the cached state matches the files as we last left them.
  private boolean isUpToDate;

  /// The number of the current file's first record.
  private long first;

  private AuditLog(
      AuditLogLocation location,
      AuditSpaceReserve reserve,
      StateDatabase state,
      InstantSource clock,
      RandomGenerator random,
      SecretRedactor redaction)
      throws IOException {
    this.location = location;
    this.reserve = reserve;
    this.index = AuditIndex.open(state);
    this.anchor = location.anchor().map(AuditAnchor::new);
    this.state = state;
    this.clock = clock;
    this.ids = new UlidGenerator(random);
    this.redaction = redaction;
    this.head = index.head();
    this.file = new AuditFile(location.file());
  }

  /// Opens the log for writing, creating it if needed. Crash damage is repaired and recorded;
  /// tampering is recorded and left as it is.
  ///
  /// @param state the state file, open for writing
  /// @param random makes ids unique
  /// @param redaction takes secrets out of every text
  public static AuditLog open(
      AuditLogLocation location,
      StateDatabase state,
      InstantSource clock,
      RandomGenerator random,
      SecretRedactor redaction)
      throws IOException {
    var reserve = new AuditSpaceReserve(location.file(), location.file().resolveSibling(""));
    return open(location, reserve, state, clock, random, redaction);
  }

  /// Opens the log when the state database may be on another disk.
  ///
  /// @param reserve the space reserved on both disks
  public static AuditLog open(
      AuditLogLocation location,
      AuditSpaceReserve reserve,
      StateDatabase state,
      InstantSource clock,
      RandomGenerator random,
      SecretRedactor redaction)
      throws IOException {
    // Others may be appending: without the lock, a line being written looks torn.
    try (var _ = AuditLock.acquire(location.file())) {
      var log = new AuditLog(location, reserve, state, clock, random, redaction);
      try {
        log.recover();
        return log;
      } catch (IOException | RuntimeException e) {
        log.close();
        throw e;
      }
    }
  }

  /// The disk space reserved for this log.
  public AuditSpaceReserve reserve() {
    return reserve;
  }

  /// Whether a change, such as `volume.delete`, is admitted on a full disk.
  public static boolean mayUseReserve(String verb) {
    return SPACE_FREEING_VERBS.matcher(verb).matches();
  }

  /// Ensures that there is space to record a change. [#begin] does so too; this method is for
  /// callers that write to the state first.
  ///
  /// @param verb the change, such as `volume.delete`
  /// @throws IOException if the disk is full and the change neither deletes nor extends
  public void admit(String verb) throws IOException {
    var shortage = reserve.shortage();
    if (shortage.isEmpty()) {
      reserve.refill();
    } else if (mayUseReserve(verb)) {
      reserve.release();
    } else {
      throw new IOException(
          ("cannot record '%s' in the audit log: %s; only delete and extend operations are"
                  + " allowed until space is freed")
              .formatted(verb, shortage.get()));
    }
  }

  /// Records that a change is about to be made.
  ///
  /// @param intent its verb begins with [AuditEntry#BEGIN]
  /// @throws IOException if it is not [admitted][#admit] or not durable; the change must not be
  ///   made then
  public AuditRecord begin(AuditEntry intent) throws IOException {
    return uninterrupted(() -> {
      admit(intent.change());
      return underLock(intent, () -> addIntent(redacted(intent)));
    });
  }

  /// Records a change's outcome, using the reserve if the disk is full.
  ///
  /// @param outcomes one for each thing that was changed, at least one; they are flushed together
  /// @return the last of them
  /// @throws IOException if they are not durable; [#verify] then finds the intent
  public AuditRecord end(List<AuditEntry> outcomes) throws IOException {
    return uninterrupted(() -> {
      reserve.release();
      return underLock(
          outcomes.getFirst(), () -> add(outcomes.stream().map(this::redacted).toList()));
    });
  }

  /// Appends a record, even on an interrupted thread.
  ///
  /// @throws IOException if the record is not durable everywhere; the action must not be performed
  ///   then
  public AuditRecord append(AuditEntry entry) throws IOException {
    return uninterrupted(() -> underLock(entry, () -> add(redacted(entry))));
  }

  @FunctionalInterface
  private interface AppendAction {
    AuditRecord run() throws IOException;
  }

  private static AuditRecord uninterrupted(AppendAction action) throws IOException {
    // Java closes a file when a thread is interrupted in its I/O, so a private thread writes.
    var adding = new FutureTask<>(action::run);
    Thread.ofPlatform().daemon().name("audit").start(adding);
    var isInterrupted = false;
    try {
      while (true) {
        try {
          return adding.get();
        } catch (InterruptedException later) {
          isInterrupted = true;
        }
      }
    } catch (ExecutionException e) {
      throw failure(e.getCause());
    } finally {
      if (isInterrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private static IOException failure(@Nullable Throwable cause) {
    return switch (cause) {
      case IOException notRecorded -> notRecorded;
      case RuntimeException bug -> throw bug;
      case Error error -> throw error;
      case null, default -> throw new AssertionError("unexpected exception", cause);
    };
  }

  private AuditRecord underLock(AuditEntry entry, AppendAction action) throws IOException {
    writing.lock();
    try (var _ = AuditLock.acquire(location.file())) {
      catchUp();
      return action.run();
    } catch (IOException e) {
      throw new IOException(
          ("cannot record '%s' in %s: %s; changes are blocked until you free space or"
                  + " repair the file")
              .formatted(entry.verb(), location.file(), e.getMessage()),
          e);
    } finally {
      writing.unlock();
    }
  }

  /// Checks that the log still ends where the state database says. It leaves a damaged log alone,
  /// so that a file which was moved by mistake can be put back.
  ///
  /// @throws IOException if the log is missing, truncated or unreadable
  public void probe() throws IOException {
    writing.lock();
    try {
      if (!file.isUnchanged()) {
        try (var _ = AuditLock.acquire(location.file())) {
          var found = AuditRecovery.scan(location.file(), index.head(), _ -> {});
          if (!found.end().equals(found.witnessedEnd())) {
            throw new IOException(
                "%s is missing or does not end with the last record; restore it"
                    .formatted(location.file()));
          }
          catchUp();
        }
      }
    } finally {
      writing.unlock();
    }
  }

  /// Reads what others have appended since we last did, and repairs their crashes.
  private void catchUp() throws IOException {
    if (isUpToDate && file.isUnchanged()) {
      return;
    }
    isUpToDate = false;
    file.reopen();
    notIndexed.clear();
    head = index.head();
    recover();
  }

  /// An intent that reached the file and not its witnesses stays in the chain, so it gets its
  /// outcome here.
  private AuditRecord addIntent(AuditEntry intent) throws IOException {
    var before = head;
    try {
      return add(intent);
    } catch (IOException e) {
      if (!head.equals(before)) {
        try {
          add(
              intent.outcome(
                  AuditResult.FAILED,
                  "not started: cannot write the start record to the state database or the"
                      + " anchor file"));
        } catch (IOException again) {
          e.addSuppressed(again);
        }
      }
      throw e;
    }
  }

  private AuditRecord add(AuditEntry entry) throws IOException {
    return add(List.of(entry));
  }

  private AuditRecord add(List<AuditEntry> entries) throws IOException {
    if (file.sizeBytes() >= location.rotateAtBytes()) {
      file.rotate(AuditSegment.rotatedPath(location.file(), first));
    }
    if (file.sizeBytes() == 0) {
      first = head.sequence() + 1;
    }
    var lines = new ArrayList<String>();
    var last = head;
    for (var entry : entries) {
      var line = line(entry, last);
      lines.add(new String(line, StandardCharsets.UTF_8));
      last =
          new AuditIndex.Head(last.sequence() + 1, AuditLineCodec.link(line).orElseThrow().hash());
    }
    file.append(String.join("\n", lines).getBytes(StandardCharsets.UTF_8));
    head = last;
    notIndexed.addAll(lines);
    index();
    if (anchor.isPresent()) {
      anchor.get().add(last.sequence(), last.hash()); // covers all earlier records
    }
    return AuditLineCodec.read(lines.getLast());
  }

  private byte[] line(AuditEntry entry, AuditIndex.Head previous) {
    var sequence = previous.sequence() + 1;
    var time = clock.instant();
    var id = ids.next(time);
    var line = AuditLineCodec.write(sequence, id, time, entry, previous.hash());
    return line.length <= AuditLineCodec.MAX_BYTES
        ? line
        : AuditLineCodec.write(sequence, id, time, shortened(entry, line.length), previous.hash());
  }

  /// Indexes the lines that the state file lacks.
  private void index() throws IOException {
    try {
      index.add(notIndexed);
    } catch (RuntimeException e) {
      throw new IOException("cannot write to the state database: " + e.getMessage(), e);
    }
    notIndexed.clear();
  }

  /// The matching records among the indexed, recent ones.
  public List<AuditRecord> find(AuditQuery query) {
    return index.find(query);
  }

  /// The matching records of any age; those no longer indexed are searched in the files, which is
  /// slower.
  public List<AuditRecord> search(AuditQuery query) throws IOException {
    return search(location, state, query);
  }

  /// Searches the log without opening it for writing.
  public static List<AuditRecord> search(
      AuditLogLocation location, StateDatabase state, AuditQuery query) throws IOException {
    var index = AuditIndex.view(state);
    var found = new ArrayList<>(index.find(query));
    var first = index.first();
    if (found.size() < query.limit() && first > 1) {
      found.addAll(
          AuditSearch.find(location, query.withLimit(query.limit() - found.size()), first));
    }
    return found;
  }

  /// Prunes index entries that are older than `before` or exceed the maximum count. The log and its
  /// verification are unaffected.
  public void pruneIndex(Instant before, long maxRecords) {
    index.prune(before, maxRecords);
  }

  /// Verifies the whole log without blocking writers; what is added meanwhile is valid.
  public AuditChainStatus verify() throws IOException {
    var status = verify(location, Optional.of(state));
    isKnownBroken = status instanceof AuditChainStatus.Broken;
    return status;
  }

  /// Returns whether the last verification, or an append since then, has found damage.
  public boolean isKnownBroken() {
    return isKnownBroken;
  }

  /// Verifies a log without opening it for writing.
  ///
  /// @param state the state database; without it only the chain and the anchor are checked
  public static AuditChainStatus verify(AuditLogLocation location, Optional<StateDatabase> state)
      throws IOException {
    return AuditLogVerifier.verify(location, state);
  }

  /// Repairs and records crash damage; anything worse is only recorded.
  private void recover() throws IOException {
    var found = AuditRecovery.scan(location.file(), head, this::reindex);
    first = found.firstOfCurrent();
    var adopted = found.witnessedEnd().sequence() - head.sequence();
    var isDamaged = !found.end().equals(found.witnessedEnd());
    head =
        found.end().sequence() > found.witnessedEnd().sequence()
            ? found.end()
            : found.witnessedEnd();
    index();
    var kept =
        found.tornAt().isPresent()
            ? Optional.of(file.moveTail(found.tornAt().get(), head.sequence() + 1))
            : Optional.<Path>empty();
    if (isDamaged) {
      isKnownBroken = true;
      addRecoveryRecord(
          "audit.damaged",
          AuditResult.FAILED,
          "the audit log does not match the last record in the state database; run %s"
              .formatted(RemedyAction.VERIFY_AUDIT_LOG.of().command()));
    }
    if (kept.isPresent()) {
      var reason = "an incomplete line of the audit log was moved to " + kept.get().getFileName();
      addRecoveryRecord("audit.repaired", AuditResult.DONE, reason);
    }
    if (adopted > 0) {
      var reason = "the last %d records were missing from the state database".formatted(adopted);
      addRecoveryRecord("audit.recovered", AuditResult.DONE, reason);
    }
    isUpToDate = true;
  }

  private void reindex(String line) throws IOException {
    notIndexed.add(line);
    if (notIndexed.size() >= REINDEX_BATCH_SIZE) {
      index();
    }
  }

  private void addRecoveryRecord(String verb, AuditResult result, String reason)
      throws IOException {
    add(AuditEntry.of("agent", "local", verb, result, reason));
  }

  private AuditEntry redacted(AuditEntry entry) {
    return new AuditEntry(
        clean(entry.actor()),
        clean(entry.source()),
        clean(entry.verb()),
        clean(entry.system()),
        entry.targets().stream().map(this::clean).toList(),
        clean(entry.decision()),
        entry.executed().stream()
            .map(command ->
                new ExecutedCommand(
                    command.argv().stream().map(this::clean).toList(),
                    command.exit(),
                    command.duration()))
            .toList(),
        entry.duration(),
        clean(entry.before()),
        clean(entry.after()),
        entry.backup().map(this::clean),
        entry.result(),
        clean(entry.reason()));
  }

  private SortedMap<String, String> clean(SortedMap<String, String> map) {
    var cleaned = new TreeMap<String, String>();
    map.forEach((key, value) -> cleaned.put(clean(key), clean(value)));
    return cleaned;
  }

  private String clean(String text) {
    var redacted = redaction.redact(text);
    return redacted.length() <= MAX_TEXT
        ? redacted
        : "%s… (%d characters)".formatted(redacted.substring(0, MAX_TEXT), redacted.length());
  }

  /// Truncates an entry that is too long for a line.
  private static AuditEntry shortened(AuditEntry entry, int lengthBytes) {
    return new AuditEntry(
        entry.actor(),
        entry.source(),
        entry.verb(),
        entry.system(),
        entry.targets().stream()
            .limit(200)
            .map(target -> target.substring(0, Math.min(100, target.length())))
            .toList(),
        entry.decision(),
        List.of(),
        entry.duration(),
        new TreeMap<>(),
        new TreeMap<>(),
        entry.backup(),
        entry.result(),
        "%s (shortened: it was %d bytes, with %d targets and %d commands)"
            .formatted(
                entry.reason(), lengthBytes, entry.targets().size(), entry.executed().size()));
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}
