package io.lumeo.cluster.node;

import io.lumeo.cluster.store.LoggedStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Carries out what an operator has decided about the disks that a datanode refuses because they
/// were put back to an earlier time. Nothing is deleted.
public final class RevertedDisks {
  /// What becomes of such a disk.
  public enum Decision {
    /// It serves what it holds.
    ACCEPT,
    /// Its files are kept beside an empty store, which repair fills.
    SET_ASIDE
  }

  /// A disk that the datanode opens again.
  ///
  /// @param keptIn where its files are now; null unless they were set aside
  public record Resolved(String disk, @Nullable Path keptIn) {}

  private RevertedDisks() {}

  /// Leaves the other disks alone. It can be repeated after an interruption.
  ///
  /// @throws io.lumeo.block.StorageException.Busy if the datanode runs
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
