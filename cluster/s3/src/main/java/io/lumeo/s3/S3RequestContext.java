package io.lumeo.s3;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.http.UserRole;
import io.lumeo.s3.S3Exception.Code;
import io.lumeo.s3.auth.AccessKey;
import java.io.IOException;

/// An authenticated S3 request with its caller, target and payload.
///
/// @param bucket empty for service-level requests
/// @param key the object key; empty for bucket-level requests
record S3RequestContext(
    S3Request request,
    AccessKey caller,
    String bucket,
    String key,
    VerifyingPayloadStream payload,
    S3RequestLogger logger) {
  /// Returns the object's file path after checking that the caller has `role` for it.
  String authorizedPath(UserRole role) throws S3Exception {
    return authorizedPath(role, bucket, key);
  }

  /// Returns the authorized path of another object, or of the prefix `objectKey`.
  String authorizedPath(UserRole role, String objectBucket, String objectKey) throws S3Exception {
    var path = objectBucket + "/" + objectKey;
    require(role, caller.allowsPrefix(path));
    if (path.getBytes(UTF_8).length > FileVersion.MAX_PATH_BYTES) {
      throw Code.KEY_TOO_LONG.exception(
          "the key is too long: BUCKET/KEY must not exceed %d bytes"
              .formatted(FileVersion.MAX_PATH_BYTES));
    }
    if (path.contains("\0")) {
      throw Code.INVALID_ARGUMENT.exception("an object key must not contain NUL");
    }
    return path;
  }

  /// Authorizes an operation that is also allowed for keys restricted to a prefix of the bucket.
  void requireBucketAccess(UserRole role) throws S3Exception {
    require(role, caller.canAccessBucket(bucket));
  }

  /// Whether the request asks to bypass governance retention, and its key is allowed to.
  boolean bypassesGovernance() {
    return request.isTrue("x-amz-bypass-governance-retention")
        && caller.role().includes(UserRole.ADMINISTRATOR);
  }

  /// Verifies and parses an XML body.
  XmlElement xmlBody(String root) throws IOException {
    return XmlElement.parse(payload.enableChecksum(null, _ -> {}), root);
  }

  /// Converts a file path in this bucket to an object key.
  String keyOf(String path) {
    return path.substring(bucket.length() + 1);
  }

  private void require(UserRole role, boolean isInside) throws S3Exception {
    if (!isInside) {
      throw Code.ACCESS_DENIED.exception(
          "access key '%s' is limited to %s"
              .formatted(caller.name(), String.join(", ", caller.prefixes())));
    }
    if (!caller.role().includes(role)) {
      throw Code.ACCESS_DENIED.exception(
          "this operation requires the %s role, but access key '%s' has the %s role"
              .formatted(
                  JsonRecordMapper.enumName(role),
                  caller.name(),
                  JsonRecordMapper.enumName(caller.role())));
    }
  }
}
