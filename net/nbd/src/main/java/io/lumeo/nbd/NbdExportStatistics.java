package io.lumeo.nbd;

import io.lumeo.block.stats.IoCounters;
import io.lumeo.nbd.protocol.NbdCommand;
import java.util.Map;

/// The counters of one export since the server started.
///
/// @param connections currently open
/// @param connectionsTotal opened since the start
/// @param commands one entry for each command except [NbdCommand#DISCONNECT]
/// @param io a latency runs from reading the request off the socket until its reply is ready
public record NbdExportStatistics(
    int connections,
    long connectionsTotal,
    Map<NbdCommand, NbdCommandStatistics> commands,
    IoCounters io) {}
