package io.lumeo.cluster.node;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.backup.SavedMetadata;
import java.io.IOException;

/// Puts a backup where a stopped master finds it at its next start.
public final class MasterUnpacking {
  private MasterUnpacking() {}

  /// Replaces a backup that was unpacked before, and nothing else.
  ///
  /// @throws StorageException.Busy if the master runs
  /// @throws StorageException.InvalidArgument if it has a state of its own
  public static void run(SavedMetadata saved, NodeConfiguration master) throws IOException {
    try (var _ = DirectoryLock.take(master.dataDirectory())) {
      if (MasterRestore.hasLog(master)) {
        throw new StorageException.InvalidArgument(
            "%s has a state of its own; to restore, move %s away on every master"
                .formatted(master.id(), master.raftDirectory()));
      }
      saved.writeInto(master.dataDirectory());
    }
  }
}
