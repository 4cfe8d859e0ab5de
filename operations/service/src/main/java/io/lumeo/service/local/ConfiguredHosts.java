package io.lumeo.service.local;

import io.lumeo.agent.Agent;
import io.lumeo.agent.BlockDevices;
import io.lumeo.agent.HostSetup;
import io.lumeo.agent.Installation;
import io.lumeo.agent.InstrumentedCommands;
import io.lumeo.agent.Monitoring;
import io.lumeo.block.StorageException;
import io.lumeo.commands.Command;
import io.lumeo.commands.Commands;
import io.lumeo.commands.helper.HelperCommands;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.configuration.settings.HostSettings.LocalLvm;
import io.lumeo.configuration.settings.HostSettings.LumeoPool;
import io.lumeo.configuration.settings.HostSettings.RemoteLvm;
import io.lumeo.lvm.DriverRules;
import io.lumeo.lvm.LvmSystem;
import io.lumeo.lvm.VolumeDevices;
import io.lumeo.pools.PoolAccess;
import io.lumeo.pools.PoolSystem;
import io.lumeo.service.client.DirectoryPool;
import io.lumeo.service.client.ServingInspector;
import io.lumeo.service.config.ConfigurationFile;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageSystem;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// Finds hosts by the configuration, if there is one, and else as `ssh` does.
///
/// A host that the configuration knows has the name and the state directory there that it has for
/// the agent, however it was named here: so both see the same plans and wait for the same locks.
public final class ConfiguredHosts {
  private static final String THIS_HOST = "local";

  private final ProcessEnvironment environment;
  private final Function<Path, Optional<PoolAccess>> pools;

  /// Hosts as this environment knows them.
  public ConfiguredHosts(ProcessEnvironment environment) {
    this(environment, _ -> Optional.empty());
  }

  /// The same in a process that may have a pool open itself.
  ///
  /// @param pools opens the pool of a directory in this process; empty to look for its server first
  public ConfiguredHosts(
      ProcessEnvironment environment, Function<Path, Optional<PoolAccess>> pools) {
    this.environment = environment;
    this.pools = pools;
  }

  /// Opens the hosts of an agent.
  public Agent.HostFactory ofAgent() {
    return (settings, state) -> {
      try {
        return setup(settings, state, false);
      } catch (StorageFailure e) {
        throw new IllegalArgumentException(String.valueOf(e.getMessage()), e);
      }
    };
  }

  /// The parts of an agent that runs in this environment.
  public Agent.Parts agentParts(Monitoring.Factory monitoring) {
    return new Agent.Parts(
        environment.time(), environment.random(), ofAgent(), monitoring, environment.secrets());
  }

  /// Makes hosts those of the installation whose agent has run on the state of a configuration, so
  /// that volumes made by hand name it, like those that policies make.
  public UnaryOperator<HostSetup> installation(Configuration configuration) throws IOException {
    var installation =
        environment
            .query(configuration, Installation.COMPONENT, Installation::in)
            .flatMap(id -> id);
    return installation.isPresent() ? installation.get()::own : UnaryOperator.identity();
  }

  /// The configured hosts that are wanted: one, or all for null.
  ///
  /// @throws StorageException.NotFound if there is none of that name
  public static List<HostSettings> called(@Nullable String wanted, List<HostSettings> hosts)
      throws StorageException {
    var found =
        hosts.stream().filter(host -> wanted == null || host.name().equals(wanted)).toList();
    if (found.isEmpty() && wanted != null) {
      throw new StorageException.NotFound(
          "the configuration has no host '%s'; it has %s"
              .formatted(
                  wanted, String.join(", ", hosts.stream().map(HostSettings::name).toList())));
    }
    return found;
  }

  /// Where plans and locks are kept.
  public Path state(@Nullable Path named, Optional<Configuration> configuration) {
    if (named != null) {
      return named;
    }
    return environment
        .environment()
        .apply("LUMEO_STATE")
        .map(Path::of)
        .or(() -> configuration.map(Configuration::state))
        .orElse(environment.usualState());
  }

  /// The host that a name or an ssh destination means, configured or not; null means this one.
  public static HostSettings settings(@Nullable String wanted, List<HostSettings> hosts) {
    for (var host : hosts) {
      if (isMeant(host, wanted)) {
        return host;
      }
    }
    if (THIS_HOST.equals(wanted)) {
      return settings(null, hosts);
    }
    if (wanted == null) {
      return new HostSettings(THIS_HOST, new LocalLvm(Command.DEFAULT_DEADLINE));
    }
    for (var host : hosts) {
      if (host.location() instanceof RemoteLvm remote && isSameMachine(host, remote, wanted)) {
        return new HostSettings(host.name(), as(wanted, remote));
      }
    }
    return new HostSettings(systemName(wanted), new RemoteLvm(wanted, Command.DEFAULT_DEADLINE));
  }

  /// The same, but a system that is found on this host comes before an unknown ssh destination.
  public HostSettings meant(String wanted, List<HostSettings> hosts) {
    var settings = settings(wanted, hosts);
    return settings.name().equals(systemName(wanted)) ? found(wanted).orElse(settings) : settings;
  }

  private Optional<HostSettings> found(String name) {
    return environment.connections().foundSystems().stream()
        .filter(host -> host.name().equals(name))
        .findFirst();
  }

