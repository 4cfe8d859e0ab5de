package io.lumeo.cluster.node;

import io.lumeo.block.StorageException;
import io.lumeo.certificates.NbdServerNames;
import io.lumeo.cluster.datanode.Datanode;
import io.lumeo.cluster.protocol.ClusterTimeouts;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.ReplicatedLog;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The parsed configuration of a master, datanode or gateway.
///
/// @param file the source file
/// @param address the host name or IP address advertised to other nodes
/// @param listen the bind address
/// @param servesLocalhost whether the REST API is on localhost too; true unless the file sets
///   `listen`
/// @param host the machine name; replicas are spread across machines
/// @param masters the seed addresses, each `host:port`; may be empty for a master
/// @param joinToken needed until the node has its certificate
/// @param logDirectory null to log to standard error only
/// @param apiTrustedAddresses IP addresses that may use the REST API without a certificate
@RecordBuilder
public record NodeConfiguration(
    Path file,
    String id,
    String address,
    String listen,
    boolean servesLocalhost,
    int port,
    String host,
    Path dataDirectory,
    @Nullable Path logDirectory,
    List<String> masters,
    @Nullable String joinToken,
    ClusterTimeouts timings,
    RoleConfig role,
    List<String> apiTrustedAddresses)
    implements NodeConfigurationRecordBuilder.With {
  static final Duration MAX_ELECTION_TIMEOUT = Duration.ofSeconds(5);

  private static final int MAX_PORT = 65_535;
  private static final int MAX_THREADS = 10_000;
  private static final int MAX_HEARTBEAT_MILLIS = 60_000;

  /// The index for a cache of this size uses a fifth of a datanode's heap.
  private static final long MAX_CACHE_BYTES = 16L << 30;

  /// Role-specific settings.
  public sealed interface RoleConfig {}

  /// The settings of a master.
  ///
  /// @param firstElectionTimeout applies right after startup; the file sets one value for both
  ///   timeouts
  public record MasterConfig(
      int raftPort, Duration electionTimeout, Duration firstElectionTimeout, long maxLogBytes)
      implements RoleConfig {
    MasterConfig withElectionTimeout(Duration electionTimeout) {
      return new MasterConfig(raftPort, electionTimeout, firstElectionTimeout, maxLogBytes);
    }
  }

  /// The settings of a datanode.
  ///
  /// @param maxConcurrentWrites on one disk
  /// @param readThreads of one disk
  /// @param readCacheBytes shared out evenly among the disks; 0 for no cache
  /// @param asyncWal whether the flush of an NBD client need not wait for these disks
  public record DatanodeConfig(
      String zone,
      List<DiskConfig> disks,
      int maxConcurrentWrites,
      int readThreads,
      long readCacheBytes,
      boolean asyncWal)
      implements RoleConfig {
    /// Returns a copy with other disks.
    public DatanodeConfig withDisks(List<DiskConfig> disks) {
      return new DatanodeConfig(
          zone, disks, maxConcurrentWrites, readThreads, readCacheBytes, asyncWal);
    }
  }

  /// The settings of a gateway.
  ///
  /// @param nbdAddress null for the socket alone; unresolved if it has a host name
  /// @param nbdNames the names that NBD clients dial, besides those of the machine
  /// @param s3 null if it serves none
  public record GatewayConfig(
      Path nbdSocket,
      @Nullable InetSocketAddress nbdAddress,
      List<String> nbdNames,
      @Nullable S3ListenerConfig s3)
      implements RoleConfig {}

  /// A disk of a datanode.
  ///
  /// @param capacityBytes may grow, and never shrinks; 0 for nine tenths of what is free
  public record DiskConfig(String name, Path directory, long capacityBytes, boolean performance) {
    /// Returns a copy with another capacity.
    public DiskConfig withCapacityBytes(long capacityBytes) {
      return new DiskConfig(name, directory, capacityBytes, performance);
    }
  }

  /// Reads a file: JSON if its name ends in `.json`, else YAML. Relative paths start at its
  /// directory.
  ///
  /// @throws StorageException.InvalidArgument naming a key that is unknown, missing or wrong
  public static NodeConfiguration read(Path file, PeerIdentity.Role role) throws IOException {
    return parse(file, Files.readAllBytes(file), role);
  }

  /// Parses `text` as if it were [read][#read] from `file`.
  ///
  /// @throws StorageException.InvalidArgument naming a key that is unknown, missing or wrong
  public static NodeConfiguration parse(Path file, byte[] text, PeerIdentity.Role role)
      throws IOException {
    var keys = NodeConfigParser.of(file, text);
    var id = keys.name("node_id");
    var address = keys.text("address").orElse("127.0.0.1");
    var listen = keys.text("listen");
    int port = (int) keys.number("port", 1, MAX_PORT, defaultPort(role));
    var data = keys.path("data_dir").orElseGet(() -> keys.missing("data_dir", file));
    var masters = new ArrayList<>(keys.addresses("master_address"));
    if (role == PeerIdentity.Role.MASTER) {
      masters.addAll(keys.addresses("peers"));
    } else if (masters.isEmpty()) {
      keys.missing("master_address", masters);
    }
    var configuration =
        new NodeConfiguration(
            file.toAbsolutePath(),
            id,
            address,
            listen.orElse(address),
            listen.isEmpty(),
            port,
            keys.text("host").orElse(address),
            data,
            keys.path("log_dir").orElse(null),
            List.copyOf(masters),
            keys.text("join_token").orElse(null),
            timings(keys),
            switch (role) {
              case MASTER -> master(keys, port);
              case DATANODE -> datanode(keys, data);
              case GATEWAY -> gateway(keys, data);
              case ADMIN, ANONYMOUS ->
                  throw new IllegalArgumentException(role + " is not a node role");
            },
            keys.ipAddresses("api_trusted_addresses"));
    keys.finish();
    return configuration;
  }

  /// Returns the warnings logged at startup for settings that weaken durability or security.
  public List<String> warnings() {
    var warnings = new ArrayList<String>();
    if (role instanceof DatanodeConfig datanode && datanode.asyncWal()) {
      warnings.add(
          "'wal_sync_mode' is async: a power cut of the whole cluster may lose the last seconds of flushed writes");
    }
    if (!apiTrustedAddresses.isEmpty()) {
      warnings.add(
          "all clients connecting from %s have administrator access to the REST API"
              .formatted(String.join(", ", apiTrustedAddresses)));
    }
    return warnings;
  }

  /// Returns the node's identity.
  public PeerIdentity peer() {
    return new PeerIdentity(
        switch (role) {
          case MasterConfig _ -> PeerIdentity.Role.MASTER;
          case DatanodeConfig _ -> PeerIdentity.Role.DATANODE;
          case GatewayConfig _ -> PeerIdentity.Role.GATEWAY;
        },
        id);
  }

  /// Returns the advertised `host:port`.
  public String endpoint() {
    return endpoint(port);
  }

  /// The directory of its key and certificate.
  public Path certificates() {
    return dataDirectory.resolve("certificates");
  }

  String endpoint(int otherPort) {
    return (address.contains(":") ? "[" + address + "]" : address) + ":" + otherPort;
  }

  Path raftDirectory() {
    return dataDirectory.resolve("raft");
  }

  ReplicatedLog.RaftMember member(MasterConfig master) {
    return new ReplicatedLog.RaftMember(id, endpoint(), endpoint(master.raftPort()));
  }

  private static int defaultPort(PeerIdentity.Role role) {
    return role == PeerIdentity.Role.MASTER
        ? 9000
        : role == PeerIdentity.Role.DATANODE ? 10_001 : 10_101;
  }

  /// `heartbeat_interval` is an upper bound. A node sends heartbeats at least at the standard rate,
  /// so that a late one is harmless, and so that the masters' timeouts suit all nodes.
  private static ClusterTimeouts timings(NodeConfigParser keys) throws StorageException {
    var standard = ClusterTimeouts.STANDARD;
    long standardMillis = standard.heartbeat().toMillis();
    long maxMillis = keys.number("heartbeat_interval", 100, MAX_HEARTBEAT_MILLIS, standardMillis);
    return standard.withHeartbeat(Duration.ofMillis(Math.min(maxMillis, standardMillis)));
  }

  private static MasterConfig master(NodeConfigParser keys, int port) throws StorageException {
    int raftPort = (int) keys.number("raft_port", 1, MAX_PORT, port + 100L);
    var election =
        Duration.ofMillis(
            keys.number("election_timeout", 100, MAX_ELECTION_TIMEOUT.toMillis(), 500));
    return new MasterConfig(
        raftPort, election, election, keys.size("raft_log_max_size", 1 << 20, 64 << 20));
  }

  private static DatanodeConfig datanode(NodeConfigParser keys, Path data) throws StorageException {
    var mode = keys.text("wal_sync_mode").orElse("sync");
    if (!mode.equals("sync") && !mode.equals("async")) {
      throw keys.invalid("wal_sync_mode", "must be 'sync' or 'async', not '%s'".formatted(mode));
    }
    long cacheBytes = keys.size("read_cache_size", 0, 0);
    if (cacheBytes > MAX_CACHE_BYTES) {
      throw keys.invalid(
          "read_cache_size",
          "must be at most 16G; the kernel page cache uses the remaining memory");
    }
    var disks = new ArrayList<DiskConfig>();
    for (var disk : keys.sections("disks")) {
      var name = disk.name("name");
      var directory = disk.path("path").orElse(data.resolve(name));
      if (disks.stream()
          .anyMatch(it -> it.name().equals(name) || it.directory().equals(directory))) {
        throw disk.invalid("name", "and 'path' must be unique for each disk");
      }
      disks.add(
          new DiskConfig(
              name, directory, disk.size("capacity", 64 << 20, 0), disk.flag("performance")));
      disk.finish();
    }
    if (disks.isEmpty()) {
      disks.add(new DiskConfig("disk-1", data.resolve("disk-1"), 0, false));
    }
    return new DatanodeConfig(
        keys.text("zone").orElse("default"),
        List.copyOf(disks),
        (int) keys.number("max_concurrent_writes", 1, MAX_THREADS, Datanode.Settings.DEFAULT_LIMIT),
        (int) keys.number("read_threads", 1, MAX_THREADS, Datanode.Settings.DEFAULT_LIMIT),
        cacheBytes,
        mode.equals("async"));
  }

  private static GatewayConfig gateway(NodeConfigParser keys, Path data) throws StorageException {
    var socket = keys.path("nbd_socket").orElse(data.resolve("nbd.sock"));
    var tcp = keys.socketAddress("nbd_address").orElse(null);
    var names = keys.texts("nbd_names");
    NbdServerNames.validate(names);
    return new GatewayConfig(socket, tcp, names, S3ListenerConfig.read(keys).orElse(null));
  }
}
