package io.lumeo.service.config;

import io.lumeo.block.StorageException;
import io.lumeo.configuration.ConfigParseResult;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.ConfigurationDirectory;
import io.lumeo.configuration.ConfigurationReader;
import io.lumeo.configuration.syntax.ConfigError;
import io.lumeo.configuration.syntax.ConfigSourceFile;
import io.lumeo.host.StorageDirectories;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.environment.ProcessEnvironment;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The main file of a configuration.
///
/// @param isUnwritten whether the file belongs to a pool and does not exist yet; it then reads as
///   the default that `lumeo up` would write
public record ConfigurationFile(Path path, boolean isUnwritten) {
  /// This host's LVM as an item of `hosts:`.
  public static final String LOCAL_ENTRY = "{name: here, kind: lvm}";

  private static final Path NONE = Path.of("none");

  public ConfigurationFile(Path path) {
    this(path, false);
  }

  /// Selects the file from `--config` and `--dir`. Options take precedence over the environment,
  /// and a file over a pool directory.
  ///
  /// @throws IOException if the directory has no pool or is untrusted
  public static ConfigurationFile select(
      @Nullable Path named, Optional<Path> directory, ProcessEnvironment environment)
      throws IOException {
    var pool = selectedPool(named, directory, environment);
    if (named != null || pool.isEmpty()) {
      return of(named, environment);
    }
    var found = PoolConfigFiles.find(pool.get(), null, environment);
    return found.isPresent() ? found.get() : PoolConfigFiles.initial(pool.get());
  }

  /// The pool directory that these options select, if any.
  public static Optional<Path> selectedPool(
      @Nullable Path named, Optional<Path> directory, ProcessEnvironment environment) {
    boolean isNamed = named != null || environment.environment().apply("LUMEO_CONFIG").isPresent();
    return directory.isPresent() || isNamed ? directory : environment.poolDirectory();
  }

  /// The given file, otherwise `LUMEO_CONFIG`, otherwise the default; it need not exist. A pool's
  /// file is updated if its directory has moved.
  ///
  /// @throws IOException if that update fails
  public static ConfigurationFile of(@Nullable Path named, ProcessEnvironment environment)
      throws IOException {
    var file = new ConfigurationFile(pathOf(named, environment));
    if (file.pool().isPresent() && Files.exists(file.path)) {
      PoolConfigFiles.relocateIfMoved(file.pool().get());
    }
    return file;
  }

  /// Returns the path that [#of] selects, without accessing any file.
  public static Path pathOf(@Nullable Path named, ProcessEnvironment environment) {
    return named != null
        ? named
        : environment
            .environment()
            .apply("LUMEO_CONFIG")
            .map(Path::of)
            .orElse(environment.defaultConfiguration());
  }

  /// The directory of the pool whose own configuration this is.
  private Optional<Path> pool() {
    return Optional.ofNullable(path.toAbsolutePath().normalize().getParent())
        .filter(dir -> path.endsWith(PoolConfigFiles.FILE) && StorageDirectories.containsPool(dir));
  }

  /// Reads the configuration. Returns empty if it is given as `none` or the default file does not
  /// exist.
  ///
  /// @throws StorageException.InvalidArgument if it is invalid
  public static Optional<Configuration> readIfPresent(
      @Nullable Path named, ProcessEnvironment environment) throws IOException {
    var file = of(named, environment);
    var optional = file.path.equals(environment.defaultConfiguration());
    if (file.path.equals(NONE) || (optional && Files.notExists(file.path))) {
      return Optional.empty();
    }
    return Optional.of(file.read());
  }

  /// The configuration directory.
  ///
  /// @throws StorageException.NotFound if the main file does not exist
  public ConfigurationDirectory directory() throws StorageException {
    if (isUnwritten || Files.notExists(path)) {
      throw missing(LOCAL_ENTRY);
    }
    return new ConfigurationDirectory(path);
  }

  /// Creates the exception for a missing file.
  ///
  /// @param host the `hosts:` entry to suggest
  public StorageException missing(String host) {
    return new StorageException.NotFound(
        "configuration file %s does not exist".formatted(path),
        RemedyAction.IMPORT_CONFIG
            .of()
            .withInstruction(
                ("specify a file with --config ('%s' creates one in the pool directory,"
                        + " such as lumeo-data/lumeo.yaml); to write your own, start with 'hosts:"
                        + " [%s]' and see lumeo.example.yaml; or import an lvm-autoscaler"
                        + " configuration with '{command}'")
                    .formatted(RemedyAction.SERVE_POOL.of().command(), host)));
  }

  /// Reads the configuration.
  ///
  /// @throws StorageException.InvalidArgument with the first error, if it is invalid
  public Configuration read() throws IOException {
    return switch (new ConfigurationReader().read(sources())) {
      case ConfigParseResult.Valid(var configuration) ->
          isUnwritten ? configuration : configuration.withFile(path);
      case ConfigParseResult.Invalid(var errors) ->
          throw new StorageException.InvalidArgument(
              errors.getFirst().toString(),
              RemedyAction.CHECK_CONFIG
                  .of(path)
                  .withInstruction("'{command}' lists all errors (" + errors.size() + ")"));
    };
  }

  /// Parses sources as if they were this configuration's files.
  ///
  /// @throws StorageException.InvalidArgument if they are invalid
  public Configuration parse(List<ConfigSourceFile> sources) throws StorageException {
    return switch (new ConfigurationReader().read(sources)) {
      case ConfigParseResult.Valid(var configuration) -> configuration;
      case ConfigParseResult.Invalid(var errors) -> throw invalid(errors);
    };
  }

  public StorageException invalid(List<ConfigError> errors) {
    return new StorageException.InvalidArgument(
        errors.size() == 1
            ? "%s is invalid: %s".formatted(path, errors.getFirst())
            : "%s has %d errors; the first is %s"
                .formatted(path, errors.size(), errors.getFirst()));
  }

  /// Reads the configuration; empty if it is invalid.
  Optional<Configuration> readIfValid() throws IOException {
    return new ConfigurationReader().read(sources())
            instanceof ConfigParseResult.Valid(var configuration)
        ? Optional.of(configuration)
        : Optional.empty();
  }

  /// The contents of all its files.
  public List<ConfigSourceFile> sources() throws IOException {
    return isUnwritten
        ? List.of(
            new ConfigSourceFile(
                PoolConfigFiles.FILE, PoolConfigFiles.initialText(pool().orElseThrow())))
        : directory().read();
  }

  /// Writes the default file if necessary, so that it can be edited.
  public ConfigurationFile ensureWritten() throws IOException {
    if (isUnwritten) {
      PoolConfigFiles.prepare(pool().orElseThrow());
    }
    return new ConfigurationFile(path);
  }
}
