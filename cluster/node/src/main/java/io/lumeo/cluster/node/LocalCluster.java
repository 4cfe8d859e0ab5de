package io.lumeo.cluster.node;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.network.CertificateAuthority;
import io.lumeo.cluster.network.ClusterAdminClient;
import io.lumeo.cluster.network.NodeCredentials;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.cluster.protocol.status.EnrolledPeer;
import io.lumeo.common.RetryWindow;
import io.lumeo.common.UnixSockets;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.problem.ProblemCode;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/// The layout of a single-machine cluster: a [ClusterAdminDirectory] with a configuration file and
/// data directory per node. The nodes use simulated host names, `machine-1` and so on.
public final class LocalCluster {
  private static final List<PeerIdentity.Role> ROLES =
      List.of(PeerIdentity.Role.MASTER, PeerIdentity.Role.DATANODE, PeerIdentity.Role.GATEWAY);
  private static final String DISK_CAPACITY = "32G";
  private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(5);
  private static final int ZONES = 3;
  private static final int S3_PORT = 10_201;
  private static final int LAST_PORT = 32_000;

  private final ClusterAdminDirectory directory;
  private final List<NodeConfiguration> nodes;

  /// The node counts and addresses of a new cluster.
  ///
  /// @param address maps a node name to its IP address
  public record ClusterTopology(
      int masters, int datanodes, int gateways, UnaryOperator<String> address) {
    /// With one address for all.
    public ClusterTopology(int masters, int datanodes, int gateways, String address) {
      this(masters, datanodes, gateways, _ -> address);
    }
  }

  private LocalCluster(ClusterAdminDirectory directory) throws IOException {
    this.directory = directory;
    var found = new ArrayList<NodeConfiguration>();
    for (var role : ROLES) {
      for (int number = 1; Files.exists(file(directory, name(role, number))); number++) {
        found.add(NodeConfiguration.read(file(directory, name(role, number)), role));
      }
    }
    nodes = List.copyOf(found);
  }

  /// Creates a cluster on free ports, without starting it.
  ///
  /// @throws StorageException if the directory is in use, its path is too long or no port is free
  public static LocalCluster create(ClusterAdminDirectory directory, ClusterTopology shape)
      throws IOException {
    directory.requireUnused();
    GatewayBootstrap.checkSocketPath(directory.path().resolve("gateway-1/nbd.sock"));
    DirectoryLock.createPrivate(directory.path());
    Files.createDirectories(directory.path().resolve("configs"));
    var taken = new HashSet<Integer>();
    var masters = new ArrayList<String>();
    var masterConfigs = new ArrayList<Map<String, Object>>();
    for (int number = 1; number <= shape.masters(); number++) {
      var keys = commonSettings(PeerIdentity.Role.MASTER, number, shape, 9000, taken);
      keys.put("raft_port", freePort(String.valueOf(keys.get("address")), 9100 + number, taken));
      masters.add(keys.get("address") + ":" + keys.get("port"));
      masterConfigs.add(keys);
    }
    for (var keys : masterConfigs) {
      keys.put("peers", String.join(",", masters));
      write(directory, keys);
    }
    for (int number = 1; number <= shape.datanodes(); number++) {
      var keys = commonSettings(PeerIdentity.Role.DATANODE, number, shape, 10_000, taken);
      keys.put("master_address", String.join(",", masters));
      keys.put("zone", "zone-" + (1 + (number - 1) % ZONES));
      keys.put(
          "disks", List.of(new TreeMap<>(Map.of("name", "disk-1", "capacity", DISK_CAPACITY))));
      write(directory, keys);
    }
    for (int number = 1; number <= shape.gateways(); number++) {
      var keys = commonSettings(PeerIdentity.Role.GATEWAY, number, shape, 10_100, taken);
      keys.put("master_address", String.join(",", masters));
      write(directory, keys);
    }
    var cluster = new LocalCluster(directory);
    directory.initialize(cluster.nodes);
    return cluster;
  }

  /// Enables S3 on the first gateway from its next start, at its own address if that is loopback
  /// and otherwise at 127.0.0.1.
  ///
  /// @throws IOException if no port is free or the configuration cannot be updated
  public LocalCluster withS3() throws IOException {
    var gateway = node("gateway-1");
    var address = gateway.address().startsWith("127.") ? gateway.address() : "127.0.0.1";
    var taken = new HashSet<Integer>();
    nodes.forEach(node -> taken.add(node.port()));
    var keys = new LinkedHashMap<String, Object>();
    if (Json.read(Files.readAllBytes(file(directory, gateway.id()))) instanceof Map<?, ?> known) {
      known.forEach((key, value) -> keys.put(String.valueOf(key), value));
    }
    keys.put("s3_address", address + ":" + freePort(address, S3_PORT, taken));
    write(directory, keys);
    return new LocalCluster(directory);
  }

