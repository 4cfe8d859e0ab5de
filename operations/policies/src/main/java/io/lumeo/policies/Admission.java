package io.lumeo.policies;

import java.util.List;

/// The result of an admission check before a snapshot or volume is created.
public sealed interface Admission {

  /// It may be created.
  record Admitted() implements Admission {}

  /// It may not be created.
  ///
  /// @param reason why, in one sentence with figures
  /// @param help what would help, one sentence each
  record Refused(String reason, List<String> help) implements Admission {
    public Refused {
      help = List.copyOf(help);
    }
  }

  /// Delete this snapshot, read the free space, and ask again.
  record DeleteFirst(SnapshotFacts snapshot, String reason) implements Admission {}
}
