package io.lumeo.changes;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.PlanView;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// A request to [ChangeService]: the system, author, change and options. Not thread-safe.
public final class ChangeRequest {
  final StorageSystem system;
  final ChangeAuthor author;
  final @Nullable Change change;
  final @Nullable ChangeFactory factory;
  InventoryScope scope = InventoryScope.ALL;
  ProgressMonitor progress = ProgressMonitor.none();
  private @Nullable Long sequence;
  @Nullable String verb;
  private @Nullable Confirmation confirmation;

  /// Builds the change from the system's [outline][StorageSystem#basicInventory], e.g. by resolving
  /// names.
  @FunctionalInterface
  public interface ChangeFactory {
    /// Builds the change.
    ///
    /// @throws IOException if it cannot be built from this inventory, or if other input cannot be
    ///   read
    Change of(Inventory inventory) throws IOException;
  }

  /// Sees each plan right before it is applied, and throws to stop it. Not called in a dry run.
  @FunctionalInterface
  public interface Confirmation {
    /// Confirms a plan.
    ///
    /// @return whether a user approved this exact plan, which disables replanning
    /// @throws StorageException to reject the plan
    boolean confirm(PlanView plan) throws IOException;
  }

  /// Creates a request for a fixed change. The first plan uses the system's cached inventory.
  public ChangeRequest(StorageSystem system, ChangeAuthor author, Change change) {
    this(system, author, change, null);
  }

  /// Creates a request whose change depends on the inventory. The factory is called for every plan.
  public ChangeRequest(StorageSystem system, ChangeAuthor author, ChangeFactory factory) {
    this(system, author, null, factory);
  }

  private ChangeRequest(
      StorageSystem system,
      ChangeAuthor author,
      @Nullable Change change,
      @Nullable ChangeFactory factory) {
    this.system = system;
    this.author = author;
    this.change = change;
    this.factory = factory;
  }

  /// Gives the factory only the inventory of a scope.
  public ChangeRequest within(InventoryScope needed) {
    scope = needed;
    return this;
  }

  /// Reports progress to `listener`, which may also cancel.
  public ChangeRequest reportingTo(ProgressMonitor listener) {
    progress = listener;
    return this;
  }

  /// Fails with [StorageException.StalePlan] unless the pool is at the sequence that a dry run
  /// showed.
  public ChangeRequest atSequence(long expected) {
    sequence = expected;
    return this;
  }

  /// Records it under this verb instead of the one that is derived from the change.
  public ChangeRequest recordedAs(String auditVerb) {
    verb = auditVerb;
    return this;
  }

  /// Shows each plan to `hook` before it is applied.
  public ChangeRequest confirmedBy(Confirmation hook) {
    confirmation = hook;
    return this;
  }

  /// Checks the expected sequence and asks for confirmation.
  ///
  /// @return whether the caller wants this plan and no other
  boolean confirm(ChangeResult planned) throws IOException {
    var found = planned.plan().sequence();
    if (sequence != null && sequence != found) {
      throw new StorageException.StalePlan(
          "%s has changed since the plan was created (sequence %d, now %d); review the plan again"
              .formatted(system.name(), sequence, found));
    }
    return (confirmation != null && confirmation.confirm(planned.view())) || sequence != null;
  }
}
