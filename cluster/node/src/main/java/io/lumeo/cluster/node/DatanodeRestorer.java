package io.lumeo.cluster.node;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.backup.BackupExtent;
import io.lumeo.cluster.backup.DataBackupReader;
import io.lumeo.cluster.backup.MasterBackupContents;
import io.lumeo.cluster.datanode.OfflineReplicaRestorer;
import io.lumeo.cluster.network.NodeCredentials;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.store.ExtentStore;
import io.lumeo.common.ProgressMonitor;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/// Restores the disks of a stopped datanode from a data backup.
///
/// Backed-up extents are frozen, so each is either still valid for its generation or unreferenced,
/// in which case the masters delete it. Later writes are in newer extents, which repair copies.
public final class DatanodeRestorer {
  /// The result of a restore.
  ///
  /// @param backup its directory or URL
  /// @param kept the number of replicas that the datanode already had
  /// @param lost an error message for each extent that a salvage has skipped, by pid
  public record Result(String backup, int restored, int kept, SortedMap<Long, String> lost) {}

  private DatanodeRestorer() {}

  /// Verifies the backup and restores the replicas that the datanode held at the time. Only older
  /// and incomplete replicas are replaced, so it can be rerun after an interruption.
  ///
  /// @param all whether to restore the replicas of all datanodes
  /// @param salvage whether to skip damaged extents instead of failing
  /// @throws StorageException.Busy if the datanode is running
  /// @throws StorageException.InvalidArgument if the backup belongs to another cluster, or a disk
  ///   to another datanode
  public static Result run(
      DataBackupReader backup,
      NodeConfiguration node,
      boolean all,
      boolean salvage,
      ProgressMonitor progress)
      throws IOException {
    var saved = backup.metadata();
    requireSameCluster(node, saved.description());
    for (var disk : ((NodeConfiguration.DatanodeConfig) node.role()).disks()) {
      DiskDirectoryOpener.checkOwnership(node, saved.description().cluster(), disk);
    }
    var state = saved.state();
    var wanted =
        backup.extents().stream()
            .filter(it -> all || state.shouldKeepReplica(it.pid(), node.id()))
            .toList();
    if (!all && state.node(node.id()).isEmpty()) {
      throw new StorageException.NotFound(
          "datanode %s is not in the backup; use --all to restore every extent to it"
              .formatted(node.id()));
    }
    return restore(backup, node, wanted, salvage, progress);
  }

  /// Restores the given extents without checking the cluster.
  static Result restore(
      DataBackupReader backup,
      NodeConfiguration node,
      List<BackupExtent> wanted,
      boolean salvage,
      ProgressMonitor progress)
      throws IOException {
    try (var _ = DirectoryLock.acquire(node.dataDirectory())) {
      if (!salvage) {
        backup.verify(progress);
      }
      var disks = ((NodeConfiguration.DatanodeConfig) node.role()).disks();
      return withStores(
          node,
          disks,
          new ArrayList<>(),
          stores -> fill(backup, wanted, salvage, stores, progress));
    }
  }

  private static Result fill(
      DataBackupReader backup,
      List<BackupExtent> wanted,
      boolean salvage,
      List<ExtentStore> stores,
      ProgressMonitor progress)
      throws IOException {
    var replicas = new OfflineReplicaRestorer(stores);
    var lost = new TreeMap<Long, String>();
    int restored = 0;
    int done = 0;
    for (var extent : wanted) {
      progress.report("restore the extents", done++, wanted.size());
      long parentGeneration = backup.parent(extent).map(BackupExtent::generation).orElse(0L);
      var replica =
          new OfflineReplicaRestorer.ReplicaSpec(
              extent.pid(), extent.generation(), extent.parent(), parentGeneration, extent.label());
      OfflineReplicaRestorer.ContentWriter content =
          (store, asDelta) -> {
            if (salvage) {
              backup.verify(extent, !asDelta);
            }
            write(backup, extent, store, asDelta);
          };
      try {
        restored += replicas.restore(replica, content) ? 1 : 0;
      } catch (StorageException.Damaged e) {
        if (!salvage) {
          throw e;
        }
        lost.put(extent.pid(), String.valueOf(e.getMessage()));
      }
    }
    return new Result(backup.location(), restored, wanted.size() - restored - lost.size(), lost);
  }

  private static void write(
      DataBackupReader backup, BackupExtent extent, ExtentStore store, boolean asDelta)
      throws IOException {
    long blockBytes = ExtentGeometry.STANDARD.blockBytes();
    DataBackupReader.BlockConsumer blocks =
        (block, bytes) -> {
          if (bytes.length == 0) {
            store.zero(extent.pid(), block * blockBytes, blockBytes, true);
          } else {
            store.write(extent.pid(), block * blockBytes, MemorySegment.ofArray(bytes));
          }
        };
    if (asDelta) {
      backup.readDelta(extent, blocks);
    } else {
      backup.readAll(extent, blocks);
    }
  }

  /// A datanode without a certificate will join the cluster restored from this backup.
  private static void requireSameCluster(
      NodeConfiguration node, MasterBackupContents.BackupDescriptor backup) throws IOException {
    if (NodeCredentials.exist(node.certificates())) {
      var own = NodeCredentials.load(node.certificates()).clusterUuid();
      if (!own.equals(backup.cluster())) {
        throw new StorageException.InvalidArgument(
            ("the backup belongs to cluster %s, but %s belongs to cluster %s; use a backup"
                    + " of that cluster")
                .formatted(backup.cluster(), node.id(), own));
      }
    }
  }

  private interface StoreTask {
    Result run(List<ExtentStore> stores) throws IOException;
  }

  /// Opens the disks that are not among `open` yet, and closes them again.
  private static Result withStores(
      NodeConfiguration node,
      List<NodeConfiguration.DiskConfig> disks,
      List<ExtentStore> open,
      StoreTask work)
      throws IOException {
    if (open.size() == disks.size()) {
      return work.run(open);
    }
    try (var store = DiskDirectoryOpener.open(node, disks.get(open.size()))) {
      open.add(store);
      return withStores(node, disks, open, work);
    }
  }
}
