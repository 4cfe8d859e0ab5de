package io.lumeo.nbd.server;

import io.lumeo.nbd.Export;
import io.lumeo.nbd.MetadataContext;
import java.util.List;

/// What a handshake agreed on. Whoever holds the session closes its export.
///
/// @param structuredReplies whether READ is answered in chunks and errors carry a message
/// @param contexts what BLOCK_STATUS is answered with
record Session(
    String exportName,
    Export export,
    boolean structuredReplies,
    List<MetadataContext.Selected> contexts) {}
