package io.lumeo.cluster.protocol.files;

/// The files of a cluster in figures. Sizes are of one replica.
///
/// @param files that are not deleted
/// @param oldVersions replaced and deleted ones that are kept, and delete markers
/// @param uploads that are not finished
/// @param liveBytes in segments, that something refers to; copies count once
/// @param garbageBytes in segments, that nothing refers to
/// @param sparseSegments those that wait to be compacted
/// @param memoryBytes about what all this takes of each master's heap
public record FileTotals(
    long files,
    long fileBytes,
    long oldVersions,
    long uploads,
    long segments,
    long liveBytes,
    long garbageBytes,
    long sparseSegments,
    long memoryBytes) {}
