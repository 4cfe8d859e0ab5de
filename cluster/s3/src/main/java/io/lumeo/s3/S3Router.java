package io.lumeo.s3;

import io.lumeo.cluster.files.VersionedFileStore;
import io.lumeo.http.PercentEncoding;
import io.lumeo.s3.S3Exception.Code;
import java.io.IOException;
import java.time.InstantSource;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Dispatches requests to S3 operations. Unsupported features are rejected, never ignored: a `PUT`
/// of an ACL must not overwrite the object, and a request for encryption must not appear to
/// succeed.
final class S3Router {
  /// Query parameters that do not select an operation.
  private static final Pattern ARGUMENT =
      Pattern.compile(
          "prefix|delimiter|encoding-type|list-type|continuation-token|start-after|fetch-owner"
              + "|(key-|version-id-|upload-id-|part-number-)?marker|max-(keys|uploads|parts|buckets)"
              + "|versionId|response-.*|x-id");

  private static final Pattern UNSUPPORTED_HEADER =
      Pattern.compile(
          "x-amz-((copy-source-)?server-side-encryption.*|grant-.*|object-lock-event-hold.*"
              + "|website-redirect-location|write-offset-bytes|rename-source|if-match-.*"
              + "|checksum-xxhash.*|(source-)?expected-bucket-owner)");

  /// Headers that are supported only when deleting an object.
  private static final Set<String> DELETE_CONDITION_HEADERS =
      Set.of("x-amz-if-match-size", "x-amz-if-match-last-modified-time");

  /// Headers that are accepted only with certain values.
  private static final Map<String, Set<String>> ALLOWED_HEADER_VALUES =
      Map.of(
          "x-amz-acl", Set.of("private", "bucket-owner-full-control"),
          "x-amz-storage-class", Set.of("STANDARD"),
          "x-amz-bucket-object-lock-enabled", Set.of("false", "False", "true", "True"));

  private final BucketOperations buckets;
  private final S3ListOperations listings;
  private final S3ObjectOperations objects;
  private final S3DeleteOperations deletions;
  private final MultipartOperations uploads;
  private final ObjectLockOperations locks;
  private final ObjectTaggingOperations tags;

  S3Router(VersionedFileStore files, InstantSource clock) {
    var all = new BucketManager(files, clock);
    var versions = new ObjectVersionResolver(files, all);
    buckets = new BucketOperations(all);
    listings = new S3ListOperations(files, all, versions);
    locks = new ObjectLockOperations(files, all, versions, clock);
    tags = new ObjectTaggingOperations(files, versions);
    objects = new S3ObjectOperations(files, all, versions, locks);
    deletions = new S3DeleteOperations(files, all, versions);
    uploads = new MultipartOperations(files, all, versions, locks);
  }

  S3Response dispatch(S3RequestContext call) throws IOException {
    var operation = operation(call.request());
    boolean deletesObject = operation.equals("DELETE") && !call.key().isEmpty();
    requireSupported(call.request(), deletesObject ? DELETE_CONDITION_HEADERS : Set.of());
    if (call.request().path().equals("/")) {
      if (!operation.equals("GET")) {
        throw unsupported(operation);
      }
      return buckets.list(call);
    }
    if (!BucketManager.isValidName(call.bucket())) {
      throw operation.equals("PUT") && call.key().isEmpty()
          ? Code.INVALID_BUCKET_NAME.exception(BucketManager.NAME_RULE)
          : BucketManager.noSuchBucket();
    }
    return call.key().isEmpty() ? dispatchBucket(operation, call) : dispatchObject(operation, call);
  }

