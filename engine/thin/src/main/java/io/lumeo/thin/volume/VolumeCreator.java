package io.lumeo.thin.volume;

import io.lumeo.block.StorageException;
import io.lumeo.thin.Pool;
import io.lumeo.thin.PoolClock;
import io.lumeo.thin.PoolMessage;
import io.lumeo.thin.ThinId;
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
  private final Pool pool;
  private final Catalog catalog;
  private final PoolClock clock;
  private final VolumeRegistry registry;

  VolumeCreator(Pool pool, Catalog catalog, PoolClock clock, VolumeRegistry registry) {
    this.pool = pool;
    this.catalog = catalog;
    this.clock = clock;
    this.registry = registry;
  }

  void message(String message) throws IOException {
    try (var _ = registry.lock()) {
      switch (PoolMessage.parse(message)) {
        case PoolMessage.CreateThin(var id) -> {
          pool.message(message);
          registry.forget(id); // even without an entry, to advance the change count
          registry.names().bind(VolumeRules.unnamed(id), id);
          registry.names().used(id);
        }
        case PoolMessage.CreateSnapshot(var id, var origin) -> {
          registry.requireWritable();
          registry.settleRollbacks();
          pool.message(message);
          registry.forgetDeleted(id);
          registry.names().bind(VolumeRules.unnamed(id), id);
          registry.names().used(id);
          var from = registry.volume(origin);
          var made =
              new Volume(
                  VolumeRules.unnamed(id),
                  id,
                  from.sizeBytes(),
                  Volume.Kind.CLONE,
                  from.name(),
                  clock.now(),
                  Collections.emptySortedSet(),
                  null,
                  from.externalOrigin());
          catalog.put(List.of(registry.entry(made, origin)));
        }
        case PoolMessage.Delete(var id) -> {
          pool.message(message);
          registry.forget(id);
        }
        case PoolMessage.SetTransactionId _,
            PoolMessage.ReserveMetadataSnapshot _,
            PoolMessage.ReleaseMetadataSnapshot _ ->
            pool.message(message);
      }
    }
  }

  Volume createVolume(
      String name,
      long sizeBytes,
      Set<String> tags,
      @Nullable Long quotaBytes,
      @Nullable String externalOrigin)
      throws IOException {
    VolumeRules.checkSize(sizeBytes);
    VolumeRules.checkQuota(quotaBytes);
    var sorted = VolumeRules.sorted(tags);
    try (var _ = registry.lock()) {
      registry.requireWritable();
      registry.checkFree(name);
      if (externalOrigin != null) {
        ExternalOrigins.check(externalOrigin);
      }
      var volume =
          new Volume(
              name,
              registry.names().newIds(1).getFirst(),
              sizeBytes,
              Volume.Kind.VOLUME,
              null,
              clock.now(),
              sorted,
              quotaBytes,
              externalOrigin == null ? null : Path.of(externalOrigin).toAbsolutePath().toString());
      add(List.of(volume), pool.status().snapshotTime(), () -> pool.createThin(volume.id()));
      return volume;
    }
  }

  private interface DeviceChange {
    void run() throws IOException;
  }

  /// Writes the catalog entries, creates the devices and commits. Removes the entries on failure.
  private void add(List<Volume> volumes, long creationTime, DeviceChange change)
      throws IOException {
    long transactionId = pool.status().transactionId();
    var entries = new ArrayList<Catalog.Entry>(volumes.size());
    for (var volume : volumes) {
      var originId = volume.origin() == null ? null : registry.names().id(volume.origin());
      entries.add(new Catalog.Entry(volume, transactionId, (int) creationTime, originId));
    }
    catalog.put(entries);
    try {
      change.run();
      pool.commit();
    } catch (IOException | RuntimeException e) {
      takeBack(volumes, e);
      throw e;
    }
    for (var volume : volumes) {
      registry.names().bind(volume.name(), volume.id());
    }
  }

  /// Removes the entries. After a failed commit the devices may exist nevertheless, so the next
  /// open decides instead.
  private void takeBack(List<Volume> volumes, Exception cause) {
    try {
      if (registry.isIntact()) {
        catalog.drop(volumes.stream().map(Volume::id).toList());
      }
    } catch (IOException e) {
      cause.addSuppressed(e);
    }
  }

  Volume createClone(String name, ThinId origin, Set<String> tags, @Nullable Long quotaBytes)
      throws IOException {
    VolumeRules.checkQuota(quotaBytes);
    var request = new Volumes.SnapshotRequest(name, origin, tags);
    return share(List.of(request), Volume.Kind.CLONE, quotaBytes).getFirst();
  }

  List<Volume> share(
      List<Volumes.SnapshotRequest> requests, Volume.Kind kind, @Nullable Long quotaBytes)
      throws IOException {
    try (var _ = registry.lock()) {
      registry.requireWritable();
      var asked = new HashSet<String>();
      for (var request : requests) {
        registry.checkFree(request.name());
        registry.known(request.origin());
        VolumeRules.sorted(request.tags());
        if (!asked.add(request.name())) {
          throw new StorageException.AlreadyExists(
              "'%s' appears twice in one batch; choose another name"
                  .formatted(request.name()));
        }
      }
      if (requests.isEmpty()) {
        return List.of();
      }
      registry.settleRollbacks();
      var made = new ArrayList<Volume>(requests.size());
      var pairs = new ArrayList<Pool.SnapshotPair>(requests.size());
      var now = clock.now();
      var free = registry.names().newIds(requests.size()).iterator();
      for (var request : requests) {
        var origin = registry.known(request.origin());
        var volume =
            new Volume(
                request.name(),
                free.next(),
                origin.sizeBytes(),
                kind,
                origin.name(),
                now,
                VolumeRules.sorted(request.tags()),
                kind == Volume.Kind.CLONE && quotaBytes == null ? origin.quotaBytes() : quotaBytes,
                origin.externalOrigin());
        made.add(volume);
        pairs.add(new Pool.SnapshotPair(volume.id(), origin.id()));
      }
      add(made, pool.status().snapshotTime() + 1, () -> pool.createSnapshots(pairs));
      return List.copyOf(made);
    }
  }
}
