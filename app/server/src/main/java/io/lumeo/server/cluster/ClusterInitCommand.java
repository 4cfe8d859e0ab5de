package io.lumeo.server.cluster;

import io.lumeo.cli.Console;
import io.lumeo.cli.ExitCode;
import io.lumeo.cluster.node.ClusterDirectory;
import io.lumeo.cluster.node.NodeConfiguration;
import io.lumeo.cluster.protocol.Peer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo cluster init`: founds a cluster, without starting anything.
@Command(
    footer = {
      "",
      "One master is enough to begin with; all other nodes join with a token from 'lumeo cluster"
          + " token'. Whoever can read DIR can do anything to the cluster."
    })
public final class ClusterInitCommand implements Callable<Integer> {
  private final Console console;

  @Parameters(
      paramLabel = "DIR",
      description =
          "Gets an administrator's credentials; other commands take it as --dir or $LUMEO_DIR.")
  private Path directory = Path.of("");

  @Option(
      names = {"-config", "--config"},
      paramLabel = "FILE",
      required = true,
      description =
          "The configuration of a first master. Given several times, it prepares each one's"
              + " data_dir here, to be moved to its machine.")
  private List<Path> files = new ArrayList<>();

  public ClusterInitCommand(Console console) {
    this.console = console;
  }

  @Override
  public Integer call() throws IOException {
    var masters = new ArrayList<NodeConfiguration>();
    for (var file : files) {
      masters.add(NodeConfiguration.read(file, Peer.Role.MASTER));
    }
    var uuid = new ClusterDirectory(directory).found(masters);
    var text = new StringBuilder("Founded the cluster %s. Next:\n".formatted(uuid));
    for (var file : files) {
      text.append("  %s cluster master -config %s\n".formatted(console.command(), file));
    }
    text.append("  LUMEO_DIR=%s %s cluster status\n".formatted(directory, console.command()));
    console.print(text.toString());
    return ExitCode.OK.code();
  }
}
