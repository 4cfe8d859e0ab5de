package io.lumeo.copies.buckets;

import java.time.Instant;

/// A backup in the trash of a bucket. It keeps its chunks until it is deleted permanently.
///
/// @param expiresAt the time from which [BackupRepository#prune] may delete it
public record TrashedBackup(SnapshotBackup backup, Instant expiresAt) {}
