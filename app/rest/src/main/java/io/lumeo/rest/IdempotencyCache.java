package io.lumeo.rest;

import io.lumeo.block.StorageException;
import io.lumeo.common.Sha256;
import io.lumeo.common.json.Json;
import io.lumeo.http.ApiResponse;
import io.lumeo.http.HttpProblemException;
import io.lumeo.problem.ProblemCode;
import io.lumeo.state.StateDatabase;
import io.lumeo.state.StateDatabaseException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import org.jdbi.v3.core.Handle;

/// Caches for a day the responses to changes with an `Idempotency-Key`, so that a retry is not
/// applied twice.
///
/// Only successes are cached; refused or failed requests may be retried.
final class IdempotencyCache {
  private static final Duration RETENTION = Duration.ofDays(1);
  private static final int MAX_KEY_LENGTH = 200;

  private static final List<String> SCRIPTS =
      List.of(
          """
          CREATE TABLE reply (
            key TEXT PRIMARY KEY,
            request TEXT NOT NULL,
            run TEXT NOT NULL,
            at INTEGER NOT NULL,
            status INTEGER,
            type TEXT,
            headers TEXT,
            body BLOB);
          CREATE INDEX reply_at ON reply (at);
          """);

  private final StateDatabase database;
  private final InstantSource clock;

  /// Distinguishes running requests from those interrupted by a crash.
  private final String run = UUID.randomUUID().toString();

  IdempotencyCache(StateDatabase database, InstantSource clock) throws StateDatabaseException {
    database.migrate("replies", SCRIPTS);
    this.database = database;
    this.clock = clock;
  }

  /// A change that may have been made already.
  interface IdempotentOperation {
    ApiResponse execute() throws IOException;
  }

  /// Applies the change, or replays its first response.
  ///
  /// @param owner the caller; keys are scoped to it
  /// @param request the method, path and body, or a hash of them
  ApiResponse executeOnce(String key, String owner, String request, IdempotentOperation change)
      throws IOException {
    if (key.isBlank() || key.length() > MAX_KEY_LENGTH) {
      throw new StorageException.InvalidArgument(
          "Idempotency-Key must have 1 to %d characters".formatted(MAX_KEY_LENGTH));
    }
    var id = Sha256.hex(owner + "\n" + key);
    var known = begin(id, request);
    if (known.isPresent()) {
      return known.get().replay(request, run);
    }
    var isDone = false;
    try {
      var response = change.execute();
      store(id, response);
      isDone = true;
      return response;
    } finally {
      if (!isDone) {
        database.write(handle -> handle.execute("DELETE FROM reply WHERE key = ?", id));
      }
    }
  }

  /// Marks the key as in progress, or returns its existing entry.
  private Optional<CachedResponse> begin(String id, String request) {
    long now = clock.millis();
    return database.write(handle -> {
      handle.execute("DELETE FROM reply WHERE at < ?", now - RETENTION.toMillis());
      var known = find(handle, id);
      if (known.isEmpty()) {
        handle.execute(
            "INSERT INTO reply (key, request, run, at) VALUES (?, ?, ?, ?)", id, request, run, now);
      }
      return known;
    });
  }

  private static Optional<CachedResponse> find(Handle handle, String id) {
    return handle
        .select("SELECT * FROM reply WHERE key = ?", id)
        .map((row, _) ->
            new CachedResponse(
                row.getString("request"),
                row.getString("run"),
                row.getInt("status"),
                row.getString("type"),
                row.getString("headers"),
                row.getBytes("body")))
        .findOne();
  }

  private void store(String id, ApiResponse response) {
    var body =
        response.status() != 204
                && response.recordable() instanceof ApiResponse.BufferedBody(var bytes)
            ? bytes
            : new byte[0];
    var headers = new TreeMap<>(response.headers());
    headers.remove("Set-Cookie"); // which is a secret
    database.write(handle ->
        handle.execute(
            "UPDATE reply SET status = ?, type = ?, headers = ?, body = ? WHERE key = ?",
            response.status(),
            response.mediaType(),
            Json.writeString(headers),
            body,
            id));
  }

  /// The stored entry of a key.
  ///
  /// @param status 0 while the request is in progress
  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record CachedResponse(
      String request, String run, int status, String type, String headers, byte[] body) {
    ApiResponse replay(String fingerprint, String now) throws IOException {
      if (!request.equals(fingerprint)) {
        throw new HttpProblemException(
            ProblemCode.KEY_REUSED,
            "this Idempotency-Key was used for a different request; use a new key for each"
                + " request");
      }
      if (status == 0) {
        throw new StorageException.Busy(
            run.equals(now)
                ? "a request with this key is still in progress; try again in a moment"
                : "the server stopped during this request; check whether it took effect,"
                    + " and if not, retry with a new key");
      }
      var response = ApiResponse.of(status, type, body);
      if (Json.read(headers.getBytes(StandardCharsets.UTF_8)) instanceof Map<?, ?> map) {
        for (var header : map.entrySet()) {
          response = response.withHeader((String) header.getKey(), (String) header.getValue());
        }
      }
      return response.withHeader("Idempotent-Replayed", "true");
    }
  }
}
