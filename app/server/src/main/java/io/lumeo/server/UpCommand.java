package io.lumeo.server;

import io.lumeo.agent.monitoring.StatelessAlertSender;
import io.lumeo.agent.process.HeapTrimmer;
import io.lumeo.agent.process.SignalHandlers;
import io.lumeo.agent.process.SystemdStatusReporter;
import io.lumeo.block.StorageException;
import io.lumeo.cli.ByteSize;
import io.lumeo.cli.CliConsole;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.PoolFileOptions;
import io.lumeo.cli.PoolLocationOptions;
import io.lumeo.cli.ResultPrinter;
import io.lumeo.cli.pools.PoolFormatOptions;
import io.lumeo.common.supervisor.ComponentSupervisor;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.configuration.settings.ServerSettings;
import io.lumeo.host.HostDaemon;
import io.lumeo.nbd.ExportBindings;
import io.lumeo.server.cluster.AsyncLogWriter;
import io.lumeo.server.generation.PoolRevertGuard;
import io.lumeo.service.StopSignal;
import io.lumeo.service.client.PoolLocationRecord;
import io.lumeo.service.client.RunningServerInfo;
import io.lumeo.service.config.ConfigurationFile;
import io.lumeo.service.environment.PoolDirectoryLocator;
import io.lumeo.service.environment.ProcessEnvironment;
import io.lumeo.thin.volume.PoolFiles;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/// `lumeo up`: the server in the foreground, until Ctrl-C or SIGTERM.
@Command(
    name = "up",
    description =
        "The server exports the volumes over NBD, runs policies and monitoring, and serves the API and the web console.",
    footer = {
      "",
      "SIGHUP reloads the configuration; an invalid one is rejected, and changes under 'server' require a restart. SIGTERM and Ctrl-C stop the server after its running operations. To start it at every boot, see 'lumeo service install'."
    })
final class UpCommand implements Callable<Integer> {
  private static final Duration AGENT_HEAP_CHECK_INTERVAL = Duration.ofSeconds(15);
  private static final Path UNNAMED = Path.of("");

  /// All other options describe a pool or a listener, as a configuration file does.
  private static final Set<String> ALLOWED_WITH_CONFIG =
      Set.of("--config", "--agent-only", "--verbose", "--debug");

  private final ProcessEnvironment environment;
  private final CliConsole console;
  private final StopSignal stop;
  private final Supplier<ComponentSupervisor> supervisors;

  @Parameters(paramLabel = "DIR", arity = "0..1", description = PoolLocationOptions.DIRECTORY)
  private Path directory = UNNAMED;

  @Option(
      names = "--config",
      paramLabel = "FILE",
      arity = "0..1",
      fallbackValue = "",
      description =
          "Take the pool, the addresses and the systems to manage from a configuration instead of DIR (default FILE: $LUMEO_CONFIG, else /etc/lumeo/lumeo.yaml).")
  private @Nullable String configuration;

  @Option(
      names = "--agent-only",
      description = "With --config: run only policies and monitoring, without NBD, API or console.")
  private boolean agentOnly;

  @Spec private CommandSpec spec = CommandSpec.create();

  @Mixin private PoolFileOptions fileOptions = new PoolFileOptions();

  @Mixin private ListenOptions listen = new ListenOptions();

  @Option(
      names = "--volume",
      paramLabel = "NAME",
      description = "Name of a new pool's first volume (default: vol0).",
      defaultValue = ServerOptions.FIRST_VOLUME)
  private String firstVolume = ServerOptions.FIRST_VOLUME;

  @Option(
      names = "--volume-size",
      paramLabel = "SIZE",
      description = "Size of the first volume (default: 10G).",
      defaultValue = "10G")
  private ByteSize firstVolumeSize = new ByteSize(ServerOptions.FIRST_VOLUME_BYTES);

  @Option(
      names = {"-v", "--verbose"},
      description =
          "Log everything on standard error (default: to DIR/"
              + ServerLog.NAME
              + ", and only warnings on standard error).")
  private boolean verbose;

