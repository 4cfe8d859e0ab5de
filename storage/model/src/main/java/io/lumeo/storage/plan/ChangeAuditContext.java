package io.lumeo.storage.plan;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.StorageSystem;
import java.util.Optional;

/// The audit verb, actor and reason of the plan that this thread is applying. A driver whose server
/// [records changes][StorageSystem#recordsChanges] forwards them, since the plan alone does not
/// distinguish a hold from other tags, or a scheduled snapshot from a manual one.
///
/// @param verb `snapshot.hold`; empty for the verb of the change
/// @param actor who requested the change: `uid:0`, `policy:databases`; empty if unknown
/// @param reason why
public record ChangeAuditContext(String verb, String actor, String reason) {
  private static final ScopedValue<ChangeAuditContext> CURRENT = ScopedValue.newInstance();

  /// The context of a step that Lumeo takes by itself.
  public ChangeAuditContext(String verb, String reason) {
    this(verb, "", reason);
  }

  /// The current context; empty if the change itself is sufficient for the audit record.
  public static Optional<ChangeAuditContext> current() {
    return CURRENT.isBound() ? Optional.of(CURRENT.get()) : Optional.empty();
  }

  /// Applies a plan with this as the [current][#current] context.
  ///
  /// @throws StorageException if applying the plan fails
  public PlanOutcome apply(StorageSystem system, Plan plan, ProgressMonitor progress)
      throws StorageException {
    return ScopedValue.where(CURRENT, this).call(() -> system.apply(plan, progress));
  }
}
