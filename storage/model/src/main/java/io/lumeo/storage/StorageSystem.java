package io.lumeo.storage;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.text.UnitFormat;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.content.DataRepair;
import io.lumeo.storage.content.MappedRange;
import io.lumeo.storage.content.SnapshotDelta;
import io.lumeo.storage.content.SnapshotInspectionReport;
import io.lumeo.storage.content.SnapshotInspectionRequest;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.content.VolumeRangeChannel;
import io.lumeo.storage.health.HealthCheckResult;
import io.lumeo.storage.health.RemedyAdvisor;
import io.lumeo.storage.iostat.IoSample;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.storage.plan.UnfinishedPlan;
import java.io.Closeable;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The pools and volumes behind one driver: a Lumeo pool, a host's LVM, a LumeoFS or Ceph cluster,
/// or any system that a [StorageDriver] opens. Callers check [capabilities][StorageCapability],
/// never the kind of system.
///
/// Implementations are thread-safe; changes to one pool are serialized.
public interface StorageSystem {

  /// The system's name in the configuration, unique among the systems that an agent manages.
  String name();

  /// Reads a consistent inventory of all pools, volumes and devices. As expensive as the system's
  /// own report.
  Inventory inventory() throws StorageException;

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

  /// Runs the driver's own health checks. Read-only, but more expensive than [#inventory].
  ///
  /// @param advisors creates the advisor for the checked inventory
  default HealthCheckResult diagnose(Function<Inventory, RemedyAdvisor> advisors)
      throws StorageException {
    return new HealthCheckResult(inventory(), List.of());
  }

  /// Keeps the system's connection or files open until the result is closed, so that the calls in
  /// between reuse them. Other clients may be blocked meanwhile.
  default Closeable keepOpen() throws IOException {
    return () -> {};
  }

  /// The driver-specific properties of a pool or volume, as JSON fields for display.
  default Map<String, @Nullable Object> details(String uuid) throws StorageException {
    return Map.of();
  }

  /// Whether any client has, or may have, a volume open. A driver whose inventory does not show
  /// every client overrides this.
  ///
  /// @param volume the volume's UUID
  default boolean isInUse(String volume) throws StorageException {
    var now = basicInventory();
    return now.isStale() || now.volume(volume).filter(Volume::open).isPresent();
  }

  /// Whether scheduled retention and the trash must delete nothing, because the system's metadata
  /// was restored and may lack later holds.
  default boolean isExpiryPaused() throws StorageException {
    return false;
  }

  /// Samples the usage of all pools and volumes without taking the system's locks. Cheap enough to
  /// poll every few seconds.
  List<UsageSample> usage() throws StorageException;

  /// Reads the I/O counters that the system keeps for its volumes, pools and disks. The kernel's
  /// counters of a system whose volumes are block devices are not among them.
  ///
  /// @param seen a recent inventory; the result may have other volumes too
  default IoSample ioCounters(Inventory seen) throws StorageException {
    return IoSample.EMPTY;
  }

  /// Measures the space that each snapshot of a pool holds exclusively. Read-only; scans all of the
  /// pool's mappings, which takes seconds to a few minutes.
  ///
  /// @param pool the pool's UUID
  /// @return an empty list if the system cannot measure it
  default List<ReclaimableSnapshotSpace> snapshotSpace(String pool) throws StorageException {
    return List.of();
  }

  /// Measures the space that deleting each volume or snapshot alone would free: the unshared blocks
  /// of a thin one, or all the space of a thick one. Read-only; scans their mappings, which can
  /// take minutes.
  ///
  /// @param volumes their UUIDs
  /// @return bytes by UUID, omitting volumes that no longer exist or cannot be measured
  /// @throws StorageException.Cancelled if `progress` is cancelled
  default Map<String, Long> exclusiveBytes(Set<String> volumes, ProgressMonitor progress)
      throws StorageException {
    return Map.of();
  }

  /// Measures the space that deleting a set of snapshots would free, for several sets. That
  /// includes the blocks that its members share only with each other, and excludes those that a
  /// volume, a clone or anything else in the trash still uses. Read-only; can take minutes.
  ///
  /// @param sets disjoint, non-empty sets of UUIDs, by any key
  /// @return bytes by key, omitting sets that cannot be measured or have a missing member
  /// @throws StorageException if the mappings cannot be read or `progress` is cancelled
  default Map<String, Long> freedBytes(Map<String, Set<String>> sets, ProgressMonitor progress)
      throws StorageException {
    return Map.of();
  }

  /// Breaks down the space usage of a volume or snapshot. Read-only.
  ///
  /// @param volume its UUID
  /// @throws StorageException.Unsupported unless it has [StorageCapability#EXPLAIN]
  default SpaceUsageExplanation explain(String volume) throws StorageException {
    throw new StorageException.Unsupported(
        "%s cannot explain a volume's space usage".formatted(name()),
        RemedyAction.SHOW_VOLUME
            .of()
            .withInstruction("'{command}' shows how much space deleting it would free"));
  }

  /// Looks up a driver-specific interface without contacting the system.
  ///
  /// @return empty if this driver does not provide it
  default <T> Optional<T> extension(Class<T> type) {
    return Optional.empty();
  }

  /// Computes the ranges in which a thin snapshot may differ from another of the same volume.
  ///
  /// @param snapshot its UUID
  /// @param base the other snapshot's UUID, or null to compare with an empty volume
  /// @throws StorageException.Unsupported if the system cannot compute it, as for a classic
  ///   snapshot
  default SnapshotDelta delta(String snapshot, @Nullable String base) throws StorageException {
    throw new StorageException.Unsupported(
        "%s cannot list the changes between snapshots".formatted(name()));
  }

