package io.lumeo.nbd;

import io.lumeo.nbd.protocol.Command;
import java.util.Map;

/// The counters of one export since the server started.
///
/// @param connections currently open
/// @param connectionsTotal opened since the start
/// @param commands one entry for each command except [Command#DISCONNECT]
public record ExportStatistics(
    int connections, long connectionsTotal, Map<Command, CommandStatistics> commands) {}
