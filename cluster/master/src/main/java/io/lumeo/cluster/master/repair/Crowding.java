package io.lumeo.cluster.master.repair;

import io.lumeo.cluster.master.leader.Term;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.metadata.Move;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.Optional;

/// Finds extents with two replicas in one zone or on one host, which repair can produce during an
/// outage. It scans in bounded batches, and is idle while the state is unchanged.
final class Crowding {
  private static final int STEP = 2048;

  /// Repair may undo a move, for example if the gateway cannot reach the new datanode. Each such
  /// cycle stalls the writer.
  private static final Duration PAUSE = Duration.ofMinutes(10);

  private final Term term;
  private final ClusterState state;

  /// The time of each extent's last move, oldest first.
  private final LinkedHashMap<Long, Long> spreadNanos = new LinkedHashMap<>();

  /// The violations from the last batch that have not been considered for a move yet.
  private final ArrayDeque<Long> candidates = new ArrayDeque<>();

  private long cursor;
  private long roundDecision = -1;
  private int foundInRound;
  private int extents;

  Crowding(Term term) {
    this.term = term;
    this.state = term.state();
  }

  /// Returns the number of violations in the last full pass, or in the current pass if that is
  /// higher.
  int extents() {
    return extents;
  }

  /// Scans the next extents, and returns a move if one of them can be fixed now.
  Optional<Move> nextMove() {
    while (!spreadNanos.isEmpty() && term.hasPassed(PAUSE, spreadNanos.firstEntry().getValue())) {
      spreadNanos.pollFirstEntry();
    }
    if (candidates.isEmpty()) {
      step();
    }
    while (!candidates.isEmpty()) {
      var move =
          state
              .spread(candidates.remove())
              .filter(found -> found.pids().stream().noneMatch(spreadNanos::containsKey));
      if (move.isPresent()) {
        return move;
      }
    }
    return Optional.empty();
  }

  /// Records a completed move.
  void made(Move move) {
    move.pids().forEach(pid -> spreadNanos.putLast(pid, term.nanos()));
  }

  private void step() {
    if (cursor == 0) {
      if (roundDecision == state.lastDecision() && extents == 0) {
        return;
      }
      roundDecision = state.lastDecision();
      foundInRound = 0;
    }
    var found = state.crowdedExtents(cursor, STEP);
    candidates.addAll(found.pids());
    foundInRound += found.pids().size();
    cursor = found.nextPid();
    extents = cursor == 0 ? foundInRound : Math.max(extents, foundInRound);
  }
}
