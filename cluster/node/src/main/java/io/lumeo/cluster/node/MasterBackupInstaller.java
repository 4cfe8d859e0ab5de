package io.lumeo.cluster.node;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.backup.MasterBackupContents;
import java.io.IOException;

/// Unpacks a backup into a stopped master's data directory, to be restored at its next start.
public final class MasterBackupInstaller {
  private MasterBackupInstaller() {}

  /// Installs the backup, replacing only a previously unpacked one.
  ///
  /// @throws StorageException.Busy if the master is running
  /// @throws StorageException.InvalidArgument if it has existing state
  public static void run(MasterBackupContents saved, NodeConfiguration master) throws IOException {
    try (var _ = DirectoryLock.acquire(master.dataDirectory())) {
      if (MasterRestorer.hasLog(master)) {
        throw new StorageException.InvalidArgument(
            ("master %s has existing state; to restore the backup, first move directory %s"
                    + " away on every master")
                .formatted(master.id(), master.raftDirectory()));
      }
      saved.writeInto(master.dataDirectory());
    }
  }
}