  @Mixin private PoolFormatOptions format = new PoolFormatOptions();

  UpCommand(ProcessEnvironment environment, CliConsole console, StopSignal stop) {
    this(
        environment,
        console,
        stop,
        () -> new ComponentSupervisor(ComponentSupervisor.Timing.DEFAULT));
  }

  UpCommand(
      ProcessEnvironment environment,
      CliConsole console,
      StopSignal stop,
      Supplier<ComponentSupervisor> supervisors) {
    this.supervisors = supervisors;
    this.environment = environment;
    this.console = console;
    this.stop = stop;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    // An unhandled SIGHUP would end a server whose agent could not be opened.
    var hangup = new SighupHandler();
    SignalHandlers.on("HUP", hangup::getAsBoolean);
    // Nobody may be reading the output, and that must not delay a start or a stop.
    try (var supervisor = supervisors.get();
        var output = ServerLog.writer(this::print)) {
      if (configuration == null && !agentOnly) {
        serveDirectory(supervisor, output);
        return ExitCode.OK.code();
      }
      rejectPoolOptions();
      var file =
          ConfigurationFile.pathOf(
              configuration == null || configuration.isEmpty() ? null : Path.of(configuration),
              environment);
      var monitor = new ConfigurationMonitor(file, false, environment, supervisor);
      if (agentOnly) {
        runAgent(file, monitor, supervisor);
      } else {
        serveConfiguration(monitor, supervisor, output);
      }
      return ExitCode.OK.code();
    }
  }

  private void serveDirectory(ComponentSupervisor supervisor, AsyncLogWriter output)
      throws IOException {
    if (directory.equals(UNNAMED)) {
      directory = PoolDirectoryLocator.defaultDirectory(environment.variables());
    }
    PoolDirectoryLocator.rejectCluster(directory);
    var location = new PoolLocationRecord(poolFiles(), environment.environment());
    var replacement = location.check(); // before the log creates the directory
    var agent =
        format.isReadOnly()
            ? ServerAgentRuntime.Factory.none()
            : new ConfigurationMonitor(
                new PoolDirectoryConfig(directory).file(), true, environment, supervisor);
    try (var log = ServerLog.begin(verbose ? null : directory);
        var server =
            LumeoServer.start(options(), Optional.of(recordsOf(location)), agent, supervisor)) {
      location.store();
      replacement.ifPresent(warning -> output.write("warning: " + warning));
      supervisor.supervise("log", log::check).awaitFirstRun();
      serveUntilStopped(
          server, agent, new StartupBanner(server, directory).text(), supervisor, output);
    }
    output.write("stopped: the pool is committed and closed");
  }

  private void serveConfiguration(
      ConfigurationMonitor monitor, ComponentSupervisor supervisor, AsyncLogWriter output)
      throws IOException {
    var read = monitor.readServerSettings();
    var settings = read.server();
    // Local commands use a separate loopback listener without TLS.
    var rest =
        ServerOptions.address(
            settings.tls().isPresent() ? "127.0.0.1:0" : settings.listen().toString());
    var location =
        settings
            .pool()
            .map(it ->
                new PoolLocationRecord(PoolFiles.in(it.directory()), environment.environment()));
    if (location.isPresent()) {
      location.get().check().ifPresent(warning -> output.write("warning: " + warning));
    }
    try (var log = ServerLog.begin(null);
        var server =
            settings.pool().isPresent()
                ? LumeoServer.start(
                    configuredOptions(settings.pool().get(), settings.names(), rest),
                    location.map(UpCommand::recordsOf),
                    monitor,
                    supervisor)
                : LumeoServer.start(read.state(), rest, monitor, supervisor)) {
      location.ifPresent(PoolLocationRecord::store);
      supervisor.supervise("log", log::check);
      serveUntilStopped(
          server, monitor, StartupBanner.addresses(server, settings.names()), supervisor, output);
    }
    output.write("stopped");
  }

  private static PoolRevertGuard.RecordDirectories recordsOf(PoolLocationRecord location) {
    return new PoolRevertGuard.RecordDirectories(
        ExportBindings.SHARED_MEMORY, location.recordDirectory());
  }

