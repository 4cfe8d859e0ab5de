package io.lumeo.http;

import io.lumeo.block.StorageException;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.Records;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

/// One request, as a route's handler sees it.
///
/// @param caller who asks, and from where
/// @param target the path and query as they were sent
/// @param path the named segments of the path
/// @param query the parameters after the question mark
/// @param headers by their names
/// @param body the whole body; empty when there is none
/// @param progress told how far long work is, for a client that watches
/// @param isRecorded see [#markRecorded]
public record Call(
    Caller caller,
    String target,
    Map<String, String> path,
    Map<String, String> query,
    Headers headers,
    Body body,
    ProgressListener progress,
    AtomicBoolean isRecorded) {
  /// A call without headers or body, with which the server invokes one of its own handlers.
  public static Call internal(Caller caller, Map<String, String> path, Map<String, String> query) {
    return new Call(
        caller,
        "",
        path,
        query,
        _ -> Optional.empty(),
        () -> new byte[0],
        ProgressListener.NONE,
        new AtomicBoolean());
  }

  /// Reads the body when a resource asks for it, and only then.
  @FunctionalInterface
  public interface Body {
    /// The whole body, which must be JSON and within the size limit.
    byte[] bytes() throws IOException;

    /// The body, of any type and length. Reading fails if it is truncated or stalls.
    default InputStream stream() throws IOException {
      return new ByteArrayInputStream(bytes());
    }
  }

  /// Finds a header by its name, in any case.
  @FunctionalInterface
  public interface Headers {
    Optional<String> find(String name);
  }

  /// The same, with another progress listener.
  public Call watchedBy(ProgressListener watcher) {
    return new Call(caller, target, path, query, headers, body, watcher, isRecorded);
  }

  /// Says whether `ChangeService` records the outcome from here on, so that a failure is not
  /// recorded twice.
  public void markRecorded(boolean recorded) {
    isRecorded.set(recorded);
  }

  /// Tells how far it is.
  ///
  /// @return whether to go on
  public boolean isAt(long done, long total) {
    return progress.update(done, total);
  }

  /// Links the request's task to its plan, so that recovering the plan after a crash ends the task
  /// too.
  public void isDoneBy(String plan) {
    progress.isDoneBy(plan);
  }

  /// The part of the path that the route calls `{name}`.
  public String segment(String name) {
    var value = path.get(name);
    if (value == null) {
      throw new IllegalStateException("the route has no {" + name + "}");
    }
    return value;
  }

  /// A query parameter, if it is given.
  public Optional<String> query(String name) {
    return Optional.ofNullable(query.get(name));
  }

  /// The body as such a record or sealed interface.
  public <T> T body(Class<T> type) throws IOException {
    return Records.fromTree(Json.read(body.bytes()), type);
  }

  /// A query parameter that is true or false, and false when it is not given.
  public boolean flag(String name) throws StorageException {
    return switch (query.getOrDefault(name, "false")) {
      case "true" -> true;
      case "false" -> false;
      default ->
          throw new StorageException.InvalidArgument(
              "query parameter '" + name + "' must be true or false");
    };
  }

  /// A query parameter that is a whole number, if it is given.
  public Optional<Long> number(String name) throws StorageException {
    var text = query(name);
    if (text.isPresent() && !text.get().matches("\\d{1,18}")) {
      throw new StorageException.InvalidArgument(
          "query parameter '%s' is a whole number, not '%s'".formatted(name, text.get()));
    }
    return text.map(Long::valueOf);
  }

  /// A query parameter from `least` to `most`, or `otherwise` if it is not given.
  public long number(String name, long least, long most, long otherwise) throws StorageException {
    var text = query.get(name);
    return text == null ? otherwise : parseNumber(name, text, least, most);
  }

  /// Parses the value of the parameter `name`.
  ///
  /// @throws StorageException.InvalidArgument unless it is a whole number from `least` to `most`
  public static long parseNumber(String name, String text, long least, long most)
      throws StorageException {
    if (text.matches("\\d{1,18}")
        && Long.parseLong(text) >= least
        && Long.parseLong(text) <= most) {
      return Long.parseLong(text);
    }
    throw new StorageException.InvalidArgument(
        "'%s' must be a whole number from %d to %d, not '%s'".formatted(name, least, most, text));
  }

  /// A query parameter from 1 to `most`, if it is given.
  public Optional<Integer> count(String name, int most) throws StorageException {
    var text = query(name);
    if (text.isPresent()
        && (!text.get().matches("[1-9]\\d{0,8}") || Integer.parseInt(text.get()) > most)) {
      throw new StorageException.InvalidArgument(
          "query parameter '%s' must be a whole number from 1 to %d".formatted(name, most));
    }
    return text.map(Integer::valueOf);
  }

  /// A query parameter that names a constant of an enum, if it is given.
  ///
  /// @param refusal the message for another word, with `%s` for that word and for the choices
  public <E extends Enum<E>> Optional<E> word(String name, Class<E> type, String refusal)
      throws StorageException {
    var constants = new LinkedHashMap<String, E>();
    EnumSet.allOf(type).forEach(constant -> constants.put(Records.word(constant), constant));
    var word = query(name);
    if (word.isPresent() && !constants.containsKey(word.get())) {
      throw new StorageException.InvalidArgument(
          refusal.formatted(word.get(), String.join(", ", constants.keySet())));
    }
    return word.flatMap(known -> Optional.ofNullable(constants.get(known)));
  }
}
