package io.lumeo.cli.operations;

import io.lumeo.cli.PoolLocation;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The options that choose a configuration. Options come before the environment, and in both a file
/// comes before a pool's folder.
final class ConfigurationChoice {
  @Option(
      names = "--config",
      paramLabel = "FILE",
      description =
          "The configuration (default: $LUMEO_CONFIG, else that of the pool, else"
              + " /etc/lumeo/lumeo.yaml).")
  @Nullable Path file;

  @Option(names = "--dir", paramLabel = "DIR", description = PoolLocation.DIRECTORY)
  @Nullable Path directory;

  /// The pool that the command is about, if it is about one.
  Optional<Path> pool(ProcessEnvironment surroundings) {
    if (directory != null) {
      return Optional.of(directory);
    }
    return file != null || surroundings.environment().apply("LUMEO_CONFIG").isPresent()
        ? Optional.empty()
        : surroundings.poolFolder();
  }

  ConfigurationFile choose(ProcessEnvironment surroundings) throws IOException {
    var pool = pool(surroundings);
    if (file != null || pool.isEmpty()) {
      return ConfigurationFile.of(file, surroundings);
    }
    var found = PoolConfiguration.find(pool.get(), null, surroundings);
    return found.isPresent() ? found.get() : PoolConfiguration.initial(pool.get());
  }
}
