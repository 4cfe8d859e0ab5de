package io.lumeo.cluster.master.files;

import static java.util.concurrent.CompletableFuture.failedFuture;

import io.lumeo.cluster.master.leader.Futures;
import io.lumeo.cluster.master.leader.Term;
import io.lumeo.cluster.metadata.Command;
import io.lumeo.cluster.metadata.FileState;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.files.FileChange;
import io.lumeo.cluster.protocol.files.Segment;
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
final class FileCollector {
  private static final Logger LOG = System.getLogger(FileCollector.class.getName());

  /// How long a pending upload survives without renewal, in lease periods.
  private static final int DRAFT_LEASES = 20;

  /// Expiry visits all old versions, so it runs only once per this many scans.
  private static final int SCANS_PER_EXPIRY = 12;

  /// A segment that awaits erasure coding is sealed after this idle time, even if it is not full.
  private static final Duration IDLE = Duration.ofHours(1);

  private final Term term;
  private final SegmentOffers offers;

  /// The time at which each pending upload was last renewed or first seen by this leader.
  private final Map<Long, Long> heardNanos = new HashMap<>();

  private CompletableFuture<Done> periodic = Futures.done();
  private boolean started;
  private long scans;

  FileCollector(Term term, SegmentOffers offers) {
    this.term = term;
    this.offers = offers;
  }

  /// Starts the collector. Called on the first file or property request.
  void start() {
    if (!started) {
      started = true;
      term.every(term.timings().scan(), this::tick);
    }
  }

  CompletableFuture<Done> keep(List<Long> drafts) {
    drafts.forEach(draft -> heardNanos.replace(draft, term.nanos()));
    return term.confirm();
  }

  CompletableFuture<Done> now() {
    return expire("").thenCompose(_ -> abortIdleUploads()).thenCompose(_ -> sweep());
  }

  CompletableFuture<Done> sealForCoding() {
    return proposeAll(
        files().unsealed().stream()
            .filter(it -> !it.busy() && it.segment().redundancy().coding() != null)
            .map(it -> new FileChange.SealSegment(it.segment().id()))
            .toList());
  }

  private void tick() {
    if (periodic.isDone()) {
      periodic = scans++ % SCANS_PER_EXPIRY == 0 ? now() : sweep();
      term.background(periodic);
    }
  }

  private CompletableFuture<Done> expire(String after) {
    var page = files().expiry(after, term.loop().now()).orElse(null);
    if (page == null) {
      return Futures.done();
    }
    var step = page.due() ? propose(new FileChange.Expire(after)) : term.sleep(Duration.ZERO);
    var rest = new CompletableFuture<Done>();
    // Completes in a new task, because chaining thousands of pages could overflow the stack.
    term.when(
        step.thenCompose(_ -> expire(page.last())),
        done -> term.after(Duration.ZERO, () -> rest.complete(done)),
        failure -> term.after(Duration.ZERO, () -> rest.completeExceptionally(failure)));
    return rest;
  }

  private CompletableFuture<Done> abortIdleUploads() {
    var uploads = files().idleUploads(term.loop().now());
    return proposeAll(uploads.stream().map(id -> new FileChange.AbortUpload(id, true)).toList());
  }

  private CompletableFuture<Done> sweep() {
    return proposeAll(deadDrafts()).thenCompose(_ -> proposeAll(segmentChanges()));
  }

  private List<FileChange> deadDrafts() {
    var drafts = files().drafts();
    heardNanos.keySet().retainAll(drafts);
    var patience = term.timings().lease().multipliedBy(DRAFT_LEASES);
    var changes = new ArrayList<FileChange>();
    for (long draft : drafts) {
      if (term.hasPassed(patience, heardNanos.computeIfAbsent(draft, _ -> term.nanos()))) {
        LOG.log(Level.INFO, "discarding an upload whose client stopped responding");
        changes.add(new FileChange.Discard(draft));
      }
    }
    return changes;
  }

  private List<FileChange> segmentChanges() {
    var changes = new ArrayList<FileChange>();
    files().sparse(true).forEach(id -> changes.add(new FileChange.DropSegment(id)));
    for (var unsealed : files().unsealed()) {
      long id = unsealed.segment().id();
      if (term.state().lease(Segment.volume(id)).isPresent() || offers.isOffered(id)) {
        continue;
      }
      // Drop an empty segment without waiting for recovery, which never ends if its replicas are
      // lost.
      if (unsealed.empty()) {
        changes.add(new FileChange.DropSegment(id));
      } else if (!unsealed.busy()
          && (unsealed.full() || unsealed.sparse() || waitsToBeCoded(unsealed))) {
        changes.add(new FileChange.SealSegment(id));
      }
    }
    return changes;
  }

  private boolean waitsToBeCoded(FileState.Unsealed unsealed) {
    return unsealed.segment().redundancy().coding() != null
        && unsealed.writtenAt().plus(IDLE).isBefore(term.loop().now());
  }

  private CompletableFuture<Done> proposeAll(List<? extends FileChange> changes) {
    return Futures.all(changes.stream().map(this::propose).toList());
  }

  /// Ignores rejections, which only mean that a concurrent change won.
  private CompletableFuture<Done> propose(FileChange change) {
    return Futures.recover(
        term.commit(new Command.ChangeFiles(0, change, term.loop().now())),
        failure -> failure.code() == Code.NOT_LEADER ? failedFuture(failure) : Futures.done());
  }

  private FileState files() {
    return term.state().files();
  }
}
