package io.lumeo.cluster.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.lumeo.cluster.network.NodeConnectivityProbe;
import io.lumeo.common.UnixSockets;
import io.lumeo.testing.RecordCopy;
import io.lumeo.testing.Slow;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Slow
class GatewayComponentsTest {
  private static final int NBD_PORT = 10_899;
  private static final int S3_PORT = 10_898;

  private final String address = LocalCluster.randomLoopback();

  @TempDir Path directory;
  private NodeConfiguration gateway;

  @BeforeEach
  void configure() throws IOException {
    var layout =
        LocalCluster.create(
            new ClusterAdminDirectory(directory),
            new LocalCluster.ClusterTopology(1, 0, 1, address));
    var role =
        new NodeConfiguration.GatewayConfig(
            directory.resolve("nbd.sock"),
            new InetSocketAddress(address, NBD_PORT),
            List.of(),
            new S3ListenerConfig(new InetSocketAddress(address, S3_PORT), null, null));
    gateway =
        RecordCopy.of(layout.node("gateway-1").withRole(role))
            .set(NodeConfiguration::logDirectory)
            .to(directory.resolve("requests"))
            .build();
  }

  @Test
  void aWrongOptionFailsEveryStartUntilOneHasSucceeded() throws IOException {
    try (var _ = occupy(S3_PORT)) {
      assertThatThrownBy(this::start).hasMessageContaining("S3 cannot listen");
      assertThatThrownBy(this::start).hasMessageContaining("S3 cannot listen");
    }
  }

  @Test
  void laterStartsServeNbdAndRetryEverythingElse() throws IOException {
    start().close();
    var logs = directory.resolve("requests");
    Files.delete(logs);
    Files.createFile(logs);
    var taken = List.of(occupy(gateway.port()), occupy(NBD_PORT), occupy(S3_PORT));

    try (var _ = start()) {
      assertThat(UnixSockets.isListening(directory.resolve("nbd.sock"))).isTrue();
      assertThat(failed()).containsExactly("node port");
      taken.getFirst().close();
      await().until(() -> failed().equals(List.of("NBD port", "S3 port", "request log")));
      for (var socket : taken) {
        socket.close();
      }
      Files.delete(logs);
      await().until(() -> failed().isEmpty());
      assertThat(List.of(NBD_PORT, S3_PORT)).noneMatch(port -> PortChecker.isFree(address, port));
    }
    await()
        .until(() ->
            PortChecker.isFree(address, gateway.port()) && PortChecker.isFree(address, S3_PORT));
  }

  private List<String> failed() {
    return new NodeConnectivityProbe("", InstantSource.system(), Duration.ofSeconds(2))
        .failedComponents(gateway.id(), gateway.endpoint()).stream()
            .map(line -> line.substring(0, line.indexOf(':')))
            .toList();
  }

  private ClusterNode start() throws IOException {
    return ClusterNode.start(gateway, _ -> {});
  }

  /// A closed listener may keep its port for a moment, as when another test is starting a process.
  private ServerSocket occupy(int port) {
    return await()
        .ignoreException(BindException.class)
        .until(
            () -> new ServerSocket(port, 50, InetAddress.getByName(address)),
            ServerSocket::isBound);
  }
}
