package io.lumeo.pools;

import io.lumeo.storage.PoolContents;
import io.lumeo.storage.naming.NbdExportNameResolver;
import io.lumeo.storage.naming.VolumeRef;
import io.lumeo.thin.ThinDeviceId;
import io.lumeo.thin.volume.ThinVolume;
import io.lumeo.thin.volume.ThinVolumeManager;
import io.lumeo.thin.volume.VolumeChanges;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The volumes of a pool at one revision of its catalog, by UUID, name and origin, with their
/// totals. Immutable. The [next revision][#updated] costs as much as the changes in between.
final class VolumeIndex {
  static final VolumeIndex EMPTY =
      new VolumeIndex(
          VolumeChanges.NO_REVISION,
          new CopyOnWriteMap<>(),
          new Lookup(VolumeIndex::nameKeys, new CopyOnWriteMap<>()),
          new Lookup(VolumeIndex::originKeys, new CopyOnWriteMap<>()),
          Totals.ZERO);

  static final Comparator<IndexedVolume> BY_NAME = Comparator.comparing(one -> one.volume().name());

  /// The key in `byOrigin` of everything that is not a snapshot. No name has a slash.
  private static final String NO_SNAPSHOT = "/";

  private final long revision;
  private final CopyOnWriteMap<Integer, IndexedVolume> byId;

  /// By UUID, and by each name that a volume has or had before the trash.
  private final Lookup byName;

  /// By the UUID and by the stored name of the origin.
  private final Lookup byOrigin;

  private final Totals totals;

  /// Only a complete inventory needs these two, and an idle server reuses them.
  private volatile @Nullable List<IndexedVolume> sorted;

  private volatile @Nullable NbdExportNameResolver exportNames;

  /// Volumes by any number of keys each.
  private record Lookup(
      Function<IndexedVolume, List<String>> keys, CopyOnWriteMap<String, List<IndexedVolume>> map) {
    Stream<IndexedVolume> get(String key) {
      return map.get(key).orElse(List.of()).stream();
    }

    Lookup with(List<IndexedVolume> removed, List<IndexedVolume> added) {
      var copies = new HashMap<String, List<IndexedVolume>>();
      Function<String, List<IndexedVolume>> copy =
          key -> new ArrayList<>(map.get(key).orElse(List.of()));
      for (var one : removed) {
        for (var key : keys.apply(one)) {
          copies.computeIfAbsent(key, copy).remove(one);
        }
      }
      for (var one : added) {
        for (var key : keys.apply(one)) {
          copies.computeIfAbsent(key, copy).add(one);
        }
      }
      var editor = map.edit();
      copies.forEach((key, members) -> {
        if (members.isEmpty()) {
          editor.remove(key);
        } else {
          editor.put(key, members);
        }
      });
      return new Lookup(keys, editor.build());
    }
  }

  /// @param snapshots includes the trash, unlike `liveSnapshots`
  record Totals(
      int all,
      int snapshots,
      int live,
      int liveSnapshots,
      int damaged,
      BigInteger virtualBytes,
      BigInteger provisionedBytes) {
    static final Totals ZERO = new Totals(0, 0, 0, 0, 0, BigInteger.ZERO, BigInteger.ZERO);

    /// @param sign 1 to add the volume, -1 to subtract it
    Totals plus(IndexedVolume one, int sign) {
      boolean isSnapshot = one.volume().isSnapshot();
      var bytes = BigInteger.valueOf(sign * one.volume().sizeBytes());
      return new Totals(
          all + sign,
          snapshots + (isSnapshot ? sign : 0),
          live + (one.isInTrash() ? 0 : sign),
          liveSnapshots + (isSnapshot && !one.isInTrash() ? sign : 0),
          damaged + (one.isDamaged() ? sign : 0),
          virtualBytes.add(bytes),
          isSnapshot || one.isInTrash() ? provisionedBytes : provisionedBytes.add(bytes));
    }

    PoolContents toContents(boolean sharesBlocks) {
      return new PoolContents(
          live - liveSnapshots,
          liveSnapshots,
          all - live,
          virtualBytes,
          provisionedBytes,
          sharesBlocks);
    }
  }

  private VolumeIndex(
      long revision,
      CopyOnWriteMap<Integer, IndexedVolume> byId,
      Lookup byName,
      Lookup byOrigin,
      Totals totals) {
    this.revision = revision;
    this.byId = byId;
    this.byName = byName;
    this.byOrigin = byOrigin;
    this.totals = totals;
  }

