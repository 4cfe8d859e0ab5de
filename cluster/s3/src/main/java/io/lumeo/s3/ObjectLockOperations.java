package io.lumeo.s3;

import io.lumeo.cluster.files.VersionedFileStore;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.ObjectLockConfig;
import io.lumeo.cluster.protocol.files.ObjectRetention;
import io.lumeo.cluster.protocol.files.S3ObjectMetadata;
import io.lumeo.http.UserRole;
import io.lumeo.s3.S3Exception.Code;
import java.io.IOException;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;

/// Implements the S3 Object Lock operations. The masters enforce the locks; the gateway only
/// authorizes. An operator can add protection, but only an administrator can reduce it.
final class ObjectLockOperations {
  private final VersionedFileStore files;
  private final BucketManager buckets;
  private final ObjectVersionResolver versions;
  private final InstantSource clock;

  ObjectLockOperations(
      VersionedFileStore files,
      BucketManager buckets,
      ObjectVersionResolver versions,
      InstantSource clock) {
    this.files = files;
    this.buckets = buckets;
    this.versions = versions;
    this.clock = clock;
  }

  S3Response config(S3RequestContext call) throws IOException {
    call.requireBucketAccess(UserRole.VIEWER);
    buckets.require(call.bucket());
    var config =
        buckets
            .objectLock(call.bucket())
            .orElseThrow(() ->
                Code.OBJECT_LOCK_CONFIGURATION_NOT_FOUND.exception(
                    "the bucket does not have Object Lock"));
    var result = XmlBuilder.result("ObjectLockConfiguration").add("ObjectLockEnabled", "Enabled");
    if (config.mode() != null) {
      var retention =
          new XmlBuilder("DefaultRetention")
              .add("Mode", config.mode())
              .addPositive("Days", config.days())
              .addPositive("Years", config.years());
      result.add(new XmlBuilder("Rule").add(retention));
    }
    return S3Response.of(result);
  }

  S3Response configure(S3RequestContext call) throws IOException {
    call.authorizedPath(UserRole.ADMINISTRATOR);
    buckets.requireAndRegister(call.bucket());
    var document = call.xmlBody("ObjectLockConfiguration").allowOnly("ObjectLockEnabled", "Rule");
    if (!document.child("ObjectLockEnabled").text().equals("Enabled")) {
      throw XmlElement.malformed("ObjectLockEnabled must be Enabled");
    }
    buckets.configureObjectLock(
        call.bucket(),
        document.has("Rule")
            ? parseDefaultRetention(document.child("Rule").child("DefaultRetention"))
            : ObjectLockConfig.NO_DEFAULT_RETENTION);
    return S3Response.empty(200);
  }

  S3Response retention(S3RequestContext call) throws IOException {
    var retention =
        S3ObjectMetadata.retention(target(call, UserRole.VIEWER).metadata())
            .orElseThrow(() -> notSet("retention"));
    return S3Response.of(
        XmlBuilder.result("Retention")
            .add("Mode", retention.mode())
            .add("RetainUntilDate", retention.until().toString()));
  }

  /// An empty document removes the retention.
  S3Response setRetention(S3RequestContext call) throws IOException {
    var file = target(call, UserRole.OPERATOR);
    var document = call.xmlBody("Retention").allowOnly("Mode", "RetainUntilDate");
    var retention =
        document.children().isEmpty()
            ? null
            : parseRetention(
                document.child("Mode").text(),
                document.child("RetainUntilDate").text(),
                Code.MALFORMED_XML);
    var change =
        new ClusterFileChange.SetRetention(file.id(), retention, call.bypassesGovernance());
    Code.ACCESS_DENIED.ifRefused(() -> files.apply(change));
    return S3Response.empty(200);
  }

  S3Response legalHold(S3RequestContext call) throws IOException {
    var status = target(call, UserRole.VIEWER).metadata().get(S3ObjectMetadata.LEGAL_HOLD);
    if (status == null) {
      throw notSet("legal hold");
    }
    return S3Response.of(XmlBuilder.result("LegalHold").add("Status", status));
  }

