package io.lumeo.service.local;

import io.lumeo.agent.Agent;
import io.lumeo.agent.BlockDeviceMapping;
import io.lumeo.agent.InstallationId;
import io.lumeo.agent.ManagedHost;
import io.lumeo.block.StorageException;
import io.lumeo.changes.InstrumentedCommandRunner;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.HostCommand;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.configuration.settings.HostSettings.LocalLvm;
import io.lumeo.configuration.settings.HostSettings.LumeoPool;
import io.lumeo.configuration.settings.HostSettings.RemoteLvm;
import io.lumeo.configuration.settings.HostSettings.RemotePool;
import io.lumeo.helper.RootHelperClient;
import io.lumeo.host.AttachmentAwareStorageSystem;
import io.lumeo.host.AttachmentController;
import io.lumeo.lvm.LvmDriverConfig;
import io.lumeo.lvm.LvmStorageSystem;
import io.lumeo.lvm.VolumeDeviceReader;
import io.lumeo.pools.PoolConnector;
import io.lumeo.pools.PoolStorageSystem;
import io.lumeo.service.client.DirectoryPoolStorageSystem;
import io.lumeo.service.client.NbdOverlayInspector;
import io.lumeo.service.config.ConfigurationFile;
import io.lumeo.service.environment.ProcessEnvironment;
import io.lumeo.service.remote.SshPoolStorageSystem;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.naming.RemoteDirectory;
import io.lumeo.storage.plan.PlanId;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// Resolves host names through the configuration, and otherwise as SSH destinations.
///
/// A configured host always gets the name and state directory that the agent uses, so that both
/// share the same plans and locks.
public final class HostResolver {
  private static final String THIS_HOST = "local";

  private final ProcessEnvironment environment;
  private final Function<Path, Optional<PoolConnector>> pools;

  /// Creates a resolver for an environment.
  public HostResolver(ProcessEnvironment environment) {
    this(environment, _ -> Optional.empty());
  }

  /// Creates a resolver for a process that may have a pool open.
  ///
  /// @param pools returns in-process access to a directory's pool; empty to look for its server
  ///   first
  public HostResolver(
      ProcessEnvironment environment, Function<Path, Optional<PoolConnector>> pools) {
    this.environment = environment;
    this.pools = pools;
  }

  /// Opens the hosts of an agent.
  public Agent.HostFactory hostFactory() {
    return (settings, state) -> {
      try {
        return setup(settings, state, false);
      } catch (StorageException e) {
        throw new IllegalArgumentException(String.valueOf(e.getMessage()), e);
      }
    };
  }

  /// Returns a function that binds hosts to the configuration's installation, so that manually
  /// created volumes are tagged like those of policies.
  public UnaryOperator<ManagedHost> installation(Configuration configuration) throws IOException {
    var installation =
        environment
            .query(
                configuration,
                InstallationId.COMPONENT,
                database -> InstallationId.in(database, configuration.state()))
            .flatMap(id -> id);
    return installation.isPresent() ? installation.get()::scope : UnaryOperator.identity();
  }

  /// Selects the configured host with this name, or all hosts for null.
  ///
  /// @throws StorageException.NotFound if the host does not exist
  public static List<HostSettings> selectByName(@Nullable String wanted, List<HostSettings> hosts)
      throws StorageException {
    var found =
        hosts.stream().filter(host -> wanted == null || host.name().equals(wanted)).toList();
    if (found.isEmpty() && wanted != null) {
      throw new StorageException.NotFound(
          "system '%s' is not configured; configured systems: %s"
              .formatted(
                  wanted, String.join(", ", hosts.stream().map(HostSettings::name).toList())));
    }
    return found;
  }

  /// The directory for plans and locks.
  public Path state(@Nullable Path named, Optional<Configuration> configuration) {
    if (named != null) {
      return named;
    }
    return environment
        .environment()
        .apply("LUMEO_STATE")
        .map(Path::of)
        .or(() -> configuration.map(Configuration::state))
        .orElse(environment.defaultState());
  }

  /// The host that a name or an ssh destination means, configured or not; null means this one.
  public static HostSettings settings(@Nullable String wanted, List<HostSettings> hosts) {
    for (var host : hosts) {
      if (matches(host, wanted)) {
        return host;
      }
    }
    if (THIS_HOST.equals(wanted)) {
      return settings(null, hosts);
    }
    if (wanted == null) {
      return new HostSettings(THIS_HOST, new LocalLvm(HostCommand.DEFAULT_TIMEOUT));
    }
    var directory = RemoteDirectory.parse(wanted);
    if (directory.isPresent()) {
      var pool = new RemotePool(directory.get(), HostCommand.DEFAULT_TIMEOUT);
      return hosts.stream()
          .filter(host -> host.location().identity().equals(pool.identity()))
          .findFirst()
          .orElseGet(() -> new HostSettings(systemName(pool.displayAddress()), pool));
    }
    for (var host : hosts) {
      if (host.location() instanceof RemoteLvm remote && isSameMachine(host, remote, wanted)) {
        return new HostSettings(host.name(), withUser(wanted, remote));
      }
    }
    return new HostSettings(systemName(wanted), new RemoteLvm(wanted, HostCommand.DEFAULT_TIMEOUT));
  }

