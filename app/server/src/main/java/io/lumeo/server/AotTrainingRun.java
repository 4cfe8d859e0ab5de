package io.lumeo.server;

import io.lumeo.cli.CliConsole;
import io.lumeo.cli.LumeoCommand;
import io.lumeo.cluster.node.InProcessCluster;
import io.lumeo.service.StopSignal;
import io.lumeo.service.local.ProcessEnvironment;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/// The training run for the AOT cache: common commands against a pool server and a cluster, all in
/// this process. `bin/lumeo` runs it once per build with `-XX:AOTCacheOutput`.
final class AotTrainingRun {
  private static final List<String> COMMANDS =
      List.of(
          "volume create training 1G",
          "snapshot create training first",
          "volume list",
          "snapshot list --output json",
          "pool list",
          "policy list",
          "forecast");

  private AotTrainingRun() {}

  /// Runs the training. The only argument is a scratch directory.
  public static void main(String[] arguments) throws IOException {
    var pool = Path.of(arguments[0], "pool");
    run(new StopAfterCommands(pool), "up", pool.toString(), "--rest", "0");
    try (var cluster = InProcessCluster.start(Path.of(arguments[0], "cluster"), 1, 3, 1)) {
      runCommands(cluster.directory());
    }
    System.exit(0); // idle threads of Ratis would delay the exit
  }

  private static void runCommands(Path directory) {
    for (var command : COMMANDS) {
      var arguments = Stream.concat(Stream.of(command.split(" ")), Stream.of("--dir=" + directory));
      run(StopSignal.NEVER, arguments.toArray(String[]::new));
    }
  }

  private static void run(StopSignal stop, String... arguments) {
    var console = CliConsole.system();
    int exitCode =
        LumeoCommand.run(
            console, Main.entries(ProcessEnvironment.real(), console, stop), arguments);
    if (exitCode != 0) {
      throw new IllegalStateException(String.join(" ", arguments) + " exited with " + exitCode);
    }
  }

  /// Runs the commands once the server is ready, and then lets it stop.
  private record StopAfterCommands(Path directory) implements StopSignal {
    @Override
    public void arm() {}

    @Override
    public boolean isRequested() {
      return false;
    }

    @Override
    public void await() {
      runCommands(directory);
      var repository = directory.resolveSibling("repository").toString();
      for (int i = 0; i < 2; i++) {
        run(
            StopSignal.NEVER,
            "backup",
            "create",
            "training",
            repository,
            "--password-command=echo training",
            "--dir=" + directory);
      }
    }
  }
}
