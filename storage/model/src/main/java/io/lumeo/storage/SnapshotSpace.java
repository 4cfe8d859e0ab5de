package io.lumeo.storage;

/// The space that deleting a snapshot frees.
///
/// @param snapshot its uuid
/// @param uniqueBytes what deleting it alone gives back
/// @param endingBytes what deleting it frees once all older snapshots of its lineage are deleted
///   too; `uniqueBytes` if unknown
public record SnapshotSpace(String snapshot, long uniqueBytes, long endingBytes) {}
