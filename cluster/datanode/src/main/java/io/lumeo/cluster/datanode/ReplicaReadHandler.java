package io.lumeo.cluster.datanode;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.lumeo.block.aio.Payload;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.DatanodeRequest.BlockBitmap;
import io.lumeo.cluster.protocol.DatanodeRequest.ChangedBlocksReply;
import io.lumeo.cluster.protocol.DatanodeRequest.DataReply;
import io.lumeo.cluster.protocol.DatanodeRequest.DiffExtents;
import io.lumeo.cluster.protocol.DatanodeRequest.FetchBlock;
import io.lumeo.cluster.protocol.DatanodeRequest.GetAllocation;
import io.lumeo.cluster.protocol.DatanodeRequest.GetChangedBlocks;
import io.lumeo.cluster.protocol.DatanodeRequest.Read;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.ExtentGeometry;
import java.lang.foreign.MemorySegment;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.BitSet;
import java.util.HexFormat;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// Handles read-only requests from gateways and from resyncing datanodes.
final class ReplicaReadHandler {
  private static final DataReply NO_BYTES = new DataReply(Payload.EMPTY);

  /// Larger reads would keep the loop busy for longer than a thread handoff takes.
  private static final int MAX_INLINE_BYTES = 32 << 10;

  private final EventLoop loop;
  private final ExtentGeometry geometry;
  private final ReplicaTable table;
  private final ReplicaScrubber scrubber;

  ReplicaReadHandler(
      EventLoop loop, ExtentGeometry geometry, ReplicaTable table, ReplicaScrubber scrubber) {
    this.loop = loop;
    this.geometry = geometry;
    this.table = table;
    this.scrubber = scrubber;
  }

  CompletableFuture<DataReply> read(Read read) throws ClusterException {
    return readValidated(
        read.pid(),
        read.generation(),
        read.sequence(),
        read.flushed(),
        replica -> {
          replica.heat.onRead(loop.nanos(), geometry, read.offset(), read.lengthBytes());
          return readCachedOrFromDisk(replica, read.offset(), read.lengthBytes());
        });
  }

  CompletableFuture<BlockBitmap> allocation(GetAllocation request) throws ClusterException {
    return readValidated(
            request.pid(),
            request.generation(),
            request.sequence(),
            request.flushed(),
            LocalReplica::mappedBlocks)
        .thenApply(BlockBitmap::of);
  }

  CompletableFuture<BlockBitmap> difference(DiffExtents request) throws ClusterException {
    return readClosed(
            request.pid(),
            request.generation(),
            one ->
                readClosed(
                    request.otherPid(), request.otherGeneration(), other -> unshared(one, other)))
        .thenApply(BlockBitmap::of);
  }

  /// Takes the cursor first, so that concurrent changes are reported again next time.
  CompletableFuture<ChangedBlocksReply> changedBlocks(GetChangedBlocks request)
      throws ClusterException {
    return readClosed(
        request.pid(),
        request.generation(),
        replica -> {
          if (replica.changeTracker == null) {
            replica.changeTracker = new ChangedBlockTracker(loop.random().nextLong(), geometry);
          }
          var cursor = replica.changeTracker.cursor(loop.nanos());
          var changed = replica.changeTracker.since(request.since());
          return replica
              .mappedBlocks()
              .thenApply(mapped ->
                  new ChangedBlocksReply(
                      cursor, BlockBitmap.of(mapped), changed, replica.header().label()));
        });
  }

  /// Reads blocks for a resync. A damaged block counts as changed, because a reconciliation then
  /// takes it from another replica, which may lack the last unflushed write.
  CompletableFuture<DataReply> fetch(FetchBlock request) throws ClusterException {
    int blocks = request.count();
    if (blocks < 1 || blocks > FetchBlock.MAX_BLOCKS) {
      throw new ClusterException(
          Code.INVALID,
          "cannot fetch %d blocks of extent %d at once; request 1 to %d"
              .formatted(blocks, request.pid(), FetchBlock.MAX_BLOCKS));
    }
    long offset = (long) request.block() * geometry.blockBytes();
    return readClosed(
        request.pid(),
        request.generation(),
        replica ->
            ClusterFutures.recover(
                readBytes(replica, offset, blocks * geometry.blockBytes(), request.sha256()),
                Code.DAMAGED,
                failure -> {
                  if (replica.changeTracker != null) {
                    replica.changeTracker.recordChange(request.block(), request.block() + blocks);
                  }
                  throw failure;
                }));
  }

