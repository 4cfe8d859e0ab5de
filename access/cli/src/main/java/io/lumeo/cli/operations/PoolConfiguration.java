package io.lumeo.cli.operations;

import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedFolder;
import java.io.IOException;
import java.util.List;

/// The configuration and the state in a pool's folder, which Lumeo uses without being told to.
///
/// A configuration names programs to run and files to write, so only the caller's own or root's is
/// obeyed.
public final class PoolConfiguration {
  /// The main file.
  public static final String FILE = "lumeo.yaml";

  /// The folder of further files.
  public static final String MORE = "conf.d";

  /// The folder of the state and the audit record.
  public static final String STATE = "state";

  private PoolConfiguration() {}

  /// Returns if what there is of them can be opened by its path.
  ///
  /// @throws StorageException.Denied if one is a link, or another user made it or can replace it
  public static void requireOwn(TrustedFolder folder) throws IOException {
    folder.requireOwn();
    for (var name : List.of(FILE, MORE, STATE)) {
      if (folder.has(name)) {
        folder.requireOwn(name);
      }
    }
  }
}
