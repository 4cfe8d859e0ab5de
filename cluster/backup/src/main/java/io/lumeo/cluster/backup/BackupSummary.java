package io.lumeo.cluster.backup;

import java.time.Instant;

/// A backup that has been taken.
///
/// @param path of its archive or directory, or its URL
/// @param volumes with the snapshots, and the segments of files
/// @param copiedExtents those whose data was read from the cluster
/// @param linkedExtents those that it shares with the backup before it
public record BackupSummary(
    String path,
    Instant takenAt,
    int volumes,
    int copiedExtents,
    int linkedExtents,
    long copiedBytes) {}
