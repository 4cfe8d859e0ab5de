package io.lumeo.s3.auth;

import io.lumeo.http.Role;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// An access key of S3 and what it may do, without its secret.
///
/// @param role a viewer reads and lists; an operator also writes, deletes and makes buckets; an
///   administrator also deletes buckets and versions, and enables or suspends versioning
/// @param prefixes the beginnings of the paths that it may use, each `BUCKET/` or longer; empty for
///   all
/// @param expiresAt null for never
public record AccessKey(
    String name,
    String id,
    Role role,
    List<String> prefixes,
    Instant createdAt,
    @Nullable Instant expiresAt) {
  /// Whether it may use all paths that begin so.
  public boolean covers(String path) {
    return prefixes.isEmpty() || prefixes.stream().anyMatch(path::startsWith);
  }

  /// Whether it may use some path of a bucket.
  public boolean touches(String bucket) {
    return prefixes.isEmpty() || prefixes.stream().anyMatch(it -> it.startsWith(bucket + "/"));
  }
}
