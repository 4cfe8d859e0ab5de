package io.lumeo.storage;

import io.lumeo.common.Progress;
import io.lumeo.common.text.Units;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.content.Delta;
import io.lumeo.storage.content.Extent;
import io.lumeo.storage.content.Inspection;
import io.lumeo.storage.content.InspectionRequest;
import io.lumeo.storage.content.VolumeParts;
import io.lumeo.storage.health.Advisor;
import io.lumeo.storage.health.CheckResult;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Outcome;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.UnfinishedPlan;
import java.io.Closeable;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Pools and volumes behind one driver: a Lumeo pool, a host's LVM, a LumeoFS or Ceph cluster, or
/// whatever a [StorageDriver] opens. What looks after storage asks a system what it is
/// [capable][Capability] of, never what kind it is.
///
/// Implementations are safe for use by several threads; changes to one pool run one at a time.
public interface StorageSystem {

  /// The name it has in the configuration, unique among the systems an agent looks after.
  String name();

  /// All that there is, as one consistent look. Costs what the system's own report costs.
  Inventory inventory() throws StorageFailure;

  /// Whether [#inventory] is cheap enough to ask for at every request, in place of a cached one.
  default boolean isInventoryCheap() {
    return false;
  }

  /// [#inventory] without what lies on the volumes: enough to find what a person names, and cheaper
  /// where a system has to be asked for the rest.
  default Inventory outline() throws StorageFailure {
    return inventory();
  }

  /// A close look for troubles that only this system can see. Dearer than [#inventory]; changes
  /// nothing.
  ///
  /// @param advisors gives the advisor for the inventory of this look
  default CheckResult diagnose(Function<Inventory, Advisor> advisors) throws StorageFailure {
    return new CheckResult(inventory(), List.of());
  }

  /// Keeps the system's connection or files open until the result is closed, so that the calls in
  /// between do not each open them. Others may have to wait meanwhile.
  default Closeable keepOpen() throws IOException {
    return () -> {};
  }

  /// The properties of a pool or volume that only this driver has, as JSON fields for display.
  default Map<String, @Nullable Object> details(String uuid) throws StorageFailure {
    return Map.of();
  }

  /// Whether anybody has a volume open now, or may have. A system whose inventory does not see
  /// every client asks here.
  ///
  /// @param volume its uuid
  default boolean isInUse(String volume) throws StorageFailure {
    var now = outline();
    return now.isStale() || now.volume(volume).filter(Volume::open).isPresent();
  }

  /// How full everything is, without taking the system's locks: cheap enough for every few seconds.
  List<UsageSample> usage() throws StorageFailure;

  /// What the snapshots of a pool hold that nothing else needs. Reads all of the pool's mappings,
  /// which takes seconds to minutes and never more than a few; nothing is changed.
  ///
  /// @param pool its uuid
  /// @return nothing where the system cannot tell
  default List<SnapshotSpace> snapshotSpace(String pool) throws StorageFailure {
    return List.of();
  }

  /// Counts what deleting each of these volumes or snapshots alone would free: the blocks that a
  /// thin one shares with no other, or all the space of a thick one. Reads their mappings, which
  /// can take minutes; nothing is changed.
  ///
  /// @param volumes their uuids
  /// @return bytes by uuid, without the volumes that are gone or that the system cannot count
  /// @throws StorageFailure.Cancelled if `progress` asks to stop
  default Map<String, Long> exclusiveBytes(Set<String> volumes, Progress progress)
      throws StorageFailure {
    return Map.of();
  }

  /// What a volume or snapshot costs and why, and what would change that. Nothing is changed.
  ///
  /// @param volume its uuid
  /// @throws StorageFailure.Unsupported unless it has [Capability#EXPLAIN]
  default SpaceExplanation explain(String volume) throws StorageFailure {
    throw new StorageFailure.Unsupported(
        "%s cannot explain what a volume costs".formatted(name()),
        RemedyAction.SHOW_VOLUME
            .of()
            .withInstruction("'{command}' says what deleting it would free"));
  }

  /// An interface that only some drivers have, for the commands and resources that only they have.
  /// The system is not asked.
  ///
  /// @return empty if this system lacks it
  default <T> Optional<T> extension(Class<T> type) {
    return Optional.empty();
  }

