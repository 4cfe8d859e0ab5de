package io.lumeo.thin.volume;

import io.lumeo.block.StorageException;
import io.lumeo.thin.PoolClock;
import io.lumeo.thin.ThinDeviceId;
import io.lumeo.thin.ThinPool;
import io.lumeo.thin.ThinPoolMessage;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Creates volumes, snapshots and clones, by name or from dm-thin pool messages. Thread-safe.
final class VolumeCreator {
  private final ThinPool pool;
  private final VolumeCatalog catalog;
  private final PoolClock clock;
  private final VolumeRegistry registry;

  VolumeCreator(ThinPool pool, VolumeCatalog catalog, PoolClock clock, VolumeRegistry registry) {
    this.pool = pool;
    this.catalog = catalog;
    this.clock = clock;
    this.registry = registry;
  }

  void message(String message) throws IOException {
    try (var _ = registry.lock()) {
      switch (ThinPoolMessage.parse(message)) {
        case ThinPoolMessage.CreateThin(var id) -> {
          pool.message(message);
          registry.remove(id); // even without an entry, to advance the change count
          registry.names().bind(VolumeValidator.defaultName(id), id);
          registry.names().markUsed(id);
        }
        case ThinPoolMessage.CreateSnapshot(var id, var origin) -> {
          registry.requireWritable();
          registry.resolveRollbacks();
          pool.message(message);
          registry.removeDeleted(id);
          registry.names().bind(VolumeValidator.defaultName(id), id);
          registry.names().markUsed(id);
          var from = registry.volume(origin);
          var created =
              new ThinVolume(
                  VolumeValidator.defaultName(id),
                  id,
                  from.sizeBytes(),
                  ThinVolume.Kind.CLONE,
                  from.name(),
                  clock.now(),
                  Collections.emptySortedSet(),
                  null,
                  from.externalOrigin(),
                  from.originFingerprint(),
                  null,
                  from.lostRanges());
          catalog.put(List.of(registry.entry(created, origin)));
        }
        case ThinPoolMessage.Delete(var id) -> {
          if (registry.names().contains(id)) {
            var volume = registry.volume(id);
            registry.holdersOf(volume).requireEmpty(volume.name());
          }
          pool.message(message);
          registry.remove(id);
        }
        case ThinPoolMessage.SetTransactionId _,
            ThinPoolMessage.ReserveMetadataSnapshot _,
            ThinPoolMessage.ReleaseMetadataSnapshot _ ->
            pool.message(message);
      }
    }
  }

  ThinVolume createVolume(
      String name,
      long sizeBytes,
      Set<String> tags,
      @Nullable Long quotaBytes,
      @Nullable String externalOrigin)
      throws IOException {
    VolumeValidator.checkSize(sizeBytes);
    VolumeValidator.checkQuota(quotaBytes);
    var sorted = VolumeValidator.validateTags(tags);
    var fingerprint = externalOrigin == null ? null : registry.fingerprint(externalOrigin);
    try (var _ = registry.lock()) {
      registry.requireOpen();
      registry.requireWritable();
      registry.checkNameAvailable(name);
      var volume =
          new ThinVolume(
              name,
              registry.names().allocateIds(1).getFirst(),
              sizeBytes,
              ThinVolume.Kind.VOLUME,
              null,
              clock.now(),
              sorted,
              quotaBytes,
              externalOrigin == null ? null : Path.of(externalOrigin).toAbsolutePath().toString(),
              fingerprint,
              null,
              List.of());
      add(List.of(volume), pool.status().snapshotTime(), () -> pool.createThin(volume.id()));
      return volume;
    }
  }

  private interface DeviceChange {
    void run() throws IOException;
  }

  /// Writes the catalog entries, creates the devices and commits. Removes the entries on failure.
  private void add(List<ThinVolume> volumes, long creationTime, DeviceChange change)
      throws IOException {
    long transactionId = pool.status().transactionId();
    var entries = new ArrayList<VolumeCatalog.Entry>(volumes.size());
    for (var volume : volumes) {
      var originId = volume.origin() == null ? null : registry.names().id(volume.origin());
      entries.add(new VolumeCatalog.Entry(volume, transactionId, (int) creationTime, originId));
    }
    catalog.put(entries);
    try {
      change.run();
      pool.commitChange();
    } catch (IOException | RuntimeException e) {
      undoEntries(volumes, e);
      throw e;
    }
    for (var volume : volumes) {
      registry.names().bind(volume.name(), volume.id());
    }
  }

  /// Removes the entries. After a failed commit the devices may exist nevertheless, so the next
  /// open decides instead.
  private void undoEntries(List<ThinVolume> volumes, Exception cause) {
    try {
      if (registry.canUndo()) {
        catalog.drop(volumes.stream().map(ThinVolume::id).toList());
      }
    } catch (IOException e) {
      cause.addSuppressed(e);
    }
  }

  ThinVolume createClone(
      String name,
      ThinDeviceId origin,
      Set<String> tags,
      @Nullable Long quotaBytes,
      @Nullable String uuid)
      throws IOException {
    VolumeValidator.checkQuota(quotaBytes);
    var request = new ThinVolumeManager.SnapshotRequest(name, origin, tags);
    return createFromOrigins(List.of(request), ThinVolume.Kind.CLONE, quotaBytes, uuid).getFirst();
  }

  List<ThinVolume> createFromOrigins(
      List<ThinVolumeManager.SnapshotRequest> requests,
      ThinVolume.Kind kind,
      @Nullable Long quotaBytes,
      @Nullable String uuid)
      throws IOException {
    try (var _ = registry.lock()) {
      registry.requireWritable();
      if (uuid != null && registry.list().stream().map(catalog::uuid).anyMatch(uuid::equals)) {
        throw new StorageException.AlreadyExists(
            "a volume with the UUID %s already exists".formatted(uuid));
      }
      var requested = new HashSet<String>();
      for (var request : requests) {
        registry.checkNameAvailable(request.name());
        registry.requireVolume(request.origin());
        VolumeValidator.validateTags(request.tags());
        if (!requested.add(request.name())) {
          throw new StorageException.AlreadyExists(
              "'%s' appears twice in one batch; choose another name".formatted(request.name()));
        }
      }
      if (requests.isEmpty()) {
        return List.of();
      }
      registry.resolveRollbacks();
      var created = new ArrayList<ThinVolume>(requests.size());
      var pairs = new ArrayList<ThinPool.SnapshotPair>(requests.size());
      var now = clock.now();
      var free = registry.names().allocateIds(requests.size()).iterator();
      for (var request : requests) {
        var origin = registry.requireVolume(request.origin());
        var volume =
            new ThinVolume(
                request.name(),
                free.next(),
                origin.sizeBytes(),
                kind,
                origin.name(),
                now,
                VolumeValidator.validateTags(request.tags()),
                quotaBytes,
                origin.externalOrigin(),
                origin.originFingerprint(),
                uuid,
                origin.lostRanges());
        created.add(volume);
        pairs.add(new ThinPool.SnapshotPair(volume.id(), origin.id()));
      }
      add(created, pool.status().snapshotTime() + 1, () -> pool.createSnapshots(pairs));
      return List.copyOf(created);
    }
  }
}
