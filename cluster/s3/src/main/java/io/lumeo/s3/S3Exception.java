package io.lumeo.s3;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.http.HttpProblemException;
import io.lumeo.http.HttpRequestBody;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.RemedyAction;
import java.io.IOException;
import java.util.Map;

/// An S3 error response. It extends [IOException] so that a request body can throw it while being
/// stored.
public final class S3Exception extends IOException {
  private static final long serialVersionUID = 1;

  /// The S3 error codes that the gateway returns.
  public enum Code {
    ACCESS_DENIED(403, "AccessDenied"),
    AUTHORIZATION_HEADER_MALFORMED(400, "AuthorizationHeaderMalformed"),
    AUTHORIZATION_QUERY_MALFORMED(400, "AuthorizationQueryParametersError"),
    BAD_DIGEST(400, "BadDigest"),
    BUCKET_ALREADY_OWNED_BY_YOU(409, "BucketAlreadyOwnedByYou"),
    BUCKET_NOT_EMPTY(409, "BucketNotEmpty"),
    CONTENT_SHA256_MISMATCH(400, "XAmzContentSHA256Mismatch"),
    ENTITY_TOO_LARGE(400, "EntityTooLarge"),
    ENTITY_TOO_SMALL(400, "EntityTooSmall"),
    INCOMPLETE_BODY(400, "IncompleteBody"),
    INSUFFICIENT_STORAGE(507, "InsufficientStorage"),
    INTERNAL_ERROR(500, "InternalError"),
    INVALID_ACCESS_KEY_ID(403, "InvalidAccessKeyId"),
    INVALID_ARGUMENT(400, "InvalidArgument"),
    INVALID_BUCKET_NAME(400, "InvalidBucketName"),
    INVALID_BUCKET_STATE(409, "InvalidBucketState"),
    INVALID_DIGEST(400, "InvalidDigest"),
    INVALID_PART(400, "InvalidPart"),
    INVALID_PART_ORDER(400, "InvalidPartOrder"),
    INVALID_RANGE(416, "InvalidRange"),
    INVALID_REQUEST(400, "InvalidRequest"),
    INVALID_RETENTION_PERIOD(400, "InvalidRetentionPeriod"),
    INVALID_STORAGE_CLASS(400, "InvalidStorageClass"),
    INVALID_TAG(400, "InvalidTag"),
    INVALID_URI(400, "InvalidURI"),
    KEY_TOO_LONG(400, "KeyTooLongError"),
    MALFORMED_XML(400, "MalformedXML"),
    METADATA_TOO_LARGE(400, "MetadataTooLarge"),
    METHOD_NOT_ALLOWED(405, "MethodNotAllowed"),
    MISSING_CONTENT_LENGTH(411, "MissingContentLength"),
    NO_SUCH_BUCKET(404, "NoSuchBucket"),
    NO_SUCH_BUCKET_POLICY(404, "NoSuchBucketPolicy"),
    NO_SUCH_CORS_CONFIGURATION(404, "NoSuchCORSConfiguration"),
    NO_SUCH_ENCRYPTION(404, "ServerSideEncryptionConfigurationNotFoundError"),
    NO_SUCH_OWNERSHIP_CONTROLS(404, "OwnershipControlsNotFoundError"),
    NO_SUCH_PUBLIC_ACCESS_BLOCK(404, "NoSuchPublicAccessBlockConfiguration"),
    NO_SUCH_REPLICATION(404, "ReplicationConfigurationNotFoundError"),
    NO_SUCH_TAG_SET(404, "NoSuchTagSet"),
    NO_SUCH_WEBSITE_CONFIGURATION(404, "NoSuchWebsiteConfiguration"),
    NO_SUCH_KEY(404, "NoSuchKey"),
    NO_SUCH_LIFECYCLE_CONFIGURATION(404, "NoSuchLifecycleConfiguration"),
    NO_SUCH_OBJECT_LOCK_CONFIGURATION(404, "NoSuchObjectLockConfiguration"),
    NO_SUCH_UPLOAD(404, "NoSuchUpload"),
    NO_SUCH_VERSION(404, "NoSuchVersion"),
    NOT_IMPLEMENTED(501, "NotImplemented"),
    OBJECT_LOCK_CONFIGURATION_NOT_FOUND(404, "ObjectLockConfigurationNotFoundError"),
    OPERATION_ABORTED(409, "OperationAborted"),
    PRECONDITION_FAILED(412, "PreconditionFailed"),
    REQUEST_TIME_TOO_SKEWED(403, "RequestTimeTooSkewed"),
    SERVICE_UNAVAILABLE(503, "ServiceUnavailable"),
    SIGNATURE_DOES_NOT_MATCH(403, "SignatureDoesNotMatch"),
    SLOW_DOWN(503, "SlowDown");

