package io.lumeo.nbd;

import io.lumeo.block.StorageException;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Lists and opens the exports of an NBD server. Implementations must be thread-safe.
public interface NbdExportProvider {
  /// Lists the exports. Names and descriptions are limited to 4096 bytes.
  List<NbdExportInfo> list() throws IOException;

  /// Opens an export for one connection, which later closes it. The empty name selects the default
  /// export.
  ///
  /// @throws StorageException.NotFound if the export does not exist
  NbdExport open(String name) throws IOException;

  /// Opens an export for a client that reconnects after a crash of the server, and does not repeat
  /// its completed writes.
  ///
  /// @throws IOException as for [#open]
  default NbdExport openReconnecting(String name) throws IOException {
    return open(name);
  }

  /// Returns the store of the volumes' holders; null if the server need not restrict its exports to
  /// one writer.
  default @Nullable NbdHolderStore holderStore() {
    return null;
  }

  /// Lists the current grants of all exports.
  default List<NbdGrant> grants() throws IOException {
    return List.of();
  }

  /// Lists at least the current grants of the exports that clients have open with `held`. Called
  /// every second.
  default List<NbdGrant> grantsOfOpenExports(List<NbdGrant> held) throws IOException {
    return grants();
  }

  /// Opens the export of one of the [#grants]. The result must be read-only if the grant is, and
  /// have no metadata context that reveals another export.
  ///
  /// @param reconnects as for [#openReconnecting]
  default NbdExport openGranted(NbdGrant grant, boolean reconnects) throws IOException {
    throw new StorageException.Denied("this server has no grants");
  }
}
