package io.lumeo.cluster.node;

import io.lumeo.cluster.store.LoggedStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Applies an operator's resolution to the disks that a datanode rejects because they were rolled
/// back. Nothing is deleted.
public final class RevertedDisks {
  /// The ways to handle a rolled-back disk.
  public enum Decision {
    /// Serve the disk's data as it is.
    ACCEPT,
    /// Move the files aside and start an empty store, which repair fills.
    SET_ASIDE
  }

  /// A disk that the datanode opens again.
  ///
  /// @param keptIn where its files are now; null unless they were set aside
  public record Resolved(String disk, @Nullable Path keptIn) {}

  private RevertedDisks() {}

  /// Resolves all rolled-back disks. It can be rerun after an interruption.
  ///
  /// @throws io.lumeo.block.StorageException.Busy if the datanode is running
  public static List<Resolved> resolve(NodeConfiguration node, Decision decision)
      throws IOException {
    var resolved = new ArrayList<Resolved>();
    try (var _ = DirectoryLock.take(node.dataDirectory())) {
      for (var disk : ((NodeConfiguration.DatanodeRole) node.role()).disks()) {
        if (DiskCounter.isBehind(node.dataDirectory(), disk.directory())) {
          boolean aside = decision == Decision.SET_ASIDE && LoggedStore.exists(disk.directory());
          resolved.add(new Resolved(disk.name(), aside ? DiskDirectories.setAside(disk) : null));
          DiskCounter.catchUp(node.dataDirectory(), disk.directory());
        }
      }
    }
    return resolved;
  }
}
