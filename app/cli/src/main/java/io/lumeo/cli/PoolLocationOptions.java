package io.lumeo.cli;

import io.lumeo.block.StorageException;
import io.lumeo.problem.Remedy;
import io.lumeo.service.environment.EnvironmentVariables;
import io.lumeo.service.environment.PoolDirectoryLocator;
import io.lumeo.service.environment.PoolLocation;
import io.lumeo.service.environment.StorageSystemSelector;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// The options that locate a pool: its directory, or its metadata and data files.
public class PoolLocationOptions {
  /// The help of `--dir`.
  public static final String DIRECTORY =
      "Pool directory (default: $LUMEO_DIR, then the current directory if it has a pool,"
          + " then ./lumeo-data).";

  private final EnvironmentVariables variables;

  public PoolLocationOptions(EnvironmentVariables variables) {
    this.variables = variables;
  }

  @Option(names = "--dir", paramLabel = "DIR", description = DIRECTORY)
  private @Nullable Path directory;

  private boolean isDefault;

  @Mixin PoolFileOptions fileOptions = new PoolFileOptions();

  /// The pool directory.
  public Path directory() throws IOException {
    if (directory == null) {
      directory = PoolDirectoryLocator.defaultDirectory(variables);
      isDefault = true;
    }
    return directory;
  }

  /// Sets the value of `--dir`.
  public void setDirectory(Path dir) {
    directory = dir;
    isDefault = false;
  }

  /// Formats a suggested command that selects the same pool as these options.
  public String command(Remedy remedy) {
    return remedy.withDefaultOptions(selector(null).arguments()).command();
  }

  /// Sets `--meta` from a positional parameter, unless that is null.
  ///
  /// @throws StorageException if `--meta` was also given
  public void setMetadata(@Nullable Path file) throws StorageException {
    if (file != null) {
      if (fileOptions.metadata != null) {
        throw new StorageException.InvalidArgument("specify either FILE or --meta, not both");
      }
      fileOptions.metadata = file;
    }
  }

  /// The selected pool.
  public PoolLocation pool() throws IOException {
    var paths = fileOptions.paths();
    return paths.isSpecified() ? new PoolLocation(paths) : new PoolLocation(directory(), paths);
  }

  /// These options as a selector.
  ///
  /// @param configuration null for the default
  public StorageSystemSelector selector(@Nullable Path configuration) {
    return new StorageSystemSelector(
        Optional.ofNullable(isDefault ? null : directory),
        configuration,
        Optional.empty(),
        false,
        null,
        fileOptions.paths());
  }
}
