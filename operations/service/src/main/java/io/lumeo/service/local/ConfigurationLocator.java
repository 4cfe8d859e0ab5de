package io.lumeo.service.local;

import io.lumeo.block.StorageException;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.service.config.ConfigurationFile;
import io.lumeo.service.config.PoolConfigFiles;
import io.lumeo.service.environment.ProcessEnvironment;
import io.lumeo.service.environment.StorageSystemSelector;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.naming.VolumeNameResolver;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Finds the configuration that covers a system, and the entry of the system in it.
public record ConfigurationLocator(ProcessEnvironment environment, StorageSystemSelector selector) {

  /// The configuration that lists the SYSTEM of an address.
  public ConfigurationFile fileOf(String system) throws IOException {
    return ConfigurationFile.select(namedFile(system), directory(system), environment);
  }

  /// The system's entry in a configuration.
  ///
  /// @throws IOException if no single entry matches
  public HostSettings hostOf(String system, Configuration configuration) throws IOException {
    if (isHostName(system)) {
      new HostResolver(environment)
          .rejectUnconfigured(system, configuration.hosts(), fileOf(system).path());
    }
    return host(system, pool(system), configuration);
  }

  /// Reads the system's inventory.
  public VolumeNameResolver names(String system) throws IOException {
    var file = fileOf(system);
    if (!file.isUnwritten() && Files.notExists(file.path()) && pool(system).isEmpty()) {
      throw file.missing(new HostResolver(environment).suggestedEntry(system));
    }
    var configuration = file.read();
    var host = hostOf(system, configuration);
    var setup = new HostResolver(environment).setup(host, configuration.state(), false);
    var name =
        system.isEmpty() ? pool(system).map(StorageAddress::systemOf).orElse(host.name()) : system;
    return new VolumeNameResolver(setup.system().basicInventory(), system, name);
  }

  private Optional<Path> pool(String system) throws IOException {
    return ConfigurationFile.selectedPool(namedFile(system), directory(system), environment);
  }

  private Optional<Path> directory(String system) {
    return StorageAddress.directoryOf(system).or(selector::directory);
  }

  private static boolean isHostName(String system) {
    return !system.isEmpty() && StorageAddress.directoryOf(system).isEmpty();
  }

  /// As in `StorageSystemLocator`, the default configuration takes precedence over a pool's.
  private @Nullable Path namedFile(String system) throws IOException {
    var named = selector.configuration();
    if (!isHostName(system)) {
      return named;
    }
    var defaults =
        Files.exists(ConfigurationFile.of(named, environment).path())
            ? ConfigurationFile.readIfPresent(named, environment)
            : Optional.<Configuration>empty();
    var hosts = defaults.map(Configuration::hosts).orElse(List.of());
    boolean isLvm = system.equals("local") && environment.connections().hasLocalLvm();
    return isLvm || hosts.contains(HostResolver.settings(system, hosts))
        ? ConfigurationFile.of(named, environment).path()
        : named;
  }

  /// The configured host of an address: the one it names, else the pool of the directory, else this
  /// host, else the only one there is.
  private static HostSettings host(String system, Optional<Path> pool, Configuration configuration)
      throws IOException {
    if (!isHostName(system) && pool.isPresent()) {
      return PoolConfigFiles.requireHost(configuration, pool.get());
    }
    var name = isHostName(system) ? system : null;
    var resolved = HostResolver.settings(name, configuration.hosts());
    if (configuration.hosts().contains(resolved)) {
      return resolved;
    }
    var candidates = HostResolver.selectByName(name, configuration.hosts());
    if (candidates.size() != 1) {
      throw new StorageException.InvalidArgument(
          "the configuration has %d systems; specify one as SYSTEM:NAME"
              .formatted(candidates.size()));
    }
    return candidates.getFirst();
  }
}
