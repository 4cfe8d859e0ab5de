package io.lumeo.copies.buckets;

import java.time.Instant;

/// A backup in the trash of a bucket. It keeps its chunks until it is deleted permanently.
///
/// @param until the time from which [Bucket#prune] may delete it
public record TrashedCopy(StoredCopy copy, Instant until) {}
