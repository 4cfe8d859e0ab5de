package io.lumeo.rest;

import io.lumeo.http.ErrorResponse;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/// A background task as REST shows it.
///
/// @param title what is done, to what
/// @param verb the same as the audit calls it, `volume.delete`
/// @param object what it is done to, `volumes/db`
/// @param done how much of `total` is, in whatever fits the work; both 0 when that is not known
/// @param by who wanted it
/// @param plan by which it is done on a system: after a crash that is finished or taken back, and
///   the task ends with it; null for what is done in one go
/// @param problem why it was not done, or null
/// @param result what the request would have been answered, or null
public record TaskView(
    String id,
    String title,
    String verb,
    String object,
    State state,
    long done,
    long total,
    Instant startedAt,
    @Nullable Instant endedAt,
    String by,
    @Nullable String plan,
    @Nullable ErrorResponse problem,
    @Nullable Object result) {
  /// Where it is.
  public enum State {
    RUNNING,
    DONE,
    FAILED,
    CANCELLED
  }

  TaskView at(long nowDone, long nowTotal) {
    return new TaskView(
        id, title, verb, object, state, nowDone, nowTotal, startedAt, endedAt, by, plan, problem,
        result);
  }

  TaskView ended(State end, Instant at, @Nullable ErrorResponse why, @Nullable Object came) {
    return new TaskView(
        id, title, verb, object, end, done, total, startedAt, at, by, plan, why, came);
  }
}
