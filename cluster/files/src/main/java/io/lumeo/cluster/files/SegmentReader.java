package io.lumeo.cluster.files;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.Replica;
import io.lumeo.problem.RemedyAction;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/// Reads committed segment data from the datanodes, without a lease.
///
/// The data is immutable and was flushed on every replica of the generation named by the masters. A
/// datanode rejects the read if its replica is older or incomplete, and all data is verified
/// against the upload checksum.
final class SegmentReader {
  private static final String WRONG_BYTES = "data does not match the upload checksum";

  /// Used when no datanode has a replica.
  private static final String GONE =
      ("the data is gone, possibly because the file was deleted or moved after the backup"
          + " that the masters were restored from; see %s")
          .formatted(RemedyAction.SHOW_RESTORE.of().command());

  private final Surroundings around;
  private final CodedReader coded;

  /// When each datanode was last unreachable. It is then tried last for a while.
  private final Map<String, Long> silentNanos = new HashMap<>();

  SegmentReader(Surroundings around) {
    this.around = around;
    this.coded = new CodedReader(around);
  }

  /// Reads verified data from the first intact replica. Fails with `DAMAGED` if all replicas are
  /// corrupt, and otherwise with `FAILED`, in which case the segment may have moved.
  CompletableFuture<MemorySegment> read(Chunk chunk) {
    var stripe = chunk.segment().stripe();
    return stripe == null
        ? read(chunk, inOrder(chunk), new ArrayList<>(), true)
        : coded.read(chunk, stripe);
  }

  /// Reads every replica or fragment.
  CompletableFuture<List<Flaw>> check(Chunk chunk) {
    var stripe = chunk.segment().stripe();
    if (stripe != null) {
      return coded.check(chunk, stripe);
    }
    var flaws = new ArrayList<Flaw>();
    var replicas = chunk.segment().slot().current();
    int wanted = chunk.segment().redundancy().replicas();
    if (replicas.size() < wanted) {
      flaws.add(
          Flaw.of(chunk, "", false, "only %d of %d replicas".formatted(replicas.size(), wanted)));
    }
    var reads = new ArrayList<CompletableFuture<Boolean>>();
    for (var replica : replicas) {
      reads.add(
          Surroundings.recover(
              read(chunk, replica).thenApply(_ -> false),
              failure -> completedFuture(flaws.add(flaw(chunk, replica, failure)))));
    }
    return Surroundings.all(reads).thenApply(_ -> flaws);
  }

  private CompletableFuture<MemorySegment> read(
      Chunk chunk, List<Replica> rest, List<Flaw> flaws, boolean gone) {
    if (rest.isEmpty()) {
      return failedFuture(unreadable(chunk, flaws, gone));
    }
    return Surroundings.recover(
        read(chunk, rest.getFirst()),
        failure -> {
          flaws.add(flaw(chunk, rest.getFirst(), failure));
          return read(
              chunk, rest.subList(1, rest.size()), flaws, gone && failure.code() == Code.NOT_FOUND);
        });
  }

  private CompletableFuture<MemorySegment> read(Chunk chunk, Replica replica) {
    var slot = chunk.segment().slot();
    var request =
        new DatanodeRequest.Read(
            slot.pid(),
            slot.generation(),
            DatanodeRequest.CLOSED,
            chunk.offset(),
            chunk.lengthBytes());
    var patience = around.timings().replica().multipliedBy(replica.down() ? 1 : 3);
    return Surroundings.recover(
            around.network().call(replica.address(), request, patience),
            failure -> {
              if (failure.code() == Code.UNREACHABLE) {
                silentNanos.put(replica.node(), around.loop().nanos());
              }
              return failedFuture(failure);
            })
        .thenCompose(data ->
            chunk.matches(data.bytes())
                ? completedFuture(data.bytes())
                : ClusterException.failure(Code.DAMAGED, WRONG_BYTES));
  }

  /// Responsive replicas first, then local ones; ties rotate by extent.
  private List<Replica> inOrder(Chunk chunk) {
    long now = around.loop().nanos();
    silentNanos.values().removeIf(since -> now - since > 2 * around.timings().down().toNanos());
    var replicas = new ArrayList<>(chunk.segment().slot().current());
    Collections.rotate(replicas, (int) chunk.segment().slot().pid());
    replicas.sort(
        Comparator.comparing(Replica::down)
            .thenComparing(replica -> silentNanos.containsKey(replica.node()))
            .thenComparing(replica -> !replica.host().equals(around.host())));
    return replicas;
  }

  private static ClusterException unreadable(Chunk chunk, List<Flaw> flaws, boolean gone) {
    boolean damaged = !flaws.isEmpty() && flaws.stream().allMatch(Flaw::damaged);
    return new ClusterException(
        damaged ? Code.DAMAGED : Code.FAILED,
        "no replica of segment %d is readable at file offset %d (%s); %s"
            .formatted(
                chunk.segment().id(),
                chunk.position(),
                flaws.stream()
                    .map(flaw -> flaw.node() + ": " + flaw.problem())
                    .collect(Collectors.joining("; ")),
                damaged ? "upload the file again" : gone ? GONE : "start one of these datanodes"));
  }

  private static Flaw flaw(Chunk chunk, Replica replica, ClusterException failure) {
    if (WRONG_BYTES.equals(failure.getMessage())) {
      return Flaw.ofSilentDamage(chunk, replica.node(), WRONG_BYTES);
    }
    return Flaw.of(
        chunk,
        replica.node(),
        failure.code() == Code.DAMAGED,
        failure.code() == Code.UNREACHABLE ? "no response" : String.valueOf(failure.getMessage()));
  }
}
