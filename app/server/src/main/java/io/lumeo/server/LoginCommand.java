package io.lumeo.server;

import io.lumeo.block.StorageException;
import io.lumeo.cli.CliConsole;
import io.lumeo.cli.ExitCode;
import io.lumeo.configuration.settings.ServerSettings;
import io.lumeo.host.StorageDirectories;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.client.PoolServerClient;
import io.lumeo.service.config.ConfigurationFile;
import io.lumeo.service.environment.PoolDirectoryLocator;
import io.lumeo.service.environment.ProcessEnvironment;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/// `lumeo login`: prints a new sign-in link for the console of a running server.
@Command(
    name = "login",
    footer = {
      "",
      "The link is valid once, for ten minutes. On another machine, replace its host and"
          + " port with those of the console."
    })
final class LoginCommand implements Callable<Integer> {
  private final ProcessEnvironment environment;
  private final CliConsole console;

  @Parameters(
      paramLabel = "DIR",
      arity = "0..1",
      description =
          "Server directory (default: $LUMEO_DIR, then the current directory's pool, then"
              + " the configured directory).")
  private @Nullable Path directory;

  LoginCommand(ProcessEnvironment environment, CliConsole console) {
    this.environment = environment;
    this.console = console;
  }

  @Override
  public Integer call() throws IOException {
    var dir = directory == null ? defaultDirectory() : directory;
    var server =
        PoolServerClient.find(dir)
            .orElseThrow(() ->
                new StorageException.NotFound(
                    "no server is running in %s; specify its directory, or %s"
                        .formatted(dir, howToStart(dir))));
    console.out().println(server.signInLink());
    return ExitCode.OK.code();
  }

  /// `lumeo up` creates a pool if none exists.
  private static String howToStart(Path dir) {
    if (StorageDirectories.containsPool(dir)) {
      return "start one with '%s'".formatted(RemedyAction.SERVE_POOL.of(dir).command());
    }
    return Files.exists(dir)
        ? "start its server"
        : "create a pool with '%s'".formatted(RemedyAction.SERVE_POOL.of().command());
  }

  /// `lumeo up --config` keeps its token with its pool, or with its state if it serves no pool.
  private Path defaultDirectory() throws IOException {
    var pool = PoolDirectoryLocator.defaultDirectory(environment.variables());
    var file = ConfigurationFile.of(null, environment);
    if (Files.isDirectory(pool) || !Files.exists(file.path())) {
      return pool;
    }
    var read = file.read();
    return read.server().pool().map(ServerSettings.ServedPool::directory).orElse(read.state());
  }
}
