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

/// Collects the garbage of files: purges what has expired, drops what dead writers left, seals
/// segments and deletes empty ones. It only proposes; the state machine decides again.
final class FileCollector {
  private static final Logger LOG = System.getLogger(FileCollector.class.getName());

  /// How long a draft outlives the last word of its writer.
  private static final int DRAFT_LEASES = 20;

  /// Looking for what has expired visits all old versions, so it is done once in so many scans.
  private static final int SCANS_PER_EXPIRY = 12;

  /// A segment that is to be coded does not wait longer than this to become full.
  private static final Duration IDLE = Duration.ofHours(1);

  private final Term term;
  private final SegmentOffers offers;

  /// When this leader last heard of each draft, or first saw it.
  private final Map<Long, Long> heardNanos = new HashMap<>();

  private CompletableFuture<Done> periodic = Futures.done();
  private boolean started;
  private long scans;

  FileCollector(Term term, SegmentOffers offers) {
    this.term = term;
    this.offers = offers;
  }

  /// Begins with the first request about files or properties.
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
    // Not composed: thousands of pages would complete one another on one stack.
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
        LOG.log(Level.INFO, "the writer of an upload has gone; its bytes are garbage now");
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
      // An empty one does not wait for its recovery, which never ends if its replicas are gone.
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

  /// A refusal means that somebody else was faster, and is of no consequence.
  private CompletableFuture<Done> propose(FileChange change) {
    return Futures.recover(
        term.commit(new Command.ChangeFiles(0, change, term.loop().now())),
        failure -> failure.code() == Code.NOT_LEADER ? failedFuture(failure) : Futures.done());
  }

  private FileState files() {
    return term.state().files();
  }
}
