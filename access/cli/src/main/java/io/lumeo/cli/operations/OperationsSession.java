package io.lumeo.cli.operations;

import io.lumeo.agent.HostSetup;
import io.lumeo.agent.PollResult;
import io.lumeo.block.StorageException;
import io.lumeo.buckets.Bucket;
import io.lumeo.buckets.BucketUrl;
import io.lumeo.buckets.S3Store;
import io.lumeo.cli.ConfigurationOptions;
import io.lumeo.cli.Console;
import io.lumeo.cli.HostOptions;
import io.lumeo.cli.Output;
import io.lumeo.cli.Printer;
import io.lumeo.cli.Printer.Column;
import io.lumeo.cli.SystemOptions;
import io.lumeo.cli.storage.StorageSystems;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.HostSettings;
import io.lumeo.service.StopSignal;
import io.lumeo.service.config.ConfigurationActivation;
import io.lumeo.service.config.ConfigurationFile;
import io.lumeo.service.config.PoolConfiguration;
import io.lumeo.service.local.ConfiguredHosts;
import io.lumeo.service.local.LocalOperations;
import io.lumeo.service.local.ProcessEnvironment;
import io.lumeo.state.StateException;
import io.lumeo.storage.Address;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.Words;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;

/// What all operations commands share: it finds the configuration and the systems that options
/// choose, and runs work on them.
record OperationsSession(ProcessEnvironment environment, Console console, StopSignal stop)
    implements StorageSystems {
  Printer printer(ConfigurationOptions options) {
    return options.output().to(console);
  }

  Instant now() {
    return environment.time().instant();
  }

  /// The progress of a transfer, which from now on Ctrl-C stops.
  TransferLine transferLine(Output output) {
    return transferLine(output, TransferLine.Style.HIDDEN);
  }

  /// @param unwatched how it is shown without a terminal
  TransferLine transferLine(Output output, TransferLine.Style unwatched) {
    stop.arm();
    var style = output.isWatched(console) ? TransferLine.Style.REDRAWN : unwatched;
    return new TransferLine(console.err(), style, stop::isAsked, environment.time());
  }

  // --- buckets

  /// @param url `s3://BUCKET/PREFIX`
  S3Store objectStore(String url) throws StorageFailure {
    return S3Store.open(BucketUrl.parse(url), environment.environment());
  }

  Bucket bucket(S3Store store) {
    return new Bucket(store, environment.time(), environment.random());
  }

  // --- the configuration and its state

  /// Whether an agent keeps the state up to date, which the caller has just read.
  boolean isAgentRunning(Configuration configuration) throws IOException {
    try {
      return environment.agentOf(configuration).isPresent();
    } catch (StateException _) {
      return true; // the state was just read, so this means an agent on another machine has it
    }
  }

  ConfigurationFile file(ConfigurationOptions options) throws IOException {
    return ConfigurationFile.chosen(options.configuration(), options.directory(), environment);
  }

  /// The configuration, which must exist.
  Configuration configuration(ConfigurationOptions options) throws IOException {
    return file(options).read();
  }

  /// Changes the configuration; a pool that has none gets one, unless this is a dry run.
  ConfigurationActivation activation(EditOptions options) throws IOException {
    var file = file(options);
    return new ConfigurationActivation(environment, options.dryRun ? file : file.written());
  }

  LocalOperations operations(Configuration configuration, RunOptions options) throws IOException {
    return LocalOperations.open(environment, Optional.of(configuration), options.dryRun);
  }

  // --- one system, by its address

  @Override
  public LocatedSystem locate(SystemOptions options, String system)
      throws StorageFailure, IOException {
    return new SystemLocator(environment, options).locate(system);
  }

  @Override
  public List<Target> all(SystemOptions options, Consumer<String> warnings)
      throws StorageFailure, IOException {
    return List.copyOf(new SystemLocator(environment, options).all(warnings));
  }

  /// A system as a host of the configuration whose state and record tell of it.
  record Covered(Configuration configuration, String host) {}

  /// @param typed [Address#system], not empty; a colon may follow
  /// @throws StorageException.NotFound if no configuration has it
  Covered covered(SystemOptions options, String typed) throws StorageFailure, IOException {
    var system = typed.replaceFirst("(?<=.):$", "");
    var folder = Address.folderOf(system);
    if (folder.isPresent()) {
      var read = ConfigurationFile.chosen(options.configuration(), folder, environment).read();
      return new Covered(read, PoolConfiguration.requireHost(read, folder.get()).name());
    }
    var found = locate(options, system).configured();
    if (!found.isListed()) {
      throw new StorageException.NotFound(
          "no configuration has the system %s; name the one that has it with --config"
              .formatted(Words.printable(system)));
    }
    return new Covered(found.configuration().orElseThrow(), found.setup().name());
  }

  // --- all hosts of a configuration

  /// Work on one host.
  @FunctionalInterface
  interface PerHost {
    List<RunLine> with(HostSetup host) throws StorageFailure, IOException, InterruptedException;
  }

  /// Runs it for each chosen host and prints the results. An unreachable host does not stop the
  /// others.
  ///
  /// @return the exit code
  int forEach(HostOptions options, Configuration configuration, PerHost work)
      throws IOException, InterruptedException {
    var lines = new ArrayList<RunLine>();
    for (var host : hosts(options, configuration)) {
      try {
        lines.addAll(work.with(open(configuration, List.of(host), options.sudo()).getFirst()));
      } catch (StorageFailure failure) {
        lines.add(RunLine.of(host.name(), failure));
      }
    }
    return print(options, lines);
  }

  /// Prints results, and returns their exit code.
  int print(ConfigurationOptions options, List<RunLine> lines) {
    printer(options).list(lines, RunLine.COLUMNS);
    return RunLine.exitCode(lines);
  }

  /// Polls the chosen hosts and prints the rows of those that answer. Returns the exit code.
  <T extends Record> int list(
      HostOptions options,
      Configuration configuration,
      List<Column<T>> columns,
      Function<PollResult.Seen, List<T>> rows)
      throws StorageFailure, IOException {
    var hosts = open(configuration, hosts(options, configuration), options.sudo());
    var polls = HostPoll.all(hosts, environment.time());
    var lines = new ArrayList<T>();
    for (var poll : polls) {
      poll.seenOrWarn(poll.result().host().name(), polls.size() == 1, console)
          .map(rows)
          .ifPresent(lines::addAll);
    }
    printer(options).list(lines, columns);
    return HostPoll.exitCode(polls);
  }

  /// Hosts of a configuration as its installation sees them.
  List<HostSetup> open(Configuration configuration, List<HostSettings> hosts, boolean sudo)
      throws StorageFailure, IOException {
    var systems = new ConfiguredHosts(environment);
    var own = systems.installation(configuration);
    var setups = new ArrayList<HostSetup>();
    for (var host : hosts) {
      setups.add(own.apply(systems.setup(host, configuration.state(), sudo)));
    }
    return setups;
  }

  /// A pool's folder stands for all hosts of its own configuration, and only for itself in a shared
  /// one.
  private List<HostSettings> hosts(HostOptions options, Configuration configuration)
      throws IOException {
    var pool =
        ConfigurationFile.chosenPool(options.configuration(), options.directory(), environment);
    if (options.host().isPresent() || pool.isEmpty()) {
      return ConfiguredHosts.called(options.host().orElse(null), configuration.hosts());
    }
    var own = pool.get().resolve(PoolConfiguration.FILE).toAbsolutePath().normalize();
    return own.equals(file(options).path().toAbsolutePath().normalize())
        ? configuration.hosts()
        : List.of(PoolConfiguration.requireHost(configuration, pool.get()));
  }
}
