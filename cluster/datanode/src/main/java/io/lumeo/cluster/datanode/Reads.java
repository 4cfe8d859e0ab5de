package io.lumeo.cluster.datanode;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.DatanodeRequest.Allocation;
import io.lumeo.cluster.protocol.DatanodeRequest.Blocks;
import io.lumeo.cluster.protocol.DatanodeRequest.Data;
import io.lumeo.cluster.protocol.DatanodeRequest.Difference;
import io.lumeo.cluster.protocol.DatanodeRequest.Fetch;
import io.lumeo.cluster.protocol.DatanodeRequest.Read;
import io.lumeo.cluster.protocol.DatanodeRequest.Survey;
import io.lumeo.cluster.protocol.DatanodeRequest.Surveyed;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.Geometry;
import java.lang.foreign.MemorySegment;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.BitSet;
import java.util.HexFormat;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// Handles read-only requests from gateways and from resyncing datanodes.
final class Reads {
  static final Data NO_BYTES = new Data(MemorySegment.ofArray(new byte[0]));

  private final EventLoop loop;
  private final Geometry geometry;
  private final ReplicaTable table;
  private final Scrubber scrubber;

  Reads(EventLoop loop, Geometry geometry, ReplicaTable table, Scrubber scrubber) {
    this.loop = loop;
    this.geometry = geometry;
    this.table = table;
    this.scrubber = scrubber;
  }

  CompletableFuture<Data> read(Read read) throws ClusterException {
    return guarded(
        read.pid(),
        read.generation(),
        read.sequence(),
        replica ->
            read.lengthBytes() == 0
                ? completedFuture(NO_BYTES)
                : bytes(replica, read.offset(), read.lengthBytes(), null));
  }

  CompletableFuture<Blocks> allocation(Allocation asked) throws ClusterException {
    return guarded(asked.pid(), asked.generation(), asked.sequence(), LocalReplica::mappedBlocks)
        .thenApply(Blocks::of);
  }

  CompletableFuture<Blocks> difference(Difference asked) throws ClusterException {
    return closed(
            asked.pid(),
            asked.generation(),
            one -> closed(asked.otherPid(), asked.otherGeneration(), other -> unshared(one, other)))
        .thenApply(Blocks::of);
  }

  /// Takes the cursor first, so that concurrent changes are reported again next time.
  CompletableFuture<Surveyed> survey(Survey asked) throws ClusterException {
    return closed(
        asked.pid(),
        asked.generation(),
        replica -> {
          if (replica.changeLog == null) {
            replica.changeLog = new ChangeLog(loop.random().nextLong(), geometry);
          }
          var mark = replica.changeLog.mark(loop.nanos());
          var changed = replica.changeLog.since(asked.since());
          return replica
              .mappedBlocks()
              .thenApply(mapped ->
                  new Surveyed(mark, Blocks.of(mapped), changed, replica.header().label()));
        });
  }

  CompletableFuture<Data> fetch(Fetch asked) throws ClusterException {
    long offset = (long) asked.block() * geometry.blockBytes();
    return closed(
        asked.pid(),
        asked.generation(),
        replica -> bytes(replica, offset, geometry.blockBytes(), asked.sha256()));
  }

  static String sha256(byte[] bytes) {
    try {
      return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(bytes));
    } catch (NoSuchAlgorithmException e) {
      throw new AssertionError("every JDK has SHA-256", e);
    }
  }

  /// Checks before and after `read` that the replica matches the request.
  private <T> CompletableFuture<T> guarded(
      long pid, long generation, long sequence, Steps.Next<LocalReplica, T> read)
      throws ClusterException {
    if (sequence == DatanodeRequest.CLOSED) {
      return closed(pid, generation, read);
    }
    var session = table.session(pid, generation);
    return Steps.then(
        Steps.then(session.reach(sequence), _ -> read.begin(session.replica())),
        value -> {
          var _ = table.session(pid, generation);
          return completedFuture(value);
        });
  }

  private <T> CompletableFuture<T> closed(
      long pid, long generation, Steps.Next<LocalReplica, T> read) throws ClusterException {
    var replica = table.holding(pid, generation);
    long resets = replica.resets();
    return Steps.then(
        read.begin(replica),
        value -> {
          if (replica.resets() != resets) {
            throw replica.superseded(replica.decision());
          }
          return completedFuture(value);
        });
  }

  private CompletableFuture<Data> bytes(
      LocalReplica replica, long offset, int lengthBytes, @Nullable String unlessSha256) {
    CompletableFuture<Data> read =
        replica.read(store -> {
          var bytes = new byte[lengthBytes];
          store.read(replica.pid, offset, MemorySegment.ofArray(bytes));
          return unlessSha256 != null && unlessSha256.equals(sha256(bytes))
              ? NO_BYTES
              : new Data(MemorySegment.ofArray(bytes));
        });
    return Steps.recover(
        read,
        Code.DAMAGED,
        damage -> {
          scrubber.suspect(replica, offset, lengthBytes);
          throw damage;
        });
  }

  /// On two disks nothing is shared.
  private static CompletableFuture<BitSet> unshared(LocalReplica one, LocalReplica other) {
    if (one.disk().equals(other.disk())) {
      return one.disk().read(store -> store.unsharedBlocks(one.pid, other.pid));
    }
    return one.mappedBlocks()
        .thenCombine(
            other.mappedBlocks(),
            (either, theirs) -> {
              either.or(theirs);
              return either;
            });
  }
}
