package io.lumeo.rest;

import io.lumeo.service.client.ErrorResponse;
import io.lumeo.storage.InvalidJson;
import io.lumeo.storage.Json;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// An HTTP response.
///
/// @param content the body
/// @param kept what may be written down of it: in the audit, and for a client that asks again
public record Answer(
    int status, String mediaType, Content content, Content kept, Map<String, String> headers) {
  /// The body.
  public sealed interface Content {}

  /// All of it. Never compared with another, so the array does no harm.
  @SuppressWarnings("ArrayRecordComponent")
  record Whole(byte[] bytes) implements Content {}

  /// Written as it comes to be.
  record Flowing(Source source) implements Content {}

  /// Writes a body whose length is not known before.
  @FunctionalInterface
  public interface Source {
    /// Of a body that is empty.
    Source NOTHING = _ -> {};

    /// Returns when all is written; an exception means that the client is gone.
    void writeTo(OutputStream out) throws IOException;
  }

  /// JSON of a record, a list of records, or a tree of maps and lists.
  public static Answer ok(@Nullable Object value) {
    return json(200, value);
  }

  /// Something was made; `location` is where it can be asked for.
  public static Answer created(String location, Object value) {
    return json(201, value).with("Location", location);
  }

  /// Accepted; `location` shows the progress.
  static Answer accepted(String location, Object task) {
    return json(202, task).with("Location", location).with("Preference-Applied", "respond-async");
  }

  /// It is done, and there is nothing to say.
  public static Answer nothing() {
    return of(204, "", new byte[0]);
  }

  /// Something else than JSON.
  public static Answer of(int status, String mediaType, byte[] body) {
    var whole = new Whole(body);
    return new Answer(status, mediaType, whole, whole, Map.of());
  }

  /// What is written while it is sent.
  public static Answer flowing(String mediaType, Source source) {
    var flowing = new Flowing(source);
    return new Answer(200, mediaType, flowing, flowing, Map.of());
  }

  /// A file that no longer changes, read while it is sent.
  ///
  /// @throws java.nio.file.NoSuchFileException if it is not there
  public static Answer file(String mediaType, Path file) throws IOException {
    return flowing(mediaType, out -> Files.copy(file, out))
        .with("Content-Length", Long.toString(Files.size(file)));
  }

  /// The same; what is computed while it is sent is computed by a [worker][Workers].
  Answer writtenByWorker() {
    if (!(content instanceof Flowing(var source))) {
      return this;
    }
    return writtenBy(out ->
        Workers.call(() -> {
          source.writeTo(out);
          return out;
        }));
  }

  /// The same; a long response ends when the caller loses access.
  Answer guardedBy(GuardedOutput.Guard guard) {
    return content instanceof Flowing(var source)
        ? writtenBy(out -> source.writeTo(new GuardedOutput(out, guard)))
        : this;
  }

  private Answer writtenBy(Source source) {
    return new Answer(status, mediaType, new Flowing(source), kept, headers);
  }

  /// The same with one more header.
  public Answer with(String name, String value) {
    var all = new HashMap<>(headers);
    all.put(name, value);
    return new Answer(status, mediaType, content, kept, all);
  }

  /// The same, of which only `value` may be written down: the rest holds a secret.
  public Answer keeping(Object value) {
    return new Answer(status, mediaType, content, new Whole(Json.write(value)), headers);
  }

  /// The response for a failure.
  static Answer of(Throwable failure) {
    return failure instanceof HttpProblem refused
        ? refused.answer()
        : of(ErrorResponse.of(failure));
  }

  static Answer of(ErrorResponse problem) {
    return of(problem.status(), ErrorResponse.MEDIA_TYPE, Json.write(problem));
  }

  /// The tree of what may be written down, if that is JSON.
  @Nullable Object keptTree() throws InvalidJson {
    // A streamed body keeps something whole only through keeping(), which writes JSON.
    boolean isJson = mediaType.endsWith("json") || content instanceof Flowing;
    return kept instanceof Whole(var bytes) && bytes.length > 0 && isJson ? Json.read(bytes) : null;
  }

  private static Answer json(int status, @Nullable Object value) {
    return of(status, "application/json", Json.write(value));
  }
}
