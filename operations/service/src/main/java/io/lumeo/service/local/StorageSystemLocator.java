package io.lumeo.service.local;

import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.copies.objects.ObjectStores;
import io.lumeo.host.StorageDirectories;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.ObservedSystem.ConfiguredSystem;
import io.lumeo.service.client.RunningServerInfo;
import io.lumeo.service.config.ConfigurationFile;
import io.lumeo.service.config.PoolConfigFiles;
import io.lumeo.service.environment.ProcessEnvironment;
import io.lumeo.service.environment.StorageSystemSelector;
import io.lumeo.storage.naming.StorageAddress;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Stream;

/// Finds the storage system selected by the SYSTEM of an address, the options and the environment.
/// It opens no state database and contacts no system.
///
/// A SYSTEM with a slash is a pool or cluster directory. Any other is resolved in this order: the
/// configuration of `--config`, `LUMEO_CONFIG` or `/etc`; `local` for this host's LVM, or without
/// LVM for the default directory's pool, as in REST; the configuration in the default directory;
/// systems discovered on this host; an SSH destination. [LocalAddressService] also considers the
/// path of an address with `local`.
public record StorageSystemLocator(ProcessEnvironment environment, StorageSystemSelector options) {
  private static final String LOCAL = "local";

  /// The system of an address.
  ///
  /// @param system [StorageAddress#system]; empty for the default system
  public ResolvedStorageSystem locate(String system) throws IOException {
    if (system.isEmpty()) {
      return defaultSystem();
    }
    if (ObjectStores.isRemote(system)) {
      throw new StorageException.Unsupported(
          "this command does not support repositories, which contain only backups",
          RemedyAction.LIST_BACKUPS
              .of()
              .withInstruction(
                  "list them with '{command}', or restore one to a pool with '%s'"
                      .formatted(RemedyAction.RESTORE_BACKUP.of().command())));
    }

    var directory = StorageAddress.directoryOf(system);
    return directory.isPresent() ? inDirectory(system, directory.get()) : host(system, system);
  }

  /// This host, whether or not it has LVM.
  public ResolvedStorageSystem thisHost() throws IOException {
    return located(LOCAL, local(defaultConfiguration()));
  }

  /// All distinct systems, the default first: this directory's pool, the configured systems, this
  /// host's LVM, and unconfigured systems discovered on this host. If an option selects a system,
  /// returns only that one.
  ///
  /// @param warnings receives one line per skipped configuration or system
  public List<ResolvedStorageSystem> all(Consumer<String> warnings) throws IOException {
    if (options.selectsSystem()) {
      return List.of(defaultSystem());
    }
    var found = new LinkedHashMap<Object, ResolvedStorageSystem>();
    var directory = defaultDirectory();
    if (directory.isPresent()) {
      var own = inDirectory("", directory.get());
      found.put(
          own.loadedConfiguration().isPresent()
              ? identity(own.configured().setup().settings())
              : realPath(directory.get()),
          own);
    }
    var untrusted = environment.untrustedPoolReason();
    untrusted.ifPresent(warnings);
    var defaults = orWarn(this::defaultConfiguration, warnings);
    var hosts = new ArrayList<HostEntry>();
    if (environment.connections().hasLocalLvm()) {
      hosts.add(local(defaults));
    }
    Stream.concat(defaults.stream(), orWarn(this::directoryConfiguration, warnings).stream())
        .flatMap(StorageSystemLocator::hostsOf)
        .forEach(hosts::add);
    for (var system : environment.connections().discoveredSystems()) {
      if (hosts.stream().noneMatch(host -> host.settings().matchesDetected(system))) {
        hosts.add(new HostEntry(system, defaults));
      }
    }
    var names = new ArrayList<String>();
    for (var host : hosts) {
      var name = host.settings().name();
      var identity = identity(host.settings());
      // A duplicate name would resolve to the other system.
      if (!found.containsKey(identity) && !names.contains(name)) {
        names.add(name);
        try {
          boolean isDefault =
              directory.isEmpty() && untrusted.isEmpty() && host.equals(local(defaults));
          found.put(identity, located(isDefault ? "" : name, host));
        } catch (StorageException failure) {
          warnings.accept("skipping %s: %s".formatted(name, failure.getMessage()));
        }
      }
    }
    return List.copyOf(found.values());
  }

  /// The local subset of [#all]: this directory's pool; otherwise this host's LVM, systems of the
  /// kinds discovered here, and the only system of a configuration.
  public List<ResolvedStorageSystem> localSystems(List<ResolvedStorageSystem> all)
      throws IOException {
    var defaults = defaultSystem();
    if (options.selectsSystem() || defaultDirectory().isPresent()) {
      return List.of(defaults);
    }
    var found = environment.connections().discoveredSystems();
    var here = new ArrayList<ResolvedStorageSystem>();
    for (var system : all) {
      var settings = system.configured().setup().settings();
      if (system.prefix().isEmpty()
          || found.stream().anyMatch(one -> haveSameKind(one, settings))
          || hosts(system.loadedConfiguration()).equals(List.of(settings))) {
        here.add(system);
      }
    }
    return here.isEmpty() ? List.of(defaults) : here;
  }

