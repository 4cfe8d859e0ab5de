package io.lumeo.service.config;

import io.lumeo.block.StorageException;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.ConfigurationDirectory;
import io.lumeo.configuration.ConfigurationReader;
import io.lumeo.configuration.ReadResult;
import io.lumeo.configuration.syntax.Mistake;
import io.lumeo.configuration.syntax.SourceText;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.local.PoolDirectories;
import io.lumeo.service.local.ProcessEnvironment;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The main file of a configuration.
///
/// @param isUnwritten whether it is that of a pool which has none yet, and so reads as the one that
///   `lumeo up` would write
public record ConfigurationFile(Path path, boolean isUnwritten) {
  /// This host's LVM as an item of `hosts:`.
  public static final String LOCAL_ENTRY = "{name: here, kind: lvm}";

  private static final Path NONE = Path.of("none");

  public ConfigurationFile(Path path) {
    this(path, false);
  }

  /// The file that `--config` and `--dir` choose. Options come before the environment, and in both
  /// a file comes before a pool's directory.
  public static ConfigurationFile chosen(
      @Nullable Path named, Optional<Path> directory, ProcessEnvironment environment)
      throws IOException {
    var pool = chosenPool(named, directory, environment);
    if (named != null || pool.isEmpty()) {
      return of(named, environment);
    }
    var found = PoolConfiguration.find(pool.get(), null, environment);
    return found.isPresent() ? found.get() : PoolConfiguration.initial(pool.get());
  }

  /// The directory of the pool that these options are about, if they are about one.
  public static Optional<Path> chosenPool(
      @Nullable Path named, Optional<Path> directory, ProcessEnvironment environment) {
    boolean isNamed = named != null || environment.environment().apply("LUMEO_CONFIG").isPresent();
    return directory.isPresent() || isNamed ? directory : environment.poolDirectory();
  }

  /// The named file, else that of `LUMEO_CONFIG`, else the usual one, whether it exists or not.
  /// That of a pool follows its directory to a new place.
  public static ConfigurationFile of(@Nullable Path named, ProcessEnvironment environment)
      throws IOException {
    var file =
        new ConfigurationFile(
            named != null
                ? named
                : environment
                    .environment()
                    .apply("LUMEO_CONFIG")
                    .map(Path::of)
                    .orElse(environment.usualConfiguration()));
    if (file.pool().isPresent() && Files.exists(file.path)) {
      PoolConfiguration.followIfMoved(file.pool().get());
    }
    return file;
  }

  /// The directory of the pool whose own configuration this is.
  private Optional<Path> pool() {
    return Optional.ofNullable(path.toAbsolutePath().normalize().getParent())
        .filter(dir -> path.endsWith(PoolConfiguration.FILE) && PoolDirectories.holdsPool(dir));
  }

  /// The configuration, if there is to be one: it may be named `none`, and the usual one may not be
  /// there.
  ///
  /// @throws StorageException.InvalidArgument if it has mistakes
  public static Optional<Configuration> ifThere(
      @Nullable Path named, ProcessEnvironment environment) throws IOException {
    var file = of(named, environment);
    var optional = file.path.equals(environment.usualConfiguration());
    if (file.path.equals(NONE) || (optional && Files.notExists(file.path))) {
      return Optional.empty();
    }
    return Optional.of(file.read());
  }

  /// The directory of a file that has to be there.
  ///
  /// @throws StorageException.NotFound if it is not
  public ConfigurationDirectory directory() throws StorageException {
    if (isUnwritten || Files.notExists(path)) {
      throw missing(LOCAL_ENTRY);
    }
    return new ConfigurationDirectory(path);
  }

  /// The failure that it is not there.
  ///
  /// @param host the item of `hosts:` to begin one with
  public StorageException missing(String host) {
    return new StorageException.NotFound(
        "there is no configuration %s".formatted(path),
        RemedyAction.IMPORT_CONFIG
            .of()
            .withInstruction(
                "name the right file with --config (a pool of '%s' has one in its directory, such as lumeo-data/lumeo.yaml), or write one: 'hosts: [%s]' is enough to begin with, lumeo.example.yaml shows the rest, and '{command}' takes over that of lvm-autoscaler"
                    .formatted(RemedyAction.SERVE_POOL.of().command(), host)));
  }

  /// Reads it.
  ///
  /// @throws StorageException.InvalidArgument if it has mistakes, with the first of them
  public Configuration read() throws IOException {
    return switch (new ConfigurationReader().read(sources())) {
      case ReadResult.Valid(var configuration) ->
          isUnwritten ? configuration : configuration.readFrom(path);
      case ReadResult.Refused(var mistakes) ->
          throw new StorageException.InvalidArgument(
              mistakes.getFirst().toString(),
              RemedyAction.CHECK_CONFIG
                  .of(path)
                  .withInstruction("'{command}' shows all of " + mistakes.size()));
    };
  }

  /// The configuration that these texts would be in its place.
  ///
  /// @throws StorageException.InvalidArgument if they have mistakes
  public Configuration parse(List<SourceText> sources) throws StorageException {
    return switch (new ConfigurationReader().read(sources)) {
      case ReadResult.Valid(var configuration) -> configuration;
      case ReadResult.Refused(var mistakes) -> throw refused(mistakes);
    };
  }

  public StorageException refused(List<Mistake> mistakes) {
    return new StorageException.InvalidArgument(
        mistakes.size() == 1
            ? "%s is refused: %s".formatted(path, mistakes.getFirst())
            : "%s is refused for %d mistakes; the first is %s"
                .formatted(path, mistakes.size(), mistakes.getFirst()));
  }

  /// Its contents; empty if it has mistakes.
  Optional<Configuration> ifValid() throws IOException {
    return new ConfigurationReader().read(sources()) instanceof ReadResult.Valid(var configuration)
        ? Optional.of(configuration)
        : Optional.empty();
  }

  /// The texts of its files.
  public List<SourceText> sources() throws IOException {
    return isUnwritten
        ? List.of(
            new SourceText(
                PoolConfiguration.FILE, PoolConfiguration.initialText(pool().orElseThrow())))
        : directory().read();
  }

  /// The same, written first if need be, so that it can be changed.
  public ConfigurationFile written() throws IOException {
    if (isUnwritten) {
      PoolConfiguration.prepare(pool().orElseThrow());
    }
    return new ConfigurationFile(path);
  }
}