  /// Where a thin snapshot may differ from another one of the same volume.
  ///
  /// @param snapshot its uuid
  /// @param base the other one's uuid, or null for a volume that never held anything
  /// @throws StorageFailure.Unsupported if the system cannot tell, as of a classic snapshot
  default Delta delta(String snapshot, @Nullable String base) throws StorageFailure {
    throw new StorageFailure.Unsupported(
        "%s cannot tell what has changed between snapshots".formatted(name()));
  }

  /// One page of [#delta]: its first `limit` extents that end after byte `begin`.
  default Delta delta(String snapshot, @Nullable String base, long begin, int limit)
      throws StorageFailure {
    var all = delta(snapshot, base);
    var page =
        Stream.concat(all.written().stream(), all.emptied().stream())
            .filter(extent -> extent.end() > begin)
            .sorted(Comparator.comparingLong(Extent::offset))
            .limit(limit)
            .collect(Collectors.toSet());
    return new Delta(
        all.written().stream().filter(page::contains).toList(),
        all.emptied().stream().filter(page::contains).toList());
  }

  /// The ranges of a snapshot that provably have been neither written nor discarded since it was
  /// created, by any program. A read-only flag that an administrator can clear and set again is no
  /// proof. Incremental copies verify all other ranges of their base, so a driver may always omit
  /// ranges.
  ///
  /// @param snapshot its uuid
  /// @return disjoint ranges in ascending order
  default List<Extent> unmodifiedExtents(String snapshot) throws StorageFailure {
    return List.of();
  }

  /// The logical sector size of a pool's volumes, in bytes.
  ///
  /// @param pool its uuid
  default int sectorBytes(String pool) throws StorageFailure {
    return Units.SECTOR_BYTES;
  }

  /// Opens parts of a volume to carry them from or to another system. Until it is closed the volume
  /// is in use.
  ///
  /// @param volume its uuid
  /// @param parts in ascending order, none overlapping another, of whole sectors of 512 bytes
  /// @param writable only for what [Change.BeginCopy] has made
  default VolumeParts open(String volume, List<Extent> parts, boolean writable)
      throws StorageFailure {
    throw new StorageFailure.Unsupported(
        "the volumes of %s can be neither read nor written from here".formatted(name()));
  }

  /// What making `change` would take. Nothing is changed.
  ///
  /// @throws StorageFailure.Refused if a guard forbids it, with the reason in one sentence
  /// @throws StorageFailure.NotFound if what it names is not there
  Plan plan(Change change) throws StorageFailure;

  /// The same for whoever has just looked at the system or changed it, so that it need not be
  /// looked at again before the plan is applied, which always looks.
  default Plan planFromLastLook(Change change) throws StorageFailure {
    return plan(change);
  }

  /// The plan by what the last [#inventory] found, however long ago. The system is not asked, so
  /// this never waits: it is for advice, and whoever follows that plans again.
  ///
  /// @throws StorageFailure.Unsupported if no inventory is remembered
  default Plan preview(Change change) throws StorageFailure {
    throw new StorageFailure.Unsupported(
        "no inventory of %s is at hand to plan by".formatted(name()));
  }

  /// Whether the plan that was made last will be applied by a server that records it.
  default boolean recordsChanges() {
    return false;
  }

  /// Does what a plan says, and notes each step where a restart finds it.
  ///
  /// @throws StorageFailure.Moved if the pool has changed since the plan was made
  /// @throws StorageFailure.Busy if the volume must be idle and is not
  Outcome apply(Plan plan, Progress progress) throws StorageFailure;

  /// Plans that were begun and not ended, by this process or one before it, oldest first.
  List<UnfinishedPlan> unfinished() throws StorageFailure;

  /// The same for whoever has just looked at the system, so that it need not be looked at again
  /// when there is nothing.
  default List<UnfinishedPlan> unfinished(Inventory seen) throws StorageFailure {
    return unfinished();
  }

  /// Finishes a plan that was begun; where that is no longer possible, undoes it.
  Outcome finish(UnfinishedPlan plan, Progress progress) throws StorageFailure;

  /// Takes back what has been done of a plan that was begun.
  ///
  /// @throws StorageFailure.Refused if something of it cannot be taken back; then nothing is
  /// @throws StorageFailure.Unsupported if the system can only finish
  default Outcome undo(UnfinishedPlan plan, Progress progress) throws StorageFailure {
    throw new StorageFailure.Unsupported(
        "%s takes no plan back; finish plan %s".formatted(name(), plan.plan().id()));
  }

  /// Looks into a snapshot through a throw-away clone or read-only view that no one else sees.
  Inspection inspect(InspectionRequest request, Progress progress) throws StorageFailure;
}
