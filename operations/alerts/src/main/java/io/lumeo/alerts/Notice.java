package io.lumeo.alerts;

import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.Severity;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// A notification about one alert.
///
/// @param severity of the step that is told of; of a resolved alert, the one last told of
/// @param begunAt when it began to fire
/// @param endedAt when it ended; null while it fires
public record Notice(
    Kind kind,
    Alert alert,
    Severity severity,
    AlertText text,
    Instant begunAt,
    @Nullable Instant endedAt) {

  /// Why it is told.
  public enum Kind {
    FIRING,
    /// Announced before, and now worse.
    WORSE,
    /// It was told before, and still is.
    STILL_FIRING,
    RESOLVED
  }

  /// An informational event: sent once and never resolved.
  ///
  /// @param rule what routes and silences know it by
  /// @param labels of what it has happened to
  public static Notice info(String rule, Map<String, String> labels, AlertText text, Instant at) {
    var problem = Problem.of(ProblemCode.EVENT, "", "").withArguments(labels);
    var alert = new Alert(rule, problem, "", 1, 0, null, null, at, List.of(at), null);
    return new Notice(Kind.FIRING, alert, Severity.INFO, text, at, null);
  }

  public boolean isResolved() {
    return kind == Kind.RESOLVED;
  }
}
