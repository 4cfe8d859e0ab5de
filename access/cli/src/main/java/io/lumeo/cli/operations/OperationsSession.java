package io.lumeo.cli.operations;

import io.lumeo.agent.HostSetup;
import io.lumeo.block.StorageException;
import io.lumeo.cli.Console;
import io.lumeo.cli.Printer;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.HostSettings;
import io.lumeo.state.Database;
import io.lumeo.state.StateException;
import io.lumeo.storage.StorageFailure;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// What the commands about operations have in common: the configuration, the state, the console.
record OperationsSession(ProcessEnvironment surroundings, Console console) {
  Printer printer(ConfigurationOptions options) {
    return options.output.to(console);
  }

  ConfigurationFile file(ConfigurationOptions options) throws IOException {
    return options.choice.choose(surroundings);
  }

  /// Changes the configuration; a pool that has none gets one, unless this is a dry run.
  ConfigurationActivation activation(ConfigurationChange options) throws IOException {
    var file = file(options);
    return new ConfigurationActivation(this, options.dryRun ? file : file.written());
  }

  /// The configuration, which has to be there.
  Configuration configuration(ConfigurationOptions options) throws IOException {
    return file(options).read();
  }

  /// The state beside the agent, if the component's part of it exists.
  ///
  /// @param component as the state calls it: `runs`
  Optional<Database> stateOf(Configuration configuration, String component) throws StateException {
    return surroundings.stateOf(configuration, component);
  }

  /// The one host that the options choose, or null for all. A pool's folder stands for all hosts of
  /// its own configuration, and only for itself in a shared one.
  @Nullable String wantedHost(HostChoice options, Configuration configuration) throws IOException {
    var pool = options.choice.pool(surroundings);
    if (options.host != null || pool.isEmpty()) {
      return options.host;
    }
    var own = pool.get().resolve(PoolConfiguration.FILE).toAbsolutePath().normalize();
    return own.equals(file(options).path().toAbsolutePath().normalize())
        ? null
        : poolHost(configuration, pool.get()).name();
  }

  /// The host that a configuration has for a pool's folder.
  static HostSettings poolHost(Configuration configuration, Path pool) throws IOException {
    return PoolConfiguration.hostOf(configuration, pool)
        .orElseThrow(() ->
            new StorageException.NotFound(
                "the configuration has no host with the folder %s; leave out --config to use the pool's own"
                    .formatted(pool)));
  }

  /// The hosts of a configuration that are wanted: one, or all.
  ///
  /// @throws StorageException.NotFound if there is none of that name
  static List<HostSettings> hosts(Configuration configuration, @Nullable String wanted)
      throws StorageException {
    var hosts =
        configuration.hosts().stream()
            .filter(host -> wanted == null || host.name().equals(wanted))
            .toList();
    if (hosts.isEmpty() && wanted != null) {
      throw new StorageException.NotFound(
          "the configuration has no host '%s'; it has %s"
              .formatted(
                  wanted,
                  configuration.hosts().stream()
                      .map(HostSettings::name)
                      .collect(Collectors.joining(", "))));
    }
    return hosts;
  }

  /// A host of the configuration, as the installation sees it whose agent has begun here.
  HostSetup setup(Configuration configuration, HostSettings host, boolean sudo)
      throws StorageFailure, StateException {
    return setups(configuration, List.of(host), sudo).getFirst();
  }

  /// The same of several.
  List<HostSetup> setups(Configuration configuration, List<HostSettings> hosts, boolean sudo)
      throws StorageFailure, StateException {
    var found = new ConfiguredHosts(surroundings);
    var installation = found.installation(configuration);
    var setups = new ArrayList<HostSetup>();
    for (var host : hosts) {
      var setup = found.setup(host, configuration.state(), sudo);
      setups.add(installation.map(own -> own.own(setup)).orElse(setup));
    }
    return setups;
  }

  /// A located system, as the installation of its configuration sees it.
  HostSetup setup(LocatedSystem.Configured system) throws StateException {
    if (system.configuration().isEmpty()) {
      return system.setup();
    }
    return new ConfiguredHosts(surroundings)
        .installation(system.configuration().get())
        .map(own -> own.own(system.setup()))
        .orElse(system.setup());
  }

  /// Something done for one host after the other.
  @FunctionalInterface
  interface PerHost {
    List<RunLine> with(HostSetup host) throws StorageFailure, IOException, InterruptedException;
  }

  /// Runs it for each chosen host. An unreachable host does not stop the others.
  ///
  /// @return the exit code
  int forEach(HostChoice options, Configuration configuration, PerHost work)
      throws IOException, InterruptedException {
    var lines = new ArrayList<RunLine>();
    for (var settings : hosts(configuration, wantedHost(options, configuration))) {
      try {
        lines.addAll(work.with(setup(configuration, settings, options.sudo)));
      } catch (StorageFailure failure) {
        lines.add(RunLine.of(settings.name(), failure));
      }
    }
    printer(options).list(lines, RunLine.COLUMNS);
    return RunLine.exitCode(lines);
  }

  /// The caller, as the audit record names it: `uid:0`.
  String actor() throws IOException {
    return surroundings.actor();
  }

  /// Who gives the command, by name.
  String author() {
    return surroundings.author();
  }
}
