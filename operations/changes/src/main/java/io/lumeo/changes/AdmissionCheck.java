package io.lumeo.changes;

import io.lumeo.block.StorageException;
import io.lumeo.problem.Message;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.plan.Change;

/// Admission check of a change by the owner's rules, as opposed to the system's own.
@FunctionalInterface
public interface AdmissionCheck {

  /// Checks a change before it is planned.
  Verdict check(StorageSystem system, Change change) throws StorageException;

  /// The result of an admission check.
  sealed interface Verdict {}

  /// The change is allowed.
  record Allowed() implements Verdict {}

  /// The change is allowed with a warning.
  record Warned(Message reason) implements Verdict {}

  /// The change is refused.
  record Rejected(Message reason) implements Verdict {}
}
