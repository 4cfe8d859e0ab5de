package io.lumeo.cluster.node;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.backup.DataBackup;
import io.lumeo.cluster.backup.SavedExtent;
import io.lumeo.cluster.backup.SavedMetadata;
import io.lumeo.cluster.datanode.RestoredReplicas;
import io.lumeo.cluster.network.Credentials;
import io.lumeo.cluster.protocol.Geometry;
import io.lumeo.cluster.store.ExtentStore;
import io.lumeo.common.Progress;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;

/// Fills the disks of a stopped datanode from a backup of the data.
///
/// The extents of a backup are frozen. So each is still what its generation says, or no volume
/// refers to it any more and the masters delete it; what was written since is in younger extents,
/// which repair brings.
public final class DatanodeRestore {
  /// What was done.
  ///
  /// @param backup its directory or URL
  /// @param kept the replicas that the datanode had already
  public record Result(String backup, int restored, int kept) {}

  private DatanodeRestore() {}

  /// Proves the backup, and restores the replicas that the datanode had when it was taken. It
  /// replaces only older and unfinished ones, and can be repeated after an interruption.
  ///
  /// @param all whether to restore those of all datanodes
  /// @throws StorageException.Busy if the datanode runs
  /// @throws StorageException.InvalidArgument if it is of another cluster, or a disk is another's
  public static Result run(
      DataBackup backup, NodeConfiguration node, boolean all, Progress progress)
      throws IOException {
    var saved = backup.metadata();
    requireSameCluster(node, saved.description());
    for (var disk : ((NodeConfiguration.DatanodeRole) node.role()).disks()) {
      DiskDirectories.requireOwn(node, saved.description().cluster(), disk);
    }
    var wanted =
        backup.extents().stream()
            .filter(it -> all || saved.state().isWanted(it.pid(), node.id()))
            .toList();
    if (!all && saved.state().node(node.id()).isEmpty()) {
      throw new StorageException.NotFound(
          "the backup knows no datanode %s; give --all to restore every extent to it"
              .formatted(node.id()));
    }
    return restore(backup, node, wanted, progress);
  }

  /// The same for these extents, whichever cluster the datanode is of.
  static Result restore(
      DataBackup backup, NodeConfiguration node, List<SavedExtent> wanted, Progress progress)
      throws IOException {
    try (var _ = DirectoryLock.take(node.dataDirectory())) {
      backup.prove(progress);
      var disks = ((NodeConfiguration.DatanodeRole) node.role()).disks();
      int restored =
          withStores(
              node, disks, new ArrayList<>(), stores -> fill(backup, wanted, stores, progress));
      return new Result(backup.place(), restored, wanted.size() - restored);
    }
  }

  private static int fill(
      DataBackup backup, List<SavedExtent> wanted, List<ExtentStore> stores, Progress progress)
      throws IOException {
    var replicas = new RestoredReplicas(stores);
    int restored = 0;
    int done = 0;
    for (var extent : wanted) {
      progress.report("restore the extents", done++, wanted.size());
      long parentGeneration = backup.parent(extent).map(SavedExtent::generation).orElse(0L);
      var replica =
          new RestoredReplicas.Wanted(
              extent.pid(), extent.generation(), extent.parent(), parentGeneration, extent.label());
      if (replicas.restore(replica, (store, beside) -> write(backup, extent, store, beside))) {
        restored++;
      }
    }
    return restored;
  }

  private static void write(
      DataBackup backup, SavedExtent extent, ExtentStore store, boolean besideParent)
      throws IOException {
    long blockBytes = Geometry.STANDARD.blockBytes();
    DataBackup.Blocks blocks =
        (block, bytes) -> {
          if (bytes.length == 0) {
            store.zero(extent.pid(), block * blockBytes, blockBytes, true);
          } else {
            store.write(extent.pid(), block * blockBytes, MemorySegment.ofArray(bytes));
          }
        };
    if (besideParent) {
      backup.readOwn(extent, blocks);
    } else {
      backup.readAll(extent, blocks);
    }
  }

  /// One without a certificate joins the cluster that is restored from this backup.
  private static void requireSameCluster(NodeConfiguration node, SavedMetadata.Description backup)
      throws IOException {
    if (Credentials.exist(node.certificates())) {
      var own = Credentials.load(node.certificates()).clusterUuid();
      if (!own.equals(backup.cluster())) {
        throw new StorageException.InvalidArgument(
            "the backup is of the cluster %s, and %s is of %s; name a backup of that cluster"
                .formatted(backup.cluster(), node.id(), own));
      }
    }
  }

  private interface Work {
    int with(List<ExtentStore> stores) throws IOException;
  }

  /// Opens the disks that are not among `open` yet, and closes them again.
  private static int withStores(
      NodeConfiguration node, List<NodeConfiguration.Disk> disks, List<ExtentStore> open, Work work)
      throws IOException {
    if (open.size() == disks.size()) {
      return work.with(open);
    }
    try (var store = DiskDirectories.open(node, disks.get(open.size()))) {
      open.add(store);
      return withStores(node, disks, open, work);
    }
  }
}
