package io.lumeo.cluster.datanode;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.lumeo.block.Invariant;
import io.lumeo.block.aio.Payload;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.DatanodeRequest.ChangedBlocksReply;
import io.lumeo.cluster.protocol.DatanodeRequest.DataReply;
import io.lumeo.cluster.protocol.DatanodeRequest.FetchBlock;
import io.lumeo.cluster.protocol.DatanodeRequest.GetChangedBlocks;
import io.lumeo.cluster.protocol.DatanodeRequest.Resync;
import io.lumeo.cluster.protocol.DatanodeRequest.ResyncMode;
import io.lumeo.cluster.protocol.DatanodeRequest.ResyncProgress;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.ReplicaState;
import io.lumeo.cluster.protocol.RpcTransport;
import java.lang.System.Logger.Level;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/// One resync pass that makes a replica equal to its sources. Each candidate block is requested
/// with its local hash and is transferred only if it differs. Adjacent blocks that the replica
/// lacks are requested and written together.
final class ResyncRound {
  private static final System.Logger LOG = System.getLogger(ResyncRound.class.getName());

  /// The maximum number of steps in flight.
  private static final int WINDOW = 8;

  /// A rate limit sees a step only afterwards, so the steps must be small beside it.
  private static final int MIN_LIMITED_STEPS_PER_SECOND = 4 * WINDOW;

  private final Context context;
  private final LocalReplica replica;
  private final Resync command;
  private final ExtentGeometry geometry;
  private final int blockBytes;
  private final List<String> sources;

  /// Blocks that the next round must compare even if they are unchanged on the first source.
  private final BitSet unverified = new BitSet();

  /// The candidate blocks that no step has taken.
  private final BitSet pending = new BitSet();

  private BitSet localMapped = new BitSet();
  private BitSet sourceMapped = new BitSet();
  private CompletableFuture<ResyncProgress> pendingReply = new CompletableFuture<>();

  /// Whether the round has the priority of a client. A writer waits for a recovery and for the last
  /// of several rounds, which is short only if the rounds after the first outpace that writer.
  private boolean urgent;

  /// Copied bytes that the rate limit has not seen yet.
  private long unchargedBytes;

  /// False once a source has not delivered a whole run: it is damaged, has failed, or is older.
  private boolean merging;

  /// The rate limit, or 0.
  private long bytesPerSecond;

  private int rotation;
  private boolean polled;
  private long lastPollNanos;
  private long copiedBytes;
  private long remainingBytes;
  private boolean stillDamaged;
  private boolean ended;
  private boolean completionReported;
  private @Nullable ClusterException failure;

  /// Dependencies shared by all resyncs of a datanode.
  record Context(
      EventLoop loop,
      RpcTransport network,
      Datanode.Settings settings,
      ReplicaTable table,
      ReplicaMover mover,
      ThickSpaceReserver reservations,
      AsyncRateLimiter limit,
      BackgroundIoThrottle background,
      LongAdder copiedBytes) {}

  ResyncRound(Context context, LocalReplica replica, Resync command) {
    this.context = context;
    this.replica = replica;
    this.command = command;
    this.geometry = context.settings().geometry();
    this.blockBytes = geometry.blockBytes();
    this.sources = new ArrayList<>(command.sources());
    this.merging = command.mode() != ResyncMode.RECONCILE;
    this.lastPollNanos = context.loop().nanos();
    this.remainingBytes = geometry.extentBytes();
  }

  static ResyncRound finished(Context context, LocalReplica replica, Resync command) {
    var round = new ResyncRound(context, replica, command);
    round.remainingBytes = 0;
    round.ended = true;
    return round;
  }

