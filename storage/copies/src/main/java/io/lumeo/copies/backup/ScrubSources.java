package io.lumeo.copies.backup;

import io.lumeo.block.StorageException;
import io.lumeo.copies.restic.ResticRepository;
import io.lumeo.storage.StorageSystem;
import java.util.List;
import java.util.function.Consumer;

/// The places where a scrub finds good data. It asks only if it needs them, and for each kind once.
public interface ScrubSources {
  /// Opens the repositories.
  ///
  /// @param unavailable receives why one could not be opened
  List<ResticRepository> repositories(Consumer<String> unavailable) throws StorageException;

  /// Returns the other systems that may have copies of the pool's snapshots.
  ///
  /// @param unavailable receives why one could not be opened
  default List<StorageSystem> systems(Consumer<String> unavailable) throws StorageException {
    return List.of();
  }

  /// Whether to compare the snapshots with their backups even if the pool's checksums cover them.
  default boolean asksForComparison() {
    return false;
  }

  /// Whether a wrong backup or copy may be marked as such.
  default boolean areWritable() {
    return true;
  }
}
