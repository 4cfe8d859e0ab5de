package io.lumeo.nbd.server;

import io.lumeo.nbd.NbdControlRequest;
import io.lumeo.nbd.NbdExport;
import io.lumeo.nbd.NbdExportInfo;
import java.io.IOException;
import java.util.List;

/// The actions behind the options of one handshake. Only [#select] and [#execute] may change a
/// volume's holders.
interface NbdNegotiationHandler {
  List<NbdExportInfo> list() throws IOException;

  /// Opens an export for queries. The caller closes it.
  NbdExport open(String name) throws IOException;

  /// Enters the transmission phase with the export that was opened last.
  ///
  /// @return that export, or one that replaces it after closing it
  NbdExport select(NbdExport export) throws IOException;

  NbdControlRequest.ControlReply execute(NbdControlRequest request) throws IOException;
}