  void start() {
    urgent =
        command.mode() == ResyncMode.RECONCILE
            || (replica.baseline != null
                && replica.baseline.commandIndex() == command.commandIndex());
    if (command.mode() == ResyncMode.RECONCILE) {
      replica.baseline = null;
    } else if (replica.baseline != null && sources.remove(replica.baseline.source())) {
      sources.addFirst(replica.baseline.source());
    }
    context
        .loop()
        .onComplete(
            ClusterFutures.then(fetchChangedBlocks(), this::copy), _ -> end(null), this::end);
  }

  /// Replies on completion, or with the progress after two heartbeats. A failure is reported once;
  /// the next poll restarts the round.
  CompletableFuture<ResyncProgress> poll(Resync request) {
    lastPollNanos = context.loop().nanos();
    // A round that never had a limit must not lift that of the others.
    if (bytesPerSecond > 0 || request.bytesPerSecond() > 0) {
      context.limit().setRate(request.bytesPerSecond());
    }
    bytesPerSecond = request.bytesPerSecond();
    var next = pendingReply;
    if (ended) {
      reply();
    } else if (!polled) {
      polled = true;
      var pollTimeout = context.settings().timings().heartbeat().multipliedBy(2);
      context.loop().schedule(pollTimeout, this::replyIfPolled);
    }
    return next;
  }

  boolean isCompletionReported() {
    return completionReported;
  }

  /// Ends the round; a null cause means success.
  void end(@Nullable ClusterException cause) {
    if (!ended) {
      ended = true;
      failure = cause;
      replyIfPolled();
    }
  }

  private void replyIfPolled() {
    if (polled) {
      reply();
    }
  }

  private void reply() {
    var future = pendingReply;
    pendingReply = new CompletableFuture<>();
    polled = false;
    completionReported = ended;
    if (failure == null) {
      future.complete(new ResyncProgress(ended, copiedBytes, remainingBytes));
      return;
    }
    if (equals(replica.resync)) {
      replica.resync = null;
    }
    future.completeExceptionally(failure);
  }

  /// Queries the first source, dropping it on failure if the mode allows that.
  private CompletableFuture<ChangedBlocksReply> fetchChangedBlocks() {
    var source = sources.getFirst();
    var baseline = replica.baseline;
    var since = baseline != null && baseline.source().equals(source) ? baseline.cursor() : null;
    return ClusterFutures.recover(
        call(source, new GetChangedBlocks(replica.pid, command.generation(), since)),
        cause -> {
          dropSource(source, cause);
          return fetchChangedBlocks();
        });
  }

  private CompletableFuture<Ack> copy(ChangedBlocksReply changes) throws ClusterException {
    checkActive();
    var first = sources.getFirst();
    sourceMapped = changes.mapped().toBitSet();
    return ClusterFutures.then(
        replica.mappedBlocks(),
        mapped -> {
          checkActive();
          localMapped = mapped;
          pending.or(candidates(changes));
          remainingBytes = (long) pending.cardinality() * blockBytes;
          return ClusterFutures.mapConcurrently(Collections.nCopies(WINDOW, first), this::runWorker)
              .thenCompose(_ -> replica.queue.submit(() -> finish(first, changes)));
        });
  }

  private BitSet candidates(ChangedBlocksReply changes) {
    var blocks = (BitSet) localMapped.clone();
    blocks.or(sourceMapped);
    if (changes.changed() == null || replica.baseline == null) {
      replica.baseline = null;
    } else {
      var changed = changes.changed().toBitSet();
      changed.or(replica.baseline.unverified());
      blocks.and(changed);
    }
    return blocks;
  }

  private CompletableFuture<Ack> runWorker(String first) {
    var worked = ClusterFutures.repeatWhile(() -> !pending.isEmpty(), () -> runStep(first));
    return ClusterFutures.recover(
        worked,
        cause -> {
          end(cause);
          throw cause;
        });
  }

