package io.lumeo.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.node.ClusterAdminDirectory;
import io.lumeo.cluster.node.LocalCluster;
import io.lumeo.cluster.node.PortChecker;
import io.lumeo.common.DurableFiles;
import io.lumeo.common.UnixSockets;
import io.lumeo.testing.ExternalTool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Runs `lumeo cluster gateway` with broken dependencies, and reads what it tells systemd.
class DegradedGatewayIT {
  private static final String PRINT_NOTIFICATIONS =
      """
      import socket, sys
      s = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
      s.bind(sys.argv[1])
      while True: print(s.recv(4096).decode(), flush=True)
      """;

  private final String address = LocalCluster.randomLoopback();

  @TempDir Path directory;
  private Path file;
  private Path data;
  private ExternalTool.Background systemd;

  @BeforeEach
  void createCluster() throws IOException {
    data =
        LocalCluster.create(
                new ClusterAdminDirectory(directory),
                new LocalCluster.ClusterTopology(1, 0, 1, address))
            .node("gateway-1")
            .dataDirectory();
    file = directory.resolve("gateway.yaml");
    var socket = directory.resolve("notify");
    systemd = ExternalTool.named("python3").start("-c", PRINT_NOTIFICATIONS, socket);
    systemd.await(() -> Files.exists(socket));
  }

  @AfterEach
  void stopSystemd() {
    systemd.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"prot: 1", "nbd_address: nowhere.invalid:10809"})
  void wrongOptionEndsAFirstStart(String option) throws IOException {
    configure(option);
    try (var gateway = launch()) {
      assertThat(gateway.awaitEnd()).as(gateway.output()).isEqualTo(2);
    }
  }

  @Test
  void logAndNamesAreRetriedWhileNbdIsServed() throws IOException {
    configure("");
    start().close();
    var logs = directory.resolve("logs");
    DurableFiles.deleteRecursively(logs);
    Files.createFile(logs);
    configure("nbd_address: nowhere.invalid:10809\ns3_address: nowhere.invalid:10898");

    try (var gateway = start()) {
      gateway.await(() -> status().contains("FAILING: log file"));
      assertThat(status()).contains("FAILING: NBD port", "FAILING: S3 port", "cannot be resolved");
      Files.delete(logs);
      gateway.await(() -> !status().contains("FAILING: log file"));
      assertThat(logs.resolve("gateway-1.log")).exists();
    }
  }

  @Test
  void hangingLogDelaysNeitherStartNorStop() throws IOException {
    configure("");
    start().close();
    var log = directory.resolve("logs/gateway-1.log");
    Files.delete(log);
    ExternalTool.named("mkfifo").run(log).expectSuccess();

    try (var gateway = start()) {
      ExternalTool.named("kill").run(gateway.pid()).expectSuccess();
      assertThat(gateway.awaitEnd()).as(gateway.output()).isZero();
    }
  }

  @Test
  void typoLeavesTheLastValidConfigurationWithoutItsTrustedAddresses() throws IOException {
    var valid = "s3_address: %s:10898\napi_trusted_addresses: 127.0.0.1".formatted(address);
    configure(valid);
    try (var gateway = start()) {
      assertThat(gateway.output()).contains("administrator access");
    }
    Files.writeString(file, "{");

    try (var gateway = start()) {
      assertThat(status()).contains("FAILING: configuration", "invalid YAML");
      assertThat(PortChecker.isFree(address, 10_898)).isFalse();
      assertThat(gateway.output()).doesNotContain("administrator access");
      configure(valid);
      gateway.await(() -> status().contains("restart the gateway"));
    }

    Files.writeString(file, "{");
    DurableFiles.deleteRecursively(data);
    try (var gateway = launch()) {
      assertThat(gateway.awaitEnd()).isEqualTo(2);
      assertThat(data).doesNotExist();
    }
  }

  private void configure(String options) throws IOException {
    Files.writeString(
        file,
        """
        node_id: gateway-1
        address: %s
        master_address: %1$s:9000
        data_dir: %s
        log_dir: logs
        nbd_socket: nbd.sock
        %s
        """
            .formatted(address, data, options));
  }

  private ExternalTool.Background start() {
    int seen = systemd.output().length();
    var gateway = launch();
    try {
      gateway.await(() -> systemd.output().substring(seen).contains("READY=1"));
      assertThat(UnixSockets.isListening(directory.resolve("nbd.sock"))).isTrue();
      return gateway;
    } catch (AssertionError e) {
      gateway.close();
      throw e;
    }
  }

  private ExternalTool.Background launch() {
    return ExternalTool.of(LumeoProcess.commandLine("cluster", "gateway", "--config"))
        .with("NOTIFY_SOCKET", directory.resolve("notify").toString())
        .with("LUMEO_CACHE_DIR", directory.resolve("cache").toString())
        .start(file);
  }

  private String status() {
    return systemd.output().lines().filter(line -> line.startsWith("STATUS=")).toList().getLast();
  }
}
