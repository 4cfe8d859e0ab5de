package io.lumeo.rest;

import io.lumeo.http.Caller;
import java.time.Duration;
import java.util.Map;

/// An audit event: a request to this server that was carried out or refused.
///
/// @param verb as `volume.create`
/// @param object what it was done to, as its path names it: `volumes/db`
/// @param uuid of the same, which it has under whatever name; empty if it has none
/// @param before the fields that were different before, as text; all when there is nothing now
/// @param after the same afterwards; all when there was nothing before
/// @param problem why it was not done, or empty
/// @param took how long
public record AuditEvent(
    Caller caller,
    String verb,
    String object,
    String uuid,
    Map<String, String> before,
    Map<String, String> after,
    Outcome outcome,
    String problem,
    Duration took) {
  /// The verb of a log-in.
  public static final String LOG_IN = "session.create";

  /// The verb of a log-out.
  public static final String LOG_OUT = "session.delete";

  /// What came of it.
  public enum Outcome {
    DONE,
    /// The caller was not to do it, or asked for something that is not possible.
    REFUSED,
    FAILED
  }
}