  private CompletableFuture<Ack> runStep(String first) {
    var run = BlockRun.startingAt(pending.nextSetBit(0), maxRunBlocks(), this::isMissing);
    pending.clear(run.first(), run.end());
    ClusterFutures.AsyncSupplier<Integer> step =
        () -> run.count() > 1 ? copyRun(run, first) : copyBlock(run, first).thenApply(_ -> 1);
    var background = context.background();
    var ran =
        urgent
            ? background.runUrgently(this, run.count(), step)
            : background.run(this, run.count(), step);
    return ran.thenCompose(this::onBlocksDone);
  }

  private int maxRunBlocks() {
    long blocks = merging ? context.background().stepBlocks(this, urgent) : 1;
    if (bytesPerSecond > 0) {
      blocks = Math.min(blocks, bytesPerSecond / blockBytes / MIN_LIMITED_STEPS_PER_SECOND);
    }
    return Math.clamp(blocks, 1, FetchBlock.MAX_BLOCKS);
  }

  private boolean isMissing(int block) {
    return pending.get(block) && sourceMapped.get(block) && !localMapped.get(block);
  }

  private CompletableFuture<Ack> onBlocksDone(int blocks) {
    long doneBytes = (long) blocks * blockBytes;
    long bytes = Math.min(unchargedBytes, doneBytes);
    unchargedBytes -= bytes;
    var permit =
        bytesPerSecond > 0 && bytes > 0 ? context.limit().acquire(bytes) : ClusterFutures.done();
    return permit.whenComplete((_, _) -> remainingBytes -= doneBytes);
  }

  /// Returns how many of the blocks it has copied. The others are left to steps of one block, which
  /// try every source.
  private CompletableFuture<Integer> copyRun(BlockRun run, String first) throws ClusterException {
    checkActive();
    var source = nextSources(first).stream().findFirst().orElse(first);
    if (!source.equals(first)) {
      unverified.set(run.first(), run.end());
    }
    var request = new FetchBlock(replica.pid, command.generation(), run.first(), null, run.count());
    var reply =
        source.equals(context.settings().address())
            ? completedFuture(Optional.<DataReply>empty())
            : fetchFrom(source, request);
    return reply.thenCompose(data -> {
      var bytes = data.map(DataReply::bytes).orElse(Payload.EMPTY);
      int blocks = (int) (bytes.byteSize() / blockBytes);
      merging &= blocks == run.count();
      pending.set(run.first() + blocks, run.end());
      return write(run.first(), bytes).thenApply(_ -> blocks);
    });
  }

  private CompletableFuture<Ack> copyBlock(BlockRun single, String first) throws ClusterException {
    checkActive();
    int block = single.first();
    if (!sourceMapped.get(block)) {
      return change(single, () -> punch(single));
    }
    var choice = nextSources(first);
    return ClusterFutures.then(
        digest(block), localHash -> fetch(block, localHash, choice.iterator(), first));
  }

  /// The sources of the next step, in the order in which they are tried.
  private List<String> nextSources(String first) {
    var choice = new ArrayList<>(command.mode() == ResyncMode.PRECOPY ? List.of(first) : sources);
    if (command.mode() == ResyncMode.FINAL) {
      Collections.rotate(choice, rotation++);
    }
    return choice;
  }

  /// Empty for a hole or a damaged block.
  private CompletableFuture<Optional<String>> digest(int block) {
    if (!localMapped.get(block)) {
      return completedFuture(Optional.empty());
    }
    return replica.read(store ->
        ExtentBlockReader.examine(store, geometry, replica.pid, block, ReplicaReadHandler::sha256));
  }

  private CompletableFuture<Ack> fetch(
      int block, Optional<String> localHash, Iterator<String> choice, String first)
      throws ClusterException {
    checkActive();
    boolean damagedHere = localHash.isEmpty() && localMapped.get(block);
    if (!choice.hasNext()) {
      return unreadable(block, damagedHere);
    }
    var source = choice.next();
    if (source.equals(context.settings().address())) {
      return damagedHere ? fetch(block, localHash, choice, first) : ClusterFutures.done();
    }
    if (!source.equals(first)) {
      unverified.set(block);
    }
    return ClusterFutures.then(
        fetchFrom(
            source,
            new FetchBlock(replica.pid, command.generation(), block, localHash.orElse(null))),
        data ->
            data.isPresent()
                ? write(block, data.get().bytes())
                : fetch(block, localHash, choice, first));
  }

