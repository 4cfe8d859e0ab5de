package io.lumeo.service.client;

import io.lumeo.block.TrustedDirectory;
import io.lumeo.thin.volume.PoolFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;

/// A note beside the catalog that names the directory from which the pool is served, for commands
/// that name the pool by its files.
public final class ServedFrom {
  private static final int MAX_BYTES = 1 << 16;

  private ServedFrom() {}

  private static String note(PoolFiles files) {
    return files.catalog().getFileName() + ".served";
  }

  /// Says that the pool is served from `directory`, by this run of a server.
  public static void write(PoolFiles files, Path directory, RunningServer server)
      throws IOException {
    var text = server.instance() + "\n" + directory.toAbsolutePath() + "\n";
    try (var dir = TrustedDirectory.around(files.catalog())) {
      dir.write(note(files), text.getBytes(StandardCharsets.UTF_8), TrustedDirectory.READABLE);
    }
  }

  /// Takes the word back.
  public static void remove(PoolFiles files) throws IOException {
    try (var dir = TrustedDirectory.around(files.catalog())) {
      dir.delete(note(files));
    } catch (NoSuchFileException _) {
      return; // gone with its directory
    }
  }

  /// The directory whose running server has this pool, which is known to be in use.
  public static Optional<Path> find(PoolFiles files) throws IOException {
    var noted = noted(files);
    if (noted.isPresent()) {
      return noted;
    }
    var own = own(files);
    return own.isPresent() && RunningServer.find(own.get()).isPresent() ? own : Optional.empty();
  }

  /// A killed server's note is ignored, since the directory may serve another pool by now. So is
  /// one that a power cut left empty or zeroed.
  private static Optional<Path> noted(PoolFiles files) throws IOException {
    try (var dir = TrustedDirectory.around(files.catalog())) {
      var lines =
          new String(dir.read(note(files), MAX_BYTES), StandardCharsets.UTF_8).lines().toList();
      if (lines.size() != 2) {
        return Optional.empty();
      }
      var directory = Path.of(lines.getLast());
      return RunningServer.find(directory)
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
