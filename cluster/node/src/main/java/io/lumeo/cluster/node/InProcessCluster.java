package io.lumeo.cluster.node;

import io.lumeo.common.RetryWindow;
import java.io.Closeable;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;

/// Runs all nodes of a [LocalCluster] in this process, with real TLS, Raft and disks, for tests and
/// for training the class cache. Nodes are named `master-1`, `datanode-1`, `gateway-1` and so on.
/// Not thread-safe.
///
/// Nodes fail only when stopped, and a stopping leader transfers leadership. To keep a busy machine
/// from causing elections, failure detection or lease expiry, masters use the maximum election
/// timeout once they have a leader, and all nodes share a [PauseExcludingClock].
public final class InProcessCluster implements Closeable {
  private static final System.Logger LOG = System.getLogger(InProcessCluster.class.getName());

  /// Only a hang exceeds it.
  private static final Duration TIMEOUT = Duration.ofMinutes(5);

  private final LocalCluster layout;
  private final TestRpcInterceptor interceptor;
  private final PauseExcludingClock clock = new PauseExcludingClock(System::nanoTime);
  private final Map<String, ClusterNode> running = new ConcurrentHashMap<>();
  private final Queue<Throwable> failures = new ConcurrentLinkedQueue<>();

  private volatile InstantSource wallClock = InstantSource.system();

  private InProcessCluster(LocalCluster layout, TestRpcInterceptor interceptor) {
    this.interceptor = interceptor;
    this.layout = layout;
  }

  /// Creates a cluster in an empty directory and waits until all nodes are up.
  ///
  /// @throws IOException if it cannot be created or does not become ready
  public static InProcessCluster start(Path directory, int masters, int datanodes, int gateways)
      throws IOException {
    var shape =
        new LocalCluster.ClusterTopology(
            masters, datanodes, gateways, LocalCluster.randomLoopback());
    return start(LocalCluster.create(new ClusterAdminDirectory(directory), shape));
  }

  /// Starts an existing cluster.
  ///
  /// @throws IOException if a node fails to start or the cluster does not become ready
  public static InProcessCluster start(LocalCluster layout) throws IOException {
    return start(layout, TestRpcInterceptor.NONE);
  }

  /// Starts an existing cluster with a request interceptor.
  ///
  /// @throws IOException if a node fails to start or the cluster does not become ready
  public static InProcessCluster start(LocalCluster layout, TestRpcInterceptor interceptor)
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

  /// Returns the directory to pass as `--dir`.
  public Path directory() {
    return layout.directory().path();
  }

  /// The directory for [io.lumeo.cluster.network.ClusterAdminClient#open].
  public Path credentials() {
    return layout.directory().credentials();
  }

  /// The Unix socket of a gateway, counted from 1.
  public Path nbdSocket(int gateway) {
    return Objects.requireNonNull(layout.nbdSockets().get("gateway-" + gateway));
  }

  /// Replaces the wall clock of all nodes, by which certificates, versions and locks expire.
  /// Timeouts and S3 signatures are not affected.
  public void setWallClock(InstantSource wallClock) {
    this.wallClock = wallClock;
  }

  /// Restarts a stopped node.
  ///
  /// @throws IOException if it fails to start
  public void start(String name) throws IOException {
    start(layout.node(name));
  }

  /// Starts a node, which may be a new one that joins with a token.
  ///
  /// @throws IOException if it fails to join or start
  public void start(NodeConfiguration node) throws IOException {
    running.put(
        node.id(),
        ClusterNode.start(
            withMaxElectionTimeout(node),
            failure -> {
              LOG.log(Level.ERROR, "fatal failure of " + node.id(), failure);
              failures.add(failure);
              running.remove(node.id()); // with its loop dead it cannot stop cleanly
            },
            interceptor,
            clock,
            () -> wallClock.instant()));
  }

  private static NodeConfiguration withMaxElectionTimeout(NodeConfiguration node) {
    return node.role() instanceof NodeConfiguration.MasterConfig master
        ? node.withRole(master.withElectionTimeout(NodeConfiguration.MAX_ELECTION_TIMEOUT))
        : node;
  }

  /// Stops a node cleanly and waits until its ports are free.
  ///
  /// @throws IOException if it does not stop cleanly
  public void stop(String name) throws IOException {
    stop(Objects.requireNonNull(running.remove(name), name + " is not running"));
  }

  /// A closed socket stays bound while a child process that another thread is starting holds a
  /// copy.
  private static void stop(ClusterNode node) throws IOException {
    node.close();
    var retries = new RetryWindow(TIMEOUT, Duration.ofMillis(5));
    for (var address : listenAddresses(node.configuration())) {
      while (!PortChecker.isFree(address.getHostString(), address.getPort())) {
        if (!retries.awaitNextAttempt()) {
          throw new IOException(
              "%s has stopped, but %s is still in use"
                  .formatted(node.configuration().id(), address));
        }
      }
    }
  }

  private static List<InetSocketAddress> listenAddresses(NodeConfiguration node) {
    var addresses = new ArrayList<InetSocketAddress>();
    addresses.add(new InetSocketAddress(node.listen(), node.port()));
    if (node.role() instanceof NodeConfiguration.MasterConfig master) {
      addresses.add(new InetSocketAddress(node.listen(), master.raftPort()));
    } else if (node.role() instanceof NodeConfiguration.GatewayConfig gateway) {
      Optional.ofNullable(gateway.nbdAddress()).ifPresent(addresses::add);
      Optional.ofNullable(gateway.s3()).map(S3ListenerConfig::address).ifPresent(addresses::add);
    }
    addresses.replaceAll(it -> new InetSocketAddress(it.getHostString(), it.getPort()));
    return addresses;
  }

  /// Waits until the leader counts all nodes of the layout as up.
  ///
  /// @throws IOException on timeout, or if a node has failed
  public void awaitReady() throws IOException {
    layout.awaitReady(TIMEOUT, failures::isEmpty);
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
        stop(node);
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
