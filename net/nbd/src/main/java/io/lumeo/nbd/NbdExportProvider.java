package io.lumeo.nbd;

import io.lumeo.block.StorageException;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/// Lists and opens the exports of an NBD server. Implementations must be thread-safe.
public interface NbdExportProvider {
  /// Lists the exports. Names and descriptions are limited to 4096 bytes.
  ///
  /// @throws IOException if the exports cannot be listed
  List<NbdExportInfo> list() throws IOException;

  /// Opens an export for one connection, which later closes it. The empty name selects the default
  /// export.
  ///
  /// @throws StorageException.NotFound if the export does not exist
  NbdExport open(String name) throws IOException;

  /// Opens an export under the name [NbdExportPrefix#RECONNECT], as virtual machines do.
  ///
  /// @throws StorageException.NotFound if the export does not exist
  default NbdExport openReconnecting(String name) throws IOException {
    return open(name).forReconnectingClient();
  }

  /// Opens an export for another user on a [shared
  /// socket][io.lumeo.nbd.server.NbdServer.Builder#listenShared], if it was granted to that user or
  /// group. Empty otherwise, whether or not it exists.
  ///
  /// @param user the client's effective user name, or its id if it has no name
  /// @param group its effective group, in the same form
  /// @throws IOException if a granted export cannot be opened
  default Optional<NbdExport> openGranted(String name, String user, String group)
      throws IOException {
    return Optional.empty();
  }
}
