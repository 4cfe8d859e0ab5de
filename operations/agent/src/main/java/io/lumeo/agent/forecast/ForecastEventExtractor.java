package io.lumeo.agent.forecast;

import io.lumeo.audit.AuditEntry;
import io.lumeo.audit.AuditQuery;
import io.lumeo.audit.AuditRecord;
import io.lumeo.audit.AuditResult;
import io.lumeo.forecasts.UsageJumpEvent;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// Derives forecast events (one-time steps in usage) from the audit log. Pure.
final class ForecastEventExtractor {
  /// By verbs, as [AuditQuery] matches them.
  private static final Map<String, UsageJumpEvent.Kind> KINDS =
      Map.of(
          "volume.trim", UsageJumpEvent.Kind.TRIM,
          "volume.rollback", UsageJumpEvent.Kind.RESTORE,
          "trash.purge", UsageJumpEvent.Kind.SNAPSHOT_DELETION,
          "snapshot.purge", UsageJumpEvent.Kind.SNAPSHOT_DELETION,
          "volume.purge", UsageJumpEvent.Kind.SNAPSHOT_DELETION,
          "volume.extend", UsageJumpEvent.Kind.EXTENSION,
          "snapshot.extend", UsageJumpEvent.Kind.EXTENSION,
          "pool.extend", UsageJumpEvent.Kind.EXTENSION,
          "grow.", UsageJumpEvent.Kind.EXTENSION);

  /// The verbs of the records that can be events.
  static final List<String> VERBS = List.copyOf(KINDS.keySet());

  private ForecastEventExtractor() {}

  /// The events of a host's pools and volumes, by uuid.
  static Map<String, List<UsageJumpEvent>> of(List<AuditRecord> records, Inventory inventory) {
    var events = new HashMap<String, List<UsageJumpEvent>>();
    for (var record : records) {
      var entry = record.entry();
      var kind = kind(entry.verb());
      if (kind.isEmpty() || !happened(entry.result())) {
        continue;
      }
      var event = new UsageJumpEvent(record.time(), kind.get());
      for (var uuid : affected(entry, kind.get(), inventory)) {
        events.computeIfAbsent(uuid, any -> new ArrayList<>()).add(event);
      }
    }
    return events;
  }

  private static boolean happened(AuditResult result) {
    return result == AuditResult.DONE || result == AuditResult.PARTIAL;
  }

  /// The event kind of an audit verb; intent lines have none.
  private static Optional<UsageJumpEvent.Kind> kind(String verb) {
    return verb.equals("grow.delegate") // it only says who is to extend
        ? Optional.empty()
        : KINDS.entrySet().stream()
            .filter(kind -> AuditQuery.matchesVerb(verb, kind.getKey()))
            .map(Map.Entry::getValue)
            .findAny();
  }

  /// The objects whose usage changed: the target and its pools. Extensions are a group's normal
  /// growth, not events. A deleted target counts for every pool of its host; a series without the
  /// step is not adjusted.
  private static Set<String> affected(
      AuditEntry entry, UsageJumpEvent.Kind kind, Inventory inventory) {
    var uuids = new HashSet<>(entry.targets());
    if (kind == UsageJumpEvent.Kind.EXTENSION) {
      return uuids;
    }
    for (var target : entry.targets()) {
      var volume = inventory.volume(target);
      if (volume.isPresent()) {
        uuids.add(volume.get().pool());
      } else if (entry.system().equals(inventory.system())) {
        inventory.pools().stream().filter(Pool::isThin).forEach(pool -> uuids.add(pool.uuid()));
      }
    }
    return uuids;
  }
}
