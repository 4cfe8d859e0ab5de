package io.lumeo.cli.operations;

import io.lumeo.cli.CliConfigurationOptions;
import io.lumeo.cli.CliSession;
import io.lumeo.service.environment.HostConnector;
import io.lumeo.service.mount.DaemonRunnerService;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// `lumeo helper`: the root helper of an unprivileged server.
@Command(
    name = "helper",
    footer = {
      "",
      "The helper runs only an allowlist of LVM, file system and snapshot commands."
          + " Clients cannot supply programs, settings or arbitrary paths, and are identified by"
          + " their socket credentials."
    })
final class RootHelperCommand implements Callable<Integer> {

  private final CliSession session;

  @Option(
      names = "--socket",
      paramLabel = "FILE",
      description = "Unix socket to listen on (default: /run/lumeo-helper/socket).")
  private Path socket = HostConnector.HELPER_SOCKET;

  @Option(
      names = "--user",
      paramLabel = "NAME",
      defaultValue = "lumeo",
      description = "User who may connect in addition to root; repeatable (default: lumeo).")
  private List<String> users = List.of("lumeo");

  @Option(
      names = "--on-demand",
      description = "Only supervise attached volumes, while there are any; attaching starts this.")
  private boolean onDemand;

  RootHelperCommand(CliSession session) {
    this.session = session;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    var daemons = new DaemonRunnerService(session.context(new CliConfigurationOptions()));
    if (onDemand) {
      daemons.runHelperOnDemand();
      return 0;
    }
    var listening =
        "listening at %s; allowed users: %s%n".formatted(socket, String.join(", ", users));
    daemons.runHelper(socket, users, () -> session.console().print(listening));
    return 0;
  }
}
