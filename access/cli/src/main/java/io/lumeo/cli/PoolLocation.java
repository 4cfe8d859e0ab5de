package io.lumeo.cli;

import io.lumeo.block.StorageException;
import io.lumeo.service.client.ServedFrom;
import io.lumeo.service.local.PoolDirectories;
import io.lumeo.service.local.Variables;
import io.lumeo.storage.Words;
import io.lumeo.thin.PoolFiles;
import java.io.IOException;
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

  private final Variables variables;

  /// For picocli to fill.
  public PoolLocation(Variables variables) {
    this.variables = variables;
  }

  @Option(names = "--dir", paramLabel = "DIR", description = DIRECTORY)
  private @Nullable Path directory;

  private boolean isDefault;

  @Mixin TwoFiles twoFiles = new TwoFiles();

  /// Whether the pool is in a directory, where a server can be found.
  public boolean isDirectory() {
    return !twoFiles.areGiven();
  }

  public Path directory() throws IOException {
    if (directory == null) {
      directory = PoolDirectories.defaultDirectory(variables);
      isDefault = true;
    }
    return directory;
  }

  /// The same for its directory, if it has one.
  public void refuseCluster() throws IOException {
    if (isDirectory()) {
      PoolDirectories.refuseCluster(directory());
    }
  }

  /// Takes a folder as if it stood behind `--dir`.
  public void takeDirectory(Path folder) {
    directory = folder;
    isDefault = false;
  }

  /// The options by which the name of a system is looked up.
  ///
  /// @param configuration null for the usual one
  public SystemOptions systemOptions(@Nullable Path configuration) {
    var options = new SystemOptions();
    options.directory = isDefault ? null : directory;
    options.configuration = configuration;
    return options;
  }

  /// What a command for people to paste needs after it to find the same folder.
  public String directoryOption() {
    return directory == null || isDefault ? "" : " --dir " + Words.quoted(directory.toString());
  }

  /// The folder whose record is told of changes: also when its metadata is named as a file.
  public Optional<Path> home() throws IOException {
    var metadata = twoFiles.metadata;
    if (metadata == null) {
      return Optional.of(directory()).filter(Files::isDirectory);
    }
    var file = metadata.toAbsolutePath();
    return Optional.ofNullable(file.getParent())
        .filter(
            folder -> Files.isDirectory(folder) && PoolFiles.in(folder).metadata().equals(file));
  }

  public PoolFiles files() throws IOException {
    return isDirectory() ? PoolFiles.in(directory()) : twoFiles.files();
  }

  /// For what needs only the metadata, which may then be named alone.
  public PoolFiles filesOrMetadata() throws IOException {
    return twoFiles.metadata == null ? files() : PoolFiles.ofMetadata(twoFiles.metadata);
  }

  /// Work on the files of a pool.
  @FunctionalInterface
  public interface Work<T> {
    T run() throws IOException;
  }

  /// Does work that needs exclusive use of the pool.
  ///
  /// @throws StorageException.Busy if another has the pool; if the pool is named by its files and a
  ///   server has it, the message names the server's directory
  public <T> T exclusively(Work<T> work) throws IOException {
    try {
      return work.run();
    } catch (StorageException.Busy busy) {
      var served = isDirectory() ? Optional.<Path>empty() : servedFrom(busy);
      throw served.isEmpty()
          ? busy
          : new StorageException.Busy(
              "the pool in %s is served from %s; name it with --dir %s in place of its files"
                  .formatted(this, served.get(), served.get()));
    }
  }

  /// If improving the error fails, the original one stands.
  private Optional<Path> servedFrom(StorageException.Busy original) throws StorageException.Busy {
    try {
      return ServedFrom.find(files());
    } catch (StorageException.Busy better) {
      throw better; // a server has it that cannot be reached
    } catch (IOException e) {
      original.addSuppressed(e);
      return Optional.empty();
    }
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

  /// As the user would write it to name the same pool again, once [#directory] has been asked.
  @Override
  public String toString() {
    return isDirectory() ? String.valueOf(directory) : twoFiles.toString();
  }
}