  S3Response setLegalHold(S3RequestContext call) throws IOException {
    var file = target(call, UserRole.OPERATOR);
    boolean on =
        parseLegalHold(call.xmlBody("LegalHold").child("Status").text(), Code.MALFORMED_XML);
    if (!on) {
      call.authorizedPath(UserRole.ADMINISTRATOR);
    }
    files.apply(new ClusterFileChange.SetLegalHold(file.id(), on));
    return S3Response.empty(200);
  }

  /// Returns the metadata for the lock that the headers of a write request ask for.
  Map<String, String> fromRequest(S3RequestContext call) throws IOException {
    var headers = call.request().headers();
    var mode = headers.getOrDefault(S3ObjectMetadata.LOCK_MODE, "");
    var until = headers.getOrDefault(S3ObjectMetadata.RETAIN_UNTIL, "");
    var hold = headers.getOrDefault(S3ObjectMetadata.LEGAL_HOLD, "");
    Map<String, String> metadata = Map.of();
    if (!mode.isEmpty() || !until.isEmpty()) {
      var retention = parseRetention(mode, until, Code.INVALID_ARGUMENT);
      metadata = S3ObjectMetadata.withRetention(metadata, retention);
    }
    if (!hold.isEmpty()) {
      metadata =
          S3ObjectMetadata.withLegalHold(metadata, parseLegalHold(hold, Code.INVALID_ARGUMENT));
    }
    if (!metadata.isEmpty()) {
      requireEnabled(call.bucket());
    }
    return metadata;
  }

  /// Returns the headers that describe the lock of a version.
  Map<String, String> headers(String bucket, FileVersion file) throws IOException {
    var headers = new HashMap<>(file.metadata());
    headers.keySet().retainAll(S3ObjectMetadata.LOCK_KEYS);
    headers.replaceAll((_, value) -> ObjectMetadataMapper.printable(value));
    return headers.isEmpty() || buckets.objectLock(bucket).isEmpty() ? Map.of() : headers;
  }

  private FileVersion target(S3RequestContext call, UserRole role) throws IOException {
    call.authorizedPath(role);
    requireEnabled(call.bucket());
    return versions.target(call);
  }

  private void requireEnabled(String bucket) throws IOException {
    if (buckets.objectLock(bucket).isEmpty()) {
      buckets.require(bucket);
      throw Code.INVALID_REQUEST.exception("the bucket does not have Object Lock");
    }
  }

  private static ObjectLockConfig parseDefaultRetention(XmlElement element) throws S3Exception {
    element.allowOnly("Mode", "Days", "Years");
    var mode = parseMode(element.child("Mode").text(), Code.MALFORMED_XML);
    if (element.has("Days") == element.has("Years")) {
      throw XmlElement.malformed("expected either Days or Years");
    }
    var error = Code.INVALID_RETENTION_PERIOD;
    return new ObjectLockConfig(
        mode,
        element.positiveInt("Days", 365 * ObjectLockConfig.MAX_YEARS, error),
        element.positiveInt("Years", ObjectLockConfig.MAX_YEARS, error));
  }

  private ObjectRetention parseRetention(String mode, String until, Code error) throws S3Exception {
    var retention =
        new ObjectRetention(
            parseMode(mode, error),
            HttpDate.parseIso(until)
                .orElseThrow(
                    () -> error.exception("the retain-until date must be in ISO 8601 format")));
    if (!retention.isActive(clock.instant())) {
      throw Code.INVALID_ARGUMENT.exception("the retain-until date must be in the future");
    }
    return retention;
  }

  private static ObjectRetention.Mode parseMode(String text, Code error) throws S3Exception {
    try {
      return ObjectRetention.Mode.valueOf(text);
    } catch (IllegalArgumentException _) {
      throw error.exception("the retention mode must be GOVERNANCE or COMPLIANCE");
    }
  }

  private static boolean parseLegalHold(String status, Code error) throws S3Exception {
    if (!status.equals("ON") && !status.equals("OFF")) {
      throw error.exception("the legal hold status must be ON or OFF");
    }
    return status.equals("ON");
  }

  private static S3Exception notSet(String setting) {
    return Code.NO_SUCH_OBJECT_LOCK_CONFIGURATION.exception("the object has no " + setting);
  }
}
