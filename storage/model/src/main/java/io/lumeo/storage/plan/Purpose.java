package io.lumeo.storage.plan;

import io.lumeo.common.Progress;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageSystem;
import java.util.Optional;

/// The audit verb and reason of the plan that this thread is applying. A driver whose server
/// [records changes][StorageSystem#recordsChanges] sends them along, since the plan alone does not
/// tell a hold from other tags, or a policy's snapshot from a person's.
///
/// @param verb `snapshot.hold`
/// @param reason who wants it, and why
public record Purpose(String verb, String reason) {
  private static final ScopedValue<Purpose> CURRENT = ScopedValue.newInstance();

  /// Empty if the change itself says all there is to record.
  public static Optional<Purpose> current() {
    return CURRENT.isBound() ? Optional.of(CURRENT.get()) : Optional.empty();
  }

  /// Applies a plan with this as the [current][#current] purpose.
  public Outcome apply(StorageSystem system, Plan plan, Progress progress) throws StorageFailure {
    return ScopedValue.where(CURRENT, this).call(() -> system.apply(plan, progress));
  }
}
