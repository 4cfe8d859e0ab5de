package io.lumeo.http;

import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.common.json.Json;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// An HTTP response.
///
/// @param content the body
/// @param kept the version of the body that may be stored, in the audit log and for retried
///     requests
public record Answer(
    int status, String mediaType, Content content, Content kept, Map<String, String> headers) {
  /// A response body.
  public sealed interface Content {}

  /// A body held in memory. It is never compared, so the array component is harmless.
  @SuppressWarnings("ArrayRecordComponent")
  public record Whole(byte[] bytes) implements Content {}

  /// A body that is produced while it is sent.
  public record Flowing(Source source) implements Content {}

  /// Writes a body whose length is not known in advance.
  @FunctionalInterface
  public interface Source {
    /// Writes an empty body.
    Source NOTHING = _ -> {};

    /// Writes the whole body. A failure before the first write or flush becomes an error response;
    /// a later one closes the connection, so that the body never looks complete.
    ///
    /// @throws IOException if the body cannot be produced or sent
    void writeTo(OutputStream out) throws IOException;
  }

  /// A 200 response with the JSON of a record, a list of records, or a tree of maps and lists.
  public static Answer ok(@Nullable Object value) {
    return json(200, value);
  }

  /// A 201 response for the new resource at `location`.
  public static Answer created(String location, Object value) {
    return json(201, value).with("Location", location);
  }

  /// A 202 response; `location` reports the progress.
  public static Answer accepted(String location, Object task) {
    return json(202, task).with("Location", location).with("Preference-Applied", "respond-async");
  }

  /// A 204 response.
  public static Answer nothing() {
    return of(204, "", new byte[0]);
  }

  /// A response with a body of any media type.
  public static Answer of(int status, String mediaType, byte[] body) {
    var whole = new Whole(body);
    return new Answer(status, mediaType, whole, whole, Map.of());
  }

  /// A 200 response with a streamed body.
  public static Answer flowing(String mediaType, Source source) {
    var flowing = new Flowing(source);
    return new Answer(200, mediaType, flowing, flowing, Map.of());
  }

  /// A streamed body of known length.
  public static Answer flowing(String mediaType, long lengthBytes, Source source) {
    return flowing(mediaType, source).with("Content-Length", Long.toString(lengthBytes));
  }

  /// A response that streams an immutable file.
  ///
  /// @throws java.nio.file.NoSuchFileException if the file does not exist
  public static Answer file(String mediaType, Path file) throws IOException {
    return flowing(mediaType, Files.size(file), out -> Files.copy(file, out));
  }

  /// Decorates the source of a streamed body. Other responses are returned unchanged.
  public Answer mapSource(UnaryOperator<Source> decorator) {
    return content instanceof Flowing(var source)
        ? new Answer(status, mediaType, new Flowing(decorator.apply(source)), kept, headers)
        : this;
  }

  public Answer withStatus(int other) {
    return new Answer(other, mediaType, content, kept, headers);
  }

  /// Forbids content sniffing, and caching unless the response has its own `Cache-Control`.
  public Answer withSecurityHeaders() {
    return with("X-Content-Type-Options", "nosniff")
        .with("Cache-Control", headers.getOrDefault("Cache-Control", "no-store"));
  }

  /// Returns a copy with an additional header.
  public Answer with(String name, String value) {
    var all = new HashMap<>(headers);
    all.put(name, value);
    return new Answer(status, mediaType, content, kept, all);
  }

  /// Returns a copy for which `value` is stored instead of the body, which contains a secret.
  public Answer keeping(Object value) {
    return new Answer(status, mediaType, content, new Whole(Json.write(value)), headers);
  }

  /// The response for a failure.
  public static Answer of(Throwable failure) {
    return failure instanceof HttpProblem refused
        ? refused.answer()
        : of(ErrorResponse.of(failure));
  }

  public static Answer of(ErrorResponse problem) {
    return of(problem.status(), ErrorResponse.MEDIA_TYPE, Json.write(problem));
  }

  /// Returns the recordable body as a JSON tree, or null if it is not JSON.
  ///
  /// @throws InvalidJsonException if it is malformed
  public @Nullable Object keptTree() throws InvalidJsonException {
    // A streamed response gets a buffered recordable body only from withRecordable(), as JSON.
    boolean isJson = mediaType.endsWith("json") || content instanceof Flowing;
    return kept instanceof Whole(var bytes) && bytes.length > 0 && isJson ? Json.read(bytes) : null;
  }

  private static Answer json(int status, @Nullable Object value) {
    return of(status, "application/json", Json.write(value));
  }
}
