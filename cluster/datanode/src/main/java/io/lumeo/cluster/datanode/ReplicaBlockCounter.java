package io.lumeo.cluster.datanode;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.store.ExtentStore;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Counts the blocks that each replica holds and shares with no older replica. Writes only mark a
/// count as stale; it is recomputed from the mappings for the next heartbeat or report.
final class ReplicaBlockCounter {
  private static final System.Logger LOG = System.getLogger(ReplicaBlockCounter.class.getName());

  /// The number of replicas counted before a waiting report is sent.
  private static final int BATCH_SIZE = 1024;

  /// A replica without a parent is compared with this many of the oldest and of the nearest older
  /// members of its family. Comparing all pairs would take minutes for thousands of clones; missed
  /// sharing is counted twice.
  static final int MAX_RELATIVES = 32;

  private final EventLoop loop;
  private final ReplicaTable table;
  private final AsyncTaskQueue batches;

  ReplicaBlockCounter(EventLoop loop, ReplicaTable table) {
    this.loop = loop;
    this.table = table;
    this.batches = new AsyncTaskQueue(loop, 1);
  }

  /// Recomputes one batch of stale counts.
  CompletableFuture<Ack> refresh() {
    return batches.submit(() -> {
      var due = table.takeUncounted(BATCH_SIZE);
      return ClusterFutures.mapConcurrently(table.disks(), disk -> count(disk, due))
          .thenApply(_ -> Ack.OK);
    });
  }

  /// Recomputes the counts that are stale now, however many.
  CompletableFuture<Ack> refreshAll() {
    var rounds = IntStream.range(0, Math.ceilDiv(table.uncountedReplicas(), BATCH_SIZE) + 1);
    return ClusterFutures.forEachSequentially(rounds.iterator(), _ -> refresh());
  }

  /// Recomputes all stale counts, unless that is already in progress.
  void catchUp() {
    if (batches.isIdle() && table.uncountedReplicas() > 0) {
      boolean many = table.uncountedReplicas() > BATCH_SIZE;
      loop.onComplete(
          refresh(),
          _ -> {
            if (many) {
              loop.execute(this::catchUp);
            }
          },
          loop::fatal);
    }
  }

  /// The blocks that `pid` maps and shares with none of the given replicas. Blocking.
  static BitSet ownBlocks(ExtentStore store, long pid, List<Long> olderRelatives)
      throws IOException {
    return keepUnshared(store, pid, store.mappedBlocks(pid), olderRelatives);
  }

  /// The block counts in a replica's report.
  record BlockUsage(int held, int shared, int mapped) {}

  private record CountTask(
      LocalReplica replica, List<Long> olderRelatives, List<Long> dependents) {}

  private static BitSet keepUnshared(ExtentStore store, long pid, BitSet blocks, List<Long> others)
      throws IOException {
    for (int i = 0; i < others.size() && !blocks.isEmpty(); i++) {
      blocks.and(store.unsharedBlocks(pid, others.get(i)));
    }
    return blocks;
  }

  private CompletableFuture<Ack> count(AsyncDisk disk, List<LocalReplica> due) {
    var counts =
        due.stream()
            .filter(replica -> replica.disk().equals(disk))
            .map(replica -> new CountTask(replica, olderRelatives(replica), dependents(replica)))
            .toList();
    if (counts.isEmpty()) {
      return ClusterFutures.done();
    }
    CompletableFuture<List<Optional<BlockUsage>>> counted =
        disk.read(store -> {
          var blocks = new ArrayList<Optional<BlockUsage>>();
          for (var count : counts) {
            blocks.add(count(store, count));
          }
          return blocks;
        });
    return ClusterFutures.recover(
        counted.thenApply(blocks -> {
          for (int i = 0; i < blocks.size(); i++) {
            var replica = counts.get(i).replica();
            blocks.get(i).ifPresent(found -> table.setBlocks(replica, found));
          }
          return Ack.OK;
        }),
        _ ->
            ClusterFutures
                .done()); // the disk is offline or stopped, so its replicas are not reported
  }

  /// Empty if the previous count must be kept.
  private static Optional<BlockUsage> count(ExtentStore store, CountTask count) throws IOException {
    long pid = count.replica().pid;
    try {
      var blocks = store.mappedBlocks(pid);
      int mapped = blocks.cardinality();
      int held = keepUnshared(store, pid, blocks, count.olderRelatives()).cardinality();
      int exclusive = keepUnshared(store, pid, blocks, count.dependents()).cardinality();
      return Optional.of(new BlockUsage(held, held - exclusive, mapped));
    } catch (StorageException.NotFound _) {
      return Optional.empty(); // it or a relative was just deleted, which triggers a recount
    } catch (StorageException.Damaged e) {
      LOG.log(Level.ERROR, "error in the mappings of extent " + pid + ": " + e.getMessage());
      return Optional.empty();
    }
  }

  private List<Long> dependents(LocalReplica replica) {
    return table.dependents(replica).limit(MAX_RELATIVES).map(dependent -> dependent.pid).toList();
  }

  /// If the parent still exists, it has every block that the child shares with any older relative.
  private List<Long> olderRelatives(LocalReplica replica) {
    var parent = table.parent(replica);
    if (parent != null) {
      return List.of(parent.pid);
    }
    var all = table.olderRelatives(replica).navigableKeySet();
    return Stream.concat(
            all.descendingSet().stream().limit(MAX_RELATIVES), all.stream().limit(MAX_RELATIVES))
        .distinct()
        .toList();
  }
}
