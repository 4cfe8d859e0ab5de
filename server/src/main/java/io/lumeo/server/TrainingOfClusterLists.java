package io.lumeo.server;

import io.lumeo.cli.operations.WarmUp;
import java.io.IOException;
import java.nio.file.Path;

/// The training run for the AOT cache of commands that list a cluster. The thousand classes of its
/// client and of TLS are kept out of the cache of [other lists][TrainingOfLists].
final class TrainingOfClusterLists {
  private TrainingOfClusterLists() {}

  /// Gives the commands.
  ///
  /// @param arguments the folder of a cluster that runs, and has the volume `trained`
  public static void main(String[] arguments) throws IOException {
    Training.runOn(
        Path.of(arguments[0]),
        "volume list --output json",
        "volume list -ocsv", // a form that is left to picocli
        "volume show trained",
        "snapshot list",
        "pool list",
        "plan list",
        "trash list",
        "policy list",
        "forecast",
        "cluster status",
        "cluster nodes",
        "cluster extents trained",
        "client list",
        "client status",
        "client rules",
        "access-key list");
    WarmUp.withSystemIn(Path.of(arguments[0]))
        .commands(
            Training.silent(),
            "volume list",
            "snapshot list",
            "forecast",
            "doctor",
            "cluster status");
    WarmUp.in(Path.of(arguments[0]))
        .commandsOnState(
            Training.silent(), "forecast", "policy list", "audit list", "alerts list", "report");
    TrainingOfBuckets.list(Path.of(arguments[0]));
    Main.main(new String[] {"ls", "--dir", arguments[0]});
  }
}
