package io.lumeo.cli.cluster;

import io.lumeo.cli.Entry;
import io.lumeo.cli.storage.StorageSession;
import java.util.List;
import picocli.CommandLine.Command;

/// `lumeo cluster`: the commands that only a cluster has. Those that run its processes are added by
/// the server.
@Command(name = "cluster", synopsisSubcommandLabel = "COMMAND")
public final class ClusterCommands {
  private ClusterCommands() {}

  /// The entries of the group and of its administrative commands.
  public static List<Entry> entries(StorageSession session) {
    return List.of(
        new Entry(
            "cluster",
            "Run and look after a cluster, whose volumes survive their machines.",
            ClusterCommands::new));
  }
}
