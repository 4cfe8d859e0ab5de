package io.lumeo.rest;

import io.lumeo.block.StorageException;
import io.lumeo.pools.LocalVolumes;
import io.lumeo.pools.PoolAccess;
import io.lumeo.pools.Turn;
import io.lumeo.pools.VolumeService;
import io.lumeo.thin.PoolFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// The pool of a directory: in the server that serves it, else in its files.
///
/// @param directory that `lumeo up` serves or could serve
public record DirectoryPool(Path directory) implements PoolAccess {

  @Override
  public VolumeService connect() throws IOException {
    var server = served(); // one that cannot be reached is refused without waiting for a turn
    return server.isPresent() ? server.get() : Turn.await(this::connectNow);
  }

  private Optional<VolumeService> served() throws IOException {
    var server = RunningServer.find(directory);
    return server.isPresent()
        ? Optional.of(RemoteVolumes.of(server.get(), Token.read(directory)))
        : Optional.empty();
  }

  /// Looks for the server each time: it may be what has just taken the files.
  private VolumeService connectNow() throws IOException {
    var server = served();
    if (server.isPresent()) {
      return server.get();
    }
    var files = PoolFiles.in(directory);
    if (Files.notExists(files.metadata()) && !files.hasLostMetadata()) {
      throw new StorageException.NotFound(
          "there is no pool in %s; make one with 'lumeo up %s', or name its folder: with --dir, or as the host's 'folder' in the configuration"
              .formatted(directory, directory));
    }
    return LocalVolumes.open(files);
  }

  @Override
  public List<String> options() {
    return List.of("--dir", directory.toString());
  }
}
