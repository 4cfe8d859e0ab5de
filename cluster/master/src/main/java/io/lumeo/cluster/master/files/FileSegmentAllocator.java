package io.lumeo.cluster.master.files;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.lumeo.cluster.master.term.ClusterClock;
import io.lumeo.cluster.master.term.LeaderTermContext;
import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.ReplicaLocation;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.status.ClusterProblemFactory;
import io.lumeo.common.text.HumanFormat;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/// Assigns each segment to one writer or compactor at a time. This only avoids contention and
/// duplicate work: safety relies on leases and the state machine.
final class FileSegmentAllocator {
  private final LeaderTermContext term;
  private final ClusterClock clock;
  private final LongPredicate isExtentLost;
  private final FileSpacePolicy space;

  /// The expiry time of each segment's assignment, in nanoseconds.
  private final Map<Long, Long> writerDeadlines = new HashMap<>();

  private final Map<Long, Long> compactorDeadlines = new HashMap<>();

  FileSegmentAllocator(LeaderTermContext term, ClusterClock clock, LongPredicate isExtentLost) {
    this.term = term;
    this.clock = clock;
    this.isExtentLost = isExtentLost;
    this.space = new FileSpacePolicy(term.state());
  }

  /// Prefers a segment left by an earlier writer, so that short-lived writers share segments.
  CompletableFuture<Long> allocateForWrite(ClusterFileRequest.AllocateSegment request) {
    if (!Boolean.TRUE.equals(request.forCompaction())
        && !space.fits(request.redundancy(), term.state().geometry().blockBytes(), false)) {
      return full();
    }
    for (var candidate : term.state().files().unsealedSegments()) {
      var segment = candidate.segment();
      if (!candidate.busy()
          && !candidate.full()
          && !candidate.sparse()
          && (Boolean.TRUE.equals(request.forCompaction()) || space.acceptsUploads(segment))
          && !isClaimed(segment.id())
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

  /// Returns whether the span's writer must close its segment.
  boolean onCommitted(ClusterFileChange change) {
    var written =
        switch (change) {
          case ClusterFileChange.AppendSpan c -> c.written();
          case ClusterFileChange.MoveSpan c -> c.written();
          case ClusterFileChange.Put c -> c.content().last();
          case ClusterFileChange.PutPart c -> c.content().last();
          default -> null;
        };
    var segment =
        written == null
            ? null
            : term.state().files().segment(written.span().segment()).orElse(null);
    if (written == null || segment == null) {
      return false;
    }
    space.onWritten(segment, written.span().lengthBytes());
    boolean freesSpace =
        change instanceof ClusterFileChange.MoveSpan move
            && !term.state().files().isLost(move.segment());
    return !freesSpace && !space.acceptsUploads(segment);
  }

  /// Returns a segment to compact, or 0 if there is none. A half-copied segment frees nothing, so
  /// all claimed ones must fit together.
  CompletableFuture<Long> claimForCompaction(@Nullable Long below) {
    compactorDeadlines.values().removeIf(this::hasPassed);
    var files = term.state().files();
    long claimedBytes = compactorDeadlines.keySet().stream().mapToLong(files::bytesToCopy).sum();
    var candidates =
        below == null
            ? files.sparseSegments(false).stream().filter(id -> !isClaimed(id)).toList()
            : space.isNearlyFull()
                ? files.segmentsWithGarbage(below).stream().filter(id -> !isClaimed(id)).toList()
                : List.<Long>of();
    for (long id : candidates) {
      if (space.fits(
          files.segment(id).orElseThrow().redundancy(),
          claimedBytes + files.bytesToCopy(id),
          files.shrinksWhenCompacted(id))) {
        renewCompactionClaim(id);
        return completedFuture(id);
      }
    }
    return candidates.isEmpty()
        ? completedFuture(0L)
        : ClusterException.failure(
            Code.NO_SPACE,
            "cannot compact segment %d: the datanodes have no space for its remaining %s; permanently delete more files or a volume, or add a disk"
                .formatted(
                    candidates.getFirst(),
                    HumanFormat.bytes(files.bytesToCopy(candidates.getFirst()))));
  }

  private boolean isClaimed(long segment) {
    var deadline = compactorDeadlines.get(segment);
    return deadline != null && !hasPassed(deadline);
  }

  private CompletableFuture<Long> full() {
    var problem = ClusterProblemFactory.uploadsRefused(term.state().files().totals());
    return CompletableFuture.failedFuture(
        new ClusterException(Code.NO_SPACE, problem.title(), null, problem.remedies()));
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
