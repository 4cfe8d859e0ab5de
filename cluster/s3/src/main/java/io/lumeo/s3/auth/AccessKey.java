package io.lumeo.s3.auth;

import io.lumeo.http.UserRole;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// An S3 access key and its permissions, without the secret.
///
/// @param role a viewer reads and lists; an operator also writes, deletes and creates buckets; an
///   administrator also deletes buckets and versions, configures versioning, Object Lock and
///   lifecycle rules, bypasses governance retention and releases legal holds
/// @param prefixes the allowed path prefixes, each `BUCKET/` or longer; empty for all
/// @param expiresAt null if the key never expires
public record AccessKey(
    String name,
    String id,
    UserRole role,
    List<String> prefixes,
    Instant createdAt,
    @Nullable Instant expiresAt) {
  /// Whether the key may access all paths with this prefix.
  public boolean allowsPrefix(String path) {
    return prefixes.isEmpty() || prefixes.stream().anyMatch(path::startsWith);
  }

  /// Whether the key may access at least part of the bucket.
  public boolean canAccessBucket(String bucket) {
    return prefixes.isEmpty() || prefixes.stream().anyMatch(it -> it.startsWith(bucket + "/"));
  }
}
