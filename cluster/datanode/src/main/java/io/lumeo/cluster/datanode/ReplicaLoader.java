package io.lumeo.cluster.datanode;

import io.lumeo.block.Invariant;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.ExtentGeometry;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/// Loads the replica headers from the disks at startup.
final class ReplicaLoader {
  private record StoredReplica(long pid, AsyncDisk disk, ReplicaHeader header) {}

  private ReplicaLoader() {}

  /// Fills the table. An unreadable disk is taken offline.
  static CompletableFuture<Ack> load(ReplicaTable table, ExtentGeometry geometry) {
    return ClusterFutures.mapConcurrently(table.disks(), ReplicaLoader::list)
        .thenCompose(lists -> keepNewest(table, geometry, lists.stream().flatMap(List::stream)));
  }

  /// Flushes first: data that a killed process left in the cache must not be reported as durable.
  private static CompletableFuture<List<StoredReplica>> list(AsyncDisk disk) {
    CompletableFuture<List<StoredReplica>> listed =
        disk.read(store -> {
          disk.flushNow(store);
          var found = new ArrayList<StoredReplica>();
          for (var entry : new TreeMap<>(store.headers()).entrySet()) {
            long pid = entry.getKey();
            found.add(new StoredReplica(pid, disk, ReplicaHeader.decode(pid, entry.getValue())));
          }
          return found;
        });
    return ClusterFutures.recover(
        listed, failure -> disk.abandonAfter(failure).thenApply(_ -> List.of()));
  }

  private static CompletableFuture<Ack> keepNewest(
      ReplicaTable table, ExtentGeometry geometry, Stream<StoredReplica> all) {
    var outdated = new ArrayList<StoredReplica>();
    var newestFirst =
        Comparator.comparing(StoredReplica::header, ReplicaHeader.OLDER_FIRST.reversed());
    for (var found : all.sorted(newestFirst).toList()) {
      var replica = table.getOrCreate(found.pid());
      if (replica.isPresent()) {
        Invariant.check(
            !replica.disk().equals(found.disk())
                && ReplicaHeader.OLDER_FIRST.compare(found.header(), replica.header()) <= 0,
            "a duplicate is deleted only if another disk has one as new",
            found.pid(),
            found.header(),
            replica.header());
        outdated.add(found);
      } else {
        replica.heldBlocks = geometry.extentBlocks(); // an upper bound until it is counted
        table.put(replica, found.disk(), found.header());
      }
    }
    return ClusterFutures.mapConcurrently(outdated, ReplicaLoader::delete).thenApply(_ -> Ack.OK);
  }

  private static CompletableFuture<Ack> delete(StoredReplica copy) {
    return ClusterFutures.recover(
        copy.disk().applyDurably(store -> store.delete(copy.pid())), copy.disk()::abandonAfter);
  }
}
