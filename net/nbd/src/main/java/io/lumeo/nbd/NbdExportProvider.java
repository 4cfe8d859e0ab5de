package io.lumeo.nbd;

import io.lumeo.block.StorageException;
import java.io.IOException;
import java.util.List;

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
}
