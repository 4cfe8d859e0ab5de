package io.lumeo.s3;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.common.json.Records;
import io.lumeo.http.Role;
import io.lumeo.s3.S3Exception.Code;
import io.lumeo.s3.auth.AccessKey;

/// A request whose signature is proved.
///
/// @param bucket empty if it is about all buckets
/// @param key of the object; empty if it is about the bucket
record Call(
    Request request,
    AccessKey caller,
    String bucket,
    String key,
    Payload payload,
    LoggedRequest logged) {
  /// The path of the object's file, if the caller may do with it what needs `role`.
  String path(Role role) throws S3Exception {
    return path(role, bucket, key);
  }

  /// The same for another object, or for all that begin with `objectKey`.
  String path(Role role, String objectBucket, String objectKey) throws S3Exception {
    var path = objectBucket + "/" + objectKey;
    require(role, caller.covers(path));
    if (path.getBytes(UTF_8).length > FileVersion.MAX_PATH_BYTES) {
      throw Code.KEY_TOO_LONG.because(
          "bucket, slash and key have %d bytes at most".formatted(FileVersion.MAX_PATH_BYTES));
    }
    if (path.contains("\0")) {
      throw Code.INVALID_ARGUMENT.because("a key cannot hold NUL");
    }
    return path;
  }

  /// For what a key may do that is limited to a part of the bucket.
  void requireTouches(Role role) throws S3Exception {
    require(role, caller.touches(bucket));
  }

  /// The key of one of the bucket's paths.
  String keyOf(String path) {
    return path.substring(bucket.length() + 1);
  }

  private void require(Role role, boolean isInside) throws S3Exception {
    if (!isInside) {
      throw Code.ACCESS_DENIED.because(
          "the key '%s' is limited to %s"
              .formatted(caller.name(), String.join(", ", caller.prefixes())));
    }
    if (!caller.role().includes(role)) {
      throw Code.ACCESS_DENIED.because(
          "this needs the role %s, and the key '%s' has %s"
              .formatted(Records.word(role), caller.name(), Records.word(caller.role())));
    }
  }
}
