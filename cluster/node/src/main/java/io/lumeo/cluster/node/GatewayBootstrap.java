package io.lumeo.cluster.node;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.api.FileTransferRoutes;
import io.lumeo.cluster.files.AsyncFileClient;
import io.lumeo.cluster.files.ClusterFileStore;
import io.lumeo.cluster.gateway.Gateway;
import io.lumeo.cluster.gateway.GatewayNbdExports;
import io.lumeo.cluster.network.CertificateRenewer;
import io.lumeo.cluster.network.NodeCredentials;
import io.lumeo.cluster.network.TlsRpcTransport;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.nbd.server.NbdServer;
import io.lumeo.s3.S3Server;
import java.io.IOException;
import java.net.URLEncoder;
import java.net.UnixDomainSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;

/// Assembles and starts a gateway, and reports its health and metrics.
final class GatewayBootstrap implements NodeHealthReporter {
  /// The path of a Unix socket has to fit `sockaddr_un`, with its final zero.
  private static final int MAX_SOCKET_PATH_BYTES = 107;

  private final HeartbeatMonitor heartbeats;
  private final NbdServer nbd;

  private GatewayBootstrap(HeartbeatMonitor heartbeats, NbdServer nbd) {
    this.heartbeats = heartbeats;
    this.nbd = nbd;
  }

  static void start(
      ClusterNode node, NodeCredentials credentials, NodeConfiguration.GatewayConfig role)
      throws IOException {
    var configuration = node.configuration();
    var loop = node.openLoop();
    var network =
        new HeartbeatMonitor(
            loop, node.register(new TlsRpcTransport(loop, credentials)), configuration.timings());
    var settings =
        new Gateway.Settings(
            configuration.id(),
            configuration.endpoint(),
            configuration.host(),
            uri(role.nbdSocket(), "{name}"),
            configuration.masters(),
            ExtentGeometry.STANDARD,
            configuration.timings());
    var gateway = new Gateway(loop, network, settings);
    var fileClient = new AsyncFileClient(loop, network, gateway, settings);
    loop.execute(() -> {
      gateway.start();
      fileClient.scheduleCompaction();
      CertificateRenewer.start(loop, network, credentials, configuration.masters());
    });
    node.onStop(gateway::stop);
    var files = node.register(new ClusterFileStore(fileClient));
    var s3 = role.s3();
    if (s3 != null) {
      node.register(
          S3Server.start(s3.address(), s3.domain(), s3.certificates(), files, node.requests()));
    }
    var nbd = serve(gateway, role);
    node.<AutoCloseable>register(nbd::closeForRestart);
    node.listen(
        loop,
        credentials,
        gateway,
        new GatewayBootstrap(network, nbd),
        FileTransferRoutes.of(files));
  }

  static String uri(Path socket, String volume) {
    var path =
        URLEncoder.encode(socket.toString(), StandardCharsets.UTF_8)
            .replace("+", "%20")
            .replace("%2F", "/");
    return "nbd+unix:///%s?socket=%s".formatted(volume, path);
  }

  static void checkSocketPath(Path socket) throws StorageException {
    if (socket.toString().getBytes(StandardCharsets.UTF_8).length > MAX_SOCKET_PATH_BYTES) {
      throw new StorageException.InvalidArgument(
          "socket path %s is longer than %d bytes; choose a shorter one"
              .formatted(socket, MAX_SOCKET_PATH_BYTES));
    }
  }

  private static NbdServer serve(Gateway gateway, NodeConfiguration.GatewayConfig role)
      throws IOException {
    checkSocketPath(role.nbdSocket());
    var server =
        NbdServer.builder(new GatewayNbdExports(gateway))
            .listenShared(UnixDomainSocketAddress.of(role.nbdSocket()));
    var tcp = role.nbdAddress();
    return (tcp == null ? server : server.listen(tcp)).start();
  }

  @Override
  public List<String> problems() {
    return heartbeats.problems();
  }

  @Override
  public void collectMetrics(NodeMetricsBuilder metrics) {
    heartbeats.measure(metrics);
    metrics.gauge("nbd_clients", "Connections that have a volume open.", nbd.clients().size());
  }
}
