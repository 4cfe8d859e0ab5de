package io.lumeo.cluster.protocol.files;

/// The properties in which S3 keeps its buckets and access keys. The masters know them, because not
/// everybody may touch them, and because a restore must not bring a revoked key back.
public final class S3Properties {
  /// Followed by the name of a bucket.
  public static final String BUCKET = "s3/bucket/";

  /// Followed by the name of a bucket: when its versioning was enabled and suspended.
  public static final String VERSIONING = "s3/versioning/";

  /// Followed by the id of an access key.
  public static final String KEY = "s3/key/";

  /// Stands before the value of a key that comes from a backup, until an administrator confirms it.
  public static final String SUSPENDED = "suspended ";

  private S3Properties() {}
}
