package io.lumeo.cli.operations;

import io.lumeo.block.StorageException;
import io.lumeo.cli.PoolLocation;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.HostSettings;
import io.lumeo.storage.Address;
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
  Optional<Path> pool(ProcessEnvironment environment) {
    if (directory != null) {
      return Optional.of(directory);
    }
    return file != null || environment.environment().apply("LUMEO_CONFIG").isPresent()
        ? Optional.empty()
        : environment.poolFolder();
  }

  /// The choice for an address with this SYSTEM, in the order of [SystemLocator].
  ConfigurationChoice forSystem(String system, ProcessEnvironment environment) throws IOException {
    var choice = new ConfigurationChoice();
    choice.file = file;
    choice.directory = Address.folderOf(system).orElse(directory);
    if (!system.isEmpty() && Address.folderOf(system).isEmpty()) {
      var usual = ConfigurationFile.ifThere(file, environment).map(Configuration::hosts);
      if (system.equals("local")
          || usual
              .filter(hosts -> hosts.contains(ConfiguredHosts.settings(system, hosts)))
              .isPresent()) {
        choice.file = ConfigurationFile.of(file, environment).path();
      }
    }
    return choice;
  }

  /// The configured host of an address: the one it names, else the pool of the folder, else this
  /// host, else the only one there is.
  ///
  /// @param system its SYSTEM, for which this is [the choice][#forSystem]
  HostSettings host(String system, Configuration configuration, ProcessEnvironment environment)
      throws IOException {
    var hosts = configuration.hosts();
    if (!system.isEmpty() && Address.folderOf(system).isEmpty()) {
      var meant = ConfiguredHosts.settings(system, hosts);
      return hosts.contains(meant)
          ? meant
          : OperationsSession.hosts(configuration, system).getFirst();
    }
    var pool = pool(environment);
    if (pool.isPresent()) {
      return OperationsSession.poolHost(configuration, pool.get());
    }
    var here = ConfiguredHosts.settings(null, hosts);
    if (hosts.contains(here) || hosts.size() == 1) {
      return hosts.contains(here) ? here : hosts.getFirst();
    }
    throw new StorageException.InvalidArgument(
        "the configuration has %d hosts; say which is meant, as in HOST:NAME"
            .formatted(hosts.size()));
  }

  ConfigurationFile choose(ProcessEnvironment environment) throws IOException {
    var pool = pool(environment);
    if (file != null || pool.isEmpty()) {
      return ConfigurationFile.of(file, environment);
    }
    var found = PoolConfiguration.find(pool.get(), null, environment);
    return found.isPresent() ? found.get() : PoolConfiguration.initial(pool.get());
  }
}
