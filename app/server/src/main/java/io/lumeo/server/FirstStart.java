package io.lumeo.server;

import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedFolder;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.Volumes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.util.Set;

/// Creates a pool and its first volume on the first start. The process may be killed meanwhile, so
/// a marker in the directory lets the next start resume.
///
/// Without the marker, data without metadata is a damaged pool and must not be overwritten.
final class FirstStart {
  private static final String MARK = "first-start";

  private final ServerOptions options;
  private final PoolFiles files;

  FirstStart(ServerOptions options) {
    this.options = options;
    this.files = options.files();
  }

  /// Whether there is a pool to be made, or one that was begun to be.
  boolean isDue() throws IOException {
    return isBegun() || isNothingThere();
  }

  private boolean isBegun() throws IOException {
    try (var folder = TrustedFolder.open(options.directory())) {
      return folder.has(MARK);
    } catch (NoSuchFileException _) {
      return false;
    }
  }

  private boolean isNothingThere() {
    return Files.notExists(files.metadata()) && Files.notExists(files.data());
  }

  /// Makes the pool and its first volume, or what is missing of them.
  Volumes make() throws IOException {
    if (options.format().isReadOnly()) {
      throw new StorageException.NotFound(
          "there is no pool in %s to be read; leave out --read-only to make one"
              .formatted(files.metadata().toAbsolutePath().getParent()));
    }
    try (var folder = TrustedFolder.make(options.directory())) {
      folder.requireOwn();
      return make(folder);
    }
  }

  private Volumes make(TrustedFolder folder) throws IOException {
    if (!folder.has(MARK)) {
      folder.create(MARK, TrustedFolder.READABLE).close();
    }
    var volumes = makeOrOpen(folder);
    try {
      if (volumes.list().isEmpty()) {
        volumes.createVolume(
            options.firstVolume(), options.firstVolumeBytes(), Set.of(), null, null);
      }
      folder.delete(MARK);
      return volumes;
    } catch (IOException | RuntimeException e) {
      volumes.close();
      throw e;
    }
  }

  private Volumes makeOrOpen(TrustedFolder folder) throws IOException {
    try {
      return Volumes.create(files, options.format().spec().format(files));
    } catch (StorageException.AlreadyExists _) {
      return Volumes.open(files, null); // all of it but the volume was made
    } catch (IOException | RuntimeException e) {
      if (isNothingThere()) {
        folder.delete(MARK);
      }
      throw e;
    }
  }
}
