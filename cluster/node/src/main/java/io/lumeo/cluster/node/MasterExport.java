package io.lumeo.cluster.node;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.backup.SavedMetadata;
import io.lumeo.cluster.master.MasterStateMachine;
import io.lumeo.cluster.network.Credentials;
import io.lumeo.cluster.protocol.Geometry;
import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;

/// Reads the state of one stopped master as a backup, for a cluster that has no usable leader.
public final class MasterExport {
  private MasterExport() {}

  /// Leaves the master's state unchanged.
  ///
  /// @param singleMaster whether a restore begins with this master as the only member
  /// @throws StorageException.Busy if the master runs
  /// @throws StorageException.NotFound if it has no state
  /// @throws StorageException.Damaged if its log or snapshot is damaged
  public static SavedMetadata read(NodeConfiguration master, boolean singleMaster)
      throws IOException {
    try (var _ = DirectoryLock.take(master.dataDirectory())) {
      var cluster = Credentials.load(master.certificates()).clusterUuid();
      var machine = new MasterStateMachine(Geometry.STANDARD);
      var members = MasterWiring.consensus().readOffline(master.raftDirectory(), cluster, machine);
      if (machine.state().isBlank()) {
        throw new StorageException.NotFound(
            "%s has not received the cluster's state; use another master, or a backup"
                .formatted(master.id()));
      }
      var self = master.member((NodeConfiguration.MasterRole) master.role());
      var now = Instant.now().truncatedTo(ChronoUnit.SECONDS);
      return SavedMetadata.ofState(
          new SavedMetadata.Description(cluster, now, singleMaster ? List.of(self) : members),
          machine.state());
    }
  }
}
