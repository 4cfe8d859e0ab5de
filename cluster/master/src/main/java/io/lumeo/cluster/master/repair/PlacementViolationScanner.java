package io.lumeo.cluster.master.repair;

import io.lumeo.cluster.master.term.TermContext;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.metadata.ReplicaMove;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.Optional;

/// Finds extents with two replicas in one zone or on one host, which repair can produce during an
/// outage. It scans in bounded batches, and is idle while the state is unchanged.
final class PlacementViolationScanner {
  private static final int BATCH_SIZE = 2048;

  /// Repair may undo a move, for example if the gateway cannot reach the new datanode. Each such
  /// cycle stalls the writer.
  private static final Duration MOVE_COOLDOWN = Duration.ofMinutes(10);

  private final TermContext term;
  private final ClusterState state;

  /// The time of each extent's last move, oldest first.
  private final LinkedHashMap<Long, Long> spreadNanos = new LinkedHashMap<>();

  /// The violations from the last batch that have not been considered for a move yet.
  private final ArrayDeque<Long> candidates = new ArrayDeque<>();

  private long cursor;
  private long passCommandIndex = -1;
  private int foundInPass;
  private int violationCount;

  PlacementViolationScanner(TermContext term) {
    this.term = term;
    this.state = term.state();
  }

  /// Returns the number of violations in the last full pass, or in the current pass if that is
  /// higher.
  int violationCount() {
    return violationCount;
  }

  /// Scans the next extents, and returns a move if one of them can be fixed now.
  Optional<ReplicaMove> nextMove() {
    while (!spreadNanos.isEmpty()
        && term.hasElapsed(MOVE_COOLDOWN, spreadNanos.firstEntry().getValue())) {
      spreadNanos.pollFirstEntry();
    }
    if (candidates.isEmpty()) {
      scanBatch();
    }
    while (!candidates.isEmpty()) {
      var move =
          state
              .findSpreadMove(candidates.remove())
              .filter(found -> found.pids().stream().noneMatch(spreadNanos::containsKey));
      if (move.isPresent()) {
        return move;
      }
    }
    return Optional.empty();
  }

  /// Records a completed move.
  void onMoved(ReplicaMove move) {
    move.pids().forEach(pid -> spreadNanos.putLast(pid, term.nanos()));
  }

  private void scanBatch() {
    if (cursor == 0) {
      if (passCommandIndex == state.lastCommandIndex() && violationCount == 0) {
        return;
      }
      passCommandIndex = state.lastCommandIndex();
      foundInPass = 0;
    }
    var found = state.findPlacementViolations(cursor, BATCH_SIZE);
    candidates.addAll(found.pids());
    foundInPass += found.pids().size();
    cursor = found.nextPid();
    violationCount = cursor == 0 ? foundInPass : Math.max(violationCount, foundInPass);
  }
}
