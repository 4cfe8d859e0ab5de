package io.lumeo.service;

import io.lumeo.agent.ExclusiveSizeCache;
import io.lumeo.agent.ManagedHost;
import io.lumeo.agent.monitoring.OnDemandMonitoring;
import io.lumeo.alerts.BuiltInAlertRules;
import io.lumeo.alerts.DisplayedHealthStatus;
import io.lumeo.alerts.HealthOverview;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.configuration.Configuration;
import io.lumeo.service.environment.StorageSystemSelector;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.Pool;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.health.RemedyCommandTarget;
import io.lumeo.storage.iostat.IoStatReport;
import io.lumeo.storage.naming.VolumeNameResolver;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// A storage system as lists and health checks read it.
public interface ObservedSystem {
  /// A system with the name, plan journal and locks that its agent uses. Changes made through
  /// `setup` alone are not recorded.
  ///
  /// @param configuration empty if none covers the system
  record ConfiguredSystem(ManagedHost setup, Optional<Configuration> configuration) {
    /// Whether the configuration lists it among its hosts.
    public boolean isListed() {
      return configuration.filter(it -> it.hosts().contains(setup.settings())).isPresent();
    }
  }

  /// Its name in messages.
  String name();

  /// The SYSTEM of its addresses; empty for the default system.
  String prefix();

  /// Whether an inventory is available. False until a server has reached the system for the first
  /// time. Its lists are then empty.
  default boolean hasInventory() {
    return true;
  }

  /// The driver, for queries only.
  ///
  /// @throws IOException if a server has not polled the system yet
  StorageSystem reader() throws IOException;

  /// Runs a query on a recent inventory of a scope, which may lack usage and mounts.
  <T> T read(UserInteraction requester, InventoryScope scope, ServiceContext.SystemQuery<T> query)
      throws IOException;

  /// The full inventory.
  default Inventory inventory() throws IOException {
    return reader().inventory();
  }

  /// An inventory that names the volumes, from a server's last poll if there is one.
  ///
  /// @throws IOException if a server has not polled the system yet
  default Inventory lastInventory() throws IOException {
    return reader().lastInventory();
  }

  VolumeNameResolver names(Inventory inventory);

  /// The I/O between the last two polls of the agent in this process, if there is one.
  default Optional<IoStatReport> polledIoStats() {
    return Optional.empty();
  }

  /// The system with the configuration that covers it.
  ConfiguredSystem configured() throws IOException;

  /// The configuration, if it has been read already.
  Optional<Configuration> loadedConfiguration();

  /// The options that select this system from any working directory.
  List<String> commandOptions(StorageSystemSelector given) throws IOException;

  /// How the commands of remedies reach it from any working directory.
  RemedyCommandTarget commandTarget(StorageSystemSelector given) throws IOException;

  /// The cached exclusive space of some of a pool's volumes.
  ExclusiveSizeCache counts(String pool, Predicate<String> uuids);

  /// Caches a pool's exclusive space for later listings.
  ///
  /// @throws IOException if the state directory is not writable
  void saveCounts(String pool, ExclusiveSizeCache counts) throws IOException;

  /// `warning` or `critical` if a pool's usage is worse than its health, otherwise null. Lists must
  /// be fast, so no configuration is read for this: without one, the defaults apply.
  default @Nullable String usageLevel(Pool pool) {
    if (!pool.isThin()) {
      return null;
    }
    var rules =
        loadedConfiguration().map(OnDemandMonitoring::rules).orElseGet(BuiltInAlertRules::defaults);
    var level = new HealthOverview(rules, List.of()).usage(pool);
    return level.compareTo(DisplayedHealthStatus.of(pool.health())) > 0
        ? JsonRecordMapper.enumName(level)
        : null;
  }

  /// Its state directory, if that is known without reading a configuration.
  default Optional<Path> stateDirectory() {
    return loadedConfiguration().map(Configuration::state);
  }
}
