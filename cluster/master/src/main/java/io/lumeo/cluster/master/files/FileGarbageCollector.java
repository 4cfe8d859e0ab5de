package io.lumeo.cluster.master.files;

import static java.util.concurrent.CompletableFuture.failedFuture;

import io.lumeo.cluster.master.term.ClusterClock;
import io.lumeo.cluster.master.term.LeaderTermContext;
import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.metadata.FileMetadataView;
import io.lumeo.cluster.metadata.FileNamespace;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.FileSegment;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/// The garbage collector for files. It purges expired versions, discards abandoned uploads, seals
/// segments and deletes empty ones. It only proposes changes; the state machine validates them
/// again.
final class FileGarbageCollector {
  private static final Logger LOG = System.getLogger(FileGarbageCollector.class.getName());

  /// How long a pending upload or a download survives without renewal, in lease periods.
  private static final int CLIENT_TIMEOUT_LEASES = 20;

  /// The same for the upload of a mount, whose writes have completed. Linux's NFS server keeps the
  /// state of a silent client as long.
  private static final Duration WAITING_CLIENT_TIMEOUT = Duration.ofDays(1);

  /// Expiry runs once per this many scans.
  private static final int SCANS_PER_EXPIRY = 12;

  private static final double LIFT_LIMIT_RATIO = 0.01;

  /// A segment that awaits erasure coding is sealed after this idle time, even if it is not full.
  private static final Duration IDLE_SEAL_TIMEOUT = Duration.ofHours(1);

  private record Downloads(ClusterFileRequest.ReportDownloads report, long receivedNanos) {}

  private final LeaderTermContext term;
  private final ClusterClock clock;
  private final FileSegmentAllocator allocator;
  private final FileQueryRunner queries;

  /// The time at which each pending upload was last renewed or first seen by this leader.
  private final Map<Long, Long> renewedNanos = new HashMap<>();

  /// The latest report of each client.
  private final Map<Long, Downloads> downloads = new HashMap<>();

  private CompletableFuture<Ack> releasing = ClusterFutures.done();
  private CompletableFuture<Ack> periodic = ClusterFutures.done();
  private CompletableFuture<Ack> expiring = ClusterFutures.done();
  private CompletableFuture<Ack> scanning = ClusterFutures.done();
  private boolean isDiskNearlyFull;
  private boolean started;
  private long scans;

