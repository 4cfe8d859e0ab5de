package io.lumeo.server.cluster;

import io.lumeo.cli.CliConsole;
import io.lumeo.cli.ExitCode;
import io.lumeo.cluster.node.ClusterAdminDirectory;
import io.lumeo.cluster.node.NodeConfiguration;
import io.lumeo.cluster.protocol.PeerIdentity;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo cluster credentials`: issues an administrator's credentials offline.
@Command(
    footer = {
      "",
      "Run this as root on a master if the credentials have expired or are lost. It uses the master's CA key, so the cluster may be running or stopped.",
      "After a long shutdown, continue with 'lumeo cluster approve' and 'lumeo cluster accept-clock'."
    })
public final class ClusterCredentialsCommand implements Callable<Integer> {
  private final CliConsole console;

  @Parameters(
      paramLabel = "DIR",
      description =
          "New or existing directory for the credentials; pass it to other commands as --dir.")
  private Path directory = Path.of("");

  @Option(
      names = {"-config", "--config"},
      paramLabel = "FILE",
      required = true,
      description = "The configuration of the master.")
  private Path file = Path.of("");

  public ClusterCredentialsCommand(CliConsole console) {
    this.console = console;
  }

  @Override
  public Integer call() throws IOException {
    var issued =
        new ClusterAdminDirectory(directory)
            .issueCredentials(NodeConfiguration.read(file, PeerIdentity.Role.MASTER));
    console.print(
        "%s now has the credentials of administrator %s, valid until %s\n"
            .formatted(directory, issued.peer().id(), issued.expires()));
    return ExitCode.OK.code();
  }
}