  /// The endpoints of the gateways that serve S3.
  public List<String> s3Urls() {
    var urls = new ArrayList<String>();
    for (var node : nodes) {
      if (node.role() instanceof NodeConfiguration.GatewayConfig gateway && gateway.s3() != null) {
        urls.add(gateway.s3().url(node.address()));
      }
    }
    return urls;
  }

  /// Opens an existing cluster.
  ///
  /// @throws StorageException.InvalidArgument if the directory only administers a remote cluster
  public static LocalCluster open(ClusterAdminDirectory directory) throws IOException {
    var cluster = new LocalCluster(directory);
    if (cluster.nodes.isEmpty()) {
      throw new StorageException.InvalidArgument(
          "%s contains cluster credentials but no nodes; use another directory"
              .formatted(directory.path()));
    }
    return cluster;
  }

  /// Returns a random loopback address, so that clusters can be created concurrently without racing
  /// for ports.
  public static String randomLoopback() {
    var random = ThreadLocalRandom.current();
    return "127.%d.%d.%d"
        .formatted(random.nextInt(1, 255), random.nextInt(256), random.nextInt(1, 255));
  }

  public ClusterAdminDirectory directory() {
    return directory;
  }

  /// Returns all nodes: masters, then datanodes, then gateways.
  public List<NodeConfiguration> nodes() {
    return nodes;
  }

  /// The node of a name such as `datanode-2`.
  ///
  /// @throws java.util.NoSuchElementException if there is none
  public NodeConfiguration node(String name) {
    return nodes.stream().filter(node -> node.id().equals(name)).findFirst().orElseThrow();
  }

  /// Returns the `lumeo` arguments that run a node.
  public List<String> arguments(NodeConfiguration node) {
    return List.of(
        "cluster",
        JsonRecordMapper.enumName(node.peer().role()),
        "-config",
        file(directory, node.id()).toString());
  }

  /// The Unix socket of each gateway, by its name.
  public SortedMap<String, Path> nbdSockets() {
    var sockets = new TreeMap<String, Path>();
    for (var node : nodes) {
      if (node.role() instanceof NodeConfiguration.GatewayConfig gateway) {
        sockets.put(node.id(), gateway.nbdSocket());
      }
    }
    return sockets;
  }

  /// The address of a volume for NBD clients.
  public static String nbdUri(Path socket, String volume) {
    return GatewayBootstrap.uri(socket, volume);
  }

  /// Points the [directory's socket][ClusterAdminDirectory#nbdSocket] at this gateway, like a
  /// floating IP address, so that clients reconnect to it.
  public void routeTo(String gateway) throws IOException {
    var next = directory.path().resolve("nbd.sock.next");
    Files.deleteIfExists(next);
    Files.createSymbolicLink(
        next, directory.path().relativize(Objects.requireNonNull(nbdSockets().get(gateway))));
    Files.move(next, directory.nbdSocket(), StandardCopyOption.ATOMIC_MOVE);
  }

  /// Returns the nodes that the leader does not consider up, except those that were ever revoked.
  ///
  /// @throws ClusterException if no leader responds
  private List<String> missingNodes(ClusterAdminClient admin) throws IOException {
    var status =
        admin.call(new ClusterAdminRequest.GetStatus(false), STATUS_TIMEOUT, STATUS_TIMEOUT);
    var halted = status.haltReason();
    if (halted.isPresent()) {
      // Waiting does not help after a rollback.
      throw status.problem(ProblemCode.ROLLBACK_DETECTED).isPresent()
          ? new StorageException.Unavailable(halted.get().message())
          : new ClusterException(ClusterException.Code.BUSY, halted.get().message());
    }
    var present = new HashSet<String>();
    status.masters().members().forEach(member -> present.add(member.node()));
    status.masters().silent().forEach(present::remove);
    status.datanodes().stream()
        .filter(ClusterStatus.DatanodeInfo::up)
        .forEach(datanode -> present.add(datanode.status().node()));
    status.gateways().stream()
        .filter(gateway -> gateway.up() && isServing(gateway.node()))
        .forEach(gateway -> present.add(gateway.node()));
    var removed =
        admin
            .call(new ClusterAdminRequest.ListEnrolledPeers(-1), STATUS_TIMEOUT, STATUS_TIMEOUT)
            .enrolled()
            .stream()
            .filter(each -> each.revocations() > 0)
            .map(EnrolledPeer::peer)
            .toList();
    return nodes.stream()
        .filter(node -> !present.contains(node.id()) && !removed.contains(node.peer()))
        .map(NodeConfiguration::id)
        .toList();
  }

