package io.lumeo.cli.operations;

import io.lumeo.commands.LocalCommands;
import io.lumeo.commands.helper.HelperServer;
import io.lumeo.service.local.Connections;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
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

  private final OperationsSession session;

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

  HelperCommand(OperationsSession session) {
    this.session = session;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    var allowed = new HashSet<>(users);
    allowed.add("root");
    try (var _ = HelperServer.start(socket, LocalCommands.direct(), allowed)) {
      session.console().out().printf("listening at %s for %s%n", socket, String.join(", ", users));
      session.console().out().flush();
      session.stop().arm();
      session.stop().await();
    }
    return 0;
  }
}