  /// One page of [#delta]: its first `limit` extents that end after byte `begin`.
  ///
  /// @throws StorageException.Unsupported if the system cannot compute the delta
  default SnapshotDelta delta(String snapshot, @Nullable String base, long begin, int limit)
      throws StorageException {
    var all = delta(snapshot, base);
    var page =
        Stream.concat(all.written().stream(), all.emptied().stream())
            .filter(extent -> extent.end() > begin)
            .sorted(Comparator.comparingLong(VolumeRange::offset))
            .limit(limit)
            .collect(Collectors.toSet());
    return new SnapshotDelta(
        all.written().stream().filter(page::contains).toList(),
        all.emptied().stream().filter(page::contains).toList());
  }

  /// The ranges of a snapshot that are guaranteed not to have been written or discarded by any
  /// program since it was created. A read-only flag that an administrator can toggle is no such
  /// guarantee. Incremental copies verify all other ranges of their base, so a driver may always
  /// omit ranges.
  ///
  /// @param snapshot its UUID
  /// @return disjoint ranges in ascending order
  default List<VolumeRange> unmodifiedExtents(String snapshot) throws StorageException {
    return List.of();
  }

  /// The logical sector size of a pool's volumes, in bytes.
  ///
  /// @param pool its uuid
  default int sectorBytes(String pool) throws StorageException {
    return UnitFormat.SECTOR_BYTES;
  }

  /// Opens ranges of a volume for a transfer from or to another system. The volume is in use until
  /// the result is closed.
  ///
  /// @param volume its UUID
  /// @param extents ascending, disjoint and aligned to 512 bytes
  /// @param writable allowed only for a volume created by [Change.BeginCopy]
  /// @throws StorageException.Unsupported if the system gives no access to volume data
  /// @throws StorageException.Refused if write access is requested for any other volume
  default VolumeRangeChannel open(String volume, List<VolumeRange> extents, boolean writable)
      throws StorageException {
    throw new StorageException.Unsupported(
        "%s does not support direct access to volume data".formatted(name()));
  }

  /// Visits the mappings of a thin volume or snapshot that overlap a range, in any order.
  ///
  /// @throws StorageException.Unsupported unless its pool has [StorageCapability#SCRUB]
  default void mappings(String volume, VolumeRange range, Consumer<MappedRange> visitor)
      throws StorageException {
    throw new StorageException.Unsupported(
        "%s cannot list the mappings of a volume".formatted(name()));
  }

  /// Reads ranges of a thin volume or snapshot from the disk, bypassing caches.
  ///
  /// @param ranges as for [#open]
  /// @return a checksum for each of their [units][io.lumeo.storage.content.DataChecksums#units]; a
  ///   read error yields [io.lumeo.storage.content.DataChecksums#UNREADABLE]
  /// @throws StorageException.Unsupported unless its pool has [StorageCapability#SCRUB]
  default List<String> checksums(String volume, List<VolumeRange> ranges, int unitBytes)
      throws StorageException {
    throw new StorageException.Unsupported(
        "%s cannot compute the checksums of a volume".formatted(name()));
  }

  /// Like [#checksums(String, List, int)], and passes the number of bytes read to `onRead`: for
  /// each unit if the driver can, and otherwise at the end.
  default List<String> checksums(
      String volume, List<VolumeRange> ranges, int unitBytes, LongConsumer onRead)
      throws StorageException {
    var checksums = checksums(volume, ranges, unitBytes);
    onRead.accept(VolumeRange.totalBytes(ranges));
    return checksums;
  }

  /// Rewrites damaged sectors in place, for all volumes and snapshots that share them. Durable on
  /// return.
  ///
  /// @return false, with no effect, if the conditions of the repair do not hold
  /// @throws StorageException.Unsupported unless its pool has [StorageCapability#REPAIR_DATA]
  default boolean repair(String volume, DataRepair repair) throws StorageException {
    throw new StorageException.Unsupported("%s cannot repair data in place".formatted(name()));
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

  /// Lists the plans that this or an earlier process started but did not finish, oldest first.
  List<UnfinishedPlan> unfinishedPlans() throws StorageException;

  /// Lists the unfinished plans, using a fresh inventory to avoid another query if there are none.
  default List<UnfinishedPlan> unfinishedPlans(Inventory inventory) throws StorageException {
    return unfinishedPlans();
  }

  /// Resumes an interrupted plan, or rolls it back if it can no longer be finished.
  ///
  /// @throws StorageException if it can be neither finished nor rolled back
  PlanOutcome resume(UnfinishedPlan plan, ProgressMonitor progress) throws StorageException;

  /// Rolls back the completed steps of an interrupted plan.
  ///
  /// @throws StorageException.Refused if a step is irreversible; nothing is rolled back
  /// @throws StorageException.Unsupported if the system can only finish plans
  default PlanOutcome undo(UnfinishedPlan plan, ProgressMonitor progress) throws StorageException {
    throw new StorageException.Unsupported(
        "%s cannot roll back plans; finish plan %s instead".formatted(name(), plan.plan().id()));
  }

  /// Inspects a snapshot through a private, temporary clone or read-only view.
  ///
  /// @throws StorageException if the inspection cannot be run; failed checks are reported in the
  ///   result
  SnapshotInspectionReport inspect(SnapshotInspectionRequest request, ProgressMonitor progress)
      throws StorageException;
}