  /// Like [#settings], but prefers a system discovered on this host to an unknown SSH destination.
  public HostSettings resolve(String wanted, List<HostSettings> hosts) {
    var settings = settings(wanted, hosts);
    return settings.name().equals(systemName(wanted))
        ? discovered(wanted).orElse(settings)
        : settings;
  }

  private Optional<HostSettings> discovered(String name) {
    return environment.connections().discoveredSystems().stream()
        .filter(host -> host.name().equals(name))
        .findFirst();
  }

  /// Whether the system is this host's LVM.
  static boolean isLocalLvm(HostSettings host) {
    return host.location() instanceof LocalLvm;
  }

  /// The default system on a host without LVM, a pool or a configuration.
  public Optional<HostSettings> fallbackSystem() {
    if (environment.connections().hasLocalLvm()) {
      return Optional.empty();
    }
    var found = environment.connections().discoveredSystems();
    return found.size() == 1 ? Optional.of(found.getFirst()) : Optional.empty();
  }

  /// The `hosts:` entry to suggest for a new configuration.
  ///
  /// @param system a name or an SSH destination; empty for the default system
  public String suggestedEntry(String system) {
    var found = system.isEmpty() ? fallbackSystem() : discovered(system);
    if (found.isPresent()) {
      return "{name: %s, kind: %s}".formatted(found.get().name(), found.get().location().kind());
    }
    var pool = RemoteDirectory.parse(system);
    if (pool.isPresent()) {
      return "{name: there, kind: pool, ssh: \"%s\", directory: \"%s\"}"
          .formatted(pool.get().destination(), pool.get().directory());
    }
    return system.isEmpty() || system.equals(THIS_HOST)
        ? ConfigurationFile.LOCAL_ENTRY
        : "{name: there, kind: lvm, ssh: \"%s\"}".formatted(system);
  }

  /// Rejects a system that was discovered on this host but is not configured under this name.
  ///
  /// @param file the configuration file
  /// @throws StorageException if `hosts` does not list the system
  public void rejectUnconfigured(String name, List<HostSettings> hosts, Path file)
      throws StorageException {
    var found =
        hosts.contains(settings(name, hosts)) ? Optional.<HostSettings>empty() : discovered(name);
    if (found.isEmpty()) {
      return;
    }
    var same = hosts.stream().filter(host -> host.matchesDetected(found.get())).findFirst();
    throw new StorageException.NotFound(
        same.isPresent()
            ? "system %s is named '%2$s' in %3$s; use %2$s: instead of %1$s:"
                .formatted(name, same.get().name(), file)
            : ("%s was detected on this host, but policies apply only to configured"
                    + " systems; add '%s' to 'hosts' in %s")
                .formatted(name, suggestedEntry(name), file));
  }

  /// The settings of a pool that is named by its directory and not by a configuration.
  public static HostSettings inDirectory(String name, Path directory) {
    return new HostSettings(name, new LumeoPool(directory));
  }

  /// Another login user changes the same groups, and must wait for the same locks.
  private static boolean isSameMachine(HostSettings host, RemoteLvm remote, String wanted) {
    var machine = machine(wanted);
    return machine.equals(host.name()) || machine.equals(machine(remote.destination()));
  }

  private static String machine(String destination) {
    return destination.substring(destination.lastIndexOf('@') + 1);
  }

  /// The configured machine with the requested login user.
  private static RemoteLvm withUser(String wanted, RemoteLvm remote) {
    var user = wanted.substring(0, wanted.lastIndexOf('@') + 1);
    return new RemoteLvm(user + machine(remote.destination()), remote.deadline(), false);
  }

  private static boolean matches(HostSettings host, @Nullable String wanted) {
    if (wanted == null) {
      return host.location().isDefault();
    }
    return host.name().equals(wanted)
        || (host.location() instanceof RemoteLvm remote && remote.destination().equals(wanted));
  }

