package io.lumeo.audit;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/// Reads the audit log as one record for each operation. It omits an intent that has an outcome,
/// and the successful steps of other operations. The log itself is unchanged.
public final class AuditSummary {

  /// The verb for the tags in which Lumeo keeps the state of its backups, copies and snapshots.
  public static final String BOOKKEEPING = "volume.mark";

  /// `copy.complete` is not among them: it may be the only trace of a copy in its target's log.
  private static final Set<String> STEPS =
      Set.of(
          BOOKKEEPING,
          "volume.freeze",
          "volume.thaw",
          "volume.reconnect",
          "volume.resume",
          "copy.begin",
          "copy.seal");

  private static final int BATCH_SIZE = 500;

  private AuditSummary() {}

  /// A search of all records.
  @FunctionalInterface
  public interface RecordSource {
    /// Returns the matching records, newest first.
    List<AuditRecord> search(AuditQuery query) throws IOException;
  }

  /// Returns the matching operations, newest first. A query for verbs gets all their records, and
  /// one for a result or text gets no intents.
  public static List<AuditRecord> search(RecordSource source, AuditQuery query) throws IOException {
    if (!query.verbs().isEmpty()) {
      return source.search(query);
    }
    boolean showsIntents = query.result().isEmpty() && query.text().isEmpty();
    var found = new ArrayList<AuditRecord>();
    var ended = new HashSet<AuditIntentTracker.Key>();
    var next = query.withLimit(BATCH_SIZE);
    while (found.size() < query.limit()) {
      var batch = source.search(next);
      for (var item : batch) {
        var entry = item.entry();
        var key = AuditIntentTracker.Key.of(entry);
        if (isOutcome(entry)) {
          ended.add(key);
        }
        if (found.size() < query.limit()
            && (entry.isIntent()
                ? showsIntents && !ended.remove(key) && !hasOutcome(source, item)
                : !isStep(entry))) {
          found.add(item);
        }
      }
      if (batch.size() < BATCH_SIZE) {
        break;
      }
      next = next.olderThan(batch.getLast().sequence());
    }
    return found;
  }

  private static boolean isStep(AuditEntry entry) {
    return entry.result() == AuditResult.DONE && STEPS.contains(entry.verb());
  }

  private static boolean isOutcome(AuditEntry entry) {
    return !entry.isIntent() && entry.result() != AuditResult.DRY_RUN;
  }

  /// The outcome may be on an earlier page, or have other targets. That of a retry does not count.
  private static boolean hasOutcome(RecordSource source, AuditRecord intent) throws IOException {
    var entry = intent.entry();
    var decision = Optional.of(entry.decision()).filter(text -> !text.isEmpty());
    var query =
        new AuditQuery(
            Optional.of(intent.time()),
            Optional.empty(),
            Optional.empty(),
            List.of(entry.change(), entry.verb()),
            entry.targets().stream().findFirst().filter(_ -> decision.isEmpty()),
            Optional.empty(),
            OptionalLong.empty(),
            decision,
            BATCH_SIZE);
    var later = new ArrayList<AuditRecord>();
    for (var batch = source.search(query);
        !batch.isEmpty();
        batch = source.search(query.olderThan(batch.getLast().sequence()))) {
      batch.stream().filter(other -> other.sequence() > intent.sequence()).forEach(later::add);
    }
    int open = 1;
    for (var other : later.reversed()) {
      if (other.entry().isIntent()) {
        open++;
      } else if (isOutcome(other.entry()) && --open == 0) {
        return true;
      }
    }
    return false;
  }
}