  /// Passes `data` to a reply, or releases it if it has this hash. Hashing needs a worker thread.
  static DataReply reply(Payload data, @Nullable String unlessSha256) {
    if (unlessSha256 != null && unlessSha256.equals(sha256(data.segment()))) {
      data.release();
      return NO_BYTES;
    }
    return new DataReply(data);
  }

  static String sha256(MemorySegment bytes) {
    try {
      var digest = MessageDigest.getInstance("SHA-256");
      digest.update(bytes.asByteBuffer());
      return HexFormat.of().formatHex(digest.digest());
    } catch (NoSuchAlgorithmException e) {
      throw new AssertionError("this JDK does not provide SHA-256", e);
    }
  }

  /// Checks before and after `read` that the replica matches the request.
  private <T> CompletableFuture<T> readValidated(
      long pid,
      long generation,
      long sequence,
      @Nullable Long flushed,
      ClusterFutures.AsyncFunction<LocalReplica, T> read)
      throws ClusterException {
    if (sequence == DatanodeRequest.CLOSED) {
      if (flushed != null) {
        requireWrite(table.requireComplete(pid, generation), generation, flushed);
      }
      return readClosed(pid, generation, read);
    }
    var session = table.session(pid, generation);
    return ClusterFutures.then(
        ClusterFutures.then(session.awaitApplied(sequence), _ -> read.begin(session.replica())),
        value -> {
          var _ = table.session(pid, generation);
          return completedFuture(value);
        });
  }

  private static void requireWrite(LocalReplica replica, long generation, long sequence)
      throws ClusterException {
    var last = replica.header().lastWriteIn(generation);
    if (last != null && last < sequence) {
      throw new ClusterException(
          Code.NOT_FOUND,
          ("this replica of extent %d has only %d of %d flushed writes, so its datanode was"
                  + " reverted to an image; use another datanode")
              .formatted(replica.pid, last, sequence));
    }
  }

  private <T> CompletableFuture<T> readClosed(
      long pid, long generation, ClusterFutures.AsyncFunction<LocalReplica, T> read)
      throws ClusterException {
    var replica = table.requireComplete(pid, generation);
    long resets = replica.resets();
    return ClusterFutures.then(
        read.begin(replica),
        value -> {
          if (replica.resets() != resets) {
            throw replica.supersededError(replica.commandIndex());
          }
          return completedFuture(value);
        });
  }

  private CompletableFuture<DataReply> readCachedOrFromDisk(
      LocalReplica replica, long offset, int lengthBytes) {
    if (lengthBytes <= MAX_INLINE_BYTES) {
      var bytes = MemorySegment.ofArray(new byte[lengthBytes]);
      if (lengthBytes == 0 || replica.disk().tryRead(replica.pid, offset, bytes)) {
        return completedFuture(new DataReply(bytes));
      }
    }
    return readBytes(replica, offset, lengthBytes, null);
  }

  private CompletableFuture<DataReply> readBytes(
      LocalReplica replica, long offset, int lengthBytes, @Nullable String unlessSha256) {
    long began = loop.nanos();
    CompletableFuture<DataReply> read =
        replica.read(store -> {
          var data = Payload.allocate(lengthBytes, offset);
          store.read(replica.pid, offset, data.segment());
          return reply(data, unlessSha256);
        });
    return ClusterFutures.recover(
        read.thenApply(reply -> {
          replica.disk().activity().onRead(lengthBytes, loop.nanos() - began);
          return reply;
        }),
        Code.DAMAGED,
        damage -> {
          scrubber.verifyRange(replica, offset, lengthBytes);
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
