package io.lumeo.cluster.master.repair;

import io.lumeo.cluster.master.leader.Term;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.metadata.Move;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.Optional;

/// Finds the extents that have two replicas in one zone or on one host, as repair leaves them while
/// another is away. It goes round in steps of bounded size, and rests while nothing is decided.
final class Crowding {
  private static final int STEP = 2048;

  /// Repair may have taken a replica from where it was spread to, as from a datanode that its
  /// gateway cannot reach. Each round of that stalls the writer.
  private static final Duration PAUSE = Duration.ofMinutes(10);

  private final Term term;
  private final ClusterState state;

  /// When each was last spread, the latest last.
  private final LinkedHashMap<Long, Long> spreadNanos = new LinkedHashMap<>();

  /// What the last step has found, and no move has been asked for.
  private final ArrayDeque<Long> candidates = new ArrayDeque<>();

  private long cursor;
  private long roundDecision = -1;
  private int foundInRound;
  private int extents;

  Crowding(Term term) {
    this.term = term;
    this.state = term.state();
  }

  /// How many the last whole round has found, or the present one if that are more.
  int extents() {
    return extents;
  }

  /// Looks at the next extents, and gives a move if one of them can be spread now.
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

  /// Takes note that a move has been made.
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
