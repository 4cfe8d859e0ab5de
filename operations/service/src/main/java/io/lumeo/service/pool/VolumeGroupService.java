package io.lumeo.service.pool;

import io.lumeo.block.StorageException;
import io.lumeo.service.ChangeSetResult;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.change.ChangeRunner;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.naming.VolumeNameResolver;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Change.MaintenanceTask;
import java.io.IOException;
import java.util.List;
import java.util.TreeSet;
import java.util.function.Function;

/// Maintains volume groups and their thin pools.
public record VolumeGroupService(ServiceContext context) {
  /// Adds blank block devices.
  public ChangeSetResult addDevices(StorageAddress group, List<String> devices) throws IOException {
    return onGroup(group, uuid -> new Change.AddDevices(uuid, List.copyOf(devices)));
  }

  /// Restores the metadata from the backup with this file name, after confirmation.
  public ChangeSetResult restoreMetadata(StorageAddress group, String backup) throws IOException {
    return onGroup(group, uuid -> new Change.RestoreGroupMetadata(uuid, backup));
  }

  /// Runs a maintenance task that applies to a whole group.
  public ChangeSetResult maintain(StorageAddress group, MaintenanceTask task) throws IOException {
    return onGroup(group, uuid -> new Change.Maintain(uuid, task));
  }

  /// Has dmeventd monitor a thin pool or a classic snapshot.
  public ChangeSetResult monitor(StorageAddress address) throws IOException {
    var path = address.path();
    return ChangeRunner.runOne(
        context,
        address,
        names ->
            new Change.Maintain(
                names.isPool(path) ? thinPool(names, path) : names.volumeOrSnapshot(path).uuid(),
                MaintenanceTask.MONITOR));
  }

  /// Creates a thin pool.
  public ChangeSetResult createThinPool(StorageAddress group, ThinPoolSpec pool)
      throws IOException {
    return onGroup(
        group,
        uuid ->
            new Change.CreateThinPool(
                uuid,
                pool.name(),
                pool.dataBytes(),
                pool.metadataBytes(),
                pool.chunkBytes(),
                pool.dataDevices(),
                pool.metadataDevices(),
                pool.profile(),
                new TreeSet<>(pool.tags())));
  }

  /// Rebuilds the metadata of an inactive thin pool, after confirmation.
  public ChangeSetResult repairThinPool(StorageAddress pool) throws IOException {
    return ChangeRunner.runOne(
        context, pool, names -> new Change.RepairPoolMetadata(thinPool(names, pool.path())));
  }

  private ChangeSetResult onGroup(StorageAddress group, Function<String, Change> ofUuid)
      throws IOException {
    return ChangeRunner.runOne(
        context,
        group,
        names ->
            ofUuid.apply(names.pool(group.path(), "volume group", pool -> !pool.isThin()).uuid()));
  }

  private static String thinPool(VolumeNameResolver names, String name) throws StorageException {
    return names.pool(name, "thin pool", pool -> pool.isThin() && pool.parent() != null).uuid();
  }
}
