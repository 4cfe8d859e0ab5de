package io.lumeo.cluster.node;

import io.lumeo.cluster.store.JournaledExtentStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Applies an operator's resolution to the disks that a datanode rejects because they were rolled
/// back. Nothing is deleted.
public final class DiskRollbackResolver {
  /// The ways to handle a rolled-back disk.
  public enum Resolution {
    /// Serve the disk's data as it is.
    ACCEPT,
    /// Move the files aside and start an empty store, which repair fills.
    SET_ASIDE
  }

  /// A disk that the datanode opens again.
  ///
  /// @param keptIn where its files are now; null unless they were set aside
  public record ResolvedDisk(String disk, @Nullable Path keptIn) {}

  private DiskRollbackResolver() {}

  /// Resolves all rolled-back disks. It can be rerun after an interruption.
  ///
  /// @throws io.lumeo.block.StorageException.Busy if the datanode is running
  public static List<ResolvedDisk> resolve(NodeConfiguration node, Resolution resolution)
      throws IOException {
    var resolved = new ArrayList<ResolvedDisk>();
    try (var _ = DirectoryLock.acquire(node.dataDirectory())) {
      for (var disk : ((NodeConfiguration.DatanodeConfig) node.role()).disks()) {
        if (DiskRollbackCounter.isBehind(node.dataDirectory(), disk.directory())) {
          boolean aside =
              resolution == Resolution.SET_ASIDE && JournaledExtentStore.exists(disk.directory());
          resolved.add(
              new ResolvedDisk(disk.name(), aside ? DiskDirectoryOpener.setAside(disk) : null));
          DiskRollbackCounter.catchUp(node.dataDirectory(), disk.directory());
        }
      }
    }
    return resolved;
  }
}
