package io.lumeo.cluster.datanode;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.DatanodeRequest.Data;
import io.lumeo.cluster.protocol.DatanodeRequest.Fetch;
import io.lumeo.cluster.protocol.DatanodeRequest.Survey;
import io.lumeo.cluster.protocol.DatanodeRequest.Surveyed;
import io.lumeo.cluster.protocol.DatanodeRequest.Sync;
import io.lumeo.cluster.protocol.DatanodeRequest.SyncMode;
import io.lumeo.cluster.protocol.DatanodeRequest.SyncProgress;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.Network;
import io.lumeo.cluster.protocol.ReplicaState;
import io.lumeo.cluster.protocol.Request;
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
/// with its local hash and is transferred only if it differs.
final class SyncRound {
  private static final System.Logger LOG = System.getLogger(SyncRound.class.getName());

  /// The maximum number of blocks in flight.
  private static final int WINDOW = 8;

  private final Context context;
  private final LocalReplica replica;
  private final Sync order;
  private final int blockBytes;
  private final List<String> sources;

  /// Blocks that the next round must compare even if they are unchanged on the first source.
  private final BitSet doubtful = new BitSet();

  private BitSet mappedHere = new BitSet();
  private BitSet mappedThere = new BitSet();
  private CompletableFuture<SyncProgress> answer = new CompletableFuture<>();
  private boolean asked;
  private boolean limited;
  private long askedNanos;
  private long copiedBytes;
  private long remainingBytes;
  private boolean stillDamaged;
  private boolean ended;
  private boolean toldItsEnd;
  private @Nullable ClusterException failure;

  /// Dependencies shared by all resyncs of a datanode.
  record Context(
      EventLoop loop,
      Network network,
      Datanode.Settings settings,
      ReplicaTable table,
      Mover mover,
      Reservations reservations,
      RateLimit limit,
      LongAdder copiedBytes) {}

  SyncRound(Context context, LocalReplica replica, Sync order) {
    this.context = context;
    this.replica = replica;
    this.order = order;
    this.blockBytes = context.settings().geometry().blockBytes();
    this.sources = new ArrayList<>(order.sources());
    this.askedNanos = context.loop().nanos();
    this.remainingBytes = context.settings().geometry().extentBytes();
  }

  static SyncRound finished(Context context, LocalReplica replica, Sync order) {
    var round = new SyncRound(context, replica, order);
    round.remainingBytes = 0;
    round.ended = true;
    return round;
  }

  void start() {
    if (order.mode() == SyncMode.RECONCILE) {
      replica.baseline = null;
    } else if (replica.baseline != null && sources.remove(replica.baseline.source())) {
      sources.addFirst(replica.baseline.source());
    }
    context.loop().when(Steps.then(survey(), this::copy), _ -> end(null), this::end);
  }

  /// Replies on completion, or with the progress after two heartbeats. A failure is reported once;
  /// the next poll restarts the round.
  CompletableFuture<SyncProgress> ask(Sync again) {
    askedNanos = context.loop().nanos();
    // A round that never had a limit must not lift that of the others.
    if (limited || again.bytesPerSecond() > 0) {
      context.limit().set(again.bytesPerSecond());
    }
    limited = again.bytesPerSecond() > 0;
    var next = answer;
    if (ended) {
      tell();
    } else if (!asked) {
      asked = true;
      var patience = context.settings().timings().heartbeat().multipliedBy(2);
      context.loop().schedule(patience, this::tellIfAsked);
    }
    return next;
  }

  boolean hasToldItsEnd() {
    return toldItsEnd;
  }

  /// Ends the round; a null cause means success.
  void end(@Nullable ClusterException why) {
    if (!ended) {
      ended = true;
      failure = why;
      tellIfAsked();
    }
  }

  private void tellIfAsked() {
    if (asked) {
      tell();
    }
  }

  private void tell() {
    var told = answer;
    answer = new CompletableFuture<>();
    asked = false;
    toldItsEnd = ended;
    if (failure == null) {
      told.complete(new SyncProgress(ended, copiedBytes, remainingBytes));
      return;
    }
    if (equals(replica.sync)) {
      replica.sync = null;
    }
    told.completeExceptionally(failure);
  }

