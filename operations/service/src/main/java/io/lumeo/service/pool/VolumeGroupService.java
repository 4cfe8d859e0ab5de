package io.lumeo.service.pool;

import io.lumeo.service.ChangeReport;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.change.ChangeRunner;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.naming.Address;
import io.lumeo.storage.naming.NameResolver;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Change.Maintenance;
import java.io.IOException;
import java.util.List;
import java.util.TreeSet;
import java.util.function.Function;

/// Maintains volume groups and their thin pools.
public record VolumeGroupService(ServiceContext context) {
  /// Adds blank block devices.
  ///
  /// @throws StorageFailure if the object does not exist, or the change is rejected or fails
  /// @throws IOException if the configuration or the audit log is inaccessible
  public ChangeReport addDevices(Address group, List<String> devices)
      throws StorageFailure, IOException {
    return onGroup(group, uuid -> new Change.AddDevices(uuid, List.copyOf(devices)));
  }

  /// Restores the metadata from the backup with this file name, after confirmation.
  ///
  /// @throws StorageFailure if the object does not exist, or the change is rejected or fails
  /// @throws IOException if the caller declines or the audit log cannot be written
  public ChangeReport restoreMetadata(Address group, String backup)
      throws StorageFailure, IOException {
    return onGroup(group, uuid -> new Change.RestoreGroupMetadata(uuid, backup));
  }

  /// Runs a maintenance task that applies to a whole group.
  ///
  /// @throws StorageFailure if the object does not exist, or the change is rejected or fails
  /// @throws IOException if the configuration or the audit log is inaccessible
  public ChangeReport maintain(Address group, Maintenance task) throws StorageFailure, IOException {
    return onGroup(group, uuid -> new Change.Maintain(uuid, task));
  }

  /// Has dmeventd monitor a thin pool or a classic snapshot.
  ///
  /// @throws StorageFailure if the object does not exist, or the change is rejected or fails
  /// @throws IOException if the configuration or the audit log is inaccessible
  public ChangeReport monitor(Address address) throws StorageFailure, IOException {
    var path = address.path();
    return ChangeRunner.one(
        context,
        address.system(),
        names ->
            new Change.Maintain(
                names.isPool(path) ? thinPool(names, path) : names.volumeOrSnapshot(path).uuid(),
                Maintenance.MONITOR));
  }

  /// Creates a thin pool.
  ///
  /// @throws StorageFailure if the object does not exist, or the change is rejected or fails
  /// @throws IOException if the configuration or the audit log is inaccessible
  public ChangeReport createThinPool(Address group, NewThinPool pool)
      throws StorageFailure, IOException {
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
  ///
  /// @throws StorageFailure if the object does not exist, or the change is rejected or fails
  /// @throws IOException if the caller declines or the audit log cannot be written
  public ChangeReport repairThinPool(Address pool) throws StorageFailure, IOException {
    return ChangeRunner.one(
        context,
        pool.system(),
        names -> new Change.RepairPoolMetadata(thinPool(names, pool.path())));
  }

  private ChangeReport onGroup(Address group, Function<String, Change> ofUuid)
      throws StorageFailure, IOException {
    return ChangeRunner.one(
        context,
        group.system(),
        names ->
            ofUuid.apply(names.pool(group.path(), "volume group", pool -> !pool.isThin()).uuid()));
  }

  private static String thinPool(NameResolver names, String name) throws StorageFailure {
    return names.pool(name, "thin pool", pool -> pool.isThin() && pool.parent() != null).uuid();
  }
}
