package io.lumeo.service.client;

import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.common.UnixSockets;
import io.lumeo.thin.volume.PoolFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;

/// A marker file next to the catalog that records the directory from which the pool is served.
/// Commands that specify the pool by its files use it to find the server.
public final class ServedPoolMarker {
  private static final int MAX_BYTES = 1 << 16;

  private ServedPoolMarker() {}

  private static String markerName(PoolFiles files) {
    return files.catalog().getFileName() + ".served";
  }

  /// Records that this server serves the pool from `directory`.
  public static void write(PoolFiles files, Path directory, RunningServerInfo server)
      throws IOException {
    var text = server.instance() + "\n" + directory.toAbsolutePath() + "\n";
    try (var dir = TrustedDirectory.openParentOf(files.catalog())) {
      dir.write(
          markerName(files), text.getBytes(StandardCharsets.UTF_8), TrustedDirectory.READABLE);
    }
  }

  /// Deletes the marker.
  public static void remove(PoolFiles files) throws IOException {
    try (var dir = TrustedDirectory.openParentOf(files.catalog())) {
      dir.delete(markerName(files));
    } catch (NoSuchFileException _) {
      return; // gone with its directory
    }
  }

  /// Finds the directory of the server that holds a pool known to be in use.
  ///
  /// @throws IOException if the marker is unreadable or the server does not respond
  public static Optional<Path> find(PoolFiles files) throws IOException {
    var marked = readMarker(files);
    if (marked.isPresent()) {
      return marked;
    }
    var own = own(files);
    return own.isPresent() && RunningServerInfo.find(own.get()).isPresent()
        ? own
        : Optional.empty();
  }

  /// Returns whether a server holds a pool known to be in use, even one whose API is down.
  public static boolean isServed(PoolFiles files) {
    try {
      return UnixSockets.isListening(files.metadata().resolveSibling(RunningServerInfo.SOCKET))
          || find(files).isPresent();
    } catch (IOException e) {
      return e instanceof StorageException.Busy; // it runs, but does not respond
    }
  }

  /// Ignores the marker of a killed server, since the directory may serve another pool by now, and
  /// one that a power failure left empty or zeroed.
  private static Optional<Path> readMarker(PoolFiles files) throws IOException {
    try (var dir = TrustedDirectory.openParentOf(files.catalog())) {
      var lines =
          new String(dir.read(markerName(files), MAX_BYTES), StandardCharsets.UTF_8)
              .lines()
              .toList();
      if (lines.size() != 2) {
        return Optional.empty();
      }
      var directory = Path.of(lines.getLast());
      return RunningServerInfo.find(directory)
          .filter(server -> server.instance().equals(lines.getFirst()))
          .map(_ -> directory);
    } catch (NoSuchFileException _) {
      return Optional.empty();
    }
  }

  /// A pool that has a directory to itself is served from there.
  private static Optional<Path> own(PoolFiles files) {
    var parent = files.metadata().toAbsolutePath().getParent();
    return parent != null
            && PoolFiles.in(parent).metadata().equals(files.metadata().toAbsolutePath())
        ? Optional.of(parent)
        : Optional.empty();
  }
}
