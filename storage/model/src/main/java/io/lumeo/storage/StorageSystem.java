package io.lumeo.storage;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanOutcome;
import java.io.Closeable;
import java.io.IOException;
import java.util.Optional;

/// The pools and volumes behind one driver: a Lumeo pool, a host's LVM, a LumeoFS or Ceph cluster,
/// or any system that a [StorageDriver] opens. Callers check [capabilities][StorageCapability],
/// never the kind of system.
///
/// This interface lists and changes volumes. Everything else is in one interface per capability,
/// which a driver implements, in a class of its own, only if it has it: [#monitoring], [#space],
/// [#data], [#scrub] and [#recovery].
///
/// Implementations are thread-safe; changes to one pool are serialized.
public interface StorageSystem {

  /// The system's name in the configuration, unique among the systems that an agent manages.
  String name();

  /// Reads a consistent inventory of all pools, volumes and devices. As expensive as the system's
  /// own report.
  Inventory inventory() throws StorageException;

  /// Reads the inventory of a scope. A driver that cannot select volumes returns all of them.
  default Inventory inventory(InventoryScope scope) throws StorageException {
    return scope.probesContent() ? inventory() : basicInventory();
  }

  /// Whether [#inventory] is cheap enough to call for every request instead of caching it.
  default boolean isInventoryCheap() {
    return false;
  }

  /// Like [#inventory], but without probing the volumes' content. Sufficient to resolve names, and
  /// cheaper on some systems.
  default Inventory basicInventory() throws StorageException {
    return inventory();
  }

  /// Like [#basicInventory], but a system with a server may answer from that server's last poll.
  /// Such an answer does not wait for a change that hangs in a disk.
  default Inventory lastInventory() throws StorageException {
    return basicInventory();
  }

  /// Keeps the system's connection or files open until the result is closed, so that the calls in
  /// between reuse them. Other clients may be blocked meanwhile.
  default Closeable keepOpen() throws IOException {
    return () -> {};
  }

  /// Whether any client has, or may have, a volume open. A driver whose inventory does not show
  /// every client overrides this.
  ///
  /// @param volume the volume's UUID
  default boolean isInUse(String volume) throws StorageException {
    var now = inventory(InventoryScope.of(volume));
    return now.isStale() || now.volume(volume).filter(Volume::open).isPresent();
  }

  /// Whether scheduled retention and the trash must delete nothing, because the system's metadata
  /// was restored and may lack later holds.
  default boolean isExpiryPaused() throws StorageException {
    return false;
  }

  /// Plans a change without applying it.
  ///
  /// @throws StorageException.Refused if a safety check rejects it
  /// @throws StorageException.NotFound if an object that it names does not exist
  Plan plan(Change change) throws StorageException;

  /// Like [#plan], but may use the state cached by a query or change that has just completed.
  /// [#apply] always rereads the state.
  ///
  /// @throws StorageException if the change is rejected or names a missing object
  default Plan planFromCachedState(Change change) throws StorageException {
    return plan(change);
  }

  /// Plans a change against the last [#inventory], however old. It never contacts the system or
  /// blocks. The result is only advice: plan again before applying it.
  ///
  /// @throws StorageException.Unsupported if no inventory is cached
  default Plan preview(Change change) throws StorageException {
    throw new StorageException.Unsupported(
        "cannot preview the change: no inventory of %s is available".formatted(name()));
  }

  /// Whether the most recent plan will be applied by a server that audits it.
  default boolean recordsChanges() {
    return false;
  }

  /// Applies a plan, journaling each step for crash recovery.
  ///
  /// @throws StorageException.StalePlan if the pool has changed since the plan was created
  /// @throws StorageException.Busy if the volume must be idle but is in use
  PlanOutcome apply(Plan plan, ProgressMonitor progress) throws StorageException;

  /// Returns the system's health checks, usage samples and I/O counters.
  SystemMonitoring monitoring();

  /// Returns the measurements of space; by default, nothing can be measured.
  default SpaceAccounting space() {
    return new SpaceAccounting() {};
  }

  /// Returns the access to the content of volumes.
  ///
  /// @throws StorageException.Unsupported if the system gives none
  default VolumeDataAccess data() throws StorageException.Unsupported {
    throw new StorageException.Unsupported(
        "%s does not support direct access to volume data".formatted(name()));
  }

  /// Returns the access that a scrub needs.
  ///
  /// @throws StorageException.Unsupported if no pool can have [StorageCapability#SCRUB]
  default ScrubAccess scrub() throws StorageException.Unsupported {
    throw new StorageException.Unsupported(
        "%s cannot compute the checksums of a volume".formatted(name()));
  }

  /// Returns the interrupted plans; by default there are none, as if every plan were atomic.
  default PlanRecovery recovery() {
    return PlanRecovery.NONE;
  }

  /// Looks up a driver-specific interface without contacting the system.
  ///
  /// @return empty if this driver does not provide it
  default <T> Optional<T> extension(Class<T> type) {
    return Optional.empty();
  }
}
