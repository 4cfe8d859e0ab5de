package io.lumeo.nbd.server;

import io.lumeo.nbd.Export;
import io.lumeo.nbd.MetadataContext;
import java.util.List;

/// The result of a server handshake. The session's owner closes its export.
///
/// @param structuredReplies whether READ replies use chunks and errors include a message
/// @param contexts the metadata contexts selected for BLOCK_STATUS
record Session(
    String exportName,
    Export export,
    boolean structuredReplies,
    List<MetadataContext.Selected> contexts) {}
