package io.lumeo.cluster.master.files;

import static java.util.concurrent.CompletableFuture.failedFuture;

import io.lumeo.cluster.master.leader.ClusterFutures;
import io.lumeo.cluster.master.leader.LeaderTermContext;
import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.metadata.FileMetadataView;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.FileSegment;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/// The garbage collector for files. It purges expired versions, discards abandoned uploads, seals
/// segments and deletes empty ones. It only proposes changes; the state machine validates them
/// again.
final class FileGarbageCollector {
  private static final Logger LOG = System.getLogger(FileGarbageCollector.class.getName());

  /// How long a pending upload survives without renewal, in lease periods.
  private static final int UPLOAD_TIMEOUT_LEASES = 20;

  /// Expiry visits all old versions, so it runs only once per this many scans.
  private static final int SCANS_PER_EXPIRY = 12;

  /// A segment that awaits erasure coding is sealed after this idle time, even if it is not full.
  private static final Duration IDLE_SEAL_TIMEOUT = Duration.ofHours(1);

  private final LeaderTermContext term;
  private final FileSegmentAllocator allocator;

  /// The time at which each pending upload was last renewed or first seen by this leader.
  private final Map<Long, Long> renewedNanos = new HashMap<>();

  private CompletableFuture<Ack> periodic = ClusterFutures.done();
  private boolean started;
  private long scans;

  FileGarbageCollector(LeaderTermContext term, FileSegmentAllocator allocator) {
    this.term = term;
    this.allocator = allocator;
  }

  /// Starts the collector. Called on the first file or property request.
  void start() {
    if (!started) {
      started = true;
      term.schedulePeriodic(term.timings().scan(), this::tick);
    }
  }

  CompletableFuture<Ack> renewUploads(List<Long> pendingUploads) {
    pendingUploads.forEach(uploadId -> renewedNanos.replace(uploadId, term.nanos()));
    return term.confirmLeadership();
  }

  CompletableFuture<Ack> collectNow() {
    return expire("").thenCompose(_ -> abortIdleUploads()).thenCompose(_ -> sweep());
  }

  CompletableFuture<Ack> sealForEncoding() {
    return proposeAll(
        files().unsealedSegments().stream()
            .filter(it -> !it.busy() && it.segment().redundancy().erasureCoding() != null)
            .map(it -> new ClusterFileChange.SealSegment(it.segment().id()))
            .toList());
  }

  private void tick() {
    if (periodic.isDone()) {
      periodic = scans++ % SCANS_PER_EXPIRY == 0 ? collectNow() : sweep();
      term.runInBackground(periodic);
    }
  }

  private CompletableFuture<Ack> expire(String after) {
    var time = term.clock().now();
    var page = time.isTrusted() ? files().expiry(after, time.wall()).orElse(null) : null;
    if (page == null) {
      return ClusterFutures.done();
    }
    var step = page.changes().isEmpty() ? term.sleep(Duration.ZERO) : proposeAll(page.changes());
    var rest = new CompletableFuture<Ack>();
    // Completes in a new task, because chaining thousands of pages could overflow the stack.
    term.onComplete(
        step.thenCompose(_ -> expire(page.last())),
        done -> term.schedule(Duration.ZERO, () -> rest.complete(done)),
        failure -> term.schedule(Duration.ZERO, () -> rest.completeExceptionally(failure)));
    return rest;
  }

  private CompletableFuture<Ack> abortIdleUploads() {
    var time = term.clock().now();
    var uploads = time.isTrusted() ? files().idleUploads(time.wall()) : List.<Long>of();
    return proposeAll(
        uploads.stream().map(id -> new ClusterFileChange.AbortUpload(id, true)).toList());
  }

  private CompletableFuture<Ack> sweep() {
    return proposeAll(expiredUploadChanges()).thenCompose(_ -> proposeAll(segmentChanges()));
  }

  private List<ClusterFileChange> expiredUploadChanges() {
    var pendingUploads = files().pendingUploads();
    renewedNanos.keySet().retainAll(pendingUploads);
    var timeout = term.timings().lease().multipliedBy(UPLOAD_TIMEOUT_LEASES);
    var changes = new ArrayList<ClusterFileChange>();
    for (long uploadId : pendingUploads) {
      if (term.hasElapsed(timeout, renewedNanos.computeIfAbsent(uploadId, _ -> term.nanos()))) {
        LOG.log(Level.INFO, "discarding an upload whose client stopped responding");
        changes.add(new ClusterFileChange.DiscardPendingUpload(uploadId));
      }
    }
    return changes;
  }

  private List<ClusterFileChange> segmentChanges() {
    var changes = new ArrayList<ClusterFileChange>();
    files().sparseSegments(true).forEach(id -> changes.add(new ClusterFileChange.DropSegment(id)));
    for (var unsealed : files().unsealedSegments()) {
      long id = unsealed.segment().id();
      if (term.state().lease(FileSegment.volume(id)).isPresent() || allocator.isReserved(id)) {
        continue;
      }
      // Drop an empty segment without waiting for recovery, which never ends if its replicas are
      // lost.
      if (unsealed.empty()) {
        changes.add(new ClusterFileChange.DropSegment(id));
      } else if (!unsealed.busy()
          && (unsealed.full() || unsealed.sparse() || isIdleAwaitingEncoding(unsealed))) {
        changes.add(new ClusterFileChange.SealSegment(id));
      }
    }
    return changes;
  }

  /// A date far in the future came from a wrong clock, and must not postpone the encoding.
  private boolean isIdleAwaitingEncoding(FileMetadataView.UnsealedSegment unsealed) {
    return unsealed.segment().redundancy().erasureCoding() != null
        && Duration.between(unsealed.writtenAt(), term.clock().now().latest())
                .abs()
                .compareTo(IDLE_SEAL_TIMEOUT)
            > 0;
  }

  private CompletableFuture<Ack> proposeAll(List<? extends ClusterFileChange> changes) {
    return ClusterFutures.all(changes.stream().map(this::propose).toList());
  }

  /// Ignores rejections, which only mean that a concurrent change won.
  private CompletableFuture<Ack> propose(ClusterFileChange change) {
    return ClusterFutures.recover(
        term.commit(new ClusterMetadataCommand.ChangeFiles(0, change, term.clock().timeOf(change))),
        failure ->
            failure.code() == Code.NOT_LEADER ? failedFuture(failure) : ClusterFutures.done());
  }

  private FileMetadataView files() {
    return term.state().files();
  }
}
