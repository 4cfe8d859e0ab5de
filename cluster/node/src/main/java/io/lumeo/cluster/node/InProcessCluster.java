package io.lumeo.cluster.node;

import io.lumeo.common.json.Records;
import java.io.Closeable;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;

/// A [LocalCluster] whose nodes all run in this process, with real TLS, Raft and disks: for tests,
/// and to train the cache of classes. Nodes are called `master-1`, `datanode-1`, `gateway-1` and so
/// on. For use by one thread.
///
/// Nothing fails here unless it is stopped, and a leader that stops hands over. So that a busy
/// machine causes no election, suspicion or lapse of a lease either, the masters have the longest
/// election timeout once they have a leader, and all nodes share a [RunningTime].
public final class InProcessCluster implements Closeable {
  private static final System.Logger LOG = System.getLogger(InProcessCluster.class.getName());

  /// Only a hang exceeds it.
  private static final Duration START_TIMEOUT = Duration.ofMinutes(5);

  private final LocalCluster layout;
  private final Interceptor interceptor;
  private final RunningTime clock = new RunningTime(System::nanoTime);
  private final Map<String, Node> running = new ConcurrentHashMap<>();
  private final Queue<Throwable> failures = new ConcurrentLinkedQueue<>();

  private InProcessCluster(LocalCluster layout, Interceptor interceptor) {
    this.interceptor = interceptor;
    this.layout = layout;
  }

  /// Makes a cluster in an empty directory, and returns when all of its nodes are up.
  public static InProcessCluster start(Path directory, int masters, int datanodes, int gateways)
      throws IOException {
    var shape = new LocalCluster.Shape(masters, datanodes, gateways, LocalCluster.randomLoopback());
    return start(LocalCluster.create(new ClusterDirectory(directory), shape));
  }

  /// Starts one that was made before.
  public static InProcessCluster start(LocalCluster layout) throws IOException {
    return start(layout, Interceptor.NONE);
  }

  /// The same, with something before each node.
  public static InProcessCluster start(LocalCluster layout, Interceptor interceptor)
      throws IOException {
    var cluster = new InProcessCluster(layout, interceptor);
    try {
      for (var node : cluster.layout.nodes()) {
        cluster.start(node);
      }
      if (!layout.nbdSockets().isEmpty()) {
        cluster.layout.routeTo("gateway-1");
      }
      cluster.awaitReady();
      return cluster;
    } catch (IOException | RuntimeException e) {
      try (cluster) {
        throw e;
      }
    }
  }

  public LocalCluster layout() {
    return layout;
  }

  /// What commands take as `--dir`.
  public Path directory() {
    return layout.directory().path();
  }

  /// The directory for [AdminClient#open].
  public Path credentials() {
    return layout.directory().credentials();
  }

  /// The Unix socket of a gateway, counted from 1.
  public Path nbdSocket(int gateway) {
    return Objects.requireNonNull(layout.nbdSockets().get("gateway-" + gateway));
  }

  /// Starts a node again that was stopped.
  public void start(String name) throws IOException {
    start(layout.node(name));
  }

  /// Starts a node, which may be a new one that joins with a token.
  public void start(NodeConfiguration node) throws IOException {
    running.put(
        node.id(),
        Node.start(
            patient(node),
            failure -> {
              LOG.log(Level.ERROR, "fatal failure of " + node.id(), failure);
              failures.add(failure);
              running.remove(node.id()); // with its loop dead it cannot stop cleanly
            },
            interceptor,
            clock));
  }

  private static NodeConfiguration patient(NodeConfiguration node) {
    return node.role() instanceof NodeConfiguration.MasterRole master
        ? Records.with(
            node,
            "role",
            Records.with(master, "electionTimeout", NodeConfiguration.MAX_ELECTION_TIMEOUT))
        : node;
  }

  /// Stops a node cleanly.
  public void stop(String name) throws IOException {
    Objects.requireNonNull(running.remove(name), name + " does not run").close();
  }

  /// Waits until the leader counts all nodes of the layout as up.
  public void awaitReady() throws IOException {
    layout.awaitReady(START_TIMEOUT, failures::isEmpty);
  }

  /// Stops gateways, then datanodes, then masters.
  ///
  /// @throws IOException also if a node has met a fatal failure while it ran
  @Override
  public void close() throws IOException {
    var nodes = new ArrayList<>(running.values());
    running.clear();
    nodes.sort(Comparator.comparing(node -> node.configuration().peer().role()));
    for (var node : nodes.reversed()) {
      try {
        node.close();
      } catch (IOException e) {
        failures.add(e);
      }
    }
    var first = failures.peek();
    if (first != null) {
      throw new IOException("a node has failed: " + first, first);
    }
  }
}