  /// Returns the index of the pool's current revision.
  ///
  /// @param pool the one that this index is of, and not closed since; any for [#EMPTY]
  VolumeIndex updated(ThinVolumeManager pool) {
    var changes = pool.changesSince(revision);
    if (changes.revision() == revision) {
      return this;
    }
    var current = changes.current().stream().map(one -> IndexedVolume.of(one, pool.uuid(one)));
    return (changes.isComplete() ? EMPTY : this)
        .with(changes.revision(), current.toList(), changes.deleted());
  }

  private VolumeIndex with(long newer, List<IndexedVolume> current, List<ThinDeviceId> deleted) {
    var changed = Stream.concat(deleted.stream(), current.stream().map(one -> one.volume().id()));
    var outdated = changed.flatMap(id -> byId.get(id.value()).stream()).toList();
    var volumes = byId.edit();
    var counted = totals;
    for (var one : outdated) {
      volumes.remove(one.volume().id().value());
      counted = counted.plus(one, -1);
    }
    for (var one : current) {
      volumes.put(one.volume().id().value(), one);
      counted = counted.plus(one, 1);
    }
    return new VolumeIndex(
        newer,
        volumes.build(),
        byName.with(outdated, current),
        byOrigin.with(outdated, current),
        counted);
  }

  private static List<String> nameKeys(IndexedVolume one) {
    return distinct(one.uuid(), one.volume().name(), one.name(), one.trashedName());
  }

  private static List<String> originKeys(IndexedVolume one) {
    return distinct(
        one.taggedOrigin(), one.volume().origin(), one.volume().isSnapshot() ? null : NO_SNAPSHOT);
  }

  private static List<String> distinct(@Nullable String... keys) {
    var distinct = new ArrayList<String>(keys.length);
    for (var key : keys) {
      if (key != null && !distinct.contains(key)) {
        distinct.add(key);
      }
    }
    return distinct;
  }

  Totals totals() {
    return totals;
  }

  /// All volumes, by stored name.
  List<IndexedVolume> all() {
    var all = sorted;
    if (all == null) {
      all = stream().sorted(BY_NAME).toList();
      sorted = all;
    }
    return all;
  }

  /// All volumes, lazily and in any order.
  Stream<IndexedVolume> stream() {
    return byId.values();
  }

  NbdExportNameResolver exportNames() {
    var names = exportNames;
    if (names == null) {
      names = new NbdExportNameResolver(all().stream().map(this::ref).toList());
      exportNames = names;
    }
    return names;
  }

  /// Returns the entry of a volume that is known to be in this index.
  IndexedVolume get(ThinVolume volume) {
    return byId.get(volume.id().value()).orElseThrow();
  }

  Optional<IndexedVolume> byUuid(String uuid) {
    return named(uuid).filter(one -> one.uuid().equals(uuid)).findAny();
  }

  Optional<IndexedVolume> byStoredName(String name) {
    return named(name).filter(one -> one.volume().name().equals(name)).findAny();
  }

  /// The volumes that have this UUID or name, or had the name before the trash.
  Stream<IndexedVolume> named(String name) {
    return byName.get(name);
  }

  /// The snapshots and clones of a volume, which need not be in this pool any more.
  Stream<IndexedVolume> derivedFrom(String uuid) {
    return Stream.concat(Stream.of(uuid), byUuid(uuid).map(one -> one.volume().name()).stream())
        .flatMap(byOrigin::get)
        .filter(one -> uuid.equals(origin(one)));
  }

  Stream<IndexedVolume> withoutSnapshots() {
    return byOrigin.get(NO_SNAPSHOT);
  }

  VolumeRef ref(IndexedVolume one) {
    var volume = one.volume();
    return new VolumeRef(
        one.uuid(), volume.name(), volume.isSnapshot(), origin(one), volume.tags());
  }

  /// Returns the UUID of a volume's origin, or null if there is none or it is unknown. The origin
  /// of a replicated snapshot is the volume on the source system.
  @Nullable String origin(IndexedVolume one) {
    var tagged = one.taggedOrigin();
    return one.isCopy() || (tagged != null && byUuid(tagged).isPresent())
        ? tagged
        : parent(one).map(IndexedVolume::uuid).orElse(tagged);
  }

  /// Returns the origin recorded in the catalog, if it still exists. A newer volume merely reuses
  /// the name of a deleted origin, unless the origin tag shows that the clock was wrong.
  Optional<IndexedVolume> parent(IndexedVolume child) {
    return Optional.ofNullable(child.volume().origin())
        .flatMap(this::byStoredName)
        .filter(one ->
            !isYounger(one.volume(), child.volume()) || one.uuid().equals(child.taggedOrigin()));
  }

  private static boolean isYounger(ThinVolume one, ThinVolume other) {
    var created = one.createdAt();
    var otherCreated = other.createdAt();
    return created != null && otherCreated != null && created.isAfter(otherCreated);
  }
}
