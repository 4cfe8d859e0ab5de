package io.lumeo.policies;

import io.lumeo.problem.Message;
import java.util.List;

/// The result of an admission check before a snapshot or volume is created.
public sealed interface AdmissionDecision {

  /// Creation is allowed.
  record Admitted() implements AdmissionDecision {}

  /// Creation is rejected.
  ///
  /// @param reason one sentence with figures
  /// @param suggestions suggested fixes, one sentence each
  record Refused(Message reason, List<Message> suggestions) implements AdmissionDecision {
    public Refused {
      suggestions = List.copyOf(suggestions);
    }
  }

  /// Delete this snapshot, read the free space, and ask again.
  record DeleteFirst(RetentionCandidate snapshot, Message reason) implements AdmissionDecision {}
}
