package io.lumeo.agent;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_NULL;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.ReclaimableSnapshotSpace;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.VolumeSpace;
import io.lumeo.storage.naming.VolumeNameResolver;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// A cache of the space that deleting each volume of a pool would free. Computing it can take
/// minutes, so listings show the cached values. It is one file per pool in the state directory, so
/// that a listing need not open the database.
///
/// @param oldestFirstBytes see [ReclaimableSnapshotSpace#oldestFirstBytes]; only the agent computes
///   them, for forecasts
public record ExclusiveSizeCache(Map<String, Count> byUuid, Map<String, Long> oldestFirstBytes) {
  private static final long MAX_FILE_BYTES = 64 << 20;

  /// The exclusive size of a volume and when it was measured.
  ///
  /// @param snapshotsBytes the space that deleting all its snapshots would free; null if unknown
  public record Count(
      long exclusiveBytes,
      Instant countedAt,
      @JsonInclude(NON_NULL) @Nullable Long snapshotsBytes) {
    public Count(long exclusiveBytes, Instant countedAt) {
      this(exclusiveBytes, countedAt, null);
    }

    public Count withSnapshots(long bytes) {
      return new Count(exclusiveBytes, countedAt, bytes);
    }
  }

  /// Returns the space of a volume.
  ///
  /// @param count null if it was never counted
  public static VolumeSpace spaceOf(Inventory inventory, Volume volume, @Nullable Count count) {
    return count == null
        ? VolumeSpace.of(volume)
        : VolumeSpace.of(inventory, volume, count.exclusiveBytes(), count.snapshotsBytes());
  }

  /// The snapshots of each volume that has any, including those in the trash, by the volume's UUID.
  public static Map<String, List<Volume>> snapshotsByVolume(Inventory inventory) {
    var snapshots = new HashMap<String, List<Volume>>();
    for (var volume : inventory.volumes()) {
      var origin = volume.origin();
      if (volume.isSnapshot() && origin != null) {
        snapshots.computeIfAbsent(origin, _ -> new ArrayList<>()).add(volume);
      }
    }
    inventory.volumes().stream()
        .filter(Volume::isSnapshot)
        .map(Volume::uuid)
        .forEach(snapshots::remove);
    return snapshots;
  }

  /// Measures the snapshots of the counted volumes, and returns the counts with the results.
  ///
  /// @param warnings receives a failure, after which the space of the snapshots is unknown
  /// @throws StorageException.Cancelled if `progress` is cancelled
  public static Map<String, Count> measureSnapshots(
      Map<String, Count> counts,
      StorageSystem system,
      Inventory inventory,
      ProgressMonitor progress,
      Consumer<String> warnings)
      throws StorageException.Cancelled {
    var sets = new HashMap<String, Set<String>>();
    snapshotsByVolume(inventory)
        .forEach((uuid, snapshots) ->
            sets.put(uuid, snapshots.stream().map(Volume::uuid).collect(Collectors.toSet())));
    sets.keySet().retainAll(counts.keySet());
    var measured = new HashMap<>(counts);
    try {
      if (!sets.isEmpty()) {
        system
            .space()
            .freedBytes(sets, progress)
            .forEach((uuid, bytes) ->
                measured.computeIfPresent(uuid, (_, count) -> count.withSnapshots(bytes)));
      }
    } catch (StorageException.Cancelled cancelled) {
      throw cancelled;
    } catch (StorageException failure) {
      warnings.accept("cannot compute the space used by snapshots: " + failure.getMessage());
    }
    return measured;
  }

  /// Converts sizes that were measured at one moment to counts, by UUID.
  public static Map<String, Count> at(Map<String, Long> bytesByUuid, Instant moment) {
    var counts = new HashMap<String, Count>();
    bytesByUuid.forEach((uuid, bytes) -> counts.put(uuid, new Count(bytes, moment)));
    return counts;
  }

  /// Returns the sizes that the system tracks itself and reports in its inventory.
  public static Map<String, Count> in(Inventory inventory) {
    var counts = new HashMap<String, Count>();
    for (var volume : inventory.volumes()) {
      var bytes = volume.attributes().exclusiveBytes();
      if (bytes != null) {
        counts.put(volume.uuid(), new Count(bytes, inventory.takenAt()));
      }
    }
    return counts;
  }

  /// The stored counts of a pool; none if it was never counted.
  public static ExclusiveSizeCache read(Path state, String pool) {
    return read(state, pool, _ -> true);
  }

  /// Like [#read(Path, String)], for some of the volumes.
  public static ExclusiveSizeCache read(Path state, String pool, Predicate<String> uuids) {
    var file = file(state, pool);
    try {
      if (Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)
          && Files.size(file) <= MAX_FILE_BYTES) {
        var tree = Json.read(Files.readAllBytes(file));
        if (tree instanceof Map<?, ?> fields) {
          for (var field : fields.values()) {
            if (field instanceof Map<?, ?> byUuid) {
              byUuid.keySet().removeIf(uuid -> !uuids.test(uuid.toString()));
            }
          }
        }
        return JsonRecordMapper.fromStoredTree(tree, ExclusiveSizeCache.class);
      }
    } catch (IOException _) {
      // It is a cache: what cannot be read is shown as not counted, and the next count replaces it.
    }
    return new ExclusiveSizeCache(Map.of(), Map.of());
  }

  /// The cached space usage by UUID, of snapshots that the agent has measured and of trashed
  /// volumes.
  public static Map<String, ReclaimableSnapshotSpace> snapshots(Path state, Inventory inventory) {
    var spaces = new HashMap<String, ReclaimableSnapshotSpace>();
    var trash =
        inventory.volumes().stream()
            .filter(VolumeNameResolver::isTrashed)
            .map(Volume::uuid)
            .collect(Collectors.toSet());
    for (var pool : inventory.pools()) {
      var stored = read(state, pool.uuid());
      stored.byUuid.forEach((uuid, count) -> {
        var ending = stored.oldestFirstBytes.get(uuid);
        if (ending != null || trash.contains(uuid)) {
          long alone = count.exclusiveBytes();
          spaces.put(
              uuid,
              new ReclaimableSnapshotSpace(
                  uuid, alone, ending == null ? alone : Math.max(alone, ending)));
        }
      });
    }
    return spaces;
  }

  /// These counts with newer ones, and without the volumes that are no longer in the pool.
  public ExclusiveSizeCache with(Map<String, Count> newer, Inventory inventory, String pool) {
    // Only a complete inventory shows which volumes are gone.
    var counts = new HashMap<String, Count>(inventory.isComplete() ? Map.of() : byUuid);
    for (var volume : inventory.volumes()) {
      var count = newer.getOrDefault(volume.uuid(), byUuid.get(volume.uuid()));
      if (count != null && volume.pool().equals(pool)) {
        counts.put(volume.uuid(), count);
      }
    }
    return new ExclusiveSizeCache(counts, oldestFirstBytes);
  }

  /// Replaces the stored counts of a pool.
  public void write(Path state, String pool) throws IOException {
    var next = Files.createTempFile(Files.createDirectories(state), "space-", ".new");
    try {
      Files.write(next, Json.write(this));
      Files.move(next, file(state, pool), StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(next);
    }
  }

  /// The uuid comes from a host, so it is not trusted to be a file name.
  private static Path file(Path state, String pool) {
    return state.resolve("space-" + pool.replaceAll("[^A-Za-z0-9-]", "_") + ".json");
  }
}
