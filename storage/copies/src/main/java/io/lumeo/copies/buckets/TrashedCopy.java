package io.lumeo.copies.buckets;

import java.time.Instant;

/// A copy in the trash of a bucket. It keeps its chunks until it is deleted for good.
///
/// @param until from when [Bucket#prune] may do that
public record TrashedCopy(StoredCopy copy, Instant until) {}
