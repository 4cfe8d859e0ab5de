package io.lumeo.service;

import io.lumeo.agent.ForecastSource;
import io.lumeo.agent.HostSetup;
import io.lumeo.agent.change.Author;
import io.lumeo.agent.change.ChangeService;
import io.lumeo.agent.process.TimeSource;
import io.lumeo.block.StorageException;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.service.config.ConfigurationStore;
import io.lumeo.state.Database;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.NameResolver;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/// The caller of one request and its access to systems, state and configuration. A command or a
/// plug-in uses a `LocalContext`, and a server a `ServerContext`. For one thread.
///
/// A `system` parameter is the SYSTEM of an address; the empty string is the default system.
public interface ServiceContext {
  Requester requester();

  /// The caller as the audit log names it.
  Author author() throws IOException;

  TimeSource time();

  RandomGenerator random();

  /// Opens a system for changes, without contacting it.
  OpenSystem open(String system) throws StorageFailure, IOException;

  /// Opens a host of a configuration, without contacting it.
  HostSetup open(Configuration configuration, HostSettings host) throws StorageFailure, IOException;

  /// Runs a query on a system and a recent inventory of it.
  <T> T read(String system, SystemQuery<T> query) throws StorageFailure, IOException;

  /// Reads a system that a configuration must list, as the subject of a policy must be.
  NameResolver readConfigured(String system) throws StorageFailure, IOException;

  /// The hosts that the request selects.
  List<HostSettings> hosts(Configuration configuration) throws IOException;

  /// Collects rows from the inventory and the forecasts of each selected host.
  <T> HostResults<T> survey(
      Configuration configuration, BiFunction<Inventory, Supplier<ForecastSource>, List<T>> rows)
      throws StorageFailure, IOException;

  /// The configuration that covers a system.
  ConfigurationStore configurationStore(String system) throws IOException;

  /// Runs a query on the state database.
  ///
  /// @param component whose tables are needed, such as `runs`
  <T> T withState(Configuration configuration, String component, StateQuery<T> query)
      throws StorageFailure, IOException;

  /// The change pipeline, which writes to the audit log of the configuration if there is one.
  ChangeService changes(Optional<Configuration> configuration);

  /// Opens the state for runs in the caller's name.
  Workspace workspace(Optional<Configuration> configuration) throws IOException;

  boolean hasAgent(Configuration configuration) throws IOException;

  /// Refreshes what this process has cached about a host.
  void changed(String host);

  /// The name of a volume or snapshot in results.
  String displayName(NameResolver names, Volume volume);

  /// The options with which the command of a remedy selects the same system.
  List<String> commandOptions() throws IOException;

  /// The configuration of the default system, which must exist.
  default Configuration configuration() throws IOException {
    return configurationStore("").read();
  }

  default Instant now() {
    return time().instant();
  }

  default boolean dryRun() {
    return requester().dryRun();
  }

  /// Asks for [confirmation][Requester#confirm], unless this is a dry run.
  default void confirm(String loss) throws IOException {
    if (!dryRun()) {
      requester().confirm(loss);
    }
  }

  /// Throws in a dry run, for work that cannot be planned.
  default void requireNoDryRun(String what) throws StorageException {
    if (dryRun()) {
      throw new StorageException.Unsupported(what + " has no dry run");
    }
  }

  default void warn(String message) {
    requester().warn(message);
  }

  default ProgressScope progress(Activity activity) {
    return requester().progress(activity);
  }

  /// A query of a storage system.
  @FunctionalInterface
  interface SystemQuery<T> {
    T run(StorageSystem system, NameResolver names) throws StorageFailure, IOException;
  }

  /// A query of the state database, which is empty if no agent has written it yet.
  @FunctionalInterface
  interface StateQuery<T> {
    T run(Optional<Database> database) throws StorageFailure, IOException;
  }
}
