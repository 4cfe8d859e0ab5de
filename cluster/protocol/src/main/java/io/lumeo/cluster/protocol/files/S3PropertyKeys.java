package io.lumeo.cluster.protocol.files;

/// Key prefixes of the properties that store S3 buckets and access keys. The masters need them to
/// restrict access, and to keep a restore from reviving a revoked key.
public final class S3PropertyKeys {
  /// The prefix of a bucket's property, followed by the bucket name.
  public static final String BUCKET = "s3/bucket/";

  /// The prefix of a bucket's history of enabling and suspending versioning, followed by the bucket
  /// name.
  public static final String VERSIONING = "s3/versioning/";

  /// The prefix of an access key's property, followed by the key id.
  public static final String KEY = "s3/key/";

  /// Prefixes the value of an access key restored from a backup, until an administrator confirms
  /// it.
  public static final String SUSPENDED = "suspended ";

  private S3PropertyKeys() {}
}
