package io.lumeo.nbd.server;

import io.lumeo.nbd.NbdExportStatistics;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.TreeMap;

/// The counters of a server's exports. Of those without clients it keeps only the most recently
/// used, so it does not grow as volumes are created and deleted. Thread-safe.
final class NbdExportCounterTable {
  static final int MAX_IDLE_EXPORTS = 1000;

  // Guarded by this.
  private final Map<String, NbdExportCounters> counters = new HashMap<>();
  private final SequencedSet<String> idle = new LinkedHashSet<>();

  /// Counts a new connection, and returns the counters of its export.
  synchronized NbdExportCounters open(String volumeId) {
    idle.remove(volumeId);
    var export = counters.computeIfAbsent(volumeId, _ -> new NbdExportCounters());
    export.recordOpen();
    return export;
  }

  /// Counts the end of a connection.
  synchronized void close(String volumeId) {
    var export = Objects.requireNonNull(counters.get(volumeId));
    export.recordClose();
    if (!export.hasConnections()) {
      idle.add(volumeId);
    }
    if (idle.size() > MAX_IDLE_EXPORTS) {
      counters.remove(idle.removeFirst());
    }
  }

  Map<String, NbdExportStatistics> statistics() {
    var statistics = new TreeMap<String, NbdExportStatistics>();
    copy().forEach((volumeId, export) -> statistics.put(volumeId, export.statistics()));
    return statistics;
  }

  synchronized Optional<NbdExportCounters> find(String volumeId) {
    return Optional.ofNullable(counters.get(volumeId));
  }

  private synchronized Map<String, NbdExportCounters> copy() {
    return new HashMap<>(counters);
  }
}