    final int status;
    final String text;

    Code(int status, String text) {
      this.status = status;
      this.text = text;
    }

    public S3Exception exception(String message) {
      return new S3Exception(this, message, Map.of());
    }

    /// Runs a change, and reports it with this code if a safety check of the masters refuses it.
    void ifRefused(ClusterChange change) throws IOException {
      try {
        change.run();
      } catch (ClusterException e) {
        throw e.code() == ClusterException.Code.REFUSED
            ? exception(String.valueOf(e.getMessage()))
            : e;
      }
    }
  }

  interface ClusterChange {
    void run() throws IOException;
  }

  private final Code code;
  private final transient Map<String, String> headers;

  /// @param headers additional response headers
  S3Exception(Code code, String message, Map<String, String> headers) {
    super(message);
    this.code = code;
    this.headers = headers;
  }

  /// Converts an exception to an S3 error. Internal details are left to the log.
  public static S3Exception of(Exception failure) {
    return switch (failure) {
      case S3Exception s3Error -> s3Error;
      case HttpRequestBody.TruncatedException truncated ->
          Code.INCOMPLETE_BODY.exception(truncated.problem().detail());
      case HttpProblemException malformed -> of(malformed);
      case StorageException.InvalidArgument invalid ->
          Code.INVALID_ARGUMENT.exception(invalid.problem().detail());
      case ClusterException cluster -> of(cluster);
      default -> internal();
    };
  }

  private static S3Exception of(HttpProblemException malformed) {
    var code =
        malformed.problem().code() == ProblemCode.INVALID_ARGUMENT
            ? Code.INVALID_URI
            : Code.INVALID_REQUEST;
    return code.exception(malformed.problem().detail());
  }

  private static S3Exception of(ClusterException failure) {
    return switch (failure.code()) {
      case NOT_FOUND -> Code.NO_SUCH_KEY.exception("the object does not exist");
      case STALE, ALREADY_EXISTS ->
          Code.PRECONDITION_FAILED.exception(
              "the object does not match the request's preconditions");
      case INVALID, REFUSED -> Code.INVALID_REQUEST.exception(String.valueOf(failure.getMessage()));
      case NO_SPACE ->
          Code.INSUFFICIENT_STORAGE.exception(
              "the cluster is full; its administrator can add a disk, or free the space of deleted objects with '%s'"
                  .formatted(RemedyAction.FREE_FILE_SPACE.of().command()));
      case BUSY ->
          failure.problem().remedies().isEmpty()
              ? Code.SLOW_DOWN.exception("the cluster is busy; try again")
              : Code.SERVICE_UNAVAILABLE.exception(String.valueOf(failure.getMessage()));
      // Only the explanation of a missing quorum has a remedy; a redirect names an address.
      case NOT_LEADER ->
          Code.SERVICE_UNAVAILABLE.exception(
              failure.problem().remedies().isEmpty()
                  ? "the cluster is unavailable; try again"
                  : "the cluster is unavailable: " + failure.getMessage());
      case UNREACHABLE, LEASE_LOST, NO_SESSION, OUT_OF_ORDER ->
          Code.SERVICE_UNAVAILABLE.exception("the cluster is unavailable; try again");
      case DAMAGED ->
          Code.INTERNAL_ERROR.exception(
              "the stored data is damaged or lost; the cluster's administrator can restore it from a backup");
      case DENIED, FAILED -> internal();
    };
  }

  private static S3Exception internal() {
    return Code.INTERNAL_ERROR.exception("internal error; see the gateway log");
  }

  public Code code() {
    return code;
  }

  Map<String, String> headers() {
    return headers;
  }
}
