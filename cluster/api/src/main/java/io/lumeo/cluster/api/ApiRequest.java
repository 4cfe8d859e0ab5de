package io.lumeo.cluster.api;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.Peer;
import java.io.InputStream;
import java.net.URLEncoder;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;

/// A request to the REST API whose sender is allowed to make it. For use by its handler's thread.
public final class ApiRequest {
  private final Peer caller;
  private final RequestHead head;
  private final Map<String, String> parameters;
  private final InputStream body;

  ApiRequest(Peer caller, RequestHead head, Map<String, String> parameters, InputStream body) {
    this.caller = caller;
    this.head = head;
    this.parameters = parameters;
    this.body = body;
  }

  /// Who asks. One without a certificate has its IP address as its id.
  public Peer caller() {
    return caller;
  }

  /// A parameter of the route's path, percent-decoded.
  public String path(String name) {
    return Objects.requireNonNull(parameters.get(name), name);
  }

  /// A parameter of the query, percent-decoded.
  public Optional<String> query(String name) {
    return Optional.ofNullable(head.query().get(name));
  }

  /// A whole number from the query, or `otherwise` if it is not there.
  ///
  /// @throws ClusterException `INVALID` if it is no number from `least` to `most`
  public long number(String name, long least, long most, long otherwise) throws ClusterException {
    var text = head.query().get(name);
    return text == null ? otherwise : number(name, text, least, most);
  }

  /// A header, by its name in lower case.
  public Optional<String> header(String name) {
    return Optional.ofNullable(head.headers().get(name));
  }

  /// The body, of any length. It ends only where the sender has ended it: reading one that is cut
  /// short, or stalls for a minute, fails.
  public InputStream body() {
    return body;
  }

  /// The path and the query, percent-encoded, to send the client elsewhere with.
  String target() {
    var path = head.segments().stream().map(ApiRequest::encoded).collect(Collectors.joining("/"));
    var query =
        head.query().entrySet().stream()
            .map(each -> encoded(each.getKey()) + "=" + encoded(each.getValue()))
            .collect(Collectors.joining("&"));
    return "/" + path + (query.isEmpty() ? "" : "?" + query);
  }

  private static String encoded(String text) {
    return URLEncoder.encode(text, UTF_8).replace("+", "%20");
  }

  static long number(String name, String text, long least, long most) throws ClusterException {
    if (text.matches("\\d{1,18}")
        && Long.parseLong(text) >= least
        && Long.parseLong(text) <= most) {
      return Long.parseLong(text);
    }
    throw new ClusterException(
        ClusterException.Code.INVALID,
        "'%s' must be a whole number from %d to %d, not '%s'".formatted(name, least, most, text));
  }
}
