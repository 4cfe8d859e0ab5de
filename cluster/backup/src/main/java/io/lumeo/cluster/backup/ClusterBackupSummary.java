package io.lumeo.cluster.backup;

import java.time.Instant;

/// The summary of a completed cluster backup.
///
/// @param path the archive, directory or URL
/// @param volumes the number of volumes, including snapshots and file segments
/// @param copiedExtents extents read from the cluster
/// @param linkedExtents extents shared with the previous backup
public record ClusterBackupSummary(
    String path,
    Instant takenAt,
    int volumes,
    int copiedExtents,
    int linkedExtents,
    long copiedBytes) {}
