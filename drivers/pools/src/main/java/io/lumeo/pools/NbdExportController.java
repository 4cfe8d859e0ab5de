package io.lumeo.pools;

import io.lumeo.block.stats.IoCounters;
import io.lumeo.thin.volume.ThinVolume;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Lists a pool's NBD exports and locks out their clients during changes.
@FunctionalInterface
public interface NbdExportController {
  /// The controller for a pool that is not served.
  NbdExportController NONE = List::of;

  /// Returns the exports and their clients.
  List<NbdExportView> exports() throws IOException;

  /// Returns those of [#exports()] that export one of these volumes, and possibly others.
  default List<NbdExportView> exports(List<ThinVolume> among) throws IOException {
    return exports();
  }

  /// Returns a volume's export. Unlike [#exports], a server includes snapshots without clients.
  default Optional<NbdExportView> export(ThinVolume volume) throws IOException {
    return exports().stream().filter(export -> export.name().equals(volume.name())).findFirst();
  }

  /// Returns the counters of the volumes that have had clients, by UUID; empty without a server.
  default Optional<Map<String, IoCounters>> ioCounters() {
    return Optional.empty();
  }

  /// Runs `change` while no client has the volume open or can open it: a disk must not change under
  /// a mounted file system. The change must use the volume's id, since its name may be reused at
  /// any time.
  ///
  /// @throws io.lumeo.block.StorageException.Busy naming the clients, if there are any
  default <T> T runExclusively(ThinVolume volume, ExclusiveOperation<T> change) throws IOException {
    return change.run();
  }

  /// Disconnects the clients whose grants were among the removed tags.
  default void onTagsChanged() {}

  /// An operation that runs while clients are locked out.
  @FunctionalInterface
  interface ExclusiveOperation<T> {
    /// Runs the operation.
    T run() throws IOException;
  }
}
