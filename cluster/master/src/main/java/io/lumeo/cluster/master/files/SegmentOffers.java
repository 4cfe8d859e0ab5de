package io.lumeo.cluster.master.files;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.lumeo.cluster.master.leader.Term;
import io.lumeo.cluster.master.repair.Mending;
import io.lumeo.cluster.metadata.Command;
import io.lumeo.cluster.protocol.FileRequest;
import io.lumeo.cluster.protocol.Replica;
import io.lumeo.cluster.protocol.files.FileChange;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/// Assigns each segment to one writer or compactor at a time. This only avoids contention and
/// duplicate work: safety relies on leases and the state machine.
final class SegmentOffers {
  private final Term term;
  private final Mending mending;

  /// The expiry time of each segment's assignment, in nanoseconds.
  private final Map<Long, Long> toWriters = new HashMap<>();

  private final Map<Long, Long> toCompactors = new HashMap<>();

  SegmentOffers(Term term, Mending mending) {
    this.term = term;
    this.mending = mending;
  }

  /// Prefers a segment left by an earlier writer, so that short-lived writers share segments.
  CompletableFuture<Long> toWrite(FileRequest.TakeSegment request) {
    for (var candidate : term.state().files().unsealed()) {
      var segment = candidate.segment();
      if (!candidate.busy()
          && !candidate.full()
          && !candidate.sparse()
          && segment.redundancy().equals(request.redundancy())
          && segment.slot().current().stream().noneMatch(Replica::down)
          && !mending.isLost(segment.slot().pid())
          && !request.avoid().contains(segment.id())
          && !isOffered(segment.id())) {
        return completedFuture(offer(segment.id()));
      }
    }
    var create = new FileChange.CreateSegment(request.redundancy());
    return term.propose(new Command.ChangeFiles(0, create, term.loop().now()))
        .thenApply(applied -> offer(applied.decision()));
  }

  /// Ends the reservation, because the lease now shows that the segment is in use.
  void taken(long segment) {
    toWriters.remove(segment);
  }

  boolean isOffered(long segment) {
    toWriters.values().removeIf(this::hasPassed);
    return toWriters.containsKey(segment);
  }

  /// Returns a sparse segment to compact, or 0 if there is none.
  long toCompact() {
    toCompactors.values().removeIf(this::hasPassed);
    for (long segment : term.state().files().sparse(false)) {
      if (!toCompactors.containsKey(segment)) {
        stillCompacted(segment);
        return segment;
      }
    }
    return 0;
  }

  void stillCompacted(long segment) {
    toCompactors.put(segment, afterLeases(20));
  }

  private long offer(long segment) {
    toWriters.put(segment, afterLeases(2));
    return segment;
  }

  private long afterLeases(int count) {
    return term.nanos() + count * term.timings().lease().toNanos();
  }

  private boolean hasPassed(long nanos) {
    return term.nanos() - nanos >= 0;
  }
}
