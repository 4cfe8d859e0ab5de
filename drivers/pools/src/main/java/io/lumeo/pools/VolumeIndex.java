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
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The volumes of a pool at one revision of its catalog, by UUID, name and origin, with their
/// totals. Immutable. The [next revision][#updated] costs as much as the changes in between.
final class VolumeIndex {
  static final VolumeIndex EMPTY =
      new VolumeIndex(
          VolumeChanges.NO_REVISION, new CopyOnWriteMap<>(), new CopyOnWriteMap<>(), Totals.ZERO);

  static final Comparator<IndexedVolume> BY_NAME = Comparator.comparing(one -> one.volume().name());

  private final long revision;
  private final CopyOnWriteMap<ThinDeviceId, IndexedVolume> byId;
  private final CopyOnWriteMap<Key, Set<ThinDeviceId>> byKey;
  private final Totals totals;

  /// Only a complete inventory needs these two, and an idle server reuses them.
  private volatile @Nullable List<IndexedVolume> sorted;

  private volatile @Nullable NbdExportNameResolver exportNames;

  /// What volumes are looked up by.
  private record Key(Kind kind, String text) {
    static final Key NO_SNAPSHOT = new Key(Kind.NO_SNAPSHOT, "");

    enum Kind {
      /// A UUID, or any name that the volume has or had before the trash.
      NAME,

      /// The UUID or stored name of its origin.
      ORIGIN,
      NO_SNAPSHOT
    }

    static List<Key> allOf(IndexedVolume one) {
      var volume = one.volume();
      var keys = new ArrayList<Key>();
      for (var name : List.of(one.uuid(), volume.name(), one.name(), one.ownName())) {
        keys.add(new Key(Kind.NAME, name));
      }
      if (one.taggedOrigin() != null) {
        keys.add(new Key(Kind.ORIGIN, one.taggedOrigin()));
      }
      if (volume.origin() != null) {
        keys.add(new Key(Kind.ORIGIN, volume.origin()));
      }
      if (!volume.isSnapshot()) {
        keys.add(NO_SNAPSHOT);
      }
      return keys;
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
          isSnapshot ? provisionedBytes : provisionedBytes.add(bytes));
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
      CopyOnWriteMap<ThinDeviceId, IndexedVolume> byId,
      CopyOnWriteMap<Key, Set<ThinDeviceId>> byKey,
      Totals totals) {
    this.revision = revision;
    this.byId = byId;
    this.byKey = byKey;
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
    var volumes = byId.edit();
    var members = new HashMap<Key, Set<ThinDeviceId>>();
    var counted = totals;
    var outdated = Stream.concat(deleted.stream(), current.stream().map(one -> one.volume().id()));
    for (var old : outdated.flatMap(id -> byId.get(id).stream()).toList()) {
      volumes.remove(old.volume().id());
      Key.allOf(old).forEach(key -> copyOfMembers(key, members).remove(old.volume().id()));
      counted = counted.plus(old, -1);
    }
    for (var one : current) {
      volumes.put(one.volume().id(), one);
      Key.allOf(one).forEach(key -> copyOfMembers(key, members).add(one.volume().id()));
      counted = counted.plus(one, 1);
    }
    var keys = byKey.edit();
    members.forEach((key, ids) -> {
      if (ids.isEmpty()) {
        keys.remove(key);
      } else {
        keys.put(key, Set.copyOf(ids));
      }
    });
    return new VolumeIndex(newer, volumes.build(), keys.build(), counted);
  }

  private Set<ThinDeviceId> copyOfMembers(Key key, Map<Key, Set<ThinDeviceId>> copies) {
    return copies.computeIfAbsent(key, _ -> new HashSet<>(byKey.get(key).orElse(Set.of())));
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
    return byId.get(volume.id()).orElseThrow();
  }

  Optional<IndexedVolume> byUuid(String uuid) {
    return named(uuid).filter(one -> one.uuid().equals(uuid)).findAny();
  }

  Optional<IndexedVolume> byStoredName(String name) {
    return named(name).filter(one -> one.volume().name().equals(name)).findAny();
  }

  /// The volumes that have this UUID or name, or had the name before the trash.
  Stream<IndexedVolume> named(String name) {
    return members(new Key(Key.Kind.NAME, name));
  }

  /// The snapshots and clones of a volume, which need not be in this pool any more.
  Stream<IndexedVolume> derivedFrom(String uuid) {
    return Stream.concat(Stream.of(uuid), byUuid(uuid).map(one -> one.volume().name()).stream())
        .flatMap(origin -> members(new Key(Key.Kind.ORIGIN, origin)))
        .filter(one -> uuid.equals(origin(one)));
  }

  Stream<IndexedVolume> withoutSnapshots() {
    return members(Key.NO_SNAPSHOT);
  }

  private Stream<IndexedVolume> members(Key key) {
    return byKey.get(key).orElse(Set.of()).stream().map(id -> byId.get(id).orElseThrow());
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
