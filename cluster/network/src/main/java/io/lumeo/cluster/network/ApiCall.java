package io.lumeo.cluster.network;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.Peer;
import io.lumeo.storage.Json;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.regex.Pattern;

/// One request to the REST API of a node, for what the cluster's protocol has no message for.
///
/// @param role that the node must prove
/// @param address `host:port`
/// @param patience for the connection, and again for the answer
public record ApiCall(Credentials credentials, Peer.Role role, String address, Duration patience) {
  private static final int MAX_ANSWER_BYTES = 1 << 20;
  private static final Pattern ANSWER =
      Pattern.compile("HTTP/1.1 (\\d{3}) .*?\r\n\r\n(\\{.*)", Pattern.DOTALL);

  /// Posts without a body, and gives the JSON object of the answer. Blocks.
  ///
  /// @throws ClusterException with the node's reason; or `UNREACHABLE`, and then it may or may not
  ///   have been done
  public Map<?, ?> post(String path) throws IOException {
    var answer = ANSWER.matcher(exchange("POST " + path + " HTTP/1.1\r\nHost: lumeo\r\n\r\n"));
    if (!answer.matches()
        || !(Json.read(answer.group(2).getBytes(UTF_8)) instanceof Map<?, ?> body)) {
      throw new ClusterException(
          Code.UNREACHABLE, "%s has broken off its answer; ask again".formatted(address));
    }
    var detail = String.valueOf(body.get("detail"));
    return switch (answer.group(1)) {
      case "200" -> body;
      case "400" -> throw new ClusterException(Code.INVALID, detail);
      case "403" -> throw new ClusterException(Code.DENIED, detail);
      case "404" -> throw new ClusterException(Code.NOT_FOUND, detail);
      case "409" -> throw new ClusterException(Code.BUSY, detail);
      default -> throw new ClusterException(Code.FAILED, detail);
    };
  }

  private String exchange(String request) throws ClusterException {
    var factory = Connection.tls(credentials.trustManager(role), credentials.keyManager());
    try (var socket = new BufferedSocket()) {
      socket.connect(Addresses.resolve(address), (int) patience.toMillis());
      socket.setSoTimeout((int) patience.toMillis());
      var tls = factory.createSocket(socket, null, -1, true);
      tls.getOutputStream().write(request.getBytes(UTF_8));
      tls.getOutputStream().flush();
      return new String(tls.getInputStream().readNBytes(MAX_ANSWER_BYTES), UTF_8);
    } catch (IOException e) {
      throw new ClusterException(
          Code.UNREACHABLE, "%s does not answer (%s)".formatted(address, e.getMessage()));
    }
  }
}
