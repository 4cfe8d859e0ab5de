package io.lumeo.cluster.datanode;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.store.ExtentStore;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/// Counts the blocks that each replica holds and shares with no older replica. Writes only mark a
/// count as stale; it is recomputed from the mappings for the next heartbeat or report.
final class BlockCounts {
  private static final System.Logger LOG = System.getLogger(BlockCounts.class.getName());

  /// The number of replicas counted before a waiting report is sent.
  private static final int BATCH = 1024;

  /// A replica without a parent is compared with this many of the oldest and of the nearest older
  /// members of its family. Comparing all pairs would take minutes for thousands of clones; missed
  /// sharing is counted twice.
  static final int ELDERS = 32;

  private final EventLoop loop;
  private final ReplicaTable table;
  private final Turns batches;

  BlockCounts(EventLoop loop, ReplicaTable table) {
    this.loop = loop;
    this.table = table;
    this.batches = new Turns(loop, 1);
  }

  /// Recomputes one batch of stale counts.
  CompletableFuture<Done> refresh() {
    return batches.take(() -> {
      var due = table.takeUncounted(BATCH);
      return Steps.forAll(table.disks(), disk -> count(disk, due)).thenApply(_ -> Done.DONE);
    });
  }

  /// Recomputes all stale counts, unless that is already in progress.
  void catchUp() {
    if (batches.isIdle() && table.uncountedReplicas() > 0) {
      boolean many = table.uncountedReplicas() > BATCH;
      loop.when(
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
  static BitSet ownBlocks(ExtentStore store, long pid, List<Long> elders) throws IOException {
    return keepUnshared(store, pid, store.mappedBlocks(pid), elders);
  }

  /// The block counts in a replica's report.
  record Counted(int held, int shared, int mapped) {}

  private record Count(LocalReplica replica, List<Long> elders, List<Long> heirs) {}

  private static BitSet keepUnshared(ExtentStore store, long pid, BitSet blocks, List<Long> others)
      throws IOException {
    for (int i = 0; i < others.size() && !blocks.isEmpty(); i++) {
      blocks.and(store.unsharedBlocks(pid, others.get(i)));
    }
    return blocks;
  }

  private CompletableFuture<Done> count(ActiveDisk disk, List<LocalReplica> due) {
    var counts =
        due.stream()
            .filter(replica -> replica.disk().equals(disk))
            .map(replica -> new Count(replica, elders(replica), heirs(replica)))
            .toList();
    if (counts.isEmpty()) {
      return Steps.done();
    }
    CompletableFuture<List<Optional<Counted>>> counted =
        disk.read(store -> {
          var blocks = new ArrayList<Optional<Counted>>();
          for (var count : counts) {
            blocks.add(count(store, count));
          }
          return blocks;
        });
    return Steps.recover(
        counted.thenApply(blocks -> {
          for (int i = 0; i < blocks.size(); i++) {
            var replica = counts.get(i).replica();
            blocks.get(i).ifPresent(found -> table.setBlocks(replica, found));
          }
          return Done.DONE;
        }),
        _ -> Steps.done()); // the disk is offline or stopped, so its replicas are not reported
  }

  /// Empty if the previous count must be kept.
  private static Optional<Counted> count(ExtentStore store, Count count) throws IOException {
    long pid = count.replica().pid;
    try {
      var blocks = store.mappedBlocks(pid);
      int mapped = blocks.cardinality();
      int held = keepUnshared(store, pid, blocks, count.elders()).cardinality();
      int exclusive = keepUnshared(store, pid, blocks, count.heirs()).cardinality();
      return Optional.of(new Counted(held, held - exclusive, mapped));
    } catch (StorageException.NotFound _) {
      return Optional.empty(); // it or a relative was just deleted, which triggers a recount
    } catch (StorageException.Damaged e) {
      LOG.log(Level.ERROR, "error in the mappings of extent " + pid + ": " + e.getMessage());
      return Optional.empty();
    }
  }

  private List<Long> heirs(LocalReplica replica) {
    return table.heirs(replica).limit(ELDERS).map(heir -> heir.pid).toList();
  }

  /// If the parent still exists, it has every block that the child shares with any older relative.
  private List<Long> elders(LocalReplica replica) {
    var parent = table.parent(replica);
    if (parent != null) {
      return List.of(parent.pid);
    }
    var all = table.elders(replica).navigableKeySet();
    return Stream.concat(all.descendingSet().stream().limit(ELDERS), all.stream().limit(ELDERS))
        .distinct()
        .toList();
  }
}