  /// Fetches a damaged block for a move to another disk. Otherwise a replica on a full disk could
  /// neither be repaired, for lack of space, nor be moved, because it is damaged.
  private CompletableFuture<Boolean> fetchDamaged(int block, MemorySegment target) {
    unverified.set(block);
    var request = new FetchBlock(replica.pid, command.generation(), block, null);
    var reply = completedFuture(Optional.<DataReply>empty());
    for (var source : List.copyOf(sources)) {
      if (!source.equals(context.settings().address())) {
        reply =
            reply.thenCompose(
                data -> data.isPresent() ? completedFuture(data) : fetchFrom(source, request));
      }
    }
    return reply.thenCompose(data ->
        data.isEmpty()
            ? completedFuture(false)
            : context
                .loop()
                .runBlocking(() -> {
                  data.get().bytes().moveTo(target);
                  return true;
                }));
  }

  /// Empty if the next source is to be tried.
  private CompletableFuture<Optional<DataReply>> fetchFrom(String source, FetchBlock fetch) {
    return ClusterFutures.recover(
        ClusterFutures.then(call(source, fetch), data -> requireWholeBlocks(fetch, data)),
        cause -> {
          if (cause.code() != Code.DAMAGED) {
            if (command.mode() == ResyncMode.PRECOPY) {
              throw copyError(source, cause);
            }
            dropSource(source, cause);
          }
          return completedFuture(Optional.empty());
        });
  }

  /// Only a request with a hash may be answered without data.
  private CompletableFuture<Optional<DataReply>> requireWholeBlocks(
      FetchBlock fetch, DataReply reply) throws ClusterException {
    long bytes = reply.bytes().byteSize();
    long wantedBytes = (long) fetch.count() * blockBytes;
    if (bytes % blockBytes != 0 || bytes > wantedBytes || (bytes == 0 && fetch.sha256() == null)) {
      throw new ClusterException(
          Code.INVALID, "it returned %d bytes instead of %d".formatted(bytes, wantedBytes));
    }
    return completedFuture(Optional.of(reply));
  }

  /// A block that is lost everywhere must not keep the rest of an extent from being recovered.
  private CompletableFuture<Ack> unreadable(int block, boolean damagedHere)
      throws ClusterException {
    if (command.mode() == ResyncMode.FINAL
        || (command.mode() == ResyncMode.RECONCILE && !damagedHere)) {
      throw new ClusterException(
          Code.DAMAGED,
          ("no source replica can read block %d of extent %d; bring a replica back online"
                  + " or overwrite the block")
              .formatted(block, replica.pid));
    }
    unverified.set(block);
    stillDamaged = true;
    return ClusterFutures.done();
  }

  /// Reconciled replicas must all use the same source, so they must not skip one.
  private void dropSource(String source, ClusterException cause) throws ClusterException {
    sources.remove(source);
    if (command.mode() == ResyncMode.RECONCILE || sources.isEmpty()) {
      throw copyError(source, cause);
    }
  }

  /// Hides the source's error code, which the master would attribute to this replica.
  private ClusterException copyError(String source, ClusterException cause) {
    return new ClusterException(
        Code.BUSY,
        "cannot copy extent %d from %s: %s".formatted(replica.pid, source, cause.getMessage()));
  }

  private CompletableFuture<Ack> write(int first, Payload bytes) {
    if (bytes.byteSize() == 0) {
      return ClusterFutures.done();
    }
    copiedBytes += bytes.byteSize();
    context.copiedBytes().add(bytes.byteSize());
    unchargedBytes += bytes.byteSize();
    var run = new BlockRun(first, (int) (bytes.byteSize() / blockBytes));
    return change(run, () -> store(run, bytes.segment()))
        .thenApply(done -> {
          bytes.release();
          return done;
        });
  }

