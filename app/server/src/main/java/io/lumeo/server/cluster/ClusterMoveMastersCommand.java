package io.lumeo.server.cluster;

import io.lumeo.cli.CliConsole;
import io.lumeo.cli.ExitCode;
import io.lumeo.cluster.node.MasterAddressUpdater;
import io.lumeo.cluster.node.NodeConfiguration;
import io.lumeo.cluster.protocol.PeerIdentity;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo cluster move-masters`: tells the master on this machine the new addresses of masters.
@Command(
    footer = {
      "",
      "Run it on every master, running or stopped. It needs no quorum, and can be repeated.",
      "To move a cluster: stop all nodes, replace the addresses in their configurations and in each administrator's file admin/masters, run this, and start the nodes. Certificates stay valid."
    })
public final class ClusterMoveMastersCommand implements Callable<Integer> {
  private final CliConsole console;

  @Option(
      names = {"-config", "--config"},
      paramLabel = "FILE",
      required = true,
      description = "The configuration of the master on this machine.")
  private Path file = Path.of("");

  @Parameters(
      paramLabel = "NAME=HOST",
      description = "New address of a master; append :PORT:RAFT_PORT if its ports change.")
  private List<String> moves = new ArrayList<>();

  public ClusterMoveMastersCommand(CliConsole console) {
    this.console = console;
  }

  @Override
  public Integer call() throws IOException {
    var master = NodeConfiguration.read(file, PeerIdentity.Role.MASTER);
    for (var member : new MasterAddressUpdater(master).move(moves)) {
      console.print(
          "%s is at %s (Raft %s)\n"
              .formatted(member.node(), member.address(), member.raftAddress()));
    }
    return ExitCode.OK.code();
  }
}
