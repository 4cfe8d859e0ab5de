package io.lumeo.cluster.datanode;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.Geometry;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/// Loads the replica headers from the disks at startup.
final class Inventory {
  private record Found(long pid, ActiveDisk disk, ReplicaHeader header) {}

  private Inventory() {}

  /// Fills the table. An unreadable disk is taken offline.
  static CompletableFuture<Done> load(ReplicaTable table, Geometry geometry) {
    return Steps.forAll(table.disks(), Inventory::list)
        .thenCompose(lists -> keepNewest(table, geometry, lists.stream().flatMap(List::stream)));
  }

  /// Flushes first: data that a killed process left in the cache must not be reported as durable.
  private static CompletableFuture<List<Found>> list(ActiveDisk disk) {
    CompletableFuture<List<Found>> listed =
        disk.read(store -> {
          disk.flushNow(store);
          var found = new ArrayList<Found>();
          for (var entry : new TreeMap<>(store.headers()).entrySet()) {
            long pid = entry.getKey();
            found.add(new Found(pid, disk, ReplicaHeader.decode(pid, entry.getValue())));
          }
          return found;
        });
    return Steps.recover(listed, failure -> takeOut(disk, failure, List.of()));
  }

  private static CompletableFuture<Done> keepNewest(
      ReplicaTable table, Geometry geometry, Stream<Found> all) {
    var outdated = new ArrayList<Found>();
    var newestFirst = Comparator.comparing(Found::header, ReplicaHeader.OLDER_FIRST.reversed());
    for (var found : all.sorted(newestFirst).toList()) {
      var replica = table.entry(found.pid());
      if (replica.isPresent()) {
        outdated.add(found);
      } else {
        replica.heldBlocks = geometry.extentBlocks(); // an upper bound until it is counted
        table.put(replica, found.disk(), found.header());
      }
    }
    return Steps.forAll(outdated, Inventory::delete).thenApply(_ -> Done.DONE);
  }

  private static CompletableFuture<Done> delete(Found copy) {
    return Steps.recover(
        copy.disk().applyDurably(store -> store.delete(copy.pid())),
        failure -> takeOut(copy.disk(), failure, Done.DONE));
  }

  private static <T> CompletableFuture<T> takeOut(
      ActiveDisk disk, ClusterException failure, T instead) {
    if (failure.code() != Code.UNREACHABLE) { // else the datanode is being stopped
      disk.takeOut(String.valueOf(failure.getMessage()));
    }
    return completedFuture(instead);
  }
}
