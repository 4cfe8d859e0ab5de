package io.lumeo.cli;

import io.lumeo.block.StorageException;
import io.lumeo.common.text.Words;
import io.lumeo.service.local.PoolDirectories;
import io.lumeo.service.local.PoolRef;
import io.lumeo.service.local.SystemSelector;
import io.lumeo.service.local.Variables;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// Which pool a command is about: a directory that `lumeo up` serves or could serve, or two files.
public class PoolLocation {
  /// The help of `--dir`.
  public static final String DIRECTORY =
      "The pool's directory (default: $LUMEO_DIR, else this directory if it holds a pool, else"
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

  public Path directory() throws IOException {
    if (directory == null) {
      directory = PoolDirectories.defaultDirectory(variables);
      isDefault = true;
    }
    return directory;
  }

  /// Takes a directory as if it stood behind `--dir`.
  public void takeDirectory(Path dir) {
    directory = dir;
    isDefault = false;
  }

  /// What a command for people to paste needs after it to find the same directory.
  public String directoryOption() {
    return directory == null || isDefault ? "" : " --dir " + Words.quoted(directory.toString());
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

  public PoolRef pool() throws IOException {
    var paths = twoFiles.paths();
    return paths.areGiven() ? new PoolRef(paths) : new PoolRef(directory(), paths);
  }

  /// These options as a selector.
  ///
  /// @param configuration null for the default
  public SystemSelector selector(@Nullable Path configuration) {
    return new SystemSelector(
        Optional.ofNullable(isDefault ? null : directory),
        configuration,
        Optional.empty(),
        false,
        null,
        twoFiles.paths());
  }
}
