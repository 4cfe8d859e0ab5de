package io.lumeo.s3;

import io.lumeo.http.UserRole;
import io.lumeo.s3.S3Exception.Code;
import io.lumeo.s3.auth.AccessKey;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Set;

/// Authorizes requests without a signature. They may only download the current version of an object
/// under a public prefix. Every refusal is the same, so that it reveals nothing about a bucket.
final class AnonymousAccess {
  /// No access key has this ID. All anonymous clients share the limits of one key.
  private static final String ID = "(anonymous)";

  /// Others would select an old version, or let a link choose the type of the response.
  private static final Set<String> PARAMETERS = Set.of("partNumber", "x-id");

  private AnonymousAccess() {}

  /// Refuses what no bucket allows, without asking the masters.
  static void requireDownload(S3Request request, String bucket, String key) throws S3Exception {
    if (!Set.of("GET", "HEAD").contains(request.method())
        || !BucketManager.isValidName(bucket)
        || key.isEmpty()
        || !PARAMETERS.containsAll(request.query().keySet())) {
      throw denied();
    }
  }

  /// Returns a caller that may read this object.
  static AccessKey authorize(BucketManager buckets, String bucket, String key) throws IOException {
    if (!buckets.publicPrefixes(bucket).covers(key)) {
      throw denied();
    }
    return new AccessKey(ID, ID, UserRole.VIEWER, List.of(bucket + "/" + key), Instant.EPOCH, null);
  }

  private static S3Exception denied() {
    return Code.ACCESS_DENIED.exception(
        "the request is not signed, and is not a download of a public object");
  }
}
