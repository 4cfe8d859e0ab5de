package io.lumeo.http;

import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.common.json.Json;
import io.soabase.recordbuilder.core.RecordBuilder;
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
/// @param recordable the version of the body that may be stored, in the audit log and for retried
///   requests
@RecordBuilder
public record ApiResponse(
    int status, String mediaType, Content content, Content recordable, Map<String, String> headers)
    implements ApiResponseRecordBuilder.With {
  /// A response body.
  public sealed interface Content {}

  /// A body held in memory. It is never compared, so the array component is harmless.
  @SuppressWarnings("ArrayRecordComponent")
  public record BufferedBody(byte[] bytes) implements Content {}

  /// A body that is produced while it is sent.
  public record StreamingBody(BodyWriter source) implements Content {}

  /// Writes a body whose length is not known in advance.
  @FunctionalInterface
  public interface BodyWriter {
    /// Writes an empty body.
    BodyWriter EMPTY = _ -> {};

    /// Writes the whole body. A failure before the first write or flush becomes an error response;
    /// a later one closes the connection, so that the body never looks complete.
    ///
    /// @throws IOException if the body cannot be produced or sent
    void writeTo(OutputStream out) throws IOException;
  }

  /// A 200 response with the JSON of a record, a list of records, or a tree of maps and lists.
  public static ApiResponse ok(@Nullable Object value) {
    return json(200, value);
  }

  /// A 201 response for the new resource at `location`.
  public static ApiResponse created(String location, Object value) {
    return json(201, value).withHeader("Location", location);
  }

  /// A 202 response; `location` reports the progress.
  public static ApiResponse accepted(String location, Object task) {
    return json(202, task)
        .withHeader("Location", location)
        .withHeader("Preference-Applied", "respond-async");
  }

  /// A 204 response.
  public static ApiResponse noContent() {
    return of(204, "", new byte[0]);
  }

  /// A response with a body of any media type.
  public static ApiResponse of(int status, String mediaType, byte[] body) {
    var buffered = new BufferedBody(body);
    return new ApiResponse(status, mediaType, buffered, buffered, Map.of());
  }

  /// A 200 response with a streamed body.
  public static ApiResponse streaming(String mediaType, BodyWriter source) {
    var streaming = new StreamingBody(source);
    return new ApiResponse(200, mediaType, streaming, streaming, Map.of());
  }

  /// A streamed body of known length.
  public static ApiResponse streaming(String mediaType, long lengthBytes, BodyWriter source) {
    return streaming(mediaType, source).withHeader("Content-Length", Long.toString(lengthBytes));
  }

  /// A response that streams an immutable file.
  ///
  /// @throws java.nio.file.NoSuchFileException if the file does not exist
  public static ApiResponse file(String mediaType, Path file) throws IOException {
    return streaming(mediaType, Files.size(file), out -> Files.copy(file, out));
  }

  /// Decorates the source of a streamed body. Other responses are returned unchanged.
  public ApiResponse mapSource(UnaryOperator<BodyWriter> decorator) {
    return content instanceof StreamingBody(var source)
        ? withContent(new StreamingBody(decorator.apply(source)))
        : this;
  }

  /// Forbids content sniffing, and caching unless the response has its own `Cache-Control`.
  public ApiResponse withSecurityHeaders() {
    return withHeader("X-Content-Type-Options", "nosniff")
        .withHeader("Cache-Control", headers.getOrDefault("Cache-Control", "no-store"));
  }

  /// Returns a copy with an additional header.
  public ApiResponse withHeader(String name, String value) {
    var all = new HashMap<>(headers);
    all.put(name, value);
    return withHeaders(all);
  }

  /// Returns a copy for which `value` is stored instead of the body, which contains a secret.
  public ApiResponse withRecordable(Object value) {
    return withRecordable(new BufferedBody(Json.write(value)));
  }

  /// The response for a failure.
  public static ApiResponse of(Throwable failure) {
    return failure instanceof HttpProblemException rejected
        ? rejected.toResponse()
        : of(ErrorResponse.of(failure));
  }

  public static ApiResponse of(ErrorResponse problem) {
    return of(problem.status(), ErrorResponse.MEDIA_TYPE, Json.write(problem));
  }

  /// Returns the recordable body as a JSON tree, or null if it is not JSON.
  ///
  /// @throws InvalidJsonException if it is malformed
  public @Nullable Object recordableTree() throws InvalidJsonException {
    // A streamed or empty response gets a recordable body only from withRecordable(), as JSON.
    boolean isJson =
        mediaType.endsWith("json") || content instanceof StreamingBody || status == 204;
    return recordable instanceof BufferedBody(var bytes) && bytes.length > 0 && isJson
        ? Json.read(bytes)
        : null;
  }

  private static ApiResponse json(int status, @Nullable Object value) {
    return of(status, "application/json", Json.write(value));
  }
}
