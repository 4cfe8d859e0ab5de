package io.lumeo.cluster.driver;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.cluster.protocol.status.ClusterStatus;
import java.io.IOException;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// The `nbd.sock` symbolic link next to the credentials of a single-machine cluster. `lumeo cluster
/// up` keeps it pointing to a running gateway, so reconnecting clients fail over.
///
/// @param gateway the current target
/// @param uri in the format of a gateway URI
record FailoverSocketLink(String gateway, String uri) {
  private static final String SOCKET = "?socket=";

  /// Empty unless there is such a link to one of these gateways.
  static Optional<FailoverSocketLink> find(
      Path credentials, List<ClusterStatus.GatewayInfo> gateways) {
    var link = credentials.resolveSibling("nbd.sock");
    if (!Files.isSymbolicLink(link)) {
      return Optional.empty();
    }
    var path = URLEncoder.encode(link.toString(), UTF_8).replace("+", "%20").replace("%2F", "/");
    return gateways.stream()
        .filter(gateway -> pointsTo(link, gateway.uri()))
        .findFirst()
        .map(gateway ->
            new FailoverSocketLink(gateway.node(), "nbd+unix:///{name}" + SOCKET + path));
  }

  private static boolean pointsTo(Path link, String uri) {
    int at = uri.indexOf(SOCKET);
    try {
      return at >= 0
          && Files.isSameFile(
              link, Path.of(URLDecoder.decode(uri.substring(at + SOCKET.length()), UTF_8)));
    } catch (IOException | IllegalArgumentException _) {
      return false; // that gateway's socket is not on this machine
    }
  }
}
