package io.lumeo.service.local;

import io.lumeo.agent.HostSetup;
import io.lumeo.agent.SpaceCounts;
import io.lumeo.agent.watch.OnDemandMonitoring;
import io.lumeo.alerts.Rules;
import io.lumeo.alerts.Status;
import io.lumeo.alerts.StatusBoard;
import io.lumeo.block.StorageException;
import io.lumeo.common.json.Records;
import io.lumeo.configuration.Configuration;
import io.lumeo.service.client.RunningServer;
import io.lumeo.service.config.ConfigurationFile;
import io.lumeo.service.config.PoolConfiguration;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.health.CommandTarget;
import io.lumeo.storage.health.HostShell;
import io.lumeo.storage.naming.Address;
import io.lumeo.storage.naming.NameResolver;
import java.io.IOException;
import java.nio.file.Path;
import java.time.ZoneId;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// A storage system that a caller names. Where a configuration covers it, changes made by hand obey
/// its limits and go into its audit record.
///
/// @param prefix the SYSTEM of its addresses; empty for the default system
/// @param name what messages call it: its SYSTEM, else its directory, else its configured name
/// @param reader only for inventories: for a pool's directory no configuration was read to make it
/// @param state the state directory of `reader`, which may be another user's
/// @param known the configuration, if it was read to find the system
/// @param loader reads the configuration, which takes a YAML parser and a directory that is trusted
/// @param others the prefixes to suggest for a name that it does not have
public record LocatedSystem(
    ProcessEnvironment environment,
    String prefix,
    String name,
    StorageSystem reader,
    Path state,
    Optional<Configuration> known,
    Loader loader,
    Supplier<List<String>> others) {
  /// Makes the system ready for changes.
  @FunctionalInterface
  public interface Loader {
    Configured load() throws StorageFailure, IOException;
  }

  /// A system with the name, plan journal and locks that its agent uses. Changes made through
  /// `setup` alone are not recorded.
  ///
  /// @param configuration empty if none covers the system
  public record Configured(HostSetup setup, Optional<Configuration> configuration) {
    /// Whether the configuration lists it among its hosts.
    public boolean isListed() {
      return configuration.filter(it -> it.hosts().contains(setup.settings())).isPresent();
    }
  }

  /// Reads its configuration, but opens no state database.
  public Configured configured() throws StorageFailure, IOException {
    return loader.load();
  }

  /// The options by which another command finds it, also outside the directory whose configuration
  /// names it.
  ///
  /// @param given those that it was located with
  public List<String> commandOptions(SystemSelector given) throws StorageFailure, IOException {
    var named = ConfigurationFile.of(given.configuration(), environment).path();
    var other =
        known
            .flatMap(Configuration::file)
            .filter(it -> !it.equals(named.toAbsolutePath().normalize()));
    return other.isPresent()
        ? given.hostWords(configured().setup().name(), other.get())
        : given.hostWords(prefix);
  }

  /// The configured system as [its installation][ConfiguredHosts#installation] sees it.
  public Configured open() throws StorageFailure, IOException {
    var system = configured();
    if (system.configuration().isEmpty()) {
      return system;
    }
    var own = new ConfiguredHosts(environment).installation(system.configuration().get());
    return new Configured(own.apply(system.setup()), system.configuration());
  }

  /// A pool that was named by its directory is not asked for its configuration, which may be
  /// another user's.
  public Optional<Path> directory() throws StorageFailure, IOException {
    return known.isPresent()
        ? configured().setup().settings().location().mountDirectory()
        : Address.directoryOf(name);
  }

  /// How the commands of remedies reach it from any directory.
  public CommandTarget commandTarget(SystemSelector given) throws StorageFailure, IOException {
    var directory = known.isEmpty() ? Address.directoryOf(name) : Optional.<Path>empty();
    if (directory.isPresent()) {
      var absolute = directory.get().toAbsolutePath().normalize();
      return new CommandTarget(List.of("--dir", absolute.toString()), HostShell.LOCAL);
    }
    return given.catalog().isPresent()
        ? new CommandTarget(given.words(), HostShell.LOCAL)
        : configured().setup().settings().commandTarget(commandOptions(given));
  }

  /// Why its server gives a volume no address; empty if no server runs for it.
  public Optional<String> whyServerGivesNoAddress() throws StorageFailure, IOException {
    var pool = directory().filter(PoolDirectories::holdsPool);
    if (pool.isEmpty()) {
      return Optional.empty();
    }
    return RunningServer.find(pool.get())
        .map(server ->
            server.nbdSocket() == null && server.nbdPort() == null
                ? "its server was started with --nbd none; stop it, and start it with --nbd unix"
                : "its server tells no address while the pool has only snapshots; clone one, or make a volume");
  }

  public NameResolver names(Inventory inventory) {
    return new NameResolver(inventory, prefix, name, others)
        .selectingByTime(() -> environment.time().instant().atZone(ZoneId.systemDefault()));
  }

  /// `warning` or `critical` if a pool's usage is worse than its health, otherwise null. Lists must
  /// be fast, so no configuration is read for this: without one, the defaults apply.
  public @Nullable String usageLevel(Pool pool) {
    if (!pool.isThin()) {
      return null;
    }
    var rules = known.map(OnDemandMonitoring::rules).orElseGet(Rules::defaults);
    var level = new StatusBoard(rules, List.of()).usage(pool);
    return level.compareTo(Status.of(pool.health())) > 0 ? Records.word(level) : null;
  }

  public SpaceCounts counts(String pool) {
    return SpaceCounts.read(state, pool);
  }

  public void keep(String pool, SpaceCounts counts) throws IOException {
    var directory = state.toAbsolutePath().getParent();
    if (directory != null
        && PoolDirectories.holdsPool(directory)
        && PoolConfiguration.ownState(directory).isEmpty()) {
      throw new StorageException.Denied("%s is another user's or read-only".formatted(directory));
    }
    counts.write(state.toAbsolutePath(), pool);
  }
}
