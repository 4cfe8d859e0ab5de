package io.lumeo.rest;

import io.lumeo.http.CallerIdentity;
import java.io.IOException;
import java.util.List;

/// Audits requests: the intent before a change, the outcome after it. Implementations must be
/// thread-safe.
@FunctionalInterface
public interface RequestAuditor {
  /// Records an event without an intent: a login, a logout, or an immediate rejection.
  void record(RequestAuditEvent event) throws IOException;

  /// Reserves audit capacity for a request before anything is stored.
  ///
  /// @param verb such as `volume.create`
  /// @throws IOException if none is left; the request is then rejected
  default void admit(CallerIdentity caller, String verb) throws IOException {}

  /// Records the intent of a change. By default only the outcome is recorded.
  ///
  /// @param targets the paths of the affected objects, and the UUID if there is one
  /// @throws IOException if the intent cannot be written; the change is then not applied
  default OutcomeRecorder begin(CallerIdentity caller, String verb, List<String> targets)
      throws IOException {
    return events -> {
      for (var event : events) {
        record(event);
      }
    };
  }

  /// Counts a storage change, which is audited separately, toward the caller's limits.
  default void count(RequestAuditEvent event) {}

  /// Records the outcome of one change.
  @FunctionalInterface
  interface OutcomeRecorder {
    /// Records one event per changed object.
    void record(List<RequestAuditEvent> events) throws IOException;
  }
}
