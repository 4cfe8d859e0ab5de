package io.lumeo.server;

import io.lumeo.agent.process.HeapTrimmer;
import io.lumeo.block.StorageException;
import io.lumeo.cli.ByteSize;
import io.lumeo.cli.CliConsole;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.PoolFileOptions;
import io.lumeo.cli.PoolLocationOptions;
import io.lumeo.cli.pools.PoolFormatOptions;
import io.lumeo.host.HostDaemon;
import io.lumeo.service.StopSignal;
import io.lumeo.service.environment.PoolDirectoryLocator;
import io.lumeo.service.environment.ProcessEnvironment;
import io.lumeo.thin.volume.PoolFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo up`: the server in the foreground, until Ctrl-C or SIGTERM.
@Command(name = "up")
final class UpCommand implements Callable<Integer> {
  private static final Path UNNAMED = Path.of("");

  private final ProcessEnvironment environment;
  private final CliConsole console;
  private final StopSignal stop;

  @Parameters(paramLabel = "DIR", arity = "0..1", description = PoolLocationOptions.DIRECTORY)
  private Path directory = UNNAMED;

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
              + ServerLogFile.NAME
              + ", and only warnings on standard error).")
  private boolean verbose;

  @Mixin private PoolFormatOptions format = new PoolFormatOptions();

  UpCommand(ProcessEnvironment environment, CliConsole console, StopSignal stop) {
    this.environment = environment;
    this.console = console;
    this.stop = stop;
  }

  @Override
  public Integer call() throws IOException {
    if (directory.equals(UNNAMED)) {
      directory = PoolDirectoryLocator.defaultDirectory(environment.variables());
    }
    PoolDirectoryLocator.rejectCluster(directory);
    try (var log = verbose ? null : ServerLogFile.begin(directory);
        var server = LumeoServer.start(options(), this::openOperations);
        var _ = HeapTrimmer.start(LumeoServer.HEAP_CHECK_INTERVAL)) {
      stop.arm(); // a signal may follow the first output immediately
      HostDaemon.startIfNeeded();
      if (log != null) {
        open(log);
      }
      server.warnings().forEach(console::warn);
      console.out().println(new StartupBanner(server, directory, console.command()).text());
      console.out().flush();
      server.startManagement();
      stop.await();
      print("stopping: finishing requests in flight");
    }
    print("stopped: the pool is committed and closed");
    return ExitCode.OK.code();
  }

  /// The pool is served whether the log has a file or not.
  private void open(ServerLogFile log) throws IOException {
    try {
      log.open();
    } catch (IOException e) {
      log.close();
      console.warn(
          "logging to standard error, because the log file cannot be written: " + e.getMessage());
    }
  }

  private ServerOptions options() throws IOException {
    return new ServerOptions(
        directory,
        fileOptions.paths().isSpecified() ? fileOptions.paths().files() : PoolFiles.in(directory),
        format,
        firstVolume,
        firstVolumeSize.bytes(),
        listen.nbd(directory),
        listen.rest());
  }

  /// The pool is served with or without an agent.
  private Optional<ServerAgentRuntime> openOperations(Optional<ServedPool> pool)
      throws IOException {
    if (format.isReadOnly()) {
      return Optional.empty();
    }
    var own = new PoolDirectoryConfig(pool.orElseThrow().directory());
    try {
      return Optional.of(ServerAgentRuntime.open(own.file(), own.read(), environment, pool));
    } catch (StorageException.OutOfSpace full) {
      throw full;
    } catch (IOException e) {
      if (DiskFullChangeRejector.isCauseOf(e)) {
        throw new StorageException.OutOfSpace(
            "cannot write %s: its disk is full".formatted(own.file()));
      }
      console.warn(
          "policies, monitoring and auditing are disabled for this pool: " + e.getMessage());
      return Optional.empty();
    }
  }

  private void print(String line) {
    console.out().println(line);
    console.out().flush();
  }
}
