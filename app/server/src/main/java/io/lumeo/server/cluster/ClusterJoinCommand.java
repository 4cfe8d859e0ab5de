package io.lumeo.server.cluster;

import io.lumeo.cli.CliConsole;
import io.lumeo.cli.ExitCode;
import io.lumeo.cluster.network.JoinToken;
import io.lumeo.cluster.node.ClusterAdminDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo cluster join`: gets an administrator's credentials on another machine.
@Command(
    footer = {
      "",
      "The join token is read from standard input. Create it with 'lumeo cluster token admin'."
    })
public final class ClusterJoinCommand implements Callable<Integer> {
  private final CliConsole console;

  @Parameters(
      paramLabel = "DIR",
      description = "Directory for the credentials; pass it to other commands as --dir.")
  private Path directory = Path.of("");

  @Option(
      names = "--masters",
      paramLabel = "ADDRESS",
      split = ",",
      required = true,
      description = "HOST:PORT of the masters.")
  private List<String> masters = new ArrayList<>();

  @Option(
      names = "--name",
      paramLabel = "NAME",
      description = "Administrator name in the certificate (default: admin).")
  private String name = "admin";

  public ClusterJoinCommand(CliConsole console) {
    this.console = console;
  }

  @Override
  public Integer call() throws IOException {
    var token = JoinToken.parse(Objects.requireNonNullElse(console.in().readLine(), ""));
    var uuid = new ClusterAdminDirectory(directory).join(token, name, masters);
    console.print(
        "%s now has the administrator credentials of cluster %s\n".formatted(directory, uuid));
    return ExitCode.OK.code();
  }
}
