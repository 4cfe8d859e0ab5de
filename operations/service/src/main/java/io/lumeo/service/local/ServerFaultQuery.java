package io.lumeo.service.local;

import io.lumeo.common.BoundedProbes;
import io.lumeo.common.supervisor.ComponentSupervisor;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.settings.ServerSettings;
import io.lumeo.host.StorageDirectories;
import io.lumeo.problem.Problem;
import io.lumeo.service.client.PoolServerClient;
import io.lumeo.service.config.ConfigurationFile;
import io.lumeo.service.config.LastValidConfiguration;
import io.lumeo.service.environment.ProcessEnvironment;
import io.lumeo.service.environment.StorageSystemSelector;
import io.lumeo.storage.naming.StorageAddress;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// Asks the server of the selected pool or configuration which of its components are failing.
record ServerFaultQuery(ProcessEnvironment environment, StorageSystemSelector selector) {
  private static final System.Logger LOG = System.getLogger(ServerFaultQuery.class.getName());
  private static final Duration TIMEOUT = Duration.ofSeconds(15);

  /// @param system the SYSTEM of an address, or empty
  List<Problem> run(String system) {
    return new BoundedProbes(TIMEOUT)
        .ask(system, () -> ask(system))
        .orElseGet(() ->
            List.of(
                ComponentSupervisor.fault(
                    "API",
                    "no response for %d s; check whether the server is suspended, and the mounts of its directory and configuration"
                        .formatted(TIMEOUT.toSeconds()))));
  }

  private List<Problem> ask(String system) {
    try {
      var directory = serverDirectory(system);
      var server =
          directory.isPresent()
              ? PoolServerClient.find(directory.get())
              : Optional.<PoolServerClient>empty();
      return server.isPresent() ? server.get().faults() : List.of();
    } catch (IOException e) {
      // The command itself reports an invalid configuration or token if it needs them.
      LOG.log(System.Logger.Level.DEBUG, "cannot ask the server for its faults", e);
      return List.of();
    }
  }

  private Optional<Configuration> configuration() throws IOException {
    try {
      return ConfigurationFile.readIfPresent(selector.configuration(), environment);
    } catch (IOException e) {
      var file =
          ConfigurationFile.pathOf(selector.configuration(), environment)
              .toAbsolutePath()
              .normalize();
      return Optional.of(
          new LastValidConfiguration(file, false, environment)
              .findServerSettings()
              .orElseThrow(() -> e));
    }
  }

  private Optional<Path> serverDirectory(String system) throws IOException {
    var named = StorageAddress.directoryOf(system).or(selector::directory);
    if (named.isPresent()) {
      return named;
    }
    var pool =
        ConfigurationFile.selectedPool(selector.configuration(), Optional.empty(), environment);
    if (pool.isPresent() && environment.untrustedPoolReason().isEmpty()) {
      return pool;
    }
    return configuration()
        .map(configuration ->
            configuration
                .server()
                .pool()
                .map(ServerSettings.ServedPool::directory)
                .or(() ->
                    configuration
                        .file()
                        .map(Path::getParent)
                        .filter(StorageDirectories::containsPool))
                .orElse(configuration.state()));
  }
}
