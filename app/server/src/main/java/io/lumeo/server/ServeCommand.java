package io.lumeo.server;

import io.lumeo.agent.process.HeapTrimmer;
import io.lumeo.cli.CliConsole;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.pools.PoolFormatOptions;
import io.lumeo.configuration.settings.ListenAddress;
import io.lumeo.configuration.settings.ServerSettings;
import io.lumeo.configuration.settings.ServerSettings.ServedPool;
import io.lumeo.host.HostDaemon;
import io.lumeo.nbd.SocketAddressFormatter;
import io.lumeo.service.StopSignal;
import io.lumeo.service.client.RunningServerInfo;
import io.lumeo.service.config.ConfigurationFile;
import io.lumeo.service.environment.ProcessEnvironment;
import io.lumeo.thin.volume.PoolFiles;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// `lumeo serve`: runs the configured server in the foreground.
@Command(
    name = "serve",
    footer = {
      "",
      "SIGHUP reloads the configuration; an invalid configuration is rejected. Changes"
          + " under 'server' require a restart. SIGTERM and Ctrl-C stop the server after its"
          + " running operations."
    })
final class ServeCommand implements Callable<Integer> {
  private final ProcessEnvironment environment;
  private final CliConsole console;
  private final StopSignal stop;

  @Option(
      names = "--config",
      paramLabel = "FILE",
      description = "The configuration (default: $LUMEO_CONFIG, else /etc/lumeo/lumeo.yaml).")
  private @Nullable Path configuration;

  ServeCommand(ProcessEnvironment environment, CliConsole console, StopSignal stop) {
    this.environment = environment;
    this.console = console;
    this.stop = stop;
  }

  @Override
  public Integer call() throws IOException {
    var file = ConfigurationFile.of(configuration, environment);
    var read = file.read();
    ServerAgentRuntime.Factory operations =
        pool -> {
          var path = pool.map(served -> served.currentPathOf(file.path())).orElse(file.path());
          return Optional.of(
              ServerAgentRuntime.open(path, new ConfigurationFile(path).read(), environment, pool)
                  .allowRemoteAccess());
        };
    try (var server = start(read.server(), read.state(), operations);
        var _ = HeapTrimmer.start(LumeoServer.HEAP_CHECK_INTERVAL)) {
      stop.arm(); // a signal may follow the first output immediately
      HostDaemon.startIfNeeded();
      server.warnings().forEach(console::warn);
      print("the console and the API: " + address(server, read.server()));
      server
          .initialLoginLink()
          .ifPresent(link ->
              print(
                  "one-time login link, valid for ten minutes: %s%s"
                      .formatted(address(server, read.server()), link)));
      server.nbdSocket().ifPresent(socket -> print("volumes over NBD: " + socket));
      server.nbdAddress().ifPresent(address -> print("volumes over NBD: " + text(address)));
      server.startManagement();
      stop.await();
      print("stopping: finishing requests in flight");
    }
    print("stopped");
    return ExitCode.OK.code();
  }

  private static LumeoServer start(
      ServerSettings settings, Path state, ServerAgentRuntime.Factory operations)
      throws IOException {
    // Local commands use a separate loopback listener without TLS.
    var rest =
        settings.tls().isPresent()
            ? ServerOptions.address("127.0.0.1:0")
            : address(settings.listen());
    return settings.pool().isPresent()
        ? LumeoServer.start(options(settings.pool().get(), settings.names(), rest), operations)
        : LumeoServer.start(state, rest, operations);
  }

  private static ServerOptions options(ServedPool pool, List<String> names, InetSocketAddress rest)
      throws IOException {
    var socket = pool.socket().orElse(pool.directory().resolve(RunningServerInfo.SOCKET));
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
              new NbdListeners(socket, address(address)).withNames(names);
        },
        rest,
        true);
  }

  /// The console's URL. A wildcard address is replaced by the first configured name.
  private static String address(LumeoServer server, ServerSettings settings) {
    return server
        .remoteAddress()
        .map(open ->
            open.getAddress().isAnyLocalAddress() && !settings.names().isEmpty()
                ? "https://%s:%d".formatted(settings.names().getFirst(), open.getPort())
                : "https://" + text(open))
        .orElseGet(() -> "http://" + text(server.restAddress()));
  }

  private static InetSocketAddress address(ListenAddress address) throws IOException {
    return ServerOptions.address(address.toString());
  }

  private static String text(InetSocketAddress address) {
    return SocketAddressFormatter.format(address);
  }

  private void print(String line) {
    console.out().println(line);
    console.out().flush();
  }
}
