package io.lumeo.cluster.master.lease;

import io.lumeo.cluster.master.term.TermContext;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.metadata.ExtentMetadata;
import io.lumeo.cluster.protocol.ReplicaCounts;
import io.lumeo.cluster.protocol.files.FileSegment;
import io.lumeo.cluster.protocol.status.ClusterProblemFactory;
import io.lumeo.problem.Problem;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;

/// Tracks the writes that wait because an extent has fewer replicas than its volume's minimum.
/// Gateways keep retrying, so a new leader soon knows them too.
public final class BlockedWriteTracker {
  private static final int MAX_PROBLEMS = 20;

  private record SlotKey(String volume, int slot) {}

  /// @param disputed whether the missing replicas respond to the leader, but not to the gateway
  private record Wait(
      int available, int minimum, long firstNanos, long lastNanos, boolean disputed) {}

  private final TermContext term;
  private final ClusterState state;
  private final Map<SlotKey, Wait> waits = new LinkedHashMap<>();

  BlockedWriteTracker(TermContext term) {
    this.term = term;
    this.state = term.state();
    term.schedulePeriodic(term.timings().heartbeat(), this::expire);
  }

  /// Returns the extents for whose repair a writer waits.
  public List<ExtentMetadata> extents() {
    return waits.keySet().stream()
        .flatMap(key -> state.slot(key.volume(), key.slot()).stream())
        .flatMap(slot -> state.extent(slot.pid()).stream())
        .distinct()
        .toList();
  }

  /// Returns a problem for each volume and directory rule whose writes have waited for a heartbeat
  /// or longer.
  public List<Problem> problems() {
    expire();
    var worst = new TreeMap<String, Wait>();
    waits.forEach((key, wait) -> {
      if (wait.lastNanos() - wait.firstNanos() >= term.timings().heartbeat().toNanos()) {
        worst.merge(
            key.volume(), wait, (one, other) -> one.available() <= other.available() ? one : other);
      }
    });
    return worst.entrySet().stream()
        .flatMap(it -> problems(it.getKey(), it.getValue()))
        .distinct()
        .limit(MAX_PROBLEMS)
        .toList();
  }

  /// Records a refused open, if a lower minimum would have allowed it.
  void onRefused(String volume, int slot, int available, boolean disputed) {
    var key = new SlotKey(volume, slot);
    int minimum = state.minReplicas(volume);
    var earlier = waits.get(key);
    if (available > 0 && available < minimum) {
      waits.put(
          key,
          new Wait(
              available,
              minimum,
              earlier == null ? term.nanos() : earlier.firstNanos(),
              term.nanos(),
              disputed));
    }
  }

  void onRecoveryPostponed(ExtentMetadata extent, int available) {
    var label = Objects.requireNonNull(state.label(extent.pid()));
    onRefused(Objects.requireNonNull(extent.writer()), label.slot(), available, false);
  }

  /// Ends a wait. A disputed one must expire, because its extent is opened again and again without
  /// progress.
  void onOpened(String volume, int slot) {
    waits.computeIfPresent(new SlotKey(volume, slot), (_, it) -> it.disputed() ? it : null);
  }

  /// Segments do not belong to a directory, so a segment's wait applies to all rules with its
  /// counts.
  private Stream<Problem> problems(String uuid, Wait wait) {
    var volume = state.volume(uuid).orElseThrow();
    if (!FileSegment.isSegment(uuid)) {
      return Stream.of(
          ClusterProblemFactory.belowMinReplicas(volume.name(), wait.available(), wait.minimum()));
    }
    var counts = new ReplicaCounts(volume.options().replicas(), wait.minimum());
    return state.files().rules().stream()
        .filter(rule -> rule.redundancy().counts().equals(counts))
        .map(
            rule -> ClusterProblemFactory.belowMinReplicas(rule, wait.available(), wait.minimum()));
  }

  private void expire() {
    waits.entrySet().removeIf(it -> hasEnded(it.getKey().volume(), it.getValue()));
  }

  private boolean hasEnded(String volume, Wait wait) {
    return state.lease(volume).isEmpty()
        || state.minReplicas(volume) != wait.minimum()
        || term.hasElapsed(term.timings().down().multipliedBy(3), wait.lastNanos());
  }
}
