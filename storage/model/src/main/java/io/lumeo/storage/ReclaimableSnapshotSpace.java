package io.lumeo.storage;

/// The space that deleting a snapshot frees.
///
/// @param snapshot its UUID
/// @param uniqueBytes freed by deleting only this snapshot
/// @param oldestFirstBytes freed by deleting it after all older snapshots of its lineage;
///   `uniqueBytes` if unknown
public record ReclaimableSnapshotSpace(String snapshot, long uniqueBytes, long oldestFirstBytes) {}
