package io.lumeo.cluster.node;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.api.FileBodyRoutes;
import io.lumeo.cluster.files.ClusterFiles;
import io.lumeo.cluster.files.FileClient;
import io.lumeo.cluster.gateway.Gateway;
import io.lumeo.cluster.gateway.GatewayExports;
import io.lumeo.cluster.network.CertificateUpkeep;
import io.lumeo.cluster.network.Credentials;
import io.lumeo.cluster.network.TlsNetwork;
import io.lumeo.cluster.protocol.Geometry;
import io.lumeo.nbd.server.NbdServer;
import io.lumeo.s3.S3Server;
import java.io.IOException;
import java.net.URLEncoder;
import java.net.UnixDomainSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;

/// Assembles and starts a gateway, and reports its health and metrics.
final class GatewayWiring implements NodeReport {
  /// The path of a Unix socket has to fit `sockaddr_un`, with its final zero.
  private static final int MAX_SOCKET_PATH_BYTES = 107;

  private final HeartbeatWatch heartbeats;
  private final NbdServer nbd;

  private GatewayWiring(HeartbeatWatch heartbeats, NbdServer nbd) {
    this.heartbeats = heartbeats;
    this.nbd = nbd;
  }

  static void start(Node node, Credentials credentials, NodeConfiguration.GatewayRole role)
      throws IOException {
    var configuration = node.configuration();
    var loop = node.openLoop();
    var network =
        new HeartbeatWatch(
            loop, node.own(new TlsNetwork(loop, credentials)), configuration.timings());
    var settings =
        new Gateway.Settings(
            configuration.id(),
            configuration.endpoint(),
            configuration.host(),
            uri(role.nbdSocket(), "{name}"),
            configuration.masters(),
            Geometry.STANDARD,
            configuration.timings());
    var gateway = new Gateway(loop, network, settings);
    var fileClient = new FileClient(loop, network, gateway, settings);
    loop.execute(() -> {
      gateway.start();
      fileClient.compactForever();
      CertificateUpkeep.start(loop, network, credentials, configuration.masters());
    });
    node.atStop(gateway::stop);
    var files = node.own(new ClusterFiles(fileClient));
    var s3 = role.s3();
    if (s3 != null) {
      node.own(
          S3Server.start(s3.address(), s3.domain(), s3.certificates(), files, node.requests()));
    }
    var nbd = serve(gateway, role);
    node.<AutoCloseable>own(nbd::closeForRestart);
    node.listen(
        loop, credentials, gateway, new GatewayWiring(network, nbd), FileBodyRoutes.of(files));
  }

  static String uri(Path socket, String volume) {
    var path =
        URLEncoder.encode(socket.toString(), StandardCharsets.UTF_8)
            .replace("+", "%20")
            .replace("%2F", "/");
    return "nbd+unix:///%s?socket=%s".formatted(volume, path);
  }

  static void requireFits(Path socket) throws StorageException {
    if (socket.toString().getBytes(StandardCharsets.UTF_8).length > MAX_SOCKET_PATH_BYTES) {
      throw new StorageException.InvalidArgument(
          "socket path %s is longer than %d bytes; choose a shorter one"
              .formatted(socket, MAX_SOCKET_PATH_BYTES));
    }
  }

  private static NbdServer serve(Gateway gateway, NodeConfiguration.GatewayRole role)
      throws IOException {
    requireFits(role.nbdSocket());
    var server =
        NbdServer.builder(new GatewayExports(gateway))
            .listen(UnixDomainSocketAddress.of(role.nbdSocket()));
    var tcp = role.nbdAddress();
    return (tcp == null ? server : server.listen(tcp)).start();
  }

  @Override
  public List<String> problems() {
    return heartbeats.problems();
  }

  @Override
  public void measure(Metrics metrics) {
    heartbeats.measure(metrics);
    metrics.gauge("nbd_clients", "Connections that have a volume open.", nbd.clients().size());
  }
}
