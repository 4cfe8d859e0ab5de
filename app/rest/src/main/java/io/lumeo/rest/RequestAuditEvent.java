package io.lumeo.rest;

import io.lumeo.http.CallerIdentity;
import java.time.Duration;
import java.util.Map;

/// The audit event of an executed or rejected request.
///
/// @param verb such as `volume.create`
/// @param object the target's path, such as `volumes/db`
/// @param uuid the target's UUID; empty if it has none
/// @param before the old values of the changed fields; all fields for a deletion
/// @param after the new values; all fields for a creation
/// @param problem the error message, or empty
/// @param duration the request's duration
public record RequestAuditEvent(
    CallerIdentity caller,
    String verb,
    String object,
    String uuid,
    Map<String, String> before,
    Map<String, String> after,
    Outcome outcome,
    String problem,
    Duration duration) {
  /// The verb of a login.
  public static final String LOGIN = "session.create";

  /// The verb of a logout.
  public static final String LOGOUT = "session.delete";

  /// The outcome of a request.
  public enum Outcome {
    DONE,
    /// The request was unauthorized or invalid.
    REFUSED,
    FAILED
  }
}
