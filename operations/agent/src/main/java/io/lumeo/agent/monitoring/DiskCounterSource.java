package io.lumeo.agent.monitoring;

import io.lumeo.agent.ManagedHost;
import io.lumeo.block.StorageException;
import io.lumeo.commands.HostCommand;
import io.lumeo.forecasts.DiskCounters;
import java.time.Instant;
import java.util.List;
import java.util.Map;

/// Reads the kernel's I/O counters of each volume.
@FunctionalInterface
public interface DiskCounterSource {

  /// The counters of the volumes and pools that are active, by uuid, and of the other devices by
  /// path; of a system without block devices of the kernel, none.
  ///
  /// @param inventoryAt when what is known of the host was read: a later one may mean other devices
  /// @throws StorageException if the host does not say
  Map<String, DiskCounters> read(ManagedHost host, Instant inventoryAt) throws StorageException;

  /// The commands that reading them runs on the host.
  ///
  /// @param isFullInventory whether the host was read again since
  default List<HostCommand> commands(ManagedHost host, boolean isFullInventory) {
    return List.of();
  }
}
