package io.lumeo.pools;

import io.lumeo.block.StorageException;
import io.lumeo.block.holder.VolumeHolders;
import io.lumeo.storage.naming.NbdExportNameResolver;
import io.lumeo.storage.naming.VolumeRef;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.thin.ThinDeviceDetails;
import io.lumeo.thin.ThinDeviceId;
import io.lumeo.thin.volume.ThinVolume;
import io.lumeo.thin.volume.VolumeHolderTable;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// The state of a pool at one moment, for planning and for checking steps.
///
/// @param clients the clients of each volume, by its name: one entry per connection
record PoolState(
    PoolSummary pool,
    VolumeIndex index,
    List<NbdExportView> exports,
    Map<String, List<String>> clients,
    Map<ThinDeviceId, VolumeHolders> holders,
    Instant takenAt) {
  /// How often a concurrently changing pool is read again.
  private static final int MAX_READ_ATTEMPTS = 5;

  /// The volumes by uuid and by name: a pool can have 100,000, and an inventory looks up the origin
  /// of each.
  static final class VolumeIndex {
    private final List<ThinVolume> volumes;
    private final Map<String, ThinDeviceDetails> details;
    private final Map<ThinDeviceId, String> uuids = new HashMap<>();
    private final Map<String, ThinVolume> byUuid = new HashMap<>();
    private final Map<String, ThinVolume> byName = new HashMap<>();

    /// @param details by name; a volume that was deleted a moment ago has none
    VolumeIndex(
        List<ThinVolume> volumes,
        Function<ThinVolume, String> uuid,
        Map<String, ThinDeviceDetails> details) {
      this.volumes = volumes;
      this.details = details;
      for (var volume : volumes) {
        var text = uuid.apply(volume);
        uuids.put(volume.id(), text);
        byUuid.put(text, volume);
        byName.put(volume.name(), volume);
      }
    }
  }

  PoolState(
      PoolSummary pool,
      VolumeIndex index,
      List<NbdExportView> exports,
      Map<ThinDeviceId, VolumeHolders> holders,
      Instant takenAt) {
    this(pool, index, exports, new HashMap<>(), holders, takenAt);
    for (var export : exports) {
      var all = clients.computeIfAbsent(export.name(), _ -> new ArrayList<>());
      all.addAll(export.clients());
      // A client still connecting is not identified yet.
      int unknown = export.connectionCount() - export.clients().size();
      all.addAll(Collections.nCopies(Math.max(0, unknown), "a client"));
    }
  }

  /// Reads a pool's state. It is consistent unless the pool changes continuously; then each volume
  /// is individually valid and the sequence predates the listing, so that [#refreshed] reads it
  /// again.
  static PoolState read(PoolHandle open, Instant now) throws IOException {
    var pool = open.summary();
    for (int attempt = 1; ; attempt++) {
      var index = new VolumeIndex(open.list(), open.volumes()::uuid, open.volumes().details());
      var exports = readExports(open, index);
      var after = open.summary();
      boolean isConsistent = after.sequence() == pool.sequence();
      if (isConsistent || attempt == MAX_READ_ATTEMPTS) {
        return new PoolState(
            isConsistent ? after : pool, index, exports, open.volumes().holders().all(), now);
      }
      pool = after;
    }
  }

  /// Addresses are derived from an export, but a pool that has only snapshots lists none.
  private static List<NbdExportView> readExports(PoolHandle open, VolumeIndex index)
      throws IOException {
    var exports = open.exports();
    for (var volumes = index.volumes.iterator(); exports.isEmpty() && volumes.hasNext(); ) {
      exports = open.export(volumes.next()).stream().toList();
    }
    return exports;
  }

  /// Reads only the volumes that have these names, and no clients. The cost does not depend on how
  /// many others there are.
  static PoolState readNamed(Collection<String> names, PoolHandle open, Instant now)
      throws IOException {
    var pool = open.summary();
    var volumes = new ArrayList<ThinVolume>();
    for (var name : names) {
      try {
        volumes.add(open.volumes().get(name));
      } catch (StorageException.NotFound _) {
        // The name is unused.
      }
    }
    return new PoolState(
        pool,
        new VolumeIndex(volumes, open.volumes()::uuid, Map.of()),
        List.of(),
        open.volumes().holders().all(),
        now);
  }

  /// Refreshes this state for planning. Volumes are listed again only if the sequence has changed,
  /// so their mapped sizes may be outdated.
  ///
  /// @param withClients whether to read the connected clients; otherwise the list may be empty
  PoolState refreshed(PoolHandle open, boolean withClients, Instant now) throws IOException {
    var current = open.summary();
    if (current.sequence() != pool.sequence() || !current.uuid().equals(pool.uuid())) {
      return read(open, now);
    }
    return new PoolState(
        current,
        index,
        withClients ? open.exports() : List.of(),
        open.volumes().holders().all(),
        now);
  }

  List<ThinVolume> volumes() {
    return index.volumes;
  }

  Optional<ThinVolume> volume(String uuid) {
    return Optional.ofNullable(index.byUuid.get(uuid));
  }

  /// Returns a volume that is known to exist in this state.
  ThinVolume get(String uuid) {
    return Objects.requireNonNull(index.byUuid.get(uuid), uuid);
  }

  /// Whether the volume exists and meets the condition.
  boolean has(String uuid, Predicate<ThinVolume> condition) {
    return volume(uuid).filter(condition).isPresent();
  }

  Optional<ThinVolume> findByName(String name) {
    return Optional.ofNullable(index.byName.get(name));
  }

  /// Finds the volume with this name if the given plan created it.
  Optional<ThinVolume> findCreatedBy(String name, String plan) {
    return findByName(name)
        .filter(volume -> VolumeTags.planIdIn(volume.tags()).filter(plan::equals).isPresent());
  }

  VolumeRef ref(ThinVolume volume) {
    return new VolumeRef(
        uuid(volume), volume.name(), volume.isSnapshot(), origin(volume), volume.tags());
  }

  NbdExportNameResolver exportNames() {
    return new NbdExportNameResolver(volumes().stream().map(this::ref).toList());
  }

  String uuid(ThinVolume volume) {
    return Objects.requireNonNull(index.uuids.get(volume.id()), volume.name());
  }

  /// Returns the mapped size, including shared blocks.
  long mappedBytes(ThinVolume volume) {
    var details = index.details.get(volume.name());
    return details == null ? 0 : details.mappedBlocks() * pool.status().dataBlockBytes();
  }

  /// The pool's snapshot clock when it last took part in a snapshot or a rollback.
  long snapshotTime(ThinVolume volume) {
    var details = index.details.get(volume.name());
    return details == null ? 0 : details.snapshotTime();
  }

  /// The pool's snapshot counter when a snapshot was taken; null for other volumes.
  @Nullable Long sequence(ThinVolume volume) {
    var details = index.details.get(volume.name());
    return details == null || !volume.isSnapshot() ? null : Long.valueOf(details.creationTime());
  }

  /// The addresses of the connected clients.
  List<String> clients(ThinVolume volume) {
    return clients.getOrDefault(volume.name(), List.of());
  }

  VolumeHolders storedHolders(ThinVolume volume) {
    return holders.getOrDefault(volume.id(), VolumeHolders.NONE);
  }

  VolumeHolders livingHolders(ThinVolume volume) {
    return holders.containsKey(volume.id())
        ? VolumeHolderTable.living(storedHolders(volume))
        : VolumeHolders.NONE;
  }

  /// Returns the UUID of a volume's origin, or null if there is none or it is unknown. The origin
  /// of a replicated snapshot is the volume on the source system.
  @Nullable String origin(ThinVolume volume) {
    var tagged = VolumeTags.originIn(volume.tags());
    if (volume.origin() == null) {
      return tagged.orElse(null);
    }
    if (VolumeTags.copySourceIn(volume.tags()).isPresent()
        || tagged.flatMap(this::volume).isPresent()) {
      return tagged.orElse(null);
    }
    return parent(volume).map(this::uuid).or(() -> tagged).orElse(null);
  }

  /// Returns the origin recorded in the catalog, if it still exists. A newer volume merely reuses
  /// the name of a deleted origin, unless the origin tag shows that the clock was wrong.
  Optional<ThinVolume> parent(ThinVolume volume) {
    return Optional.ofNullable(volume.origin())
        .flatMap(this::findByName)
        .filter(
            one -> !isYounger(one, volume) || volume.tags().contains(VolumeTags.origin(uuid(one))));
  }

  private static boolean isYounger(ThinVolume one, ThinVolume other) {
    var created = one.createdAt();
    var otherCreated = other.createdAt();
    return created != null && otherCreated != null && created.isAfter(otherCreated);
  }
}
