package io.lumeo.http;

import io.lumeo.block.StorageException;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

/// A routed and authenticated request, as passed to a route's handler.
///
/// @param caller the client's identity and address
/// @param target the raw path and query
/// @param path the path parameters
/// @param query the query parameters
/// @param headers the request headers
/// @param body the request body; empty if there is none
/// @param progress receives the progress of long operations
/// @param isRecorded see [#markRecorded]
@RecordBuilder
public record RequestContext(
    CallerIdentity caller,
    String target,
    Map<String, String> path,
    Map<String, String> query,
    Headers headers,
    Body body,
    ProgressListener progress,
    AtomicBoolean isRecorded)
    implements RequestContextRecordBuilder.With {
  /// A call without headers or body, with which the server invokes one of its own handlers.
  public static RequestContext internal(
      CallerIdentity caller, Map<String, String> path, Map<String, String> query) {
    return new RequestContext(
        caller,
        "",
        path,
        query,
        _ -> Optional.empty(),
        () -> new byte[0],
        ProgressListener.NONE,
        new AtomicBoolean());
  }

  /// A request body that is read on demand.
  @FunctionalInterface
  public interface Body {
    /// Reads the entire body.
    ///
    /// @throws IOException if it is not JSON, exceeds the size limit or is truncated
    byte[] bytes() throws IOException;

    /// Opens a body of any type and length. Reading fails if it is truncated or stalls.
    default InputStream stream() throws IOException {
      return new ByteArrayInputStream(bytes());
    }
  }

  /// A case-insensitive header lookup.
  @FunctionalInterface
  public interface Headers {
    Optional<String> find(String name);
  }

  /// Sets whether `ChangeService` records the outcome, so that a failure is not recorded twice.
  public void markRecorded(boolean recorded) {
    isRecorded.set(recorded);
  }

  /// Reports progress.
  ///
  /// @return whether to continue
  public boolean reportProgress(long done, long total) {
    return progress.update(done, total);
  }

  /// Reports why the work is held up.
  public void reportWaiting(String reason) {
    progress.waiting(reason);
  }

  /// Links the request's task to its plan, so that recovering the plan after a crash ends the task
  /// too.
  public void linkPlan(String plan) {
    progress.linkPlan(plan);
  }

  /// Returns the path parameter `{name}`.
  ///
  /// @throws IllegalStateException if the route has no such parameter
  public String pathParam(String name) {
    var value = path.get(name);
    if (value == null) {
      throw new IllegalStateException("the route has no path parameter {" + name + "}");
    }
    return value;
  }

  /// A query parameter, if it is given.
  public Optional<String> query(String name) {
    return Optional.ofNullable(query.get(name));
  }

  /// Parses the JSON body as a record or sealed interface.
  ///
  /// @throws IOException if the body is unreadable or does not match `type`
  public <T> T body(Class<T> type) throws IOException {
    return JsonRecordMapper.fromTree(Json.read(body.bytes()), type);
  }

  /// Returns a boolean query parameter; false if absent.
  ///
  /// @throws StorageException.InvalidArgument if it is neither `true` nor `false`
  public boolean flag(String name) throws StorageException {
    return switch (query.getOrDefault(name, "false")) {
      case "true" -> true;
      case "false" -> false;
      default ->
          throw new StorageException.InvalidArgument(
              "query parameter '" + name + "' must be true or false");
    };
  }

  /// Returns an integer query parameter, if present.
  ///
  /// @throws StorageException.InvalidArgument if it is not a non-negative integer
  public Optional<Long> number(String name) throws StorageException {
    var text = query(name);
    if (text.isPresent() && !text.get().matches("\\d{1,18}")) {
      throw new StorageException.InvalidArgument(
          "query parameter '%s' must be a whole number, not '%s'".formatted(name, text.get()));
    }
    return text.map(Long::valueOf);
  }

  /// Returns an integer query parameter, or `defaultValue` if absent.
  ///
  /// @throws StorageException.InvalidArgument unless it is an integer from `min` to `max`
  public long number(String name, long min, long max, long defaultValue) throws StorageException {
    var text = query.get(name);
    return text == null ? defaultValue : parseNumber(name, text, min, max);
  }

  /// Parses the value of the parameter `name`.
  ///
  /// @throws StorageException.InvalidArgument unless it is an integer from `min` to `max`
  public static long parseNumber(String name, String text, long min, long max)
      throws StorageException {
    if (text.matches("\\d{1,18}") && Long.parseLong(text) >= min && Long.parseLong(text) <= max) {
      return Long.parseLong(text);
    }
    throw new StorageException.InvalidArgument(
        "'%s' must be a whole number from %d to %d, not '%s'".formatted(name, min, max, text));
  }

  /// Returns a positive integer query parameter, if present.
  ///
  /// @throws StorageException.InvalidArgument unless it is an integer from 1 to `max`
  public Optional<Integer> count(String name, int max) throws StorageException {
    var text = query(name);
    if (text.isPresent()
        && (!text.get().matches("[1-9]\\d{0,8}") || Integer.parseInt(text.get()) > max)) {
      throw new StorageException.InvalidArgument(
          "query parameter '%s' must be a whole number from 1 to %d".formatted(name, max));
    }
    return text.map(Integer::valueOf);
  }

  /// Returns an enum query parameter, if present.
  ///
  /// @param errorFormat the error message, with `%s` for the value and for the choices
  /// @throws StorageException.InvalidArgument if the value names no constant
  public <E extends Enum<E>> Optional<E> enumParam(String name, Class<E> type, String errorFormat)
      throws StorageException {
    var constants = new LinkedHashMap<String, E>();
    EnumSet.allOf(type)
        .forEach(constant -> constants.put(JsonRecordMapper.enumName(constant), constant));
    var text = query(name);
    if (text.isPresent() && !constants.containsKey(text.get())) {
      throw new StorageException.InvalidArgument(
          errorFormat.formatted(text.get(), String.join(", ", constants.keySet())));
    }
    return text.flatMap(known -> Optional.ofNullable(constants.get(known)));
  }
}
