package io.lumeo.cluster.node;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.backup.MasterBackupContents;
import io.lumeo.cluster.network.NodeCredentials;
import io.lumeo.cluster.node.rocksdb.RocksDbStateMachine;
import io.lumeo.cluster.node.rocksdb.RocksDbStore;
import io.lumeo.common.DurableFiles;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;

/// Reads the state of one stopped master as a backup, for a cluster that has no usable leader.
public final class MasterStateExporter {
  /// Receives the state, which is readable only during the call.
  public interface Destination {
    /// Stores the state.
    ///
    /// @param unconfirmedEntries see [io.lumeo.cluster.network.ConsensusProvider.OfflineLog]
    void write(MasterBackupContents state, long unconfirmedEntries) throws IOException;
  }

  private MasterStateExporter() {}

  /// Reads a stopped master's state and passes it to `destination`. Only reads the master's
  /// directory, whose disk may be full or read-only.
  ///
  /// @param temporaryDirectory holds the changes to files since the master's last snapshot
  /// @param singleMaster whether a restore begins with this master as the only member
  /// @param includeUnconfirmed see [io.lumeo.cluster.network.ConsensusProvider#readOffline]
  /// @throws StorageException.Busy if the master runs
  /// @throws StorageException.NotFound if it has no state
  /// @throws StorageException.Damaged if its log or snapshot is damaged
  public static void export(
      NodeConfiguration master,
      Path temporaryDirectory,
      boolean singleMaster,
      boolean includeUnconfirmed,
      Destination destination)
      throws IOException {
    var cluster = NodeCredentials.load(master.certificates()).clusterUuid();
    var work = createWorkDirectory(temporaryDirectory);
    try (var _ = (Closeable) () -> DurableFiles.deleteRecursively(work);
        var _ = DirectoryLock.acquireForReading(master.dataDirectory());
        var stored = RocksDbStateMachine.of(RocksDbStore.temporary(work), cluster)) {
      var machine = stored.machine();
      var log =
          MasterBootstrap.consensus()
              .readOffline(master.raftDirectory(), cluster, stored, includeUnconfirmed);
      if (machine.state().isEmpty()) {
        throw new StorageException.NotFound(
            "%s has not received the cluster's state; use another master, or a backup"
                .formatted(master.id()));
      }
      var self = master.member((NodeConfiguration.MasterConfig) master.role());
      var now = Instant.now().truncatedTo(ChronoUnit.SECONDS);
      destination.write(
          MasterBackupContents.ofState(
              new MasterBackupContents.BackupDescriptor(
                  cluster, now, singleMaster ? List.of(self) : log.members()),
              machine.state()),
          log.unconfirmedEntries());
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }

  private static Path createWorkDirectory(Path parent) throws StorageException {
    try {
      return Files.createTempDirectory(parent, "lumeo-export-");
    } catch (IOException e) {
      throw new StorageException.Unavailable(
          "cannot create a temporary directory (%s); set TMPDIR to a writable directory with free space"
              .formatted(e.getMessage()),
          e);
    }
  }
}