  /// Queries the first source, dropping it on failure if the mode allows that.
  private CompletableFuture<Surveyed> survey() {
    var source = sources.getFirst();
    var baseline = replica.baseline;
    var since = baseline != null && baseline.source().equals(source) ? baseline.mark() : null;
    return Steps.recover(
        call(source, new Survey(replica.pid, order.generation(), since)),
        why -> {
          drop(source, why);
          return survey();
        });
  }

  private CompletableFuture<Done> copy(Surveyed survey) throws ClusterException {
    checkWanted();
    var first = sources.getFirst();
    mappedThere = survey.mapped().toBitSet();
    return Steps.then(
        replica.mappedBlocks(),
        mapped -> {
          checkWanted();
          mappedHere = mapped;
          var blocks = candidates(survey);
          remainingBytes = (long) blocks.cardinality() * blockBytes;
          var queue = blocks.stream().iterator();
          return Steps.forAll(Collections.nCopies(WINDOW, queue), shared -> work(shared, first))
              .thenCompose(_ -> replica.turns.take(() -> finish(first, survey)));
        });
  }

  private BitSet candidates(Surveyed survey) {
    var blocks = (BitSet) mappedHere.clone();
    blocks.or(mappedThere);
    if (survey.changed() == null || replica.baseline == null) {
      replica.baseline = null;
    } else {
      var changed = survey.changed().toBitSet();
      changed.or(replica.baseline.doubtful());
      blocks.and(changed);
    }
    return blocks;
  }

  private CompletableFuture<Done> work(Iterator<Integer> blocks, String first) {
    var worked =
        Steps.forEach(
            blocks,
            block ->
                copyBlock(block, first)
                    .thenApply(done -> {
                      remainingBytes -= blockBytes;
                      return done;
                    }));
    return Steps.recover(
        worked,
        why -> {
          end(why);
          throw why;
        });
  }

  private CompletableFuture<Done> copyBlock(int block, String first) throws ClusterException {
    checkWanted();
    if (!mappedThere.get(block)) {
      return change(block, () -> punch(block));
    }
    var choice = new ArrayList<>(order.mode() == SyncMode.PRECOPY ? List.of(first) : sources);
    if (order.mode() == SyncMode.FINAL) {
      Collections.rotate(choice, block);
    }
    return Steps.then(digest(block), here -> fetch(block, here, choice.iterator(), first));
  }

  /// Empty for a hole or a damaged block.
  private CompletableFuture<Optional<String>> digest(int block) {
    if (!mappedHere.get(block)) {
      return completedFuture(Optional.empty());
    }
    var geometry = context.settings().geometry();
    return replica.read(store ->
        Optional.ofNullable(BlockContent.read(store, geometry, replica.pid, block))
            .map(Reads::sha256));
  }

  private CompletableFuture<Done> fetch(
      int block, Optional<String> here, Iterator<String> choice, String first)
      throws ClusterException {
    checkWanted();
    boolean damagedHere = here.isEmpty() && mappedHere.get(block);
    if (!choice.hasNext()) {
      return unreadable(block, damagedHere);
    }
    var source = choice.next();
    if (source.equals(context.settings().address())) {
      return damagedHere ? fetch(block, here, choice, first) : Steps.done();
    }
    if (!source.equals(first)) {
      doubtful.set(block);
    }
    return Steps.then(
        fetchFrom(source, new Fetch(replica.pid, order.generation(), block, here.orElse(null))),
        data ->
            data.isPresent()
                ? write(block, data.get().bytes())
                : fetch(block, here, choice, first));
  }

  /// Empty if the next source is to be tried.
  private CompletableFuture<Optional<Data>> fetchFrom(String source, Fetch fetch) {
    return Steps.recover(
        call(source, fetch).thenApply(Optional::of),
        why -> {
          if (why.code() != Code.DAMAGED) {
            if (order.mode() == SyncMode.PRECOPY) {
              throw cannotCopy(source, why);
            }
            drop(source, why);
          }
          return completedFuture(Optional.empty());
        });
  }

