package io.lumeo.cluster.protocol.files;

import org.jspecify.annotations.Nullable;

/// The limit and the usage of a bucket. Objects, their old versions and the parts of unfinished
/// uploads count with their sizes. The trash does not count, because S3 clients cannot empty it.
///
/// @param countedThrough while the existing files are being counted, the last path that `usedBytes`
///   includes, or empty before the first; null afterwards
public record BucketQuota(long limitBytes, long usedBytes, @Nullable String countedThrough) {}