  /// Renews the expiring certificates of a stopped cluster. That needs no approval, because the CA
  /// key is in the same directory.
  ///
  /// @throws IOException if credentials cannot be read or written
  public void renewExpiringCertificates() throws IOException {
    var all =
        Stream.concat(
                nodes.stream().map(NodeConfiguration::certificates),
                Stream.of(directory.credentials()))
            .filter(NodeCredentials::exist)
            .toList();
    var master =
        nodes.stream()
            .filter(node -> node.peer().role() == PeerIdentity.Role.MASTER)
            .map(NodeConfiguration::certificates)
            .filter(all::contains)
            .findFirst();
    if (master.isPresent()) {
      var ca = CertificateAuthority.load(master.get());
      for (var each : all) {
        ca.renewIfExpiring(NodeCredentials.load(each));
      }
    }
  }

  /// Waits until the leader considers all nodes up.
  ///
  /// @param wanted ends the wait when it returns false
  /// @throws StorageException.Unavailable with the missing nodes after `timeout`
  public void awaitReady(Duration timeout, BooleanSupplier wanted) throws IOException {
    var retries = new RetryWindow(timeout, Duration.ofMillis(100));
    try (var admin = ClusterAdminClient.open(directory.credentials())) {
      String reason;
      do {
        try {
          var missingNodes = missingNodes(admin);
          if (missingNodes.isEmpty()) {
            return;
          }
          reason = "no response from " + String.join(", ", missingNodes);
        } catch (ClusterException e) {
          reason = String.valueOf(e.getMessage());
        }
      } while (wanted.getAsBoolean() && retries.awaitNextAttempt());
      throw new StorageException.Unavailable(
          "the cluster in %s is not ready: %s".formatted(directory.path(), reason));
    }
  }

  /// A new leader assumes that every node is up until its heartbeats time out.
  private boolean isServing(String gateway) {
    var socket = nbdSockets().get(gateway);
    if (socket == null || !UnixSockets.isListening(socket)) {
      return false;
    }
    // A gateway opens its own port after those for NBD and S3.
    try (var _ = new Socket(node(gateway).address(), node(gateway).port())) {
      return true;
    } catch (IOException _) {
      return false;
    }
  }

  private static Map<String, Object> commonSettings(
      PeerIdentity.Role role, int number, ClusterTopology shape, int basePort, Set<Integer> taken)
      throws IOException {
    var name = name(role, number);
    var address = shape.address().apply(name);
    var keys = new LinkedHashMap<String, Object>();
    keys.put("node_id", name);
    keys.put("address", address);
    if (!address.equals("127.0.0.1")) {
      keys.put("listen", address); // leaves the ports of localhost to a cluster that lives there
    }
    keys.put("port", freePort(address, basePort + number, taken));
    keys.put("host", "machine-" + number);
    keys.put("data_dir", "../" + name);
    return keys;
  }

  /// The ports of an address in another network namespace cannot be tried from here.
  private static int freePort(String address, int wanted, Set<Integer> taken) throws IOException {
    boolean isLocal = PortChecker.isFree(address, 0);
    for (int port = wanted; port < LAST_PORT; port += 10) {
      if ((!isLocal || PortChecker.isFree(address, port)) && taken.add(port)) {
        return port;
      }
    }
    throw new StorageException.Busy("no free port at or above %d on %s".formatted(wanted, address));
  }

  private static void write(ClusterAdminDirectory directory, Map<String, Object> keys)
      throws IOException {
    ClusterAdminDirectory.write(
        file(directory, String.valueOf(keys.get("node_id"))), Json.writePretty(keys) + "\n");
  }

  private static String name(PeerIdentity.Role role, int number) {
    return JsonRecordMapper.enumName(role) + "-" + number;
  }

  private static Path file(ClusterAdminDirectory directory, String name) {
    return directory.path().resolve("configs").resolve(name + ".json");
  }
}
