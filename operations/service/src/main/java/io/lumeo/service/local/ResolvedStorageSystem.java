package io.lumeo.service.local;

import io.lumeo.agent.ExclusiveSizeCache;
import io.lumeo.block.StorageException;
import io.lumeo.configuration.Configuration;
import io.lumeo.host.StorageDirectories;
import io.lumeo.service.ObservedSystem;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.UserInteraction;
import io.lumeo.service.client.RunningServerInfo;
import io.lumeo.service.config.ConfigurationFile;
import io.lumeo.service.config.PoolConfigFiles;
import io.lumeo.service.environment.ProcessEnvironment;
import io.lumeo.service.environment.StorageSystemSelector;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.health.HostShell;
import io.lumeo.storage.health.RemedyCommandTarget;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.naming.VolumeNameResolver;
import java.io.IOException;
import java.nio.file.Path;
import java.time.ZoneId;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;

/// A storage system resolved from an address. If a configuration covers it, manual changes obey
/// that configuration's limits and go into its audit log.
///
/// @param prefix the SYSTEM of its addresses; empty for the default system
/// @param name its name in messages: its SYSTEM, directory or configured name
/// @param reader for inventories only; for a pool directory it is created without the configuration
/// @param state the state directory of `reader`, which may be another user's
/// @param loadedConfiguration the configuration, if it was read to find the system
/// @param loader reads the configuration, which requires the YAML parser and a trusted directory
/// @param otherPrefixes the prefixes to suggest for an unknown name
public record ResolvedStorageSystem(
    ProcessEnvironment environment,
    String prefix,
    String name,
    StorageSystem reader,
    Path state,
    Optional<Configuration> loadedConfiguration,
    ConfigurationLoader loader,
    Supplier<List<String>> otherPrefixes)
    implements ObservedSystem {
  /// Makes the system ready for changes.
  @FunctionalInterface
  public interface ConfigurationLoader {
    /// Loads the configuration.
    ConfiguredSystem load() throws IOException;
  }

  /// Reads its configuration, but opens no state database.
  @Override
  public ConfiguredSystem configured() throws IOException {
    return loader.load();
  }

  /// The options that select this system from any working directory.
  ///
  /// @param given the options that it was located with
  @Override
  public List<String> commandOptions(StorageSystemSelector given) throws IOException {
    var named = ConfigurationFile.of(given.configuration(), environment).path();
    var other =
        loadedConfiguration
            .flatMap(Configuration::file)
            .filter(it -> !it.equals(named.toAbsolutePath().normalize()));
    return other.isPresent()
        ? given.hostArguments(configured().setup().name(), other.get())
        : given.hostArguments(prefix);
  }

  /// The configured system as [its installation][HostResolver#installation] sees it.
  public ConfiguredSystem open() throws IOException {
    var system = configured();
    if (system.configuration().isEmpty()) {
      return system;
    }
    var own = new HostResolver(environment).installation(system.configuration().get());
    return new ConfiguredSystem(own.apply(system.setup()), system.configuration());
  }

  /// The system's directory. For a pool specified by directory, the configuration is not read,
  /// since it may be another user's.
  public Optional<Path> directory() throws IOException {
    return loadedConfiguration.isPresent()
        ? configured().setup().settings().location().mountDirectory()
        : StorageAddress.directoryOf(name);
  }

  /// How the commands of remedies reach it from any directory.
  @Override
  public RemedyCommandTarget commandTarget(StorageSystemSelector given) throws IOException {
    var directory =
        loadedConfiguration.isEmpty() ? StorageAddress.directoryOf(name) : Optional.<Path>empty();
    if (directory.isPresent()) {
      var absolute = directory.get().toAbsolutePath().normalize();
      return new RemedyCommandTarget(List.of("--dir", absolute.toString()), HostShell.LOCAL);
    }
    return given.catalog().isPresent()
        ? new RemedyCommandTarget(given.arguments(), HostShell.LOCAL)
        : configured().setup().settings().commandTarget(commandOptions(given));
  }

  /// The reason why the server reports no address for a volume; empty if no server is running.
  public Optional<String> missingAddressReason() throws IOException {
    var pool = directory().filter(StorageDirectories::containsPool);
    if (pool.isEmpty()) {
      return Optional.empty();
    }
    return RunningServerInfo.find(pool.get())
        .map(server ->
            server.nbdSocket() == null && server.nbdPort() == null
                ? "its server was started with --nbd none; restart it with --nbd unix"
                : "its server reports no address while the pool has only snapshots;"
                    + " clone a snapshot or create a volume");
  }

  @Override
  public VolumeNameResolver names(Inventory inventory) {
    return new VolumeNameResolver(inventory, prefix, name, otherPrefixes)
        .withTimeSelection(() -> environment.time().instant().atZone(ZoneId.systemDefault()));
  }

  @Override
  public ExclusiveSizeCache counts(String pool, Predicate<String> uuids) {
    return ExclusiveSizeCache.read(state, pool, uuids);
  }

  /// Caches a pool's exclusive space for later listings.
  ///
  /// @throws IOException if the state directory is not writable
  @Override
  public void saveCounts(String pool, ExclusiveSizeCache counts) throws IOException {
    var directory = state.toAbsolutePath().getParent();
    if (directory != null
        && StorageDirectories.containsPool(directory)
        && PoolConfigFiles.ownState(directory).isEmpty()) {
      throw new StorageException.Denied(
          "%s is read-only or belongs to another user".formatted(directory));
    }
    counts.write(state.toAbsolutePath(), pool);
  }

  /// Runs a query on the system and the inventory of a scope, and keeps the system open meanwhile.
  @Override
  public <T> T read(
      UserInteraction requester, InventoryScope scope, ServiceContext.SystemQuery<T> query)
      throws IOException {
    try (var _ = reader.keepOpen()) {
      var names = names(scope.lookUp(reader));
      if (names.inventory().isStale()) {
        requester.warn(names.systemName() + ": " + Inventory.STALE_WARNING);
      }
      return query.run(reader, names);
    }
  }

  @Override
  public Optional<Path> stateDirectory() {
    return Optional.of(loadedConfiguration.map(Configuration::state).orElse(state));
  }
}
