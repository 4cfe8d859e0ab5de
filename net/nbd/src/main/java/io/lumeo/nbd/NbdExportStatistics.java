package io.lumeo.nbd;

import io.lumeo.nbd.protocol.NbdCommand;
import java.util.Map;

/// The counters of one export since the server started.
///
/// @param connections currently open
/// @param connectionsTotal opened since the start
/// @param throttledNanos how long connections have waited for the I/O limits, in total
/// @param commands one entry for each command except [NbdCommand#DISCONNECT]
public record NbdExportStatistics(
    int connections,
    long connectionsTotal,
    long throttledNanos,
    Map<NbdCommand, NbdCommandStatistics> commands) {}
