package io.lumeo.cluster.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.network.ClusterAdminClient;
import io.lumeo.cluster.network.JoinToken;
import io.lumeo.cluster.network.NodeCredentials;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.status.EnrolledPeer;
import io.lumeo.nbd.client.NbdClient;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.RecordCopy;
import io.lumeo.testing.Slow;
import io.lumeo.testing.TestTimeouts;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.UnixDomainSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClusterNodeTest {
  private static final byte[] BYTES = "first light".repeat(1000).getBytes(StandardCharsets.UTF_8);

  @TempDir Path directory;

  @Test
  void flushedDataSurvivesAFullRestartAndAppearsInMetrics() throws IOException {
    try (var cluster = InProcessCluster.start(directory, 1, 1, 1);
        var admin = ClusterAdminClient.open(cluster.credentials())) {
      var options = new ClusterVolumeChange.Options(1, 1, false, null, false);
      var create =
          new ClusterVolumeChange.Create(
              UUID.randomUUID().toString(), "v", 1 << 20, options, new TreeSet<>());
      patiently(admin, new ClusterAdminRequest.Submit("create", create));
      try (var client = connect(cluster)) {
        client.write(0, MemorySegment.ofArray(BYTES));
        client.flush();
      }

      var names = List.of("master-1", "datanode-1", "gateway-1");
      for (var name : names.reversed()) {
        cluster.stop(name);
      }
      for (var name : names) {
        cluster.start(name);
      }
      cluster.awaitReady();

      var read = new byte[BYTES.length];
      try (var client = connect(cluster)) {
        client.read(0, MemorySegment.ofArray(read));
      }
      assertThat(read).isEqualTo(BYTES);
      var layout = cluster.layout();
      assertThat(get(layout.node("master-1"), "/metrics"))
          .containsPattern("(?m)^lumeofs_raft_is_leader\\{cluster=\".*\",node=\"master-1\"} 1\\.0$")
          .contains(
              "raft_term{",
              "metadata_count{",
              "file_metadata_ratio{",
              "file_metadata_bytes{",
              "metadata_disk_free_bytes{",
              "metadata_disk_reserve_bytes{",
              "api_latency_ms{",
              "heartbeat_failure_ratio{");
      assertThat(get(layout.node("datanode-1"), "/metrics"))
          .containsPattern("(?m)^lumeofs_chunk_count\\{.*} 1\\.0$")
          .containsPattern("(?m)^lumeofs_read_throughput_mbps\\{.*} (0\\.0*[1-9]\\d*|.*E-\\d)$")
          .contains("disk_usage_percent{", "write_throughput_mbps{", "io_latency_ms{");
      for (var node : layout.nodes()) {
        await()
            .atMost(TestTimeouts.HANG)
            .until(() -> get(node, "/api/v1/health").matches("(?s)200 .*\"healthy\":true.*"));
      }
      assertThat(get(layout.node("gateway-1"), "/api/v1/nodes")).startsWith("404");
    }
  }

  @Test
  @Slow
  void aMasterAndADatanodeJoinWithTokensThatWorkOnce() throws IOException {
    try (var cluster = InProcessCluster.start(directory, 1, 0, 0);
        var admin = ClusterAdminClient.open(cluster.credentials())) {
      var first = cluster.layout().node("master-1");
      var token = token(admin, PeerIdentity.Role.DATANODE);

      cluster.start(joining(first, PeerIdentity.Role.DATANODE, "d", 20_001, token));
      cluster.start(
          joining(
              first,
              PeerIdentity.Role.MASTER,
              "m",
              20_002,
              token(admin, PeerIdentity.Role.MASTER)));

      await()
          .atMost(TestTimeouts.HANG)
          .until(() -> {
            var status = patiently(admin, new ClusterAdminRequest.GetStatus(false));
            return status.masters().members().size() == 2 && status.datanodes().size() == 1;
          });
      var second = joining(first, PeerIdentity.Role.DATANODE, "e", 20_003, token);
      assertThatThrownBy(() -> cluster.start(second))
          .isInstanceOfSatisfying(
              ClusterException.class,
              e -> assertThat(e.code()).isEqualTo(ClusterException.Code.DENIED));
    }
  }

  @Test
  void aBadTokenWritesNothingToTheLogOfTheMasters() throws IOException {
    try (var cluster = InProcessCluster.start(directory, 1, 0, 0);
        var admin = ClusterAdminClient.open(cluster.credentials())) {
      var master = cluster.layout().node("master-1");
      var guess = JoinToken.create(admin.credentials());
      // The entry that follows a commit may be late; one for the token would come every time.
      await()
          .pollInSameThread()
          .untilAsserted(() -> {
            long before = settledIndex(master);

            assertThatThrownBy(() ->
                    cluster.start(joining(master, PeerIdentity.Role.GATEWAY, "g", 20_001, guess)))
                .hasMessageContaining("is unknown");

            assertThat(appliedIndex(master)).isEqualTo(before);
          });
    }
  }

  /// On a busy machine a round may time out and cost an entry, so one read without is awaited.
  @Test
  @Nightly
  void aReadNeedsAMajorityOfTheMastersButNotTheirLog() throws IOException {
    try (var cluster = InProcessCluster.start(directory, 3, 0, 0);
        var admin = ClusterAdminClient.open(cluster.credentials())) {
      var masters = patiently(admin, new ClusterAdminRequest.GetStatus(false)).masters();
      await()
          .atMost(TestTimeouts.HANG)
          .until(() -> {
            long before =
                patiently(admin, new ClusterAdminRequest.GetStatus(false)).masters().appliedIndex();
            return patiently(admin, new ClusterAdminRequest.GetStatus(false))
                    .masters()
                    .appliedIndex()
                == before;
          });

      for (var member : masters.members()) {
        if (!member.node().equals(masters.leader())) {
          cluster.stop(member.node());
        }
      }

      assertThat(patiently(admin, new ClusterAdminRequest.GetStatus(true)).stale()).isTrue();
    }
  }

  /// Ratis follows a commit with an entry of its own.
  private static long settledIndex(NodeConfiguration master) {
    var last = new AtomicLong(-1);
    await()
        .during(Duration.ofMillis(300))
        .until(() -> {
          long index = appliedIndex(master);
          return last.getAndSet(index) == index;
        });
    return last.get();
  }

  private static long appliedIndex(NodeConfiguration master) throws IOException {
    return Long.parseLong(
        get(master, "/metrics").replaceFirst("(?s).*raft_applied_index\\{[^}]*} (\\d+).*", "$1"));
  }

  @Test
  void nodeReportsStartupErrorsAndIsUnhealthyWithoutMasters() throws IOException {
    var shape = new LocalCluster.ClusterTopology(1, 0, 1, LocalCluster.randomLoopback());
    var gateway =
        LocalCluster.create(new ClusterAdminDirectory(directory), shape).node("gateway-1");

    try (var _ = ClusterNode.start(gateway, _ -> {})) {
      assertThat(get(gateway, "/api/v1/health"))
          .startsWith("503")
          .contains("no leader acknowledges");
      assertThatThrownBy(() -> ClusterNode.start(gateway, _ -> {}))
          .hasMessageContaining("is in use");
      assertThatThrownBy(() ->
              ClusterNode.start(
                  RecordCopy.of(gateway)
                      .set(NodeConfiguration::dataDirectory)
                      .to(directory.resolve("other"))
                      .build(),
                  _ -> {}))
          .hasMessageContaining("cannot listen on");
    }
    assertThatThrownBy(() ->
            ClusterNode.start(
                RecordCopy.of(gateway).set(NodeConfiguration::id).to("other").build(), _ -> {}))
        .hasMessageContaining("belongs to the gateway gateway-1");
    assertThatThrownBy(() ->
            ClusterNode.start(
                RecordCopy.of(gateway)
                    .set(NodeConfiguration::dataDirectory)
                    .to(directory.resolve("other"))
                    .build(),
                _ -> {}))
        .hasMessageContaining("has no certificate yet");
    assertThatThrownBy(() -> LocalCluster.create(new ClusterAdminDirectory(directory), shape))
        .isInstanceOf(StorageException.AlreadyExists.class);
  }

  /// A starting child process holds copies of all sockets of this process, even closed ones.
  @Test
  @Slow
  void nodeRestartsWhileAnotherThreadStartsProcesses() throws Exception {
    var done = new AtomicBoolean();
    try (var cluster = InProcessCluster.start(directory, 1, 0, 1);
        var threads = Executors.newCachedThreadPool()) {
      Callable<Void> spawn =
          () -> {
            while (!done.get()) {
              new ProcessBuilder("true").start().waitFor();
            }
            return null;
          };
      var spawners = Stream.generate(() -> threads.submit(spawn)).limit(4).toList();
      try {
        for (int i = 0; i < 30; i++) {
          cluster.stop("gateway-1");
          cluster.start("gateway-1");
        }
      } finally {
        done.set(true);
      }
      for (var spawner : spawners) {
        spawner.get();
      }
      assertThat(get(cluster.layout().node("gateway-1"), "/metrics")).startsWith("200");
    }
  }

  @Test
  void theMountPointOfADiskThatIsNotMountedIsNotFilled() throws IOException {
    var shape = new LocalCluster.ClusterTopology(1, 1, 0, LocalCluster.randomLoopback());
    var disk =
        new NodeConfiguration.DiskConfig("d", directory.resolve("mount-point"), 1 << 30, false);
    var datanode =
        LocalCluster.create(new ClusterAdminDirectory(directory), shape)
            .node("datanode-1")
            .withRole(new NodeConfiguration.DatanodeConfig("z", List.of(disk), 1, 1, 0, false));
    ClusterNode.start(datanode, _ -> {}).close();

    Files.move(disk.directory(), directory.resolve("unmounted"));
    Files.createDirectory(disk.directory());

    assertThatThrownBy(() -> ClusterNode.start(datanode, _ -> {}))
        .hasMessageContaining("mount the disk");
    assertThat(disk.directory()).isEmptyDirectory();
  }

  @Test
  void theFirstNodeOnAPortAlsoServesItsApiOnLocalhost() throws IOException {
    int port;
    try (var free = new ServerSocket(0)) {
      port = free.getLocalPort();
    }
    var first = gatewayOn("first", port);
    var second = gatewayOn("second", port);
    var health = "/api/v1/health";

    try (var _ = ClusterNode.start(first, _ -> {});
        var _ = ClusterNode.start(second, _ -> {});
        var client = ClusterAdminClient.ofNode(first.certificates(), first.masters())) {
      var owner = NodeCredentials.load(first.certificates()).clusterUuid();
      for (var address : List.of("127.0.0.1", "::1")) {
        if (NetworkInterface.getByInetAddress(InetAddress.ofLiteral(address)) != null) {
          assertThat(get(address, port, health)).contains(owner);
          assertThat(get(address, port, "/debug/pprof/heap")).startsWith("403");
        }
      }
      assertThat(get(second, health)).contains("gateway-1").doesNotContain(owner);
      var ping = new DatanodeRequest.Ping(null);
      assertThatThrownBy(() -> client.call("127.0.0.1:" + port, ping, TestTimeouts.HANG))
          .as("the cluster protocol")
          .isInstanceOfSatisfying(
              ClusterException.class,
              e -> assertThat(e.code()).isEqualTo(ClusterException.Code.UNREACHABLE));
    }
    await().until(() -> PortChecker.isFree("127.0.0.1", port));
  }

  @Test
  void aMasterRecordsARemovedDatanodeWithItsCertificate() throws IOException {
    try (var cluster = InProcessCluster.start(directory, 1, 1, 0);
        var admin = ClusterAdminClient.open(cluster.credentials())) {
      var datanode = cluster.layout().node("datanode-1").peer();
      var certificates = cluster.layout().node("master-1").certificates();
      cluster.stop(datanode.id());

      patiently(admin, new ClusterAdminRequest.RemoveNode(datanode.id()));
      patiently(admin, new ClusterAdminRequest.Revoke(datanode));

      await()
          .atMost(TestTimeouts.HANG)
          .untilAsserted(() ->
              assertThat(NodeCredentials.load(certificates).removals())
                  .containsExactly(new EnrolledPeer(datanode, 1)));
    }
  }

  @Test
  void aNewClusterAvoidsPortsThatAreTaken() throws IOException {
    var address = LocalCluster.randomLoopback();
    int usual =
        LocalCluster.create(
                new ClusterAdminDirectory(directory.resolve("a")),
                new LocalCluster.ClusterTopology(1, 0, 0, address))
            .node("master-1")
            .port();

    try (var _ = new ServerSocket(usual, 1, InetAddress.getByName(address))) {
      var cluster =
          LocalCluster.create(
              new ClusterAdminDirectory(directory.resolve("b")),
              new LocalCluster.ClusterTopology(1, 0, 0, address));

      assertThat(cluster.node("master-1").port()).isGreaterThan(usual);
    }
  }

  /// A gateway of a new cluster, with its own address and without `listen`.
  private NodeConfiguration gatewayOn(String cluster, int port) throws IOException {
    var shape = new LocalCluster.ClusterTopology(1, 0, 1, LocalCluster.randomLoopback());
    return RecordCopy.of(
            LocalCluster.create(new ClusterAdminDirectory(directory.resolve(cluster)), shape)
                .node("gateway-1"))
        .set(NodeConfiguration::port)
        .to(port)
        .set(NodeConfiguration::servesLocalhost)
        .to(true)
        .build();
  }

  private NodeConfiguration joining(
      NodeConfiguration master, PeerIdentity.Role role, String id, int port, JoinToken token)
      throws IOException {
    var text =
        "{node_id: %s, address: %s, port: %d, data_dir: %1$s, master_address: '%s', join_token: %s%s}"
            .formatted(
                id,
                master.address(),
                port,
                master.endpoint(),
                token,
                role == PeerIdentity.Role.DATANODE ? ", disks: [{name: d, capacity: 1G}]" : "");
    return NodeConfiguration.read(Files.writeString(directory.resolve(id + ".yaml"), text), role);
  }

  private static JoinToken token(ClusterAdminClient admin, PeerIdentity.Role role)
      throws IOException {
    var token = JoinToken.create(admin.credentials());
    patiently(
        admin, new ClusterAdminRequest.AddToken(token.secretHash(), role, Duration.ofHours(1)));
    return token;
  }

  private static <R extends Record> R patiently(
      ClusterAdminClient admin, ClusterAdminRequest<R> request) throws IOException {
    return admin.call(request, TestTimeouts.HANG, TestTimeouts.HANG);
  }

  private static NbdClient connect(InProcessCluster cluster) throws IOException {
    return NbdClient.connect(
        UnixDomainSocketAddress.of(cluster.layout().directory().nbdSocket()), "v");
  }

  /// The status code, a space, and the body.
  private static String get(NodeConfiguration node, String path) throws IOException {
    return get(node.address(), node.port(), path);
  }

  private static String get(String address, int port, String path) throws IOException {
    try (var socket = new Socket(address, port)) {
      socket
          .getOutputStream()
          .write(
              "GET %s HTTP/1.1\r\nHost: n\r\n\r\n"
                  .formatted(path)
                  .getBytes(StandardCharsets.UTF_8));
      var response = new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      return response.replaceFirst("(?s)^HTTP/1.1 (\\d+ ).*?\r\n\r\n", "$1");
    }
  }
}
