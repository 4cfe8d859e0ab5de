package io.lumeo.cli;

import io.lumeo.block.StorageException;
import io.lumeo.thin.PoolFiles;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// Which pool a command is about: a directory that `lumeo up` serves or could serve, or two files.
public class PoolLocation {
  /// The help of `--dir`.
  public static final String DIRECTORY =
      "The pool's directory (default: $LUMEO_DIR, else this folder if it holds a pool, else"
          + " ./lumeo-data).";

  private static final String DEFAULT_DIRECTORY = "lumeo-data";

  /// Made by picocli, which then fills it.
  public PoolLocation() {}

  @Option(names = "--dir", paramLabel = "DIR", description = DIRECTORY)
  Path directory = defaultDirectory();

  @Mixin TwoFiles twoFiles = new TwoFiles();

  /// The directory of a command that names none, whether it holds a pool or not.
  public static Path defaultDirectory() {
    var named = System.getenv("LUMEO_DIR");
    return named != null && !named.isEmpty()
        ? Path.of(named)
        : poolIn(Path.of(".")).filter(Path.of(".")::equals).orElse(Path.of(DEFAULT_DIRECTORY));
  }

  /// The pool of someone who stands in `folder`: that folder, or its `lumeo-data`.
  public static Optional<Path> poolIn(Path folder) {
    return holdsPool(folder)
        ? Optional.of(folder)
        : Optional.of(folder.resolve(DEFAULT_DIRECTORY)).filter(PoolLocation::holdsPool);
  }

  /// Whether there is a pool in a folder, or the remains of one.
  public static boolean holdsPool(Path folder) {
    var files = PoolFiles.in(folder);
    return Files.exists(files.metadata()) || files.hasLostMetadata();
  }

  /// Whether the pool is in a directory, where a server can be found.
  public boolean isDirectory() {
    return !twoFiles.areGiven();
  }

  public Path directory() {
    return directory;
  }

  /// Takes a folder as if it stood behind `--dir`.
  public void takeDirectory(Path folder) {
    directory = folder;
  }

  /// The folder whose record is told of changes: also when its metadata is named as a file.
  public Optional<Path> home() {
    var metadata = twoFiles.metadata;
    if (metadata == null) {
      return Optional.of(directory).filter(Files::isDirectory);
    }
    var file = metadata.toAbsolutePath();
    return Optional.ofNullable(file.getParent())
        .filter(
            folder -> Files.isDirectory(folder) && PoolFiles.in(folder).metadata().equals(file));
  }

  public PoolFiles files() throws StorageException {
    return isDirectory() ? PoolFiles.in(directory) : twoFiles.files();
  }

  /// For what needs only the metadata, which may then be named alone.
  public PoolFiles filesOrMetadata() throws StorageException {
    return twoFiles.metadata == null ? files() : PoolFiles.ofMetadata(twoFiles.metadata);
  }

  /// Takes a `file` that was given as a parameter, if any, as if it stood behind `--meta`.
  public void takeMetadata(@Nullable Path file) throws StorageException {
    if (file != null) {
      if (twoFiles.metadata != null) {
        throw new StorageException.InvalidArgument(
            "the metadata is named twice; give FILE or --meta");
      }
      twoFiles.metadata = file;
    }
  }

  /// As the user would write it to name the same pool again.
  @Override
  public String toString() {
    return isDirectory() ? directory.toString() : twoFiles.toString();
  }
}
