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
/// @param severity the severity of the reported step; for a resolved alert, the last one reported
/// @param begunAt when it started firing
/// @param endedAt when it ended; null while it fires
public record AlertNotification(
    Kind kind,
    Alert alert,
    Severity severity,
    AlertText text,
    Instant begunAt,
    @Nullable Instant endedAt) {

  /// The reason for a notification.
  public enum Kind {
    FIRING,
    /// Announced before, and now worse.
    WORSE,
    /// A reminder that the alert is still firing.
    STILL_FIRING,
    RESOLVED
  }

  /// Creates an informational event, which is sent once and never resolved.
  ///
  /// @param rule the name that routes and silences match
  /// @param labels the labels of the affected object
  public static AlertNotification info(
      String rule, Map<String, String> labels, AlertText text, Instant at) {
    var problem = Problem.of(ProblemCode.EVENT, "", "").withArguments(labels);
    var alert = new Alert(rule, problem, "", 1, 0, null, null, at, List.of(at), null);
    return new AlertNotification(Kind.FIRING, alert, Severity.INFO, text, at, null);
  }

  public boolean isResolved() {
    return kind == Kind.RESOLVED;
  }
}
