package io.lumeo.cluster.datanode;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.store.ExtentStore;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/// Counts the blocks that each replica holds and no older one shares. Writes only note that a count
/// is due; it is made for the next heartbeat or report, from mappings, without reading data.
final class BlockCounts {
  private static final System.Logger LOG = System.getLogger(BlockCounts.class.getName());

  /// How many replicas are counted before a report that waits for them is given.
  private static final int BATCH = 1024;

  /// An orphan is compared with so many of the oldest of its family, and as many of its nearest
  /// elders. Comparing all with all would take minutes for thousands of clones; what this misses is
  /// counted twice.
  private static final int ELDERS = 32;

  private final EventLoop loop;
  private final ReplicaTable table;
  private final Turns batches;

  BlockCounts(EventLoop loop, ReplicaTable table) {
    this.loop = loop;
    this.table = table;
    this.batches = new Turns(loop, 1);
  }

  /// Makes the counts that are due, or one batch of them.
  CompletableFuture<Done> refresh() {
    return batches.take(() -> {
      var due = table.takeUncounted(BATCH);
      return Steps.forAll(table.disks(), disk -> count(disk, due)).thenApply(_ -> Done.DONE);
    });
  }

  /// Makes all counts that are due, unless that is under way.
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

  /// The blocks that `pid` maps and shares with none of `elders`. Blocks the caller.
  static BitSet ownBlocks(ExtentStore store, long pid, List<Long> elders) throws IOException {
    var own = store.mappedBlocks(pid);
    for (int i = 0; i < elders.size() && !own.isEmpty(); i++) {
      own.and(store.unsharedBlocks(pid, elders.get(i)));
    }
    return own;
  }

  private record Count(LocalReplica replica, List<Long> elders) {}

  private CompletableFuture<Done> count(ActiveDisk disk, List<LocalReplica> due) {
    var counts =
        due.stream()
            .filter(replica -> replica.disk().equals(disk))
            .map(replica -> new Count(replica, elders(replica)))
            .toList();
    if (counts.isEmpty()) {
      return Steps.done();
    }
    CompletableFuture<int[]> counted =
        disk.read(store -> {
          var blocks = new int[counts.size()];
          for (int i = 0; i < blocks.length; i++) {
            blocks[i] = count(store, counts.get(i));
          }
          return blocks;
        });
    return Steps.recover(
        counted.thenApply(blocks -> {
          for (int i = 0; i < blocks.length; i++) {
            if (blocks[i] >= 0) {
              table.setHeldBlocks(counts.get(i).replica(), blocks[i]);
            }
          }
          return Done.DONE;
        }),
        _ -> Steps.done()); // the disk is out or stopped, and its replicas are not reported
  }

  /// Negative if the last count has to do.
  private static int count(ExtentStore store, Count count) throws IOException {
    long pid = count.replica().pid;
    try {
      return ownBlocks(store, pid, count.elders()).cardinality();
    } catch (StorageException.NotFound _) {
      return -1; // it or an elder has just gone, which makes another count due
    } catch (StorageException.Damaged e) {
      LOG.log(Level.ERROR, "error in the mappings of extent " + pid + ": " + e.getMessage());
      return -1;
    }
  }

  /// What a child shares with any elder it shares with its parent, as long as that is here.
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
