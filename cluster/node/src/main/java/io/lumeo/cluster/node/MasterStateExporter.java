package io.lumeo.cluster.node;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.backup.MasterBackupContents;
import io.lumeo.cluster.network.NodeCredentials;
import io.lumeo.cluster.node.rocksdb.RocksDbStateMachine;
import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;

/// Reads the state of one stopped master as a backup, for a cluster that has no usable leader.
public final class MasterStateExporter {
  private MasterStateExporter() {}

  /// Leaves the master's state unchanged.
  ///
  /// @param singleMaster whether a restore begins with this master as the only member
  /// @throws StorageException.Busy if the master runs
  /// @throws StorageException.NotFound if it has no state
  /// @throws StorageException.Damaged if its log or snapshot is damaged
  public static MasterBackupContents read(NodeConfiguration master, boolean singleMaster)
      throws IOException {
    var cluster = NodeCredentials.load(master.certificates()).clusterUuid();
    try (var _ = DirectoryLock.acquire(master.dataDirectory());
        var stored = RocksDbStateMachine.create(master.raftDirectory(), cluster, _ -> {})) {
      var machine = stored.machine();
      var members =
          MasterBootstrap.consensus().readOffline(master.raftDirectory(), cluster, stored);
      if (machine.state().isEmpty()) {
        throw new StorageException.NotFound(
            "%s has not received the cluster's state; use another master, or a backup"
                .formatted(master.id()));
      }
      var self = master.member((NodeConfiguration.MasterConfig) master.role());
      var now = Instant.now().truncatedTo(ChronoUnit.SECONDS);
      return MasterBackupContents.ofState(
          new MasterBackupContents.BackupDescriptor(
              cluster, now, singleMaster ? List.of(self) : members),
          machine.state());
    }
  }
}
