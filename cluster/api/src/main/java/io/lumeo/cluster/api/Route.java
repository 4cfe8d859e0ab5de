package io.lumeo.cluster.api;

import io.lumeo.cluster.protocol.RequestLog;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// One operation of the REST API: how it is asked, who may ask, and what answers it. The OpenAPI
/// description is made of these. Only administrators may ask, unless it is [#forAnybody].
///
/// @param path a segment `{id}` is a parameter; a last one `{name...}` takes the rest of the path
/// @param query the meaning of each parameter of the query; others are refused
/// @param bodyType the media type of the request's body; null if it takes none
/// @param replyRecord what its JSON is made of; null if it answers something else
public record Route(
    String method,
    String path,
    String summary,
    boolean open,
    Map<String, String> query,
    @Nullable String bodyType,
    String replyType,
    @Nullable Class<? extends Record> replyRecord,
    Handler<Reply> handler) {
  /// Answers a request, on the thread of its connection: it may block, and run beside others.
  @FunctionalInterface
  public interface Handler<R> {
    /// The answer.
    ///
    /// @throws IOException becomes an error response, with the status that fits its kind
    R answer(ApiRequest request) throws IOException;
  }

  /// One that answers with a record, as JSON with names in `snake_case`.
  public static <R extends Record> Route admin(
      String method, String path, String summary, Class<R> reply, Handler<R> handler) {
    return json(method, path, summary, reply, request -> Reply.json(handler.answer(request)));
  }

  /// The same for a handler that chooses the status or headers too.
  public static Route json(
      String method,
      String path,
      String summary,
      Class<? extends Record> reply,
      Handler<Reply> handler) {
    return new Route(method, path, summary, false, Map.of(), null, Reply.JSON, reply, handler);
  }

  /// One that answers with bytes of that media type.
  public static Route download(
      String method, String path, String summary, String mediaType, Handler<Reply> handler) {
    return new Route(method, path, summary, false, Map.of(), null, mediaType, null, handler);
  }

  /// The same route without authentication. It must change nothing, and name no volume or file.
  public Route forAnybody() {
    return new Route(method, path, summary, true, query, bodyType, replyType, replyRecord, handler);
  }

  /// The same route with one more parameter in its query.
  public Route withQuery(String name, String meaning) {
    var more = new TreeMap<>(query);
    more.put(name, meaning);
    return new Route(method, path, summary, open, more, bodyType, replyType, replyRecord, handler);
  }

  /// The same route, taking a body of that media type.
  public Route withBody(String mediaType) {
    return new Route(
        method, path, summary, open, query, mediaType, replyType, replyRecord, handler);
  }

  /// The values of its parameters, if a path with these segments is its own.
  Optional<Map<String, String>> match(List<String> segments) {
    var pattern = segments();
    var values = new HashMap<String, String>();
    for (int i = 0; i < Math.min(pattern.size(), segments.size()); i++) {
      var wanted = pattern.get(i);
      if (wanted.endsWith("...}")) {
        values.put(parameter(wanted), String.join("/", segments.subList(i, segments.size())));
        return Optional.of(values);
      } else if (wanted.startsWith("{")) {
        values.put(parameter(wanted), segments.get(i));
      } else if (!wanted.equals(segments.get(i))) {
        return Optional.empty();
      }
    }
    return pattern.size() == segments.size() ? Optional.of(values) : Optional.empty();
  }

  /// The log that takes its requests; none for a question that is not about files.
  Optional<RequestLog.Kind> log() {
    if (path.startsWith("/api/v1/files") || path.startsWith("/api/v1/uploads")) {
      return Optional.of(RequestLog.Kind.ACCESS);
    }
    return method.equals("GET") ? Optional.empty() : Optional.of(RequestLog.Kind.AUDIT);
  }

  List<String> parameters() {
    return segments().stream().filter(it -> it.startsWith("{")).map(Route::parameter).toList();
  }

  private List<String> segments() {
    return List.of(path.substring(1).split("/", -1));
  }

  private static String parameter(String segment) {
    return segment.replaceAll("[{}.]", "");
  }
}
