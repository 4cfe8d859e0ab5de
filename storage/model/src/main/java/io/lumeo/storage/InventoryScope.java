package io.lumeo.storage;

import io.lumeo.block.StorageException;
import io.lumeo.storage.naming.TimeExpression;
import io.lumeo.storage.naming.VolumeNameResolver;
import io.lumeo.storage.plan.Change;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;

/// The part of a system that a request is about. An inventory of that part has all pools, and at
/// least these volumes and snapshots:
///
/// - every one that a name can denote, also in the trash, so that an ambiguous name stays
///   ambiguous;
/// - what they contain, down to `depth`;
/// - their origins, and enough namesakes to print the same names as from a complete inventory.
///
/// @param names as [VolumeNameResolver] takes them; the empty name denotes all pools
/// @param probesContent whether it needs [StorageSystem#inventory()] instead of
///   [StorageSystem#basicInventory]
public record InventoryScope(List<String> names, Depth depth, boolean probesContent) {
  /// The whole system.
  public static final InventoryScope ALL = of("").to(Depth.SNAPSHOTS);

  /// The pools, without their volumes.
  public static final InventoryScope POOLS = of("");

  /// How much of the content of a named object is included, as in `zfs list -d`.
  public enum Depth {
    /// Nothing.
    OBJECT,

    /// The volumes of a pool, without snapshots.
    VOLUMES,

    /// Everything in a pool; the snapshots and clones of a volume.
    SNAPSHOTS
  }

  public InventoryScope {
    names = List.copyOf(names);
  }

  public static InventoryScope of(String... names) {
    return of(List.of(names));
  }

  public static InventoryScope of(Collection<String> names) {
    return new InventoryScope(List.copyOf(names), Depth.OBJECT, false);
  }

  /// The objects that a change reads, modifies or creates.
  public static InventoryScope of(Change change) {
    if (change instanceof Change.SendPoolMessage) {
      return ALL; // it names devices by number
    }
    return of(Stream.concat(uuids(change), newNames(change)).toList());
  }

  /// The objects that a change refers to by UUID.
  public static InventoryScope existing(Change change) {
    return of(uuids(change).toList());
  }

  /// The objects whose rows in an inventory these changes can alter. The rows of snapshots and
  /// clones depend on their origin, and all rows on the pool.
  public static InventoryScope affectedBy(List<Change> changes) {
    var names = changes.stream().flatMap(change -> of(change).names.stream()).distinct().toList();
    boolean onlyCreate =
        changes.stream()
            .allMatch(change ->
                !(change instanceof Change.RollBack) && newNames(change).findAny().isPresent());
    return of(names).to(onlyCreate ? Depth.OBJECT : Depth.SNAPSHOTS);
  }

  private static Stream<String> uuids(Change change) {
    return switch (change) {
      case Change.CreateSnapshots c -> c.snapshots().stream().map(Change::subject);
      case Change.BeginCopy c -> Stream.concat(Stream.of(c.pool()), Stream.ofNullable(c.base()));
      case Change.RollBack c -> Stream.of(c.volume(), c.snapshot());
      default -> Stream.of(change.subject());
    };
  }

  private static Stream<String> newNames(Change change) {
    return switch (change) {
      case Change.CreateVolume c -> Stream.of(c.name());
      case Change.CreateClone c -> Stream.of(c.name());
      case Change.CreateSnapshot c -> Stream.of(c.volume() + "@" + c.name());
      case Change.CreateSnapshots c -> c.snapshots().stream().flatMap(InventoryScope::newNames);
      case Change.BeginCopy c -> Stream.of(c.name());
      case Change.RollBack c ->
          Stream.ofNullable(c.safetySnapshot()).map(name -> c.volume() + "@" + name);
      default -> Stream.of();
    };
  }

  /// Returns a copy with another depth.
  public InventoryScope to(Depth depth) {
    return new InventoryScope(names, depth, probesContent);
  }

  /// Returns a copy that probes the content of volumes.
  public InventoryScope probingContent() {
    return new InventoryScope(names, depth, true);
  }

  /// Reads an inventory in which to resolve the names. It is complete if one of them is unknown, so
  /// that the error can suggest a similar name.
  public Inventory lookUp(StorageSystem system) throws StorageException {
    var found = system.inventory(this);
    if (found.isComplete()) {
      return found;
    }
    var resolver = new VolumeNameResolver(found);
    return names.stream().allMatch(name -> isKnown(name, resolver))
        ? found
        : system.inventory(new InventoryScope(ALL.names, ALL.depth, probesContent));
  }

  private boolean isKnown(String name, VolumeNameResolver resolver) {
    int at = name.lastIndexOf('@');
    var selector = name.substring(at + 1);
    // A weekday is looked up as a name, and selects by time only from the complete inventory.
    if (at >= 0 && TimeExpression.matches(selector) && !TimeExpression.isWeekday(selector)) {
      return resolver.isVolumeOrSnapshot(name.substring(0, at));
    }
    // The name of a volume in the trash may also list the copies of another system's volume.
    return name.isEmpty()
        || resolver.isPool(name)
        || resolver.isVolumeOrSnapshot(name)
        || (depth == Depth.OBJECT && resolver.isInTrash(name));
  }
}
