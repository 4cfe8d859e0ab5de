package io.lumeo.server.cluster;

import io.lumeo.block.StorageException;
import io.lumeo.cli.CliConsole;
import io.lumeo.cluster.node.LocalCluster;
import io.lumeo.cluster.node.NodeConfiguration;
import io.lumeo.cluster.node.PortChecker;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.common.text.UnitFormat;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// Runs the nodes of `lumeo cluster up` as child processes. It reports nodes that exit, restarts
/// them after a delay, and keeps the directory's NBD socket pointed at a running gateway.
///
/// Each child has its own session, so Ctrl-C reaches only this process, which stops them in order.
/// If this process is killed, the children stop when their standard input closes. Thread-safe.
final class NodeProcessSupervisor implements Closeable {
  private static final Duration STOP_TIMEOUT = Duration.ofMinutes(1);

  /// A process that a signal has ended has this exit code plus the signal's number.
  private static final int SIGNALLED = 128;

  private final LocalCluster cluster;
  private final CliConsole console;
  private final Duration restartAfter;
  private final Map<String, Process> processes = new HashMap<>();
  private String routed = "";
  private boolean closed;

  NodeProcessSupervisor(LocalCluster cluster, CliConsole console, Duration restartAfter) {
    this.cluster = cluster;
    this.console = console;
    this.restartAfter = restartAfter;
  }

  /// Starts every node, and does not wait for them.
  synchronized void startAll() throws IOException {
    for (var node : cluster.nodes()) {
      PortChecker.requireFree(node);
    }
    Files.createDirectories(logDirectory());
    for (var node : cluster.nodes()) {
      start(node);
    }
    route();
  }

  Path logDirectory() {
    return cluster.directory().path().resolve("logs");
  }

  synchronized long pid(NodeConfiguration node) {
    return process(node).pid();
  }

  synchronized boolean allRunning() {
    return processes.values().stream().allMatch(Process::isAlive);
  }

  /// Fails with the last log line of a node that has exited.
  synchronized void requireAllRunning() throws IOException {
    for (var node : cluster.nodes()) {
      if (!process(node).isAlive()) {
        try (var lines = Files.lines(log(node))) {
          throw new StorageException.Unavailable(
              "%s did not start; its log %s ends with: %s"
                  .formatted(node.id(), log(node), lines.reduce("nothing", (_, last) -> last)));
        }
      }
    }
  }

  /// Starts restarting nodes that exit.
  synchronized void supervise() {
    cluster.nodes().forEach(this::watch);
  }

  /// Stops gateways first, which flush to the datanodes, and masters last.
  @Override
  public void close() throws IOException {
    Map<String, Process> all;
    synchronized (this) {
      closed = true;
      all = Map.copyOf(processes);
    }
    for (var role :
        List.of(PeerIdentity.Role.GATEWAY, PeerIdentity.Role.DATANODE, PeerIdentity.Role.MASTER)) {
      var stopping =
          cluster.nodes().stream()
              .filter(node -> node.peer().role() == role && all.containsKey(node.id()))
              .toList();
      stopping.forEach(node -> process(node).destroy());
      stopping.forEach(this::awaitEnd);
    }
    Files.deleteIfExists(cluster.directory().nbdSocket());
  }

  private void start(NodeConfiguration node) throws IOException {
    // `setsid` and the launcher each become the next program, and keep the process number.
    var command = new ArrayList<>(List.of("setsid", console.command()));
    command.addAll(cluster.arguments(node));
    var builder =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(log(node).toFile()));
    builder.environment().put(ClusterNodeCommand.SUPERVISED, "1");
    processes.put(node.id(), builder.start());
  }

  private void watch(NodeConfiguration node) {
    var _ = process(node).onExit().thenAccept(process -> onExit(node, process.exitValue()));
  }

  private synchronized void onExit(NodeConfiguration node, int exitCode) {
    if (closed) {
      return;
    }
    var how =
        exitCode == 0
            ? "has stopped"
            : exitCode > SIGNALLED
                ? "was killed by signal " + (exitCode - SIGNALLED)
                : "failed (see %s)".formatted(log(node));
    print("%s %s; restarting in %s".formatted(node.id(), how, UnitFormat.format(restartAfter)));
    try {
      // The pid may be reused by another process.
      Files.deleteIfExists(node.dataDirectory().resolve("pid"));
      route();
    } catch (IOException e) {
      console.warn("cannot clean up after node %s exited: %s".formatted(node.id(), e.getMessage()));
    }
    restartLater(node);
  }

  private void restartLater(NodeConfiguration node) {
    CompletableFuture.delayedExecutor(restartAfter.toMillis(), TimeUnit.MILLISECONDS)
        .execute(() -> restart(node));
  }

  private synchronized void restart(NodeConfiguration node) {
    if (closed) {
      return;
    }
    try {
      start(node);
    } catch (IOException e) {
      console.warn("cannot start %s again: %s".formatted(node.id(), e.getMessage()));
      restartLater(node);
      return;
    }
    print("%s restarted as process %d".formatted(node.id(), pid(node)));
    watch(node);
    try {
      route();
    } catch (IOException e) {
      console.warn("cannot redirect clients to %s: %s".formatted(node.id(), e.getMessage()));
    }
  }

  /// Stays with a gateway for as long as it runs, because it holds the leases.
  private void route() throws IOException {
    var running =
        cluster.nbdSockets().keySet().stream()
            .filter(gateway -> process(cluster.node(gateway)).isAlive())
            .toList();
    if (running.isEmpty() || running.contains(routed)) {
      return;
    }
    cluster.routeTo(running.getFirst());
    if (!routed.isEmpty()) {
      print("nbd.sock now points to %s".formatted(running.getFirst()));
    }
    routed = running.getFirst();
  }

  private void awaitEnd(NodeConfiguration node) {
    var process = process(node);
    try {
      if (!process.waitFor(STOP_TIMEOUT)) {
        console.warn("%s did not stop in time; killing it".formatted(node.id()));
        process.destroyForcibly().waitFor();
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      process.destroyForcibly();
    }
  }

  private synchronized Process process(NodeConfiguration node) {
    return Objects.requireNonNull(processes.get(node.id()));
  }

  private Path log(NodeConfiguration node) {
    return logDirectory().resolve(node.id() + ".log");
  }

  private void print(String event) {
    var time =
        LocalTime.now(ZoneId.systemDefault()).format(DateTimeFormatter.ofPattern("HH:mm:ss"));
    console.print(time + " " + event + "\n");
  }
}
