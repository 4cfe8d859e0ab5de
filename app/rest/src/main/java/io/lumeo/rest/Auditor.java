package io.lumeo.rest;

import io.lumeo.http.Caller;
import java.io.IOException;
import java.util.List;

/// Audits requests: the intent before a change, the outcome after it. Must be safe for use by
/// several threads.
@FunctionalInterface
public interface Auditor {
  /// Writes down what has no intent: a log-in, a log-out, or a request that was refused at once.
  ///
  /// @throws IOException if it cannot be written down
  void saw(AuditEvent event) throws IOException;

  /// Makes room to record a request, before anything is stored for it.
  ///
  /// @param verb as `volume.create`
  /// @throws IOException if there is none; the request is refused then
  default void admit(Caller caller, String verb) throws IOException {}

  /// Writes down that a change is about to be made. By default only its outcome is written down.
  ///
  /// @param targets the paths of what is changed or made, and the uuid if there is one
  /// @throws IOException if it cannot be written down; the change is not made then
  default Ending begin(Caller caller, String verb, List<String> targets) throws IOException {
    return events -> {
      for (var event : events) {
        saw(event);
      }
    };
  }

  /// Counts a change of storage, which has recorded itself, towards the limits of its caller.
  default void count(AuditEvent event) {}

  /// Takes the outcome of one change.
  @FunctionalInterface
  interface Ending {
    /// Records one event for each thing that was changed.
    ///
    /// @throws IOException if they cannot be written down
    void saw(List<AuditEvent> events) throws IOException;
  }
}