  private S3Response dispatchBucket(String operation, S3RequestContext call) throws IOException {
    return switch (operation) {
      case "PUT" -> buckets.create(call);
      case "HEAD" -> buckets.head(call);
      case "DELETE" -> buckets.delete(call);
      case "GET ?location" -> buckets.location(call);
      case "GET ?acl" -> buckets.acl(call);
      case "GET ?versioning" -> buckets.versioning(call);
      case "PUT ?versioning" -> buckets.setVersioning(call);
      case "GET ?object-lock" -> locks.config(call);
      case "PUT ?object-lock" -> locks.configure(call);
      case "GET ?lifecycle" -> buckets.lifecycle(call);
      case "PUT ?lifecycle" -> buckets.setLifecycle(call);
      case "DELETE ?lifecycle" -> buckets.deleteLifecycle(call);
      case "GET ?cors" -> buckets.cors(call);
      case "PUT ?cors" -> buckets.setCors(call);
      case "DELETE ?cors" -> buckets.deleteCors(call);
      case "GET ?policy" -> buckets.notConfigured(call, Code.NO_SUCH_BUCKET_POLICY);
      case "GET ?encryption" -> buckets.notConfigured(call, Code.NO_SUCH_ENCRYPTION);
      case "GET ?ownershipControls" -> buckets.notConfigured(call, Code.NO_SUCH_OWNERSHIP_CONTROLS);
      case "GET ?publicAccessBlock" ->
          buckets.notConfigured(call, Code.NO_SUCH_PUBLIC_ACCESS_BLOCK);
      case "GET ?replication" -> buckets.notConfigured(call, Code.NO_SUCH_REPLICATION);
      case "GET ?tagging" -> buckets.notConfigured(call, Code.NO_SUCH_TAG_SET);
      case "GET ?website" -> buckets.notConfigured(call, Code.NO_SUCH_WEBSITE_CONFIGURATION);
      case "GET ?accelerate" ->
          buckets.fixedSetting(call, XmlBuilder.result("AccelerateConfiguration"));
      case "GET ?logging" -> buckets.fixedSetting(call, XmlBuilder.result("BucketLoggingStatus"));
      case "GET ?notification" ->
          buckets.fixedSetting(call, XmlBuilder.result("NotificationConfiguration"));
      case "GET ?requestPayment" ->
          buckets.fixedSetting(
              call, XmlBuilder.result("RequestPaymentConfiguration").add("Payer", "BucketOwner"));
      case "GET" -> listings.listObjects(call);
      case "GET ?versions" -> listings.listVersions(call);
      case "GET ?uploads" -> uploads.list(call);
      case "POST ?delete" -> deletions.deleteObjects(call);
      default -> throw unsupported(operation);
    };
  }

  private S3Response dispatchObject(String operation, S3RequestContext call) throws IOException {
    boolean isCopy = call.request().header(ObjectVersionResolver.COPY_SOURCE).isPresent();
    return switch (operation) {
      case "PUT" -> isCopy ? objects.copy(call) : objects.put(call);
      case "GET", "HEAD", "GET ?partNumber", "HEAD ?partNumber" -> objects.get(call);
      case "GET ?acl" -> objects.acl(call);
      case "GET ?tagging" -> tags.get(call);
      case "PUT ?tagging" -> tags.put(call);
      case "DELETE ?tagging" -> tags.delete(call);
      case "GET ?retention" -> locks.retention(call);
      case "PUT ?retention" -> locks.setRetention(call);
      case "GET ?legal-hold" -> locks.legalHold(call);
      case "PUT ?legal-hold" -> locks.setLegalHold(call);
      case "DELETE" -> deletions.deleteObject(call);
      case "POST ?uploads" -> uploads.initiate(call);
      case "PUT ?partNumber ?uploadId" -> isCopy ? uploads.copyPart(call) : uploads.putPart(call);
      case "GET ?uploadId" -> uploads.parts(call);
      case "POST ?uploadId" -> uploads.complete(call);
      case "DELETE ?uploadId" -> uploads.abort(call);
      default -> throw unsupported(operation);
    };
  }

  /// Returns the method and the parameters that select an operation, such as `PUT ?versioning`.
  static String operation(S3Request request) {
    return request.query().keySet().stream()
        .filter(name -> !ARGUMENT.matcher(name).matches())
        .sorted()
        .map(name -> " ?" + PercentEncoding.encode(name))
        .collect(Collectors.joining("", request.method(), ""));
  }

  private static void requireSupported(S3Request request, Set<String> exempt) throws S3Exception {
    for (var header : request.headers().entrySet()) {
      var values = ALLOWED_HEADER_VALUES.get(header.getKey());
      if (!header.getValue().isEmpty()
          && !exempt.contains(header.getKey())
          && (values == null
              ? UNSUPPORTED_HEADER.matcher(header.getKey()).matches()
              : !values.contains(header.getValue()))) {
        throw unsupported("the feature requested by header %s".formatted(header.getKey()));
      }
    }
  }

  private static S3Exception unsupported(String feature) {
    return Code.NOT_IMPLEMENTED.exception(feature + " is not supported");
  }
}
