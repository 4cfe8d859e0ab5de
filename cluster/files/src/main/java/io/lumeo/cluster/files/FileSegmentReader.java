package io.lumeo.cluster.files;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.lumeo.block.aio.Payload;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.ReplicaLocation;
import io.lumeo.problem.RemedyAction;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/// Reads committed segment data from the datanodes, without a lease.
///
/// The data is immutable and was flushed on every replica of the generation named by the masters. A
/// datanode rejects the read if its replica is older or incomplete, and all data is verified
/// against the upload checksum.
final class FileSegmentReader {
  private static final String UPLOAD_MISMATCH = "data does not match the upload checksum";

  /// Used when no datanode has a replica.
  private static final String DATA_LOST_HINT =
      ("the data is gone, possibly because the file was deleted or moved after the backup"
              + " that the masters were restored from; see %s")
          .formatted(RemedyAction.SHOW_RESTORE.of().command());

  private final FileClientContext context;
  private final ErasureCodedSegmentReader erasureReader;

  /// When each datanode was last unreachable. It is then tried last for a while.
  private final Map<String, Long> unreachableNanos = new HashMap<>();

  FileSegmentReader(FileClientContext context) {
    this.context = context;
    this.erasureReader = new ErasureCodedSegmentReader(context);
  }

  /// Reads verified data, which the caller owns, from the first intact replica. Fails with
  /// `DAMAGED` if all replicas are corrupt, and otherwise with the [OutagePolicy#failureCode]; the
  /// segment may then have moved.
  CompletableFuture<Payload> read(ChecksummedFileChunk chunk) {
    var stripe = chunk.segment().stripe();
    return stripe == null
        ? read(chunk, readOrder(chunk), new ArrayList<>(), new ArrayList<>())
        : erasureReader.read(chunk, stripe);
  }

  /// Reads every replica or fragment.
  CompletableFuture<List<DamagedFileRange>> check(ChecksummedFileChunk chunk) {
    var stripe = chunk.segment().stripe();
    if (stripe != null) {
      return erasureReader.check(chunk, stripe);
    }
    var defects = new ArrayList<DamagedFileRange>();
    var replicas = chunk.segment().slot().current();
    int wanted = chunk.segment().redundancy().replicas();
    if (replicas.size() < wanted) {
      defects.add(
          DamagedFileRange.of(
              chunk, "", false, "only %d of %d replicas".formatted(replicas.size(), wanted)));
    }
    var reads = new ArrayList<CompletableFuture<?>>();
    for (var replica : replicas) {
      reads.add(
          ClusterFutures.recover(
              readVerified(chunk, replica, defects)
                  .thenAccept(it -> it.ifPresent(Payload::release)),
              failure -> {
                defects.add(toDefect(chunk, replica, failure));
                return completedFuture(null);
              }));
    }
    return ClusterFutures.all(reads).thenApply(_ -> defects);
  }

  private CompletableFuture<Payload> read(
      ChecksummedFileChunk chunk,
      List<ReplicaLocation> rest,
      List<DamagedFileRange> defects,
      List<ClusterException> failures) {
    if (rest.isEmpty()) {
      return failedFuture(unreadable(chunk, defects, failures));
    }
    var replica = rest.getFirst();
    var others = rest.subList(1, rest.size());
    var reply = readVerified(chunk, replica, defects);
    return context.handle(
        reply,
        () ->
            reply
                .resultNow()
                .map(CompletableFuture::completedFuture)
                .orElseGet(() -> read(chunk, others, defects, failures)),
        failure -> {
          defects.add(toDefect(chunk, replica, failure));
          failures.add(failure);
          return read(chunk, others, defects, failures);
        });
  }

  /// Returns the bytes if they match the checksum from the upload, and adds a defect otherwise.
  private CompletableFuture<Optional<Payload>> readVerified(
      ChecksummedFileChunk chunk, ReplicaLocation replica, List<DamagedFileRange> defects) {
    return read(chunk, replica)
        .thenCompose(bytes -> chunk.verify(bytes, context))
        .thenApply(intact -> {
          if (intact.isEmpty()) {
            defects.add(DamagedFileRange.ofSilentDamage(chunk, replica.node(), UPLOAD_MISMATCH));
          }
          return intact;
        });
  }

  private CompletableFuture<Payload> read(ChecksummedFileChunk chunk, ReplicaLocation replica) {
    var slot = chunk.segment().slot();
    var request =
        new DatanodeRequest.Read(
            slot.pid(),
            slot.generation(),
            DatanodeRequest.CLOSED,
            chunk.offset(),
            chunk.lengthBytes());
    var timeout = context.timings().replica().multipliedBy(replica.down() ? 1 : 3);
    var network =
        context.geometry().isBulk(chunk.lengthBytes())
            ? context.network().bulk()
            : context.network();
    return ClusterFutures.recover(
            network.call(replica.address(), request, timeout),
            failure -> {
              if (failure.code() == Code.UNREACHABLE) {
                unreachableNanos.put(replica.node(), context.loop().nanos());
              }
              return failedFuture(failure);
            })
        .thenApply(DatanodeRequest.DataReply::bytes);
  }

  /// Responsive replicas first, then local ones; ties rotate by extent.
  private List<ReplicaLocation> readOrder(ChecksummedFileChunk chunk) {
    long now = context.loop().nanos();
    unreachableNanos
        .values()
        .removeIf(since -> now - since > 2 * context.timings().down().toNanos());
    var replicas = new ArrayList<>(chunk.segment().slot().current());
    Collections.rotate(replicas, (int) chunk.segment().slot().pid());
    replicas.sort(
        Comparator.comparing(ReplicaLocation::down)
            .thenComparing(replica -> unreachableNanos.containsKey(replica.node()))
            .thenComparing(replica -> !replica.host().equals(context.host())));
    return replicas;
  }

  private ClusterException unreadable(
      ChecksummedFileChunk chunk, List<DamagedFileRange> defects, List<ClusterException> failures) {
    boolean gone =
        failures.stream().filter(it -> it.code() == Code.NOT_FOUND).count() == defects.size();
    boolean mayReturn = failures.stream().anyMatch(OutagePolicy::isOutage);
    boolean damaged = !defects.isEmpty() && defects.stream().allMatch(DamagedFileRange::damaged);
    return new ClusterException(
        damaged ? Code.DAMAGED : context.outages().failureCode(mayReturn),
        "no replica of segment %d is readable at file offset %d (%s); %s"
            .formatted(
                chunk.segment().id(),
                chunk.position(),
                defects.stream()
                    .map(defect -> defect.node() + ": " + defect.problem())
                    .collect(Collectors.joining("; ")),
                damaged
                    ? "upload the file again"
                    : gone ? DATA_LOST_HINT : "start one of these datanodes"));
  }

  private static DamagedFileRange toDefect(
      ChecksummedFileChunk chunk, ReplicaLocation replica, ClusterException failure) {

    return DamagedFileRange.of(
        chunk,
        replica.node(),
        failure.code() == Code.DAMAGED,
        failure.code() == Code.UNREACHABLE ? "no response" : String.valueOf(failure.getMessage()));
  }
}
