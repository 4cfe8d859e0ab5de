package io.lumeo.pools;

import io.lumeo.thin.volume.Volume;
import java.io.IOException;
import java.util.List;

/// The NBD server of a pool, or [#NOBODY].
@FunctionalInterface
public interface Serving {
  /// Nobody does.
  Serving NOBODY = List::of;

  /// What is served, to whom.
  List<ExportView> exports() throws IOException;

  /// Runs `change` while no client has the volume open or can open it: a disk must not change under
  /// a mounted file system. The change must use the volume's id, since its name may be reused at
  /// any time.
  ///
  /// @throws io.lumeo.block.StorageException.Busy naming the clients, if there are any
  default <T> T undisturbed(Volume volume, Change<T> change) throws IOException {
    return change.make();
  }

  /// What is done undisturbed.
  @FunctionalInterface
  interface Change<T> {
    T make() throws IOException;
  }
}