  FileGarbageCollector(
      LeaderTermContext term,
      ClusterClock clock,
      FileSegmentAllocator allocator,
      FileQueryRunner queries) {
    this.queries = queries;
    this.term = term;
    this.clock = clock;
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

  CompletableFuture<Ack> onReport(ClusterFileRequest.ReportDownloads report) {
    downloads.merge(
        report.client(),
        new Downloads(report, term.nanos()),
        (old, now) -> old.report().sequence() > report.sequence() ? old : now);
    return term.confirmLeadership();
  }

  CompletableFuture<Ack> collectNow() {
    return finishScans()
        .thenCompose(_ -> expire())
        .thenCompose(_ -> releaseUnlinked(term.timings().heartbeat().multipliedBy(3)))
        .thenCompose(_ -> sweep());
  }

  boolean isDiskNearlyFull() {
    return isDiskNearlyFull;
  }

  CompletableFuture<Ack> sealForEncoding() {
    return proposeAll(
        files().unsealedSegments().stream()
            .filter(it -> !it.busy() && it.segment().redundancy().erasureCoding() != null)
            .map(it -> new ClusterFileChange.SealSegment(it.segment().id()))
            .toList());
  }

  /// Scans and expiry may take hours, so nothing waits for them.
  private void tick() {
    if (periodic.isDone()) {
      periodic = sweep().thenCompose(_ -> checkLimits());
      term.runInBackground(periodic);
    }
    term.runInBackground(scanning.isDone() ? finishScans() : ClusterFutures.done());
    if (scans++ % SCANS_PER_EXPIRY == 0 && expiring.isDone()) {
      expiring = expire();
      term.runInBackground(expiring);
    }
    var timeout = term.timings().lease().multipliedBy(CLIENT_TIMEOUT_LEASES);
    downloads.values().removeIf(it -> term.hasElapsed(timeout, it.receivedNanos()));
    if (releasing.isDone()) {
      releasing = releaseUnlinked(term.timings().lease());
      term.runInBackground(releasing);
    }
  }

  /// The limit of protocol 1.1 is lifted long before it matters.
  private CompletableFuture<Ack> checkLimits() {
    return term.bindToTerm(queries.run(FileNamespace::isNearlyFull))
        .thenCompose(isFull -> {
          if (isFull && !isDiskNearlyFull) {
            LOG.log(
                Level.ERROR,
                "the metadata disk is nearly full, so new files are refused; free or add space");
          }
          isDiskNearlyFull = isFull;
          return files().memoryRatio() > LIFT_LIMIT_RATIO
              ? propose(new ClusterMetadataCommand.LiftFileLimit())
              : ClusterFutures.done();
        });
  }

  private CompletableFuture<Ack> finishScans() {
    if (scanning.isDone()) {
      scanning = new CompletableFuture<>();
      advanceScans(scanning);
    }
    return scanning;
  }

  /// Does not chain futures, because thousands of pages would overflow the stack.
  private void advanceScans(CompletableFuture<Ack> done) {
    if (files().hasPendingScans()) {
      continueAfter(
          term.commit(new ClusterMetadataCommand.AdvanceFileScans(clock.now().latest())),
          () -> advanceScans(done),
          done);
    } else {
      done.complete(Ack.OK);
    }
  }

  /// Pauses for as long as a page took. Otherwise, every other commit would wait for a page.
  private void continueAfter(
      CompletableFuture<?> page, Runnable next, CompletableFuture<Ack> done) {
    long startNanos = term.nanos();
    term.onComplete(
        page,
        _ -> term.schedule(Duration.ofNanos(term.nanos() - startNanos), next),
        done::completeExceptionally);
  }

  private CompletableFuture<Ack> expire() {
    if (files().isExpiryPaused()) {
      return ClusterFutures.done();
    }
    var done = new CompletableFuture<Ack>();
    expireAfter(FileNamespace.ExpiryPage.START, done);
    return done.thenCompose(_ -> abortIdleUploads());
  }

  private void expireAfter(FileNamespace.ExpiryPage previous, CompletableFuture<Ack> done) {
    var time = clock.expiryTime();
    if (time.isEmpty()) {
      done.complete(Ack.OK);
      return;
    }
    term.onComplete(
        queries.run(files -> files.expiry(previous, time.get())),
        next ->
            next.ifPresentOrElse(
                page -> continueAfter(expirePage(page), () -> expireAfter(page, done), done),
                () -> done.complete(Ack.OK)),
        done::completeExceptionally);
  }

  private CompletableFuture<Ack> expirePage(FileNamespace.ExpiryPage page) {
    var at = clock.now().earliest();
    var old = propose(new ClusterMetadataCommand.ExpireDueVersions(page.versions(), at));
    // Each needs its own command, whose index becomes the id of the delete marker.
    var current =
        page.currentPaths().stream().map(path -> propose(new ClusterFileChange.ExpireObject(path)));
    return ClusterFutures.all(Stream.concat(Stream.of(old), current).toList());
  }

  /// Releases the data of the versions that are removed by now, except those being downloaded.
  ///
  /// @param delay gives a download that has just begun the time to be reported
  private CompletableFuture<Ack> releaseUnlinked(Duration delay) {
    var done = new CompletableFuture<Ack>();
    releaseAfter(0, term.state().lastCommandIndex(), delay, done);
    return term.bindToTerm(done);
  }

  private void releaseAfter(
      long id, long commandIndex, Duration delay, CompletableFuture<Ack> done) {
    term.onComplete(
        queries.run(files -> files.unlinked(id, commandIndex)),
        page -> {
          if (page.isEmpty()) {
            done.complete(Ack.OK);
          } else {
            Runnable next = () -> releaseAfter(page.getLast(), commandIndex, Duration.ZERO, done);
            term.schedule(delay, () -> continueAfter(releasePage(page), next, done));
          }
        },
        done::completeExceptionally);
  }

  private CompletableFuture<Ack> releasePage(List<Long> page) {
    var idle = new TreeSet<>(page);
    downloads.values().forEach(it -> it.report().versions().forEach(idle::remove));
    return idle.isEmpty()
        ? ClusterFutures.done()
        : propose(new ClusterMetadataCommand.ReleaseUnlinked(List.copyOf(idle)));
  }

  private CompletableFuture<Ack> abortIdleUploads() {
    var uploads = clock.expiryTime().map(files()::idleUploads).orElse(List.of());
    return proposeAll(
        uploads.stream().map(id -> new ClusterFileChange.AbortUpload(id, true)).toList());
  }

  private CompletableFuture<Ack> sweep() {
    return proposeAll(expiredUploadChanges()).thenCompose(_ -> proposeAll(segmentChanges()));
  }

  private List<ClusterFileChange> expiredUploadChanges() {
    var pendingUploads = files().pendingUploads();
    renewedNanos.keySet().retainAll(pendingUploads);
    var changes = new ArrayList<ClusterFileChange>();
    for (long uploadId : pendingUploads) {
      var timeout =
          ClusterFileChange.AppendSpan.clientWaits(uploadId)
              ? WAITING_CLIENT_TIMEOUT
              : term.timings().lease().multipliedBy(CLIENT_TIMEOUT_LEASES);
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
        && Duration.between(unsealed.writtenAt(), clock.now().latest())
                .abs()
                .compareTo(IDLE_SEAL_TIMEOUT)
            > 0;
  }

  private CompletableFuture<Ack> proposeAll(List<? extends ClusterFileChange> changes) {
    return ClusterFutures.all(changes.stream().map(this::propose).toList());
  }

  private CompletableFuture<Ack> propose(ClusterFileChange change) {
    return propose(new ClusterMetadataCommand.ChangeFiles(0, change, clock.timeOf(change)));
  }

  /// Ignores rejections, which only mean that a concurrent change won, or that an upgrade is
  /// unfinished.
  private CompletableFuture<Ack> propose(ClusterMetadataCommand command) {
    return ClusterFutures.recover(
        term.commit(command),
        failure ->
            failure.code() == Code.NOT_LEADER ? failedFuture(failure) : ClusterFutures.done());
  }

  private FileMetadataView files() {
    return term.state().files();
  }
}
