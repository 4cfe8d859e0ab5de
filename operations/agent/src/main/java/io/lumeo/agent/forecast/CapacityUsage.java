package io.lumeo.agent.forecast;

import io.lumeo.forecasts.CapacityKind;
import io.lumeo.forecasts.SeriesKey;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.Volume;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The usage of a resource that can fill up: a pool's data or metadata, a classic snapshot's store,
/// or a file system.
///
/// @param series the series of its used bytes
public record CapacityUsage(SeriesKey series, CapacityKind resource, SpaceUsage usage) {
  /// Returns the capacity usage of an inventory's pools and volumes.
  public static List<CapacityUsage> of(Inventory inventory) {
    var all = new ArrayList<CapacityUsage>();
    for (var pool : inventory.pools()) {
      add(all, inventory, pool.uuid(), CapacityKind.DATA, pool.dataCapacity());
      add(all, inventory, pool.uuid(), CapacityKind.METADATA, pool.metadataCapacity());
    }
    for (var volume : inventory.volumes()) {
      if (volume.kind() == Volume.Kind.CLASSIC_SNAPSHOT) {
        add(all, inventory, volume.uuid(), CapacityKind.SNAPSHOT_STORE, volume.data());
      }
      if (volume.fileSystem() != null) {
        add(all, inventory, volume.uuid(), CapacityKind.FILE_SYSTEM, volume.fileSystem().usage());
      }
    }
    return all;
  }

  private static void add(
      List<CapacityUsage> all,
      Inventory inventory,
      String uuid,
      CapacityKind resource,
      @Nullable SpaceUsage usage) {
    // A cluster has no size while it waits for its datanodes.
    if (usage != null && usage.sizeBytes() > 0) {
      all.add(
          new CapacityUsage(
              new SeriesKey(inventory.system(), uuid, resource.used()), resource, usage));
    }
  }
}
