package io.lumeo.cli.operations;

import io.lumeo.cli.CliSession;
import io.lumeo.cli.ConfigurationOptions;
import io.lumeo.service.local.Connections;
import io.lumeo.service.local.DaemonService;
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
      "What it runs is a fixed list: LVM, file systems' own tools, and looking into snapshots. It"
          + " takes no settings, no programs and no paths of its own choosing from those who ask."
          + " The kernel says who that is."
    })
final class HelperCommand implements Callable<Integer> {

  private final CliSession session;

  @Option(
      names = "--socket",
      paramLabel = "FILE",
      description = "Where it listens (default: /run/lumeo-helper/socket).")
  private Path socket = Connections.HELPER_SOCKET;

  @Option(
      names = "--user",
      paramLabel = "NAME",
      defaultValue = "lumeo",
      description = "Who may ask besides root (default: lumeo); may be repeated.")
  private List<String> users = List.of("lumeo");

  HelperCommand(CliSession session) {
    this.session = session;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    var listening = "listening at %s for %s%n".formatted(socket, String.join(", ", users));
    new DaemonService(session.context(new ConfigurationOptions()))
        .runHelper(socket, users, () -> session.console().print(listening));
    return 0;
  }
}