  private CompletableFuture<Ack> punch(BlockRun run) {
    return replica
        .disk()
        .apply(
            store -> store.zero(replica.pid, run.offset(geometry), run.lengthBytes(geometry), true))
        .whenComplete((_, _) -> context.table().onPunched(replica));
  }

  private CompletableFuture<Ack> store(BlockRun run, MemorySegment bytes) {
    return context
        .reservations()
        .changeBlocks(
            replica.disk(),
            replica.header().thin(),
            replica.pid,
            run,
            store -> store.write(replica.pid, run.offset(geometry), bytes));
  }

  private CompletableFuture<Ack> change(BlockRun run, ClusterFutures.AsyncSupplier<Ack> action) {
    return replica.queue.submit(() ->
        ClusterFutures.recover(
            apply(run, action),
            Code.NO_SPACE,
            full ->
                ClusterFutures.then(
                    context.mover().moveToFreeDisk(replica, remainingBytes, this::fetchDamaged),
                    moved -> moved ? apply(run, action) : failedFuture(full))));
  }

  private CompletableFuture<Ack> apply(BlockRun run, ClusterFutures.AsyncSupplier<Ack> action)
      throws ClusterException {
    checkActive();
    Invariant.check(
        replica.session == null
            && (command.mode() == ResyncMode.RECONCILE || !replica.header().isComplete()),
        "a resync writes only a fenced replica, which is incomplete unless it is reconciled",
        replica.pid,
        command.mode(),
        replica.header());
    replica.position = null;
    return action
        .begin()
        .whenComplete((_, _) -> {
          replica.onChanged(false);
          replica.disk().activity().onCompleted(run.lengthBytes(geometry));
          context.table().onChanged(replica, run.offset(geometry), run.lengthBytes(geometry));
        });
  }

  /// The content is durable before the header says that it is complete.
  private CompletableFuture<Ack> finish(String first, ChangedBlocksReply changes)
      throws ClusterException {
    checkActive();
    context.table().recountDependents(replica);
    if (command.mode() != ResyncMode.RECONCILE) {
      replica.position = null;
      replica.baseline =
          new LocalReplica.Baseline(command.commandIndex(), first, changes.cursor(), unverified);
    }
    var before = replica.header();
    var after =
        switch (command.mode()) {
          case PRECOPY -> before;
          case FINAL ->
              before
                  .withState(ReplicaState.COMPLETE)
                  .withGeneration(command.generation())
                  .withLastWrite(ReplicaHeader.LastWrite.UNKNOWN)
                  .withLabel(changes.label());
          case RECONCILE ->
              before
                  .withState(stillDamaged ? ReplicaState.DAMAGED : ReplicaState.COMPLETE)
                  .withLastWrite(ReplicaHeader.LastWrite.UNKNOWN);
        };
    return replica
        .flush()
        .thenCompose(_ ->
            after.equals(before)
                ? ClusterFutures.done()
                : context.table().storeHeader(replica, after))
        .thenApply(done -> {
          if (before.state() == ReplicaState.DAMAGED && !stillDamaged) {
            LOG.log(Level.INFO, "extent " + replica.pid + " was repaired from another replica");
          }
          return done;
        });
  }

  private void checkActive() throws ClusterException {
    long idleNanos = context.loop().nanos() - lastPollNanos;
    if (ended || idleNanos > context.settings().timings().down().toNanos()) {
      throw new ClusterException(
          Code.BUSY,
          "the resync of extent %d was canceled because the master stopped polling it; retry"
              .formatted(replica.pid));
    }
  }

  private <R extends Record> CompletableFuture<R> call(String source, ClusterRequest<R> request) {
    return context.network().call(source, request, context.settings().timings().suspect());
  }
}
