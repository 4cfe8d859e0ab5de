package io.lumeo.agent.forecast;

import io.lumeo.audit.AuditEntry;
import io.lumeo.audit.AuditQuery;
import io.lumeo.audit.AuditRecord;
import io.lumeo.audit.AuditResult;
import io.lumeo.forecasts.Event;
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
final class AuditEvents {
  /// By verbs, as [AuditQuery] matches them.
  private static final Map<String, Event.Kind> KINDS =
      Map.of(
          "volume.trim", Event.Kind.TRIM,
          "volume.rollback", Event.Kind.RESTORE,
          "trash.purge", Event.Kind.SNAPSHOT_DELETION,
          "snapshot.purge", Event.Kind.SNAPSHOT_DELETION,
          "volume.purge", Event.Kind.SNAPSHOT_DELETION,
          "volume.extend", Event.Kind.EXTENSION,
          "snapshot.extend", Event.Kind.EXTENSION,
          "pool.extend", Event.Kind.EXTENSION,
          "grow.", Event.Kind.EXTENSION);

  /// The verbs of the records that can be events.
  static final List<String> VERBS = List.copyOf(KINDS.keySet());

  private AuditEvents() {}

  /// The events of a host's pools and volumes, by uuid.
  static Map<String, List<Event>> of(List<AuditRecord> records, Inventory inventory) {
    var events = new HashMap<String, List<Event>>();
    for (var record : records) {
      var entry = record.entry();
      var kind = kind(entry.verb());
      if (kind.isEmpty() || !happened(entry.result())) {
        continue;
      }
      var event = new Event(record.time(), kind.get());
      for (var uuid : concerned(entry, kind.get(), inventory)) {
        events.computeIfAbsent(uuid, any -> new ArrayList<>()).add(event);
      }
    }
    return events;
  }

  private static boolean happened(AuditResult result) {
    return result == AuditResult.DONE || result == AuditResult.PARTIAL;
  }

  /// The event kind of an audit verb; intent lines have none.
  private static Optional<Event.Kind> kind(String verb) {
    return verb.equals("grow.delegate") // it only says who is to extend
        ? Optional.empty()
        : KINDS.entrySet().stream()
            .filter(kind -> AuditQuery.isVerb(verb, kind.getKey()))
            .map(Map.Entry::getValue)
            .findAny();
  }

  /// The objects whose usage changed: the target and its pools. Extensions are a group's normal
  /// growth, not events. A deleted target counts for every pool of its host; a series without the
  /// step is not adjusted.
  private static Set<String> concerned(AuditEntry entry, Event.Kind kind, Inventory inventory) {
    var uuids = new HashSet<>(entry.targets());
    if (kind == Event.Kind.EXTENSION) {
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
