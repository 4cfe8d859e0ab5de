package io.lumeo.cluster.network;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.http.HttpClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/// A client for a node's REST API, for operations that the cluster protocol lacks.
///
/// @param role the role that the node's certificate must have
/// @param address `host:port`
/// @param timeout the timeout for a whole request
public record NodeRestClient(
    NodeCredentials credentials, PeerIdentity.Role role, String address, Duration timeout) {
  private static final int MAX_RESPONSE_BYTES = 16 << 20;
  private static final Pattern WORD_START = Pattern.compile("_([a-z])");

  /// Sends an empty POST and returns the JSON response. Blocks.
  ///
  /// @throws ClusterException the node's error; after `UNREACHABLE` the outcome is unknown
  public Map<?, ?> post(String path) throws IOException {
    return send("POST", path);
  }

  /// Gets a record, whose components the node names in snake case. Blocks.
  ///
  /// @throws IOException if the node fails, or its response is not such a record
  public <T extends Record> T get(String path, Class<T> type) throws IOException {
    return JsonRecordMapper.fromTree(toCamelCase(send("GET", path)), type);
  }

  private static @Nullable Object toCamelCase(@Nullable Object tree) {
    if (tree instanceof Map<?, ?> fields) {
      var renamed = new HashMap<String, @Nullable Object>();
      fields.forEach((name, value) ->
          renamed.put(
              WORD_START
                  .matcher(name.toString())
                  .replaceAll(it -> it.group(1).toUpperCase(Locale.ROOT)),
              toCamelCase(value)));
      return renamed;
    }
    return tree instanceof List<?> items
        ? items.stream().map(NodeRestClient::toCamelCase).toList()
        : tree;
  }

  private Map<?, ?> send(String method, String path) throws IOException {
    var response = exchange(method, path);
    if (!(Json.read(response.body().readAllBytes()) instanceof Map<?, ?> body)) {
      throw new ClusterException(
          Code.UNREACHABLE, "incomplete response from %s; try again".formatted(address));
    }
    var detail = String.valueOf(body.get("detail"));
    return switch (response.status()) {
      case 200 -> body;
      case 400 -> throw new ClusterException(Code.INVALID, detail);
      case 403 -> throw new ClusterException(Code.DENIED, detail);
      case 404 -> throw new ClusterException(Code.NOT_FOUND, detail);
      case 409 -> throw new ClusterException(Code.BUSY, detail);
      default -> throw new ClusterException(Code.FAILED, detail);
    };
  }

  /// Every node's certificate is for the name `lumeo`.
  private HttpClient.Response exchange(String method, String path) throws ClusterException {
    var tls = tlsContext(credentials.trustManager(role), credentials.keyManager());
    try {
      var node = NodeAddressResolver.resolve(address);
      return new HttpClient(
              timeout, MAX_RESPONSE_BYTES, tls, _ -> new InetAddress[] {node.getAddress()})
          .send(
              method, URI.create("https://lumeo:" + node.getPort() + path), Map.of(), new byte[0]);
    } catch (IOException e) {
      throw new ClusterException(
          Code.UNREACHABLE, "%s does not respond (%s)".formatted(address, e.getMessage()));
    }
  }

  static SSLContext tlsContext(TrustManager trust, KeyManager keys) {
    try {
      var context = SSLContext.getInstance("TLSv1.3");
      context.init(new KeyManager[] {keys}, new TrustManager[] {trust}, null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this JDK has no TLS 1.3", e);
    }
  }
}
