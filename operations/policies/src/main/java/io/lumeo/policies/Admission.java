package io.lumeo.policies;

import java.util.List;

/// The result of an admission check before a snapshot or volume is created.
public sealed interface Admission {

  /// Creation is allowed.
  record Admitted() implements Admission {}

  /// Creation is rejected.
  ///
  /// @param reason one sentence with figures
  /// @param help suggested fixes, one sentence each
  record Refused(String reason, List<String> help) implements Admission {
    public Refused {
      help = List.copyOf(help);
    }
  }

  /// Delete this snapshot, read the free space, and ask again.
  record DeleteFirst(SnapshotFacts snapshot, String reason) implements Admission {}
}