  /// The system that is meant if none is named, on a host without LVM, a pool or a configuration.
  public Optional<HostSettings> inPlaceOfLvm() {
    if (environment.connections().hasLocalLvm()) {
      return Optional.empty();
    }
    var found = environment.connections().foundSystems();
    return found.size() == 1 ? Optional.of(found.getFirst()) : Optional.empty();
  }

  /// The item of `hosts:` by which a first configuration has the system of an address.
  ///
  /// @param system a name or an ssh destination; empty for the default system
  public String firstEntry(String system) {
    var found = system.isEmpty() ? inPlaceOfLvm() : found(system);
    if (found.isPresent()) {
      return "{name: %s, kind: %s}".formatted(found.get().name(), found.get().location().kind());
    }
    return system.isEmpty() || system.equals(THIS_HOST)
        ? ConfigurationFile.LOCAL_ENTRY
        : "{name: there, kind: lvm, ssh: \"%s\"}".formatted(system);
  }

  /// Refuses the name of a system that is found on this host, if `hosts` do not have it.
  ///
  /// @param file that has `hosts`
  public void checkNotOnlyFound(String name, List<HostSettings> hosts, Path file)
      throws StorageException {
    var found =
        hosts.contains(settings(name, hosts)) ? Optional.<HostSettings>empty() : found(name);
    if (found.isEmpty()) {
      return;
    }
    var same = hosts.stream().filter(host -> host.standsFor(found.get())).findFirst();
    throw new StorageException.NotFound(
        same.isPresent()
            ? "%s is called '%2$s' in %3$s; write %2$s: in place of %1$s:"
                .formatted(name, same.get().name(), file)
            : "%s is found on this host, but policies act only on configured systems; add '%s' to 'hosts' in %s"
                .formatted(name, firstEntry(name), file));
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

  /// The configured machine, as the user that is wanted.
  private static RemoteLvm as(String wanted, RemoteLvm remote) {
    var user = wanted.substring(0, wanted.lastIndexOf('@') + 1);
    return new RemoteLvm(user + machine(remote.destination()), remote.deadline(), false);
  }

  private static boolean isMeant(HostSettings host, @Nullable String wanted) {
    if (wanted == null) {
      return host.location().isDefault();
    }
    return host.name().equals(wanted)
        || (host.location() instanceof RemoteLvm remote && remote.destination().equals(wanted));
  }

  /// A host as its settings say: the one place that chooses a driver. Nothing is asked of it yet.
  ///
  /// @param state where plans and locks are kept
  /// @param sudo whether root's rights are wanted although the settings do not say so
  public HostSetup setup(HostSettings settings, Path state, boolean sudo) throws StorageFailure {
    var directory = state.toAbsolutePath();
    return switch (settings.location()) {
      case LocalLvm(var deadline, var always) ->
          lvm(
              settings,
              environment.connections().local(sudo || always),
              deadline,
              directory,
              DriverRules.keepingStateIn(directory));
      case RemoteLvm(var destination, var deadline, var always) ->
          lvm(
              settings,
              environment.connections().ssh(destination, sudo || always),
              deadline,
              directory,
              DriverRules.defaults());
      case LumeoPool pool ->
          pool(settings, pool.directory(), environment.connections().local(sudo), directory);
      case HostSettings.Provided provided ->
          provided(settings, provided, environment.connections().local(sudo), directory);
    };
  }

  private HostSetup provided(
      HostSettings settings, HostSettings.Provided provided, Commands commands, Path state)
      throws StorageFailure {
    var heard = new InstrumentedCommands(commands, environment.time());
    var inspector =
        new AnyHostInspector(
            ServedVolumes.seenBy(heard, commands instanceof HelperCommands),
            environment.connections());
    var system =
        provided
            .driver()
            .open(settings.name(), provided.options(), state, environment.time(), inspector);
    return new HostSetup(settings, system, heard);
  }

  private HostSetup pool(HostSettings settings, Path pool, Commands commands, Path state) {
    var heard = new InstrumentedCommands(commands, environment.time());
    var inspector =
        new OwnerWarning(pool, ServedVolumes.seenBy(heard, commands instanceof HelperCommands));
    var name = settings.name();
    var time = environment.time();
    var random = environment.random();
    var system =
        pools
            .apply(pool)
            .<StorageSystem>map(access ->
                new PoolSystem(name, access, new ServingInspector(inspector), state, time, random))
            .orElseGet(() -> new DirectoryPool(name, pool, inspector, state, time, random));
    return new HostSetup(settings, system, heard);
  }

  /// A host keeps the backups of its groups' metadata itself, so `rules` differ between this one
  /// and others.
  private HostSetup lvm(
      HostSettings settings, Commands commands, Duration deadline, Path state, DriverRules rules) {
    boolean throughHelper = commands instanceof HelperCommands;
    var instrumented = new InstrumentedCommands(commands, deadline, environment.time());
    var system =
        new LvmSystem(
            settings.name(),
            instrumented,
            state,
            throughHelper ? DriverRules.throughHelper() : rules,
            environment.time(),
            environment.random());
    var devices = new BlockDevices(VolumeDevices.COMMAND, system::volumeDevices);
    return new HostSetup(settings, system, instrumented, throughHelper, Optional.of(devices));
  }

  /// A name for a destination, made of what a directory's name may have: no two destinations have
  /// the same, as they would share plans and locks.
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
