package io.lumeo.cluster.master.restore;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.lumeo.cluster.master.leader.Futures;
import io.lumeo.cluster.master.leader.Term;
import io.lumeo.cluster.master.lease.Drains;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.metadata.Command;
import io.lumeo.cluster.protocol.AdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.status.ClusterProblems;
import io.lumeo.problem.Problem;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Serves state snapshots for backups, and holds the extents of a data backup while its client
/// renews the hold.
public final class Backups {
  private static final Logger LOG = System.getLogger(Backups.class.getName());
  private static final int PART_BYTES = 256 << 10;
  private static final int MAX_IMAGES = 2;

  /// A backup is aborted after its client has been inactive for this long.
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  private record Image(MemorySegment bytes, long savedNanos) {}

  private final Term term;
  private final ClusterState state;
  private final Drains drains;
  private final Findings findings;

  /// Keyed by backup id, oldest first.
  private final LinkedHashMap<String, Image> images = new LinkedHashMap<>();

  private long heldNanos;

  public Backups(Term term, Drains drains, Findings findings) {
    this.term = term;
    this.state = term.state();
    this.drains = drains;
    this.findings = findings;
    heldNanos = term.nanos();
    term.every(term.timings().scan(), this::expire);
  }

  public CompletableFuture<? extends Record> handle(AdminRequest.OfBackups<?> request) {
    return switch (request) {
      case AdminRequest.Backup backup -> part(backup);
      case AdminRequest.HoldBackup hold -> hold(hold);
      case AdminRequest.Restore _ -> findings.report();
      case AdminRequest.Adopt adopt -> findings.adopt(adopt);
      case AdminRequest.Discard(var found) -> findings.discard(found);
    };
  }

  private CompletableFuture<AdminRequest.BackupPart> part(AdminRequest.Backup request) {
    var id = request.id();
    if (images.containsKey(id) || request.offset() != 0) {
      return read(request);
    }
    var saved = request.freeze() ? freeze(id) : term.confirm().thenApply(_ -> save(id));
    return saved.thenCompose(_ -> read(request));
  }

  private CompletableFuture<Done> hold(AdminRequest.HoldBackup request) {
    if (!request.goesOn()) {
      return term.commit(new Command.Thaw(request.id()));
    }
    if (state.dataBackup().filter(request.id()::equals).isEmpty()) {
      return givenUp();
    }
    heldNanos = term.nanos();
    return Futures.done();
  }

  public Stream<Problem> problems() {
    return Stream.concat(
        findings.problems(), state.dataBackup().stream().map(_ -> ClusterProblems.backupRunning()));
  }

  private CompletableFuture<Done> freeze(String id) {
    var leased = state.leases().stream().map(holder -> holder.lease().volume());
    var recovering =
        state.recoveringExtents(0, Integer.MAX_VALUE).stream()
            .map(extent -> requireNonNull(extent.writer()));
    var written = Stream.concat(leased, recovering).collect(Collectors.toCollection(TreeSet::new));
    return drains.withVolumesClosed(
        written,
        () ->
            term.commit(new Command.Freeze(id))
                .thenApply(_ -> {
                  heldNanos = term.nanos();
                  return save(id);
                }));
  }

  /// A retried request must not replace a snapshot that the client has started to read.
  private Done save(String id) {
    var bytes = new ByteArrayOutputStream();
    try {
      state.save(bytes);
    } catch (IOException e) {
      throw new AssertionError("in-memory write failed", e);
    }
    images.putIfAbsent(id, new Image(MemorySegment.ofArray(bytes.toByteArray()), term.nanos()));
    if (images.size() > MAX_IMAGES) {
      images.pollFirstEntry();
    }
    return Done.DONE;
  }

  private CompletableFuture<AdminRequest.BackupPart> read(AdminRequest.Backup request) {
    var image = images.get(request.id());
    if (image == null || request.offset() < 0 || request.offset() > image.bytes().byteSize()) {
      return givenUp();
    }
    long totalBytes = image.bytes().byteSize();
    var part =
        image
            .bytes()
            .asSlice(request.offset(), Math.min(PART_BYTES, totalBytes - request.offset()));
    return completedFuture(new AdminRequest.BackupPart(totalBytes, part));
  }

  private void expire() {
    images.values().removeIf(image -> term.hasPassed(PATIENCE, image.savedNanos()));
    var backup = state.dataBackup();
    if (backup.isPresent() && term.hasPassed(PATIENCE, heldNanos)) {
      LOG.log(Level.WARNING, "aborting a data backup: its client stopped responding");
      term.background(term.commit(new Command.Thaw(backup.get())));
    }
  }

  private static <T> CompletableFuture<T> givenUp() {
    return ClusterException.failure(
        Code.STALE, "the backup was aborted by the masters; start it again");
  }
}
