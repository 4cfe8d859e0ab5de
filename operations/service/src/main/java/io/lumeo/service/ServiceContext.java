package io.lumeo.service;

import io.lumeo.agent.ForecastSource;
import io.lumeo.agent.ManagedHost;
import io.lumeo.block.StorageException;
import io.lumeo.changes.ChangeAuthor;
import io.lumeo.changes.ChangeService;
import io.lumeo.common.process.TimeSource;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.SecretReader;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.problem.Remedy;
import io.lumeo.state.StateDatabase;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.naming.VolumeNameResolver;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/// The context of one service request: the caller and its access to systems, state and
/// configuration. Commands and plug-ins use a `LocalServiceContext`, and servers a
/// `ServerServiceContext`. Not thread-safe.
///
/// A `system` parameter is the SYSTEM of an address; the empty string is the default system.
public interface ServiceContext {
  UserInteraction requester();

  /// The caller as the audit log names it.
  ChangeAuthor author() throws IOException;

  /// The caller's user or token name.
  String callerName();

  TimeSource time();

  RandomGenerator random();

  SystemObserver observer();

  /// Changes the state database and records that in the audit log, unless this is a dry run.
  ///
  /// @param verb as the audit log names the change
  void changeState(String verb, List<String> targets, String reason, StateChange change)
      throws IOException;

  /// Opens a system for changes, without contacting it.
  StorageSystemHandle open(String system) throws IOException;

  /// Like [#open(String)], for a change that needs neither the configuration nor the state. If they
  /// are unusable, a served pool is still opened, because its server audits the change.
  ///
  /// @throws IOException if they are unusable and the system has no server
  default StorageSystemHandle openDespiteFaults(String system) throws IOException {
    return open(system);
  }

  /// Opens a host of a configuration, without contacting it.
  ManagedHost open(Configuration configuration, HostSettings host) throws IOException;

  /// Runs a query on a system and a recent inventory of a scope.
  <T> T read(String system, InventoryScope scope, SystemQuery<T> query) throws IOException;

  /// Runs a query about the object at an address.
  default <T> T read(StorageAddress address, SystemQuery<T> query) throws IOException {
    return read(address.system(), InventoryScope.of(address.path()), query);
  }

  /// Reads a system that must be listed in a configuration, as policies require.
  VolumeNameResolver readConfigured(String system) throws IOException;

  /// The hosts that the request selects.
  ///
  /// @throws IOException if a selected host is not configured
  List<HostSettings> hosts(Configuration configuration) throws IOException;

  /// Collects rows from the inventory and the forecasts of each selected host.
  <T> HostResults<T> collectFromHosts(
      Configuration configuration, BiFunction<Inventory, Supplier<ForecastSource>, List<T>> rows)
      throws IOException;

  /// The configuration that covers a system.
  ConfigurationStore configurationStore(String system) throws IOException;

  /// The configuration that covers a system, if any does. The system need not exist.
  Optional<Configuration> findConfiguration(String system) throws IOException;

  /// The state directory of a system, with or without a configuration. It need not exist.
  Path stateDirectory(String system) throws IOException;

  /// Reads the secrets that a configuration names.
  SecretReader secrets();

  /// Runs a query on the state database.
  ///
  /// @param component whose tables are needed, such as `runs`
  <T> T withState(Configuration configuration, String component, StateQuery<T> query)
      throws IOException;

  /// The change pipeline, which writes to the audit log of the configuration if there is one.
  ChangeService changes(Optional<Configuration> configuration);

  /// Opens the state database and the audit log for runs on behalf of the caller.
  StateDatabaseSession workspace(Optional<Configuration> configuration) throws IOException;

  /// Whether an agent is running for this configuration.
  boolean hasAgent(Configuration configuration) throws IOException;

  /// Refreshes this process's cached data about a host.
  void refresh(String host);

  /// The name of a volume or snapshot in results.
  String displayName(VolumeNameResolver names, Volume volume);

  /// The options that make a remedy's command select the same system.
  List<String> commandOptions();

  /// The command line of a remedy that a warning or result suggests. Those of errors get their
  /// options from the CLI or the API.
  default String command(Remedy remedy) {
    return remedy.withDefaultOptions(commandOptions()).command();
  }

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

  /// Asks for [confirmation][UserInteraction#confirm], unless this is a dry run.
  default void confirm(String loss) throws IOException {
    if (!dryRun()) {
      requester().confirm(loss);
    }
  }

  /// Rejects a dry run of an operation that cannot be planned.
  ///
  /// @throws StorageException if this is a dry run
  default void requireNoDryRun(String operation) throws StorageException {
    if (dryRun()) {
      throw new StorageException.Unsupported(operation + " does not support a dry run");
    }
  }

  /// Rejects an action that would give a remote caller access to a host.
  ///
  /// @param action such as `change 'hosts'`
  /// @throws IOException if the caller has no such access
  default void requireHostAccess(String action) throws IOException {
    if (!requester().hasHostAccess() && !trustsAdministrators()) {
      throw new StorageException.Denied(
          "cannot %s through the API, because that gives access to the host; do it on the server, or set 'server.trustAdministrators' there"
              .formatted(action));
    }
  }

  /// Whether the configuration gives the administrators of the API access to the host.
  default boolean trustsAdministrators() {
    return false;
  }

  default void warn(String message) {
    requester().warn(message);
  }

  /// Warns that something needs an agent, unless one is running.
  ///
  /// @param work such as `alerts are sent`
  default void warnIfNoAgent(Configuration configuration, String work) throws IOException {
    if (!hasAgent(configuration)) {
      warn("no server or agent is running; %s only while one runs".formatted(work));
    }
  }

  default CloseableProgressMonitor progress(ProgressActivity activity) {
    return requester().progress(activity);
  }

  /// A query of a storage system.
  @FunctionalInterface
  interface SystemQuery<T> {
    /// Runs the query.
    ///
    /// @throws StorageException if the system reports an error
    T run(StorageSystem system, VolumeNameResolver names) throws IOException;
  }

  /// A query of the state database, which is empty if no agent has written it yet.
  @FunctionalInterface
  interface StateQuery<T> {
    /// Runs the query.
    T run(Optional<StateDatabase> database) throws IOException;
  }

  /// A change of the state database.
  @FunctionalInterface
  interface StateChange {
    /// Applies the change.
    void apply(StateDatabase database) throws IOException;
  }
}
