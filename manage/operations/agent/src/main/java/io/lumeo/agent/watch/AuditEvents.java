package io.lumeo.agent.watch;

import io.lumeo.audit.AuditEntry;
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
    return switch (verb) {
      case "grow.delegate" -> Optional.empty(); // it only says who is to extend
      case "volume.trim" -> Optional.of(Event.Kind.TRIM);
      case "volume.rollback" -> Optional.of(Event.Kind.RESTORE);
      case "trash.purge", "snapshot.purge", "volume.purge" ->
          Optional.of(Event.Kind.SNAPSHOT_DELETION);
      case "volume.extend", "snapshot.extend", "pool.extend" -> Optional.of(Event.Kind.EXTENSION);
      default -> verb.startsWith("grow.") ? Optional.of(Event.Kind.EXTENSION) : Optional.empty();
    };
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
      } else if (entry.reason().startsWith(inventory.system() + ": ")) {
        inventory.pools().stream().filter(Pool::isThin).forEach(pool -> uuids.add(pool.uuid()));
      }
    }
    return uuids;
  }
}
