package io.lumeo.cluster.master.files;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.lumeo.cluster.master.term.ClusterClock;
import io.lumeo.cluster.master.term.LeaderTermContext;
import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.ReplicaLocation;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongPredicate;

/// Assigns each segment to one writer or compactor at a time. This only avoids contention and
/// duplicate work: safety relies on leases and the state machine.
final class FileSegmentAllocator {
  private final LeaderTermContext term;
  private final ClusterClock clock;
  private final LongPredicate isExtentLost;

  /// The expiry time of each segment's assignment, in nanoseconds.
  private final Map<Long, Long> writerDeadlines = new HashMap<>();

  private final Map<Long, Long> compactorDeadlines = new HashMap<>();

  FileSegmentAllocator(LeaderTermContext term, ClusterClock clock, LongPredicate isExtentLost) {
    this.term = term;
    this.clock = clock;
    this.isExtentLost = isExtentLost;
  }

  /// Prefers a segment left by an earlier writer, so that short-lived writers share segments.
  CompletableFuture<Long> allocateForWrite(ClusterFileRequest.AllocateSegment request) {
    for (var candidate : term.state().files().unsealedSegments()) {
      var segment = candidate.segment();
      if (!candidate.busy()
          && !candidate.full()
          && !candidate.sparse()
          && segment.redundancy().equals(request.redundancy())
          && segment.slot().current().stream().noneMatch(ReplicaLocation::down)
          && (segment.slot().generation() == 0
              || segment.slot().current().size() >= segment.redundancy().counts().minReplicas())
          && !isExtentLost.test(segment.slot().pid())
          && !request.avoid().contains(segment.id())
          && !isReserved(segment.id())) {
        return completedFuture(reserve(segment.id()));
      }
    }
    var create = new ClusterFileChange.CreateSegment(request.redundancy());
    return term.propose(new ClusterMetadataCommand.ChangeFiles(0, create, clock.now().latest()))
        .thenApply(applied -> reserve(applied.commandIndex()));
  }

  /// Ends the reservation, because the lease now shows that the segment is in use.
  void onAttached(long segment) {
    writerDeadlines.remove(segment);
  }

  boolean isReserved(long segment) {
    writerDeadlines.values().removeIf(this::hasPassed);
    return writerDeadlines.containsKey(segment);
  }

  /// Returns a sparse segment to compact, or 0 if there is none.
  long claimForCompaction() {
    compactorDeadlines.values().removeIf(this::hasPassed);
    for (long segment : term.state().files().sparseSegments(false)) {
      if (!compactorDeadlines.containsKey(segment)) {
        renewCompactionClaim(segment);
        return segment;
      }
    }
    return 0;
  }

  void renewCompactionClaim(long segment) {
    compactorDeadlines.put(segment, deadlineAfterLeases(20));
  }

  private long reserve(long segment) {
    writerDeadlines.put(segment, deadlineAfterLeases(2));
    return segment;
  }

  private long deadlineAfterLeases(int count) {
    return term.nanos() + count * term.timings().lease().toNanos();
  }

  private boolean hasPassed(long nanos) {
    return term.nanos() - nanos >= 0;
  }
}
