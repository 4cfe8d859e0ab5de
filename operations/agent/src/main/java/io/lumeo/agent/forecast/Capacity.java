package io.lumeo.agent.forecast;

import io.lumeo.forecasts.Full;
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
public record Capacity(SeriesKey series, Full what, SpaceUsage usage) {
  /// All of an inventory.
  public static List<Capacity> of(Inventory inventory) {
    var all = new ArrayList<Capacity>();
    for (var pool : inventory.pools()) {
      add(all, inventory, pool.uuid(), Full.DATA, pool.data());
      add(all, inventory, pool.uuid(), Full.METADATA, pool.metadata());
    }
    for (var volume : inventory.volumes()) {
      if (volume.kind() == Volume.Kind.CLASSIC_SNAPSHOT) {
        add(all, inventory, volume.uuid(), Full.SNAPSHOT_STORE, volume.data());
      }
      if (volume.fileSystem() != null) {
        add(all, inventory, volume.uuid(), Full.FILE_SYSTEM, volume.fileSystem().usage());
      }
    }
    return all;
  }

  private static void add(
      List<Capacity> all, Inventory inventory, String uuid, Full what, @Nullable SpaceUsage usage) {
    // A cluster has no size while it waits for its datanodes.
    if (usage != null && usage.sizeBytes() > 0) {
      all.add(new Capacity(new SeriesKey(inventory.system(), uuid, what.used()), what, usage));
    }
  }
}
