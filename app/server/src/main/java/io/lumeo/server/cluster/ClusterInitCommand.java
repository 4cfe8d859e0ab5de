package io.lumeo.server.cluster;

import io.lumeo.cli.CliConsole;
import io.lumeo.cli.ExitCode;
import io.lumeo.cluster.node.ClusterAdminDirectory;
import io.lumeo.cluster.node.NodeConfiguration;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.problem.RemedyAction;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo cluster init`: initializes a cluster without starting it.
@Command(
    footer = {
      "",
      "One master is enough to start; other nodes join with a token from 'lumeo cluster"
          + " token'. Read access to DIR gives full control of the cluster."
    })
public final class ClusterInitCommand implements Callable<Integer> {
  private final CliConsole console;

  @Parameters(
      paramLabel = "DIR",
      description =
          "Directory for the administrator's credentials; pass it to other commands as --dir.")
  private Path directory = Path.of("");

  @Option(
      names = {"-config", "--config"},
      paramLabel = "FILE",
      required = true,
      description =
          "Configuration file of an initial master; repeatable. The master's data_dir is"
              + " created on this machine; move it to the master's machine afterwards.")
  private List<Path> files = new ArrayList<>();

  public ClusterInitCommand(CliConsole console) {
    this.console = console;
  }

  @Override
  public Integer call() throws IOException {
    var masters = new ArrayList<NodeConfiguration>();
    for (var file : files) {
      masters.add(NodeConfiguration.read(file, PeerIdentity.Role.MASTER));
    }
    var uuid = new ClusterAdminDirectory(directory).initialize(masters);
    var text = new StringBuilder("Initialized cluster %s. Next:\n".formatted(uuid));
    for (var file : files) {
      text.append("  %s\n".formatted(RemedyAction.RUN_MASTER.of(file).command()));
    }
    var status = RemedyAction.SHOW_CLUSTER.of().withOptions(List.of("--dir", directory.toString()));
    text.append("  %s\n".formatted(status.command()));
    console.print(text.toString());
    return ExitCode.OK.code();
  }
}
