package io.lumeo.server;

import io.lumeo.service.StopSignal;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/// The training run for the AOT cache of servers and transfers: a pool server and a cluster in this
/// process, under common commands and [ClusterTrainingTraffic]. `bin/lumeo` runs it once per build
/// with `-XX:AOTCacheOutput`.
final class AotTrainingRun {
  /// Far above the time on a slow machine, and below that for which other first runs wait.
  private static final Duration TIMEOUT = Duration.ofMinutes(12);

  private AotTrainingRun() {}

  /// Runs the training. The arguments are a scratch directory, and the command line of a
  /// [CommandTrainingRun], which runs while the servers do.
  public static void main(String[] arguments) throws IOException {
    var pool = Path.of(arguments[0], "pool");
    var client = List.of(arguments).subList(1, arguments.length);
    CompletableFuture.delayedExecutor(TIMEOUT.toSeconds(), TimeUnit.SECONDS)
        .execute(AotTrainingRun::abort);
    try (var cluster = ClusterTrainingTraffic.startCluster(Path.of(arguments[0], "cluster"))) {
      try {
        new ClusterTrainingTraffic(cluster, 1 << 20).run();
      } catch (IOException | IllegalStateException e) {
        // A cache without these profiles is still far better than none.
        logger().log(Level.WARNING, "the cluster's training traffic failed", e);
      }
      var workload = new StopAfterCommands(pool, cluster.directory(), client);
      CommandTrainingRun.run(workload, "up", pool.toString(), "--rest", "0");
    }
    System.exit(0); // idle threads of Ratis would delay the exit
  }

  /// Ends a run that hangs. Lumeo then starts without a cache.
  private static void abort() {
    logger().log(Level.ERROR, "the training run timed out");
    ProcessHandle.current().descendants().forEach(ProcessHandle::destroyForcibly);
    Runtime.getRuntime().halt(1);
  }

  private static System.Logger logger() {
    return System.getLogger(AotTrainingRun.class.getName());
  }

  /// Runs the commands once the pool server is ready, and then lets it stop.
  private record StopAfterCommands(Path pool, Path cluster, List<String> client)
      implements StopSignal {
    @Override
    public void arm() {}

    @Override
    public boolean isRequested() {
      return false;
    }

    @Override
    public void await() {
      // Agents and plug-ins are clients too.
      CommandTrainingRun.runCommands(pool, "training");
      CommandTrainingRun.runCommands(cluster, "training");
      runTransfers();
      runClient();
    }

    private void runTransfers() {
      var repository = pool.resolveSibling("repository").toString();
      var password = "--password-command=echo training";
      for (int i = 0; i < 2; i++) {
        run("backup", "create", "training", repository, password);
      }
      var restored = pool.resolveSibling("restored").toString();
      run("backup", "restore", repository, "training@latest", restored, password);
      run("snapshot", "copy", "training", pool.resolveSibling("copy").toString());
    }

    private void run(String... arguments) {
      CommandTrainingRun.run(
          StopSignal.NEVER,
          Stream.concat(Stream.of(arguments), Stream.of("--dir=" + pool)).toArray(String[]::new));
    }

    private void runClient() {
      var command = new ArrayList<>(client);
      command.addAll(List.of(pool.toString(), cluster.toString()));
      try {
        int exitCode = new ProcessBuilder(command).inheritIO().start().onExit().join().exitValue();
        if (exitCode != 0) {
          throw new IllegalStateException("the training run for commands exited with " + exitCode);
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
