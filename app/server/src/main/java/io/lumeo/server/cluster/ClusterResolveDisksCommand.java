package io.lumeo.server.cluster;

import io.lumeo.cli.CliConsole;
import io.lumeo.cli.ExitCode;
import io.lumeo.cluster.node.DiskRollbackResolver;
import io.lumeo.cluster.node.DiskRollbackResolver.Resolution;
import io.lumeo.cluster.node.NodeConfiguration;
import io.lumeo.cluster.protocol.PeerIdentity;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// `lumeo cluster resolve-disks`: accepts or sets aside the rolled-back disks of a stopped
/// datanode.
@Command(
    footer = {
      "",
      "Only disks that the datanode has rejected as outdated are changed. No data is deleted."
    })
public final class ClusterResolveDisksCommand implements Callable<Integer> {
  private static final class Choice {
    @Option(
        names = "--accept",
        required = true,
        description = "Serve the old data as it is. Use this only if no newer replica exists.")
    boolean accept;

    @Option(
        names = "--set-aside",
        required = true,
        description = "Move the old data aside, and refill the disks from other datanodes.")
    boolean setAside;

    Resolution resolution() {
      return accept && !setAside ? Resolution.ACCEPT : Resolution.SET_ASIDE;
    }
  }

  private final CliConsole console;

  @Option(
      names = {"-config", "--config"},
      paramLabel = "FILE",
      required = true,
      description = "The configuration of the datanode.")
  private Path file = Path.of("");

  @ArgGroup(multiplicity = "1")
  private Choice choice = new Choice();

  public ClusterResolveDisksCommand(CliConsole console) {
    this.console = console;
  }

  @Override
  public Integer call() throws IOException {
    var node = NodeConfiguration.read(file, PeerIdentity.Role.DATANODE);
    var resolved = DiskRollbackResolver.resolve(node, choice.resolution());
    for (var disk : resolved) {
      console.print(
          disk.keptIn() == null
              ? "%s is accepted as it is, and its old data will be served\n".formatted(disk.disk())
              : ("%s is empty now; delete its old data in %s when the cluster is fully"
                      + " replicated\n")
                  .formatted(disk.disk(), disk.keptIn()));
    }
    console.print(
        resolved.isEmpty()
            ? "%s has no disk that was reverted to older data; nothing was changed\n"
                .formatted(node.id())
            : "start %s\n".formatted(node.id()));
    return ExitCode.OK.code();
  }
}
