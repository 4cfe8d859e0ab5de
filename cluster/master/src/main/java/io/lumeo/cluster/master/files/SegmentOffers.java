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

/// Hands segments to writers and to compactors, each to one at a time. That only saves waiting and
/// double work: safety rests on leases and on the state machine.
final class SegmentOffers {
  private final Term term;
  private final Mending mending;

  /// Until when each is somebody's, in nanoseconds.
  private final Map<Long, Long> toWriters = new HashMap<>();

  private final Map<Long, Long> toCompactors = new HashMap<>();

  SegmentOffers(Term term, Mending mending) {
    this.term = term;
    this.mending = mending;
  }

  /// One that an earlier writer has left, so that short-lived writers share segments too.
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

  /// From now on its lease shows that it is in use.
  void taken(long segment) {
    toWriters.remove(segment);
  }

  boolean isOffered(long segment) {
    toWriters.values().removeIf(this::hasPassed);
    return toWriters.containsKey(segment);
  }

  /// Gives 0 if there is none.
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
