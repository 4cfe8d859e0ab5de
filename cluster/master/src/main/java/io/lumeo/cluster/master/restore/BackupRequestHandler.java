package io.lumeo.cluster.master.restore;

import static java.util.Objects.requireNonNull;

import io.lumeo.cluster.master.lease.ExtentQuiesceCoordinator;
import io.lumeo.cluster.master.term.LeaderTermContext;
import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.status.ClusterProblemFactory;
import io.lumeo.problem.Problem;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Serves state snapshots for backups, and holds the extents of a data backup while its client
/// renews the hold.
public final class BackupRequestHandler {
  private static final Logger LOG = System.getLogger(BackupRequestHandler.class.getName());

  private static final int MAX_IMAGES = 2;

  /// A backup is aborted after its client has been inactive for this long.
  private static final Duration IDLE_TIMEOUT = Duration.ofMinutes(2);

  private final LeaderTermContext term;
  private final ClusterState state;
  private final ExtentQuiesceCoordinator drainCoordinator;
  private final OrphanExtentTracker orphanTracker;

  /// Keyed by backup id, oldest first.
  private final LinkedHashMap<String, BackupImageStream> images = new LinkedHashMap<>();

  private long heldNanos;

  public BackupRequestHandler(
      LeaderTermContext term,
      ExtentQuiesceCoordinator drainCoordinator,
      OrphanExtentTracker orphanTracker) {
    this.term = term;
    this.state = term.state();
    this.drainCoordinator = drainCoordinator;
    this.orphanTracker = orphanTracker;
    heldNanos = term.nanos();
    term.schedulePeriodic(term.timings().scan(), this::expire);
    term.onEnd(() -> List.copyOf(images.keySet()).forEach(this::release));
  }

  public CompletableFuture<? extends Record> handle(ClusterAdminRequest.BackupRequest<?> request) {
    return switch (request) {
      case ClusterAdminRequest.Backup backup -> readPart(backup);
      case ClusterAdminRequest.HoldBackup hold -> hold(hold);
      case ClusterAdminRequest.Restore _ -> orphanTracker.report();
      case ClusterAdminRequest.Adopt adopt -> orphanTracker.adopt(adopt);
      case ClusterAdminRequest.Discard(var orphanId) -> orphanTracker.discard(orphanId);
      case ClusterAdminRequest.ResumeExpiry _ ->
          term.commit(new ClusterMetadataCommand.ResumeExpiry());
    };
  }

  private CompletableFuture<ClusterAdminRequest.BackupPart> readPart(
      ClusterAdminRequest.Backup request) {
    var id = request.id();
    if (images.containsKey(id) || request.offset() != 0) {
      return read(request);
    }
    var saved = request.freeze() ? freeze(id) : term.confirmLeadership().thenApply(_ -> save(id));
    return saved.thenCompose(_ -> read(request));
  }

  private CompletableFuture<Ack> hold(ClusterAdminRequest.HoldBackup request) {
    if (!request.renew()) {
      return term.commit(new ClusterMetadataCommand.ThawExtents(request.id()));
    }
    if (state.dataBackup().filter(request.id()::equals).isEmpty()) {
      return backupExpired();
    }
    heldNanos = term.nanos();
    return ClusterFutures.done();
  }

  public Stream<Problem> problems() {
    return Stream.concat(
        orphanTracker.problems(),
        state.dataBackup().stream().map(_ -> ClusterProblemFactory.backupRunning()));
  }

  private CompletableFuture<Ack> freeze(String id) {
    var leased = state.leases().stream().map(holder -> holder.lease().volume());
    var recovering =
        state.recoveringExtents(0, Integer.MAX_VALUE).stream()
            .map(extent -> requireNonNull(extent.writer()));
    var written = Stream.concat(leased, recovering).collect(Collectors.toCollection(TreeSet::new));
    return drainCoordinator.withVolumesClosed(
        written,
        () ->
            term.commit(new ClusterMetadataCommand.FreezeExtents(id))
                .thenApply(_ -> {
                  heldNanos = term.nanos();
                  return save(id);
                }));
  }

  /// A retried request must not replace a snapshot that the client has started to read.
  private Ack save(String id) {
    images.computeIfAbsent(
        id, _ -> new BackupImageStream(term.loop(), term.log().betweenEntries(state::export)));
    if (images.size() > MAX_IMAGES) {
      release(images.firstEntry().getKey());
    }
    return Ack.OK;
  }

  private CompletableFuture<ClusterAdminRequest.BackupPart> read(
      ClusterAdminRequest.Backup request) {
    if (state.dataBackup().filter(request.id()::equals).isPresent()) {
      heldNanos = term.nanos(); // a large image takes longer than the hold's timeout
    }
    return Optional.ofNullable(images.get(request.id()))
        .flatMap(image -> image.read(request.offset()))
        .orElseGet(BackupRequestHandler::backupExpired);
  }

  private void release(String id) {
    term.runInBackground(requireNonNull(images.remove(id)).close());
  }

  private void expire() {
    images.entrySet().stream()
        .filter(image -> term.hasElapsed(IDLE_TIMEOUT, image.getValue().usedNanos()))
        .map(Map.Entry::getKey)
        .toList()
        .forEach(this::release);
    var backup = state.dataBackup();
    if (backup.isPresent() && term.hasElapsed(IDLE_TIMEOUT, heldNanos)) {
      LOG.log(Level.WARNING, "aborting a data backup: its client stopped responding");
      term.runInBackground(term.commit(new ClusterMetadataCommand.ThawExtents(backup.get())));
    }
  }

  private static <T> CompletableFuture<T> backupExpired() {
    return ClusterException.failure(
        Code.STALE, "the backup was aborted by the masters; start it again");
  }
}