  /// A block that is lost everywhere must not keep the rest of an extent from being recovered.
  private CompletableFuture<Done> unreadable(int block, boolean damagedHere)
      throws ClusterException {
    if (order.mode() == SyncMode.FINAL || (order.mode() == SyncMode.RECONCILE && !damagedHere)) {
      throw new ClusterException(
          Code.DAMAGED,
          ("no source can read block %d of extent %d; bring a replica back online or"
              + " overwrite the block")
              .formatted(block, replica.pid));
    }
    doubtful.set(block);
    stillDamaged = true;
    return Steps.done();
  }

  /// Reconciled replicas must all use the same source, so they must not skip one.
  private void drop(String source, ClusterException why) throws ClusterException {
    sources.remove(source);
    if (order.mode() == SyncMode.RECONCILE || sources.isEmpty()) {
      throw cannotCopy(source, why);
    }
  }

  /// Hides the source's error code, which the master would attribute to this replica.
  private ClusterException cannotCopy(String source, ClusterException why) {
    return new ClusterException(
        Code.BUSY,
        "cannot copy extent %d from %s: %s".formatted(replica.pid, source, why.getMessage()));
  }

  private CompletableFuture<Done> write(int block, MemorySegment bytes) {
    if (bytes.byteSize() == 0) {
      return Steps.done();
    }
    copiedBytes += blockBytes;
    context.copiedBytes().add(blockBytes);
    var paid = limited ? context.limit().take(blockBytes) : Steps.done();
    return change(block, () -> store(block, bytes)).thenCompose(_ -> paid);
  }

  private CompletableFuture<Done> punch(int block) {
    return replica
        .disk()
        .apply(store -> store.zero(replica.pid, offset(block), blockBytes, true))
        .whenComplete((_, _) -> context.table().punched(replica));
  }

  private CompletableFuture<Done> store(int block, MemorySegment bytes) {
    return context
        .reservations()
        .changeBlock(
            replica.disk(),
            replica.header().thin(),
            replica.pid,
            offset(block),
            store -> store.write(replica.pid, offset(block), bytes));
  }

  private CompletableFuture<Done> change(int block, Steps.Step<Done> action) {
    return replica.turns.take(() ->
        Steps.recover(
            apply(block, action),
            Code.NO_SPACE,
            full ->
                Steps.then(
                    context.mover().makeRoom(replica, remainingBytes),
                    moved -> moved ? apply(block, action) : failedFuture(full))));
  }

  private CompletableFuture<Done> apply(int block, Steps.Step<Done> action)
      throws ClusterException {
    checkWanted();
    replica.position = null;
    return action
        .begin()
        .whenComplete((_, _) -> {
          replica.changed(false);
          context.table().changed(replica, offset(block), blockBytes);
        });
  }

  /// The content is durable before the header says that it is complete.
  private CompletableFuture<Done> finish(String first, Surveyed survey) throws ClusterException {
    checkWanted();
    context.table().recountHeirs(replica);
    if (order.mode() != SyncMode.RECONCILE) {
      replica.position = null;
      replica.baseline = new LocalReplica.Baseline(first, survey.mark(), doubtful);
    }
    var before = replica.header();
    var after =
        switch (order.mode()) {
          case PRECOPY -> before;
          case FINAL ->
              before
                  .withState(ReplicaState.COMPLETE)
                  .withGeneration(order.generation())
                  .withLabel(survey.label());
          case RECONCILE ->
              before.withState(stillDamaged ? ReplicaState.DAMAGED : ReplicaState.COMPLETE);
        };
    return replica
        .flush()
        .thenCompose(
            _ -> after.equals(before) ? Steps.done() : context.table().store(replica, after))
        .thenApply(done -> {
          if (before.state() == ReplicaState.DAMAGED && !stillDamaged) {
            LOG.log(Level.INFO, "extent " + replica.pid + " was repaired from another replica");
          }
          return done;
        });
  }

  private void checkWanted() throws ClusterException {
    long silence = context.loop().nanos() - askedNanos;
    if (ended || silence > context.settings().timings().down().toNanos()) {
      throw new ClusterException(
          Code.BUSY,
          "the resync of extent %d was canceled because the master stopped polling it; retry"
              .formatted(replica.pid));
    }
  }

  private <R extends Record> CompletableFuture<R> call(String source, Request<R> request) {
    return context.network().call(source, request, context.settings().timings().suspect());
  }

  private long offset(int block) {
    return (long) block * blockBytes;
  }
}