  private void serveUntilStopped(
      LumeoServer server,
      ServerAgentRuntime.Factory agent,
      String banner,
      ComponentSupervisor supervisor,
      AsyncLogWriter output) {
    stop.arm(); // a signal may follow the first output immediately
    try (var _ = HeapTrimmer.start(LumeoServer.HEAP_CHECK_INTERVAL);
        var _ = SystemdStatusReporter.start("serving", supervisor)) {
      // Once it runs, the host daemon supervises itself.
      try (var hostDaemon = supervisor.supervise("host daemon", HostDaemon::startIfNeeded)) {
        hostDaemon.awaitFirstRun();
      }
      if (agent instanceof ConfigurationMonitor monitor) {
        monitor.keepCopy();
      }
      server
          .warnings()
          .forEach(warning -> output.write("warning: " + ResultPrinter.oneLine(warning)));
      output.write(banner);
      server.startManagement();
      stop.await();
      output.write("stopping: finishing requests in flight");
    }
  }

  /// Runs the server's agent alone. No volume depends on this process, so it ends if the agent
  /// cannot start.
  private void runAgent(Path file, ConfigurationMonitor monitor, ComponentSupervisor supervisor)
      throws IOException, InterruptedException {
    try (var agent = monitor.open(Optional.empty()).orElseThrow();
        var _ = HeapTrimmer.start(AGENT_HEAP_CHECK_INTERVAL)) {
      stop.arm();
      monitor.keepCopy();
      agent.warning().ifPresent(console::warn);
      print("managing the systems of " + file);
      agent.start(supervisor);
      agent.check();
      var activity =
          "managing " + HumanFormat.count(agent.configuration().hosts().size(), "system");
      try (var _ = supervisor.supervise(StatelessAlertSender.STATE, agent::check);
          var _ = SystemdStatusReporter.start(activity, supervisor)) {
        Thread.ofPlatform()
            .daemon()
            .start(() -> {
              stop.await();
              agent.stop();
            });
        agent.awaitTermination();
      }
    }
  }

  private void rejectPoolOptions() throws StorageException {
    for (var given : spec.commandLine().getParseResult().matchedArgs()) {
      var name = given instanceof OptionSpec option ? option.longestName() : given.paramLabel();
      if (!ALLOWED_WITH_CONFIG.contains(name)) {
        throw new StorageException.InvalidArgument(
            "%s cannot be combined with --config; set the pool and the addresses under 'server' in the configuration"
                .formatted(name));
      }
    }
  }

  private static ServerOptions configuredOptions(
      ServerSettings.ServedPool pool, List<String> names, InetSocketAddress rest)
      throws IOException {
    var socket = socketOf(pool);
    return new ServerOptions(
        pool.directory(),
        PoolFiles.in(pool.directory()),
        new PoolFormatOptions(),
        ServerOptions.FIRST_VOLUME,
        ServerOptions.FIRST_VOLUME_BYTES,
        switch (pool.nbd()) {
          case ServerSettings.NoNbd() -> new NbdListeners(null, null);
          case ServerSettings.UnixNbd() -> new NbdListeners(socket, null);
          case ServerSettings.TcpNbd(var address) ->
              NbdListeners.of(socket, address).withNames(names);
        },
        rest,
        true);
  }

  private ServerOptions options() throws IOException {
    return new ServerOptions(
        directory,
        poolFiles(),
        format,
        firstVolume,
        firstVolumeSize.bytes(),
        listen.nbd(directory),
        listen.rest());
  }

  private PoolFiles poolFiles() throws IOException {
    return fileOptions.paths().isSpecified()
        ? fileOptions.paths().files()
        : PoolFiles.in(directory);
  }

  private void print(String line) {
    console.out().println(line);
    console.out().flush();
  }

  static Path socketOf(ServerSettings.ServedPool pool) {
    return pool.socket().orElse(pool.directory().resolve(RunningServerInfo.SOCKET));
  }
}
