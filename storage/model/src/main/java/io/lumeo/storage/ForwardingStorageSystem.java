package io.lumeo.storage;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanOutcome;
import java.io.Closeable;
import java.io.IOException;
import java.util.Optional;

/// Base class for decorators: delegates every call to another [StorageSystem]. To change a
/// capability, override its accessor and return a subclass of its forwarding class, such as
/// [ForwardingDataAccess].
public abstract class ForwardingStorageSystem implements StorageSystem {
  /// The delegate.
  protected final StorageSystem system;

  protected ForwardingStorageSystem(StorageSystem system) {
    this.system = system;
  }

  /// A call that is forwarded.
  @FunctionalInterface
  public interface Operation<T> {
    /// Performs the call on `system`.
    T apply(StorageSystem system) throws StorageException;
  }

  /// Chooses the system that performs a call.
  public interface Router {
    /// Performs the call on the chosen system.
    <T> T forward(Operation<T> operation) throws StorageException;

    /// Returns a router that always chooses `system`.
    static Router to(StorageSystem system) {
      return new Router() {
        @Override
        public <T> T forward(Operation<T> operation) throws StorageException {
          return operation.apply(system);
        }
      };
    }
  }

  /// Passes a call on to the delegate. A subclass may choose another system for each call, which
  /// then applies to the calls of the capabilities too.
  protected <T> T forward(Operation<T> operation) throws StorageException {
    return operation.apply(system);
  }

  @Override
  public String name() {
    return system.name();
  }

  @Override
  public SystemMonitoring monitoring() {
    return new ForwardingMonitoring(this::forward);
  }

  @Override
  public SpaceAccounting space() {
    return new ForwardingSpaceAccounting(this::forward);
  }

  @Override
  public VolumeDataAccess data() {
    return new ForwardingDataAccess(this::forward);
  }

  @Override
  public ScrubAccess scrub() {
    return new ForwardingScrubAccess(this::forward);
  }

  @Override
  public PlanRecovery recovery() {
    return new ForwardingPlanRecovery(this::forward);
  }

  @Override
  public Inventory inventory() throws StorageException {
    return forward(target -> target.inventory());
  }

  @Override
  public Inventory inventory(InventoryScope scope) throws StorageException {
    return forward(target -> target.inventory(scope));
  }

  @Override
  public boolean isInventoryCheap() {
    return system.isInventoryCheap();
  }

  @Override
  public Inventory basicInventory() throws StorageException {
    return forward(target -> target.basicInventory());
  }

  @Override
  public Inventory lastInventory() throws StorageException {
    return forward(target -> target.lastInventory());
  }

  @Override
  public Closeable keepOpen() throws IOException {
    return system.keepOpen();
  }

  @Override
  public boolean isInUse(String volume) throws StorageException {
    return forward(target -> target.isInUse(volume));
  }

  @Override
  public boolean isExpiryPaused() throws StorageException {
    return forward(StorageSystem::isExpiryPaused);
  }

  @Override
  public <T> Optional<T> extension(Class<T> type) {
    return system.extension(type);
  }

  @Override
  public Plan plan(Change change) throws StorageException {
    return forward(target -> target.plan(change));
  }

  @Override
  public Plan planFromCachedState(Change change) throws StorageException {
    return forward(target -> target.planFromCachedState(change));
  }

  @Override
  public Plan preview(Change change) throws StorageException {
    return forward(target -> target.preview(change));
  }

  @Override
  public boolean recordsChanges() {
    return system.recordsChanges();
  }

  @Override
  public PlanOutcome apply(Plan plan, ProgressMonitor progress) throws StorageException {
    return forward(target -> target.apply(plan, progress));
  }
}
