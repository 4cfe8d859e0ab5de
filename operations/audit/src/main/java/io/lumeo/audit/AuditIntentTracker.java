package io.lumeo.audit;

import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Pairs intents with their outcomes while the audit log is read in order. Not thread-safe.
final class AuditIntentTracker {
  private final Map<Key, Deque<AuditRecord>> open = new HashMap<>();

  /// The key that links an intent to its outcome: the verb and the decision, or else the targets.
  record Key(String verb, List<String> subject) {
    static Key of(AuditEntry entry) {
      return new Key(
          entry.change(), entry.decision().isEmpty() ? entry.targets() : List.of(entry.decision()));
    }
  }

  /// An outcome belongs to the latest intent that fits: a retry does not end the attempt before it.
  void accept(AuditRecord next) {
    var key = Key.of(next.entry());
    if (next.entry().isIntent()) {
      open.computeIfAbsent(key, _ -> new ArrayDeque<>()).push(next);
      return;
    }
    var intents = open.get(key);
    if (intents != null && next.entry().result() != AuditResult.DRY_RUN) {
      intents.pop();
      if (intents.isEmpty()) {
        open.remove(key);
      }
    }
  }

  /// The intents without an outcome so far, oldest first.
  List<AuditRecord> list() {
    return open.values().stream()
        .flatMap(Deque::stream)
        .sorted(Comparator.comparingLong(AuditRecord::sequence))
        .toList();
  }
}