  /// Creates the driver for a host, without contacting it. This is the only place that selects a
  /// driver.
  ///
  /// @param state the directory for plans and locks
  /// @param sudo whether to use `sudo` regardless of the settings
  public ManagedHost setup(HostSettings settings, Path state, boolean sudo)
      throws StorageException {
    var host = driver(settings, state, sudo);
    if (settings.location() instanceof RemotePool) {
      return host; // its own machine attends to the attachments
    }
    return host.with(
        new AttachmentAwareStorageSystem(
            host.system(),
            AttachmentController.forThisProcess(),
            settings.location().selectingDirectory(),
            () -> PlanId.generate(environment.time().instant(), environment.random())));
  }

  private ManagedHost driver(HostSettings settings, Path state, boolean sudo)
      throws StorageException {
    var directory = state.toAbsolutePath();
    return switch (settings.location()) {
      case LocalLvm(var deadline, var always) ->
          lvm(
              settings,
              environment.connections().local(sudo || always),
              deadline,
              directory,
              LvmDriverConfig.forStateDirectory(directory));
      case RemoteLvm(var destination, var deadline, var always) ->
          lvm(
              settings,
              environment.connections().ssh(destination, sudo || always),
              deadline,
              directory,
              LvmDriverConfig.defaults());
      case LumeoPool pool ->
          pool(settings, pool.directory(), environment.connections().local(sudo), directory);
      case RemotePool pool -> remotePool(settings, pool, sudo || pool.sudo());
      case HostSettings.DriverLocation provided ->
          provided(settings, provided, environment.connections().local(sudo), directory);
    };
  }

  private ManagedHost remotePool(HostSettings settings, RemotePool pool, boolean sudo)
      throws StorageException {
    var connections = environment.connections();
    var connector =
        connections.pool(
            new RemotePool(
                pool.destination(), pool.directory(), pool.deadline(), sudo, pool.bandwidth()));
    return new ManagedHost(
        settings,
        new SshPoolStorageSystem(settings.name(), connector),
        new InstrumentedCommandRunner(
            connections.ssh(pool.destination(), sudo), pool.deadline(), environment.time()));
  }

  private ManagedHost provided(
      HostSettings settings,
      HostSettings.DriverLocation provided,
      CommandRunner commands,
      Path state)
      throws StorageException {
    var instrumented = new InstrumentedCommandRunner(commands, environment.time());
    var inspector =
        new MultiHostVolumeInspector(
            NbdVolumeInspector.create(instrumented, commands instanceof RootHelperClient),
            environment.connections());
    var system =
        provided
            .driver()
            .open(settings.name(), provided.options(), state, environment.time(), inspector);
    return new ManagedHost(settings, system, instrumented);
  }

  private ManagedHost pool(HostSettings settings, Path pool, CommandRunner commands, Path state) {
    var instrumented = new InstrumentedCommandRunner(commands, environment.time());
    var inspector =
        new ForeignPoolWarningInspector(
            pool, NbdVolumeInspector.create(instrumented, commands instanceof RootHelperClient));
    var name = settings.name();
    var time = environment.time();
    var random = environment.random();
    var system =
        pools
            .apply(pool)
            .<StorageSystem>map(access ->
                new PoolStorageSystem(
                    name, access, new NbdOverlayInspector(inspector), state, time, random))
            .orElseGet(
                () -> new DirectoryPoolStorageSystem(name, pool, inspector, state, time, random));
    return new ManagedHost(settings, new CertificateCheckingSystem(system, pool), instrumented);
  }

  /// A host keeps the backups of its groups' metadata itself, so `rules` differ between this one
  /// and others.
  private ManagedHost lvm(
      HostSettings settings,
      CommandRunner commands,
      Duration deadline,
      Path state,
      LvmDriverConfig rules) {
    boolean throughHelper = commands instanceof RootHelperClient;
    var instrumented = new InstrumentedCommandRunner(commands, deadline, environment.time());
    var system =
        new LvmStorageSystem(
            settings.name(),
            instrumented,
            state,
            throughHelper ? LvmDriverConfig.forHelper() : rules,
            environment.time(),
            environment.random());
    var devices = new BlockDeviceMapping(VolumeDeviceReader.COMMAND, system::volumeDevices);
    return new ManagedHost(settings, system, instrumented, throughHelper, Optional.of(devices));
  }

  /// Encodes a destination as a directory name. Distinct destinations get distinct names, so they
  /// never share plans and locks.
  private static String systemName(String destination) {
    var name = new StringBuilder("ssh-");
    for (var c : destination.getBytes(StandardCharsets.UTF_8)) {
      boolean plain =
          (c >= 'a' && c <= 'z')
              || (c >= 'A' && c <= 'Z')
              || (c >= '0' && c <= '9')
              || c == '.'
              || c == '-';
      name.append(plain ? String.valueOf((char) c) : "_%02x".formatted(c & 0xff));
    }
    return name.toString();
  }
}
