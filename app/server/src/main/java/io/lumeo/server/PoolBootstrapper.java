package io.lumeo.server;

import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.util.Set;

/// Creates a pool and its first volume on the first start. The process may be killed meanwhile, so
/// a marker in the directory lets the next start resume.
///
/// Without the marker, data without metadata is a damaged pool and must not be overwritten.
final class PoolBootstrapper {
  private static final String MARKER_FILE = "first-start";

  private final ServerOptions options;
  private final PoolFiles files;

  PoolBootstrapper(ServerOptions options) {
    this.options = options;
    this.files = options.files();
  }

  /// Whether the pool is missing or only partly created.
  boolean isNeeded() throws IOException {
    return hasMarker() || hasNoFiles(files);
  }

  private boolean hasMarker() throws IOException {
    try (var directory = TrustedDirectory.open(options.directory())) {
      return directory.exists(MARKER_FILE);
    } catch (NoSuchFileException _) {
      return false;
    }
  }

  static boolean hasNoFiles(PoolFiles files) {
    return Files.notExists(files.metadata()) && Files.notExists(files.data());
  }

  /// Creates the pool and its first volume, or whichever is missing.
  ThinVolumeManager create() throws IOException {
    if (options.format().isReadOnly()) {
      throw new StorageException.NotFound(
          "no pool in %s; omit --read-only to create one"
              .formatted(files.metadata().toAbsolutePath().getParent()));
    }
    try (var directory = TrustedDirectory.openOrCreate(options.directory())) {
      directory.requireOwnedByCaller();
      return create(directory);
    }
  }

  private ThinVolumeManager create(TrustedDirectory directory) throws IOException {
    if (!directory.exists(MARKER_FILE)) {
      directory.create(MARKER_FILE, TrustedDirectory.READABLE).close();
    }
    var volumes = createOrOpen(directory);
    try {
      if (volumes.list().isEmpty()) {
        volumes.createVolume(
            options.firstVolume(), options.firstVolumeBytes(), Set.of(), null, null);
      }
      directory.delete(MARKER_FILE);
      return volumes;
    } catch (IOException | RuntimeException e) {
      volumes.close();
      throw e;
    }
  }

  private ThinVolumeManager createOrOpen(TrustedDirectory directory) throws IOException {
    try {
      return ThinVolumeManager.create(files, options.format().spec().format(files));
    } catch (StorageException.AlreadyExists _) {
      return ThinVolumeManager.open(files, null); // only the volume is missing
    } catch (IOException | RuntimeException e) {
      if (hasNoFiles(files)) {
        directory.delete(MARKER_FILE);
      }
      throw e;
    }
  }
}
