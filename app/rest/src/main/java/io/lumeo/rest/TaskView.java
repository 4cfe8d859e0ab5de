package io.lumeo.rest;

import io.lumeo.http.ErrorResponse;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/// A background task in responses.
///
/// @param title the action and its target
/// @param verb the audit verb, such as `volume.delete`
/// @param object the target, such as `volumes/db`
/// @param done progress toward `total`, in task-specific units; both are 0 if unknown
/// @param by the user who started the task
/// @param actor the same user as the audit log names them; null in a task of release 0.3.0
/// @param plan the ID of its plan, which is resumed or rolled back after a crash; or null
/// @param problem the error, or null
/// @param result the response body of the request, or null
/// @param waiting why a running task is held up, such as a request that it retries; or null
@RecordBuilder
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
    @Nullable String actor,
    @Nullable String plan,
    @Nullable ErrorResponse problem,
    @Nullable Object result,
    @Nullable String waiting)
    implements TaskViewRecordBuilder.With {
  /// The state of a task.
  public enum State {
    RUNNING,
    DONE,
    FAILED,
    CANCELLED
  }

  TaskView withProgress(long nowDone, long nowTotal) {
    return with().done(nowDone).total(nowTotal).waiting(nowDone == done ? waiting : null).build();
  }

  /// Returns a copy that has ended.
  public TaskView withOutcome(
      State end, Instant at, @Nullable ErrorResponse error, @Nullable Object value) {
    return with().state(end).endedAt(at).problem(error).result(value).waiting(null).build();
  }
}