  /// The default directory, if it has a pool and `local` names this host's LVM instead.
  Optional<Path> poolBesideLocal() throws IOException {
    var pool = defaultDirectory().filter(StorageDirectories::containsPool);
    return pool.isPresent()
            && environment.connections().hasLocalLvm()
            && HostResolver.isLocalLvm(local(defaultConfiguration()).settings())
        ? pool
        : Optional.empty();
  }

  private static boolean haveSameKind(HostSettings one, HostSettings other) {
    return one.location().kind().equals(other.location().kind());
  }

  /// The prefixes to suggest for an unqualified name. For `local`, it is the pool that REST calls
  /// so.
  private List<String> otherPrefixes(String prefix) {
    try {
      if (prefix.equals(LOCAL) && environment.connections().hasLocalLvm()) {
        return defaultDirectory().map(StorageAddress::systemOf).stream().toList();
      } else if (!prefix.isEmpty()) {
        return List.of();
      }
      return all(_ -> {}).stream()
          .map(ResolvedStorageSystem::prefix)
          .filter(it -> !it.isEmpty())
          .toList();
    } catch (IOException _) {
      return List.of(); // only a hint is lost; the original error is still reported
    }
  }

  private ResolvedStorageSystem defaultSystem() throws IOException {
    var catalog = options.catalog();
    if (Stream.of(options.directory(), options.host(), catalog).filter(Optional::isPresent).count()
        > 1) {
      throw new StorageException.InvalidArgument(
          "--dir, --system and --meta are mutually exclusive");
    }
    if (options.host().isPresent()) {
      return host("", options.host().get());
    }
    if (catalog.isPresent()) {
      return inFiles(catalog.get());
    }
    var directory = defaultDirectory();
    if (directory.isPresent()) {
      return inDirectory("", directory.get());
    }
    // Falling back to this host could delete its volume instead of the pool's.
    var untrusted = environment.untrustedPoolReason();
    if (untrusted.isPresent()) {
      throw new StorageException.Denied(untrusted.get());
    }
    environment.requirePoolDiskMounted();
    if (!environment.connections().hasLocalLvm() && defaultConfiguration().isEmpty()) {
      var provided = new HostResolver(environment).fallbackSystem();
      if (provided.isPresent()) {
        return host("", provided.get().name());
      }
      throw new StorageException.NotFound(
          "no pool found in this directory, and LVM is not installed",
          RemedyAction.SERVE_POOL
              .of()
              .withInstruction(
                  "create a pool with '{command}', or specify its directory with --dir"));
    }
    return host("", LOCAL);
  }

  private Optional<Path> defaultDirectory() throws IOException {
    return options.directory().isPresent() || environment.untrustedPoolReason().isPresent()
        ? options.directory()
        : environment.poolDirectory();
  }

  // --- hosts

  private record HostEntry(HostSettings settings, Optional<Configuration> configuration) {}

  private ResolvedStorageSystem host(String prefix, String name) throws IOException {
    var defaults = defaultConfiguration();
    if (name.equals(LOCAL)) {
      boolean isMissing =
          !environment.connections().hasLocalLvm() && findByName(LOCAL, defaults).isEmpty();
      var pool = isMissing ? defaultDirectory() : Optional.<Path>empty();
      return pool.isPresent() ? inDirectory(prefix, pool.get()) : located(prefix, local(defaults));
    }
    var host = findByName(name, defaults);
    if (host.isEmpty()) {
      host = findByName(name, directoryConfiguration());
    }
    return located(
        prefix,
        host.orElseGet(() ->
            new HostEntry(new HostResolver(environment).resolve(name, hosts(defaults)), defaults)));
  }

  private static HostEntry local(Optional<Configuration> defaults) {
    return new HostEntry(HostResolver.settings(LOCAL, hosts(defaults)), defaults);
  }

  private static Optional<HostEntry> findByName(
      String name, Optional<Configuration> configuration) {
    return configuration.stream()
        .flatMap(StorageSystemLocator::hostsOf)
        .filter(host -> host.settings().name().equals(name))
        .findFirst();
  }

  private static Stream<HostEntry> hostsOf(Configuration configuration) {
    return configuration.hosts().stream()
        .map(host -> new HostEntry(host, Optional.of(configuration)));
  }

  private static List<HostSettings> hosts(Optional<Configuration> configuration) {
    return configuration.map(Configuration::hosts).orElse(List.of());
  }

  private ResolvedStorageSystem located(String prefix, HostEntry host) throws StorageException {
    var systems = new HostResolver(environment);
    var state = systems.state(options.state(), host.configuration());
    var setup = systems.setup(host.settings(), state, options.sudo());
    return located(prefix, new ConfiguredSystem(setup, host.configuration()), state);
  }

  private ResolvedStorageSystem located(String prefix, ConfiguredSystem system, Path state) {
    // The name of an ssh host without a configuration is not one that can be typed.
    var name = prefix.isEmpty() ? options.host().orElse(system.setup().name()) : prefix;
    return new ResolvedStorageSystem(
        environment,
        prefix,
        name,
        system.setup().system(),
        state,
        system.configuration(),
        () -> system,
        () -> otherPrefixes(prefix));
  }

