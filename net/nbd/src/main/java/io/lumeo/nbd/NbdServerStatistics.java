package io.lumeo.nbd;

import java.util.Map;

/// The counters of an NBD server since it started.
///
/// @param connections currently open, in either phase
/// @param accepted connections since the start
/// @param refused connections closed immediately because of a limit
/// @param evicted connections closed during the handshake in favor of newer ones
/// @param failedHandshakes connections that ended without selecting an export or aborting
/// @param stalled connections closed because the client stalled mid-message
/// @param bytesInFlight the buffer memory held by requests
/// @param bufferBytes the buffer memory held by requests and connections
/// @param exports by [UUID][NbdExport#uuid], or else by name: all that have clients, and the
///   thousand others that had one last
public record NbdServerStatistics(
    int connections,
    long accepted,
    long refused,
    long evicted,
    long failedHandshakes,
    long stalled,
    long bytesInFlight,
    long bufferBytes,
    Map<String, NbdExportStatistics> exports) {}
