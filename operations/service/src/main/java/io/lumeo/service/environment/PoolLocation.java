package io.lumeo.service.environment;

import io.lumeo.block.StorageException;
import io.lumeo.service.client.ServedPoolMarker;
import io.lumeo.thin.volume.PoolFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/// A pool, named by its directory or by its files.
///
/// @param directory ignored if `paths` are given
public record PoolLocation(Path directory, PoolPaths paths) {
  public PoolLocation(PoolPaths paths) {
    this(Path.of(""), paths);
  }

  /// Whether the pool is in a directory, where a server can be found.
  public boolean isDirectory() {
    return !paths.isSpecified();
  }

  /// Rejects a cluster directory.
  ///
  /// @throws IOException if the directory belongs to a cluster
  public void rejectCluster() throws IOException {
    if (isDirectory()) {
      PoolDirectoryLocator.rejectCluster(directory());
    }
  }

  /// The directory whose audit log records changes, even if the pool was specified by its files.
  public Optional<Path> auditDirectory() throws IOException {
    var metadata = paths.metadata();
    if (metadata == null) {
      return Optional.of(directory()).filter(Files::isDirectory);
    }
    var file = metadata.toAbsolutePath();
    return Optional.ofNullable(file.getParent())
        .filter(dir -> Files.isDirectory(dir) && PoolFiles.in(dir).metadata().equals(file));
  }

  /// The pool's files.
  ///
  /// @throws IOException if the paths are incomplete
  public PoolFiles files() throws IOException {
    return isDirectory() ? PoolFiles.in(directory()) : paths.files();
  }

  /// The pool's files, for operations that need only the metadata path.
  ///
  /// @throws IOException if the paths are incomplete
  public PoolFiles filesOrMetadata() throws IOException {
    return paths.metadata() == null ? files() : PoolFiles.ofMetadata(paths.metadata());
  }

  /// Work on the files of a pool.
  @FunctionalInterface
  public interface PoolOperation<T> {
    /// Runs the operation.
    T run() throws IOException;
  }

  /// Does work that needs exclusive use of the pool.
  ///
  /// @throws StorageException.Busy if another has the pool; if the pool is named by its files and a
  ///   server has it, the message names the server's directory
  public <T> T runExclusively(PoolOperation<T> work) throws IOException {
    try {
      return work.run();
    } catch (StorageException.Busy busy) {
      var served = isDirectory() ? Optional.<Path>empty() : servedFrom(busy);
      throw served.isEmpty()
          ? busy
          : new StorageException.Busy(
              "the pool in %s is served from %s; use --dir %s instead of its files"
                  .formatted(this, served.get(), served.get()));
    }
  }

  /// If improving the error fails, the original one stands.
  private Optional<Path> servedFrom(StorageException.Busy original) throws StorageException.Busy {
    try {
      return ServedPoolMarker.find(files());
    } catch (StorageException.Busy better) {
      throw better; // an unreachable server holds the pool
    } catch (IOException e) {
      original.addSuppressed(e);
      return Optional.empty();
    }
  }

  /// Formats the location for messages.
  @Override
  public String toString() {
    return isDirectory() ? String.valueOf(directory) : paths.toString();
  }
}