  /// Equal for two names of the same storage.
  private static Object identity(HostSettings host) throws IOException {
    var directory = host.location().selectingDirectory();
    return directory.isPresent() ? realPath(directory.get()) : host.location().identity();
  }

  private static Path realPath(Path directory) throws IOException {
    return Files.exists(directory)
        ? directory.toRealPath()
        : directory.toAbsolutePath().normalize();
  }

  // --- pools

  private ResolvedStorageSystem inDirectory(String prefix, Path directory) throws IOException {
    if (StorageDirectories.containsCluster(directory)) {
      var configuration = PoolConfigFiles.readOfCluster(directory);
      return located(
          prefix, new HostEntry(configuration.hosts().getFirst(), Optional.of(configuration)));
    }
    return inDirectory(prefix, directory, new HostResolver(environment));
  }

  private ResolvedStorageSystem inDirectory(String prefix, Path directory, HostResolver systems)
      throws StorageException {
    var state = directory.resolve(PoolConfigFiles.STATE);
    var reader = systems.setup(HostResolver.inDirectory(LOCAL, directory), state, false).system();
    var name = prefix.isEmpty() ? StorageAddress.systemOf(directory) : prefix;
    return new ResolvedStorageSystem(
        environment,
        prefix,
        name,
        reader,
        state,
        Optional.empty(),
        () -> configured(directory, systems),
        () -> otherPrefixes(prefix));
  }

  private ConfiguredSystem configured(Path directory, HostResolver systems) throws IOException {
    boolean isForeign = isServedByAnotherUser(directory);
    var configuration =
        isForeign
            ? PoolConfigFiles.readCallerConfiguration(
                directory, options.configuration(), environment)
            : PoolConfigFiles.read(directory, options.configuration(), environment);
    if (configuration.isPresent()) {
      var settings = PoolConfigFiles.hostOf(configuration.get(), directory).orElseThrow();
      var state = systems.state(options.state(), configuration);
      return new ConfiguredSystem(systems.setup(settings, state, options.sudo()), configuration);
    }
    var own =
        options.state() == null ? PoolConfigFiles.ownState(directory) : Optional.<Path>empty();
    // A state directory that serves several pools needs a name for each.
    var name = own.isPresent() ? LOCAL : sharedName(directory);
    var state = own.orElseGet(() -> systems.state(options.state(), configuration));
    var setup = systems.setup(HostResolver.inDirectory(name, directory), state, options.sudo());
    return new ConfiguredSystem(
        isForeign ? setup.with(new ServerRequiredSystem(setup.system(), directory)) : setup,
        configuration);
  }

  /// Such a pool is changed without its owner's configuration, since its server writes the audit
  /// log.
  private static boolean isServedByAnotherUser(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      return false;
    }
    try (var opened = TrustedDirectory.open(directory)) {
      return opened.foreignOwner().isPresent() && RunningServerInfo.find(directory).isPresent();
    }
  }

  private static String sharedName(Path place) throws IOException {
    return "pool-"
        + UUID.nameUUIDFromBytes(realPath(place).toString().getBytes(StandardCharsets.UTF_8));
  }

  /// Plans and locks are stored next to the catalog, unless the files belong to a pool directory.
  private ResolvedStorageSystem inFiles(Path catalog) throws IOException {
    var access = options.filesAccess();
    var systems = new HostResolver(environment, _ -> Optional.of(access));
    var home = options.directoryOfFiles();
    if (home.isPresent()) {
      return inDirectory("", home.get(), systems);
    }
    var directory = catalog.toAbsolutePath().resolveSibling(".").normalize();
    var state = options.state() == null ? Path.of(catalog + ".state") : options.state();
    var setup = systems.setup(HostResolver.inDirectory(LOCAL, directory), state, options.sudo());
    return located("", new ConfiguredSystem(setup, Optional.empty()), state);
  }

  // --- configurations

  private Optional<Configuration> defaultConfiguration() throws IOException {
    return ConfigurationFile.readIfPresent(options.configuration(), environment);
  }

  private Optional<Configuration> directoryConfiguration() throws IOException {
    var directory = defaultDirectory().filter(Files::isDirectory);
    if (directory.isPresent() && StorageDirectories.containsCluster(directory.get())) {
      return Optional.of(PoolConfigFiles.readOfCluster(directory.get()));
    }
    return directory.isPresent() && PoolConfigFiles.mayListOtherHosts(directory.get())
        ? PoolConfigFiles.read(directory.get(), null, environment)
        : Optional.empty();
  }

  private interface ConfigurationSupplier {
    Optional<Configuration> read() throws IOException;
  }

  private static Optional<Configuration> orWarn(
      ConfigurationSupplier supplier, Consumer<String> warnings) {
    try {
      return supplier.read();
    } catch (IOException e) {
      warnings.accept("skipping an unreadable configuration: " + e.getMessage());
      return Optional.empty();
    }
  }
}
