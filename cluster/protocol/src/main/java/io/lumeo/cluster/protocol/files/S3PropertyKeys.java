package io.lumeo.cluster.protocol.files;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;

/// Key prefixes of the properties that store S3 buckets and access keys. The masters need them to
/// restrict access, and to keep a restore from reviving a revoked key.
public final class S3PropertyKeys {
  /// The prefix of a bucket's property, followed by the bucket name.
  public static final String BUCKET = "s3/bucket/";

  /// The prefix of a bucket's history of enabling and suspending versioning, followed by the bucket
  /// name. The value lists the ids at which it was enabled, suspended and so on, with commas.
  public static final String VERSIONING = "s3/versioning/";

  /// The prefix of a bucket's [ObjectLockConfig], followed by the bucket name. Only
  /// [ClusterFileChange.ConfigureObjectLock] sets it.
  public static final String OBJECT_LOCK = "s3/object-lock/";

  /// The prefix of a bucket's [LifecycleConfig], followed by the bucket name. Only
  /// [ClusterFileChange.ConfigureLifecycle] sets it.
  public static final String LIFECYCLE = "s3/lifecycle/";

  /// The prefix of a bucket's CORS rules, followed by the bucket name. Only gateways interpret
  /// them.
  public static final String CORS = "s3/cors/";

  /// The prefix of a bucket's [BucketQuota], followed by the bucket name. The masters keep its
  /// usage current.
  public static final String QUOTA = "s3/quota/";

  /// The prefix of a bucket's [PublicPrefixes], followed by the bucket name. Only
  /// [ClusterFileChange.SetPublicPrefixes] sets it.
  public static final String PUBLIC = "s3/public/";

  /// The prefix of an access key's property, followed by the key id.
  public static final String KEY = "s3/key/";

  /// Prefixes the value of an access key restored from a backup, until an administrator confirms
  /// it.
  public static final String SUSPENDED = "suspended ";

  private S3PropertyKeys() {}

  /// Converts a bucket's configuration to the value of its property.
  public static String encode(Record config) {
    return Json.writeString(JsonRecordMapper.toTree(config));
  }

  /// Decodes the output of [#encode].
  ///
  /// @throws IllegalArgumentException if the value is not a configuration of this type
  public static <T extends Record> T decode(String value, Class<T> type) {
    try {
      return JsonRecordMapper.fromStoredTree(Json.read(value.getBytes(UTF_8)), type);
    } catch (InvalidJsonException e) {
      throw new IllegalArgumentException("cannot decode the configuration of a bucket", e);
    }
  }
}
