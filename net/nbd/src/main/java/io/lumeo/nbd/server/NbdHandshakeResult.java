package io.lumeo.nbd.server;

import io.lumeo.nbd.NbdExport;
import io.lumeo.nbd.NbdMetadataContext;
import java.util.List;

/// The result of a server handshake. The session's owner closes its export.
///
/// @param structuredReplies whether READ replies use chunks and errors include a message
/// @param contexts the metadata contexts selected for BLOCK_STATUS
record NbdHandshakeResult(
    String exportName,
    NbdExport export,
    boolean structuredReplies,
    List<NbdMetadataContext.Selection> contexts) {
  /// Identifies the volume across renames, if the export can.
  String volumeId() {
    return export.uuid().orElse(exportName);
  }
}
