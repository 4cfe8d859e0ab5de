package io.lumeo.cluster.protocol.files;

/// Cluster-wide file statistics. Sizes count one replica.
///
/// @param files the files that are not deleted
/// @param oldVersions retained versions that were replaced or deleted, plus delete markers
/// @param uploads unfinished uploads
/// @param liveBytes referenced bytes in segments; shared bytes count once
/// @param garbageBytes unreferenced bytes in segments
/// @param sparseSegments segments awaiting compaction
/// @param memoryBytes the estimated heap usage on each master
public record ClusterFileStats(
    long files,
    long fileBytes,
    long oldVersions,
    long uploads,
    long segments,
    long liveBytes,
    long garbageBytes,
    long sparseSegments,
    long memoryBytes) {
  /// The bytes of the trash, old versions and unfinished uploads; too low if files share data.
  public long minRetainedBytes() {
    return Math.max(0, liveBytes - fileBytes);
  }
}
