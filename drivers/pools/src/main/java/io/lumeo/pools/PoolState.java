package io.lumeo.pools;

import io.lumeo.block.holder.VolumeHolders;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.naming.VolumeRef;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.thin.ThinDeviceDetails;
import io.lumeo.thin.ThinDeviceId;
import io.lumeo.thin.volume.ThinVolume;
import io.lumeo.thin.volume.VolumeHolderTable;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// The state of a pool at one moment, for inventories, for planning and for checking steps. Any
/// volume can be looked up, but usage and clients are read only for those in a scope.
///
/// @param selected the volumes in the scope
/// @param isComplete whether the scope is the whole pool
/// @param details of the selected volumes; one that was deleted a moment ago has none
/// @param clients the clients of each selected volume, by its name: one entry per connection
/// @param exportAddress the address of any NBD export; null if the pool has none
record PoolState(
    PoolSummary pool,
    VolumeIndex index,
    List<IndexedVolume> selected,
    boolean isComplete,
    Map<ThinDeviceId, ThinDeviceDetails> details,
    Map<String, List<String>> clients,
    @Nullable String exportAddress,
    Map<ThinDeviceId, VolumeHolders> holders,
    Instant takenAt) {
  /// How often a concurrently changing pool is read again.
  private static final int MAX_READ_ATTEMPTS = 5;

  /// Reads the state for an inventory.
  static PoolState read(PoolHandle open, InventoryScope scope, Instant now) throws IOException {
    return read(open, scope, ScopeSelector::inventory, now);
  }

  /// Reads the state for planning or applying a change.
  static PoolState read(PoolHandle open, Change change, Instant now) throws IOException {
    return read(open, InventoryScope.of(change), ScopeSelector::named, now);
  }

  /// The state is consistent unless the pool changes continuously; then each volume is individually
  /// valid and the sequence predates the index.
  private static PoolState read(
      PoolHandle open,
      InventoryScope scope,
      Function<ScopeSelector, List<IndexedVolume>> selection,
      Instant now)
      throws IOException {
    var pool = open.summary();
    for (int attempt = 1; ; attempt++) {
      var index = open.index();
      var selector = new ScopeSelector(pool, index, scope);
      var selected = selection.apply(selector);
      var volumes = selected.stream().map(IndexedVolume::volume).toList();
      var details =
          selector.selectsAll() ? open.volumes().detailsById() : readDetails(open, volumes);
      var exports = open.exports(volumes);
      var address = exports.isEmpty() ? findAddress(open, index) : exports.getFirst().address();
      var after = open.summary();
      boolean isConsistent = after.sequence() == pool.sequence();
      if (isConsistent || attempt == MAX_READ_ATTEMPTS) {
        return new PoolState(
            isConsistent ? after : pool,
            index,
            selected,
            selector.selectsAll(),
            details,
            clientsOf(exports),
            address,
            open.volumes().holders().all(),
            now);
      }
      pool = after;
    }
  }

  private static Map<ThinDeviceId, ThinDeviceDetails> readDetails(
      PoolHandle open, List<ThinVolume> volumes) throws IOException {
    var details = new HashMap<ThinDeviceId, ThinDeviceDetails>();
    for (var volume : volumes) {
      open.volumes().details(volume).ifPresent(found -> details.put(volume.id(), found));
    }
    return details;
  }

  /// Snapshots are served, but not listed as exports.
  private static @Nullable String findAddress(PoolHandle open, VolumeIndex index)
      throws IOException {
    var served =
        index.stream()
            .filter(one -> !one.isInTrash() && !VolumeTags.isIncompleteCopy(one.volume().tags()))
            .findAny();
    return served.isEmpty()
        ? null
        : open.export(served.get().volume()).map(NbdExportView::address).orElse(null);
  }

  private static Map<String, List<String>> clientsOf(List<NbdExportView> exports) {
    var clients = new HashMap<String, List<String>>();
    for (var export : exports) {
      var all = clients.computeIfAbsent(export.name(), _ -> new ArrayList<>());
      all.addAll(export.clients());
      // A client still connecting is not identified yet.
      int unknown = export.connectionCount() - export.clients().size();
      all.addAll(Collections.nCopies(Math.max(0, unknown), "a client"));
    }
    return clients;
  }

  /// Returns a copy with the usage and clients of an earlier state, which may have a wider scope.
  PoolState withUsageOf(PoolState earlier) {
    return new PoolState(
        pool,
        index,
        selected,
        isComplete,
        earlier.details,
        earlier.clients,
        exportAddress,
        holders,
        takenAt);
  }

  /// All volumes, also outside the scope.
  List<ThinVolume> volumes() {
    return index.all().stream().map(IndexedVolume::volume).toList();
  }

  Optional<ThinVolume> volume(String uuid) {
    return index.byUuid(uuid).map(IndexedVolume::volume);
  }

  /// Returns a volume that is known to exist in this state.
  ThinVolume get(String uuid) {
    return volume(uuid).orElseThrow();
  }

  /// Whether the volume exists and meets the condition.
  boolean has(String uuid, Predicate<ThinVolume> condition) {
    return volume(uuid).filter(condition).isPresent();
  }

  Optional<ThinVolume> findByName(String name) {
    return index.byStoredName(name).map(IndexedVolume::volume);
  }

  /// Finds the volume with this name if the given plan created it.
  Optional<ThinVolume> findCreatedBy(String name, String plan) {
    return findByName(name)
        .filter(volume -> VolumeTags.planIdIn(volume.tags()).filter(plan::equals).isPresent());
  }

  VolumeRef ref(ThinVolume volume) {
    return index.ref(index.get(volume));
  }

  String uuid(ThinVolume volume) {
    return index.get(volume).uuid();
  }

  /// Returns the mapped size, including shared blocks.
  long mappedBytes(ThinVolume volume) {
    var found = details.get(volume.id());
    return found == null ? 0 : found.mappedBlocks() * pool.status().dataBlockBytes();
  }

  /// The pool's snapshot clock when it last took part in a snapshot or a rollback.
  long snapshotTime(ThinVolume volume) {
    var found = details.get(volume.id());
    return found == null ? 0 : found.snapshotTime();
  }

  /// The pool's snapshot counter when a snapshot was taken; null for other volumes.
  @Nullable Long sequence(ThinVolume volume) {
    var found = details.get(volume.id());
    return found == null || !volume.isSnapshot() ? null : Long.valueOf(found.creationTime());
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

  /// See [VolumeIndex#origin].
  @Nullable String origin(ThinVolume volume) {
    return index.origin(index.get(volume));
  }

  /// See [VolumeIndex#parent].
  Optional<ThinVolume> parent(ThinVolume volume) {
    return index.parent(index.get(volume)).map(IndexedVolume::volume);
  }
}
