package io.lumeo.s3;

import io.lumeo.cluster.protocol.files.LifecycleConfig;
import io.lumeo.http.UserRole;
import io.lumeo.s3.S3Exception.Code;
import java.io.IOException;

/// Implements the S3 bucket operations.
final class BucketOperations {
  private final BucketManager buckets;

  BucketOperations(BucketManager buckets) {
    this.buckets = buckets;
  }

  /// The cluster owns all objects: access keys have roles but own nothing.
  static XmlBuilder owner(String element) {
    return new XmlBuilder(element).add("ID", "lumeo").add("DisplayName", "lumeo");
  }

  /// Returns the only supported access control list.
  static S3Response privateAcl() {
    var grantee =
        owner("Grantee")
            .attribute("xmlns:xsi", "http://www.w3.org/2001/XMLSchema-instance")
            .attribute("xsi:type", "CanonicalUser");
    var grant = new XmlBuilder("Grant").add(grantee).add("Permission", "FULL_CONTROL");
    return S3Response.of(
        XmlBuilder.result("AccessControlPolicy")
            .add(owner("Owner"))
            .add(new XmlBuilder("AccessControlList").add(grant)));
  }

  S3Response list(S3RequestContext call) throws IOException {
    var prefix = call.request().parameter("prefix").orElse("");
    var after = call.request().parameter("continuation-token").orElse("");
    int limit = Math.max(1, call.request().intParameter("max-buckets", Integer.MAX_VALUE));
    var rest =
        buckets.all().entrySet().stream()
            .filter(it -> it.getKey().startsWith(prefix) && it.getKey().compareTo(after) > 0)
            .filter(it -> call.caller().canAccessBucket(it.getKey()))
            .toList();
    var list = new XmlBuilder("Buckets");
    rest.stream()
        .limit(limit)
        .forEach(it ->
            list.add(
                new XmlBuilder("Bucket")
                    .add("Name", it.getKey())
                    .add("CreationDate", it.getValue())));
    return S3Response.of(
        XmlBuilder.result("ListAllMyBucketsResult")
            .add(owner("Owner"))
            .add(list)
            .add("ContinuationToken", rest.size() > limit ? rest.get(limit - 1).getKey() : null));
  }

  /// Also allowed for keys restricted to a prefix, because backup tools use it to ensure that their
  /// bucket exists. The body is ignored; it can only name a region.
  S3Response create(S3RequestContext call) throws IOException {
    call.requireBucketAccess(UserRole.OPERATOR);
    if (call.request().isTrue("x-amz-bucket-object-lock-enabled")) {
      call.authorizedPath(UserRole.ADMINISTRATOR);
      buckets.createWithObjectLock(call.bucket());
    } else {
      buckets.create(call.bucket());
    }
    return S3Response.empty(200).with("location", "/" + call.bucket());
  }

  S3Response head(S3RequestContext call) throws IOException {
    require(call);
    return S3Response.empty(200);
  }

  /// Empty, which means `us-east-1`.
  S3Response location(S3RequestContext call) throws IOException {
    require(call);
    return S3Response.of(XmlBuilder.result("LocationConstraint"));
  }

  S3Response acl(S3RequestContext call) throws IOException {
    require(call);
    return privateAcl();
  }

  S3Response delete(S3RequestContext call) throws IOException {
    call.authorizedPath(UserRole.ADMINISTRATOR);
    buckets.delete(call.bucket());
    return S3Response.empty(204);
  }

  S3Response versioning(S3RequestContext call) throws IOException {
    require(call);
    var versioning = buckets.versioning(call.bucket());
    var status = versioning.isOff() ? null : versioning.isEnabled() ? "Enabled" : "Suspended";
    return S3Response.of(XmlBuilder.result("VersioningConfiguration").add("Status", status));
  }

  S3Response setVersioning(S3RequestContext call) throws IOException {
    call.authorizedPath(UserRole.ADMINISTRATOR);
    buckets.requireAndRegister(call.bucket());
    var wanted = call.xmlBody("VersioningConfiguration");
    if (wanted.text("MfaDelete").orElse("").equals("Enabled")) {
      throw Code.NOT_IMPLEMENTED.exception("MFA delete is not supported");
    }
    var status = wanted.child("Status").text();
    if (!status.equals("Enabled") && !status.equals("Suspended")) {
      throw XmlElement.malformed("Status must be Enabled or Suspended");
    }
    Code.INVALID_BUCKET_STATE.ifRefused(
        () -> buckets.setVersioning(call.bucket(), status.equals("Enabled")));
    return S3Response.empty(200);
  }

  S3Response lifecycle(S3RequestContext call) throws IOException {
    require(call);
    var config = buckets.lifecycle(call.bucket());
    if (config.rules().isEmpty()) {
      throw Code.NO_SUCH_LIFECYCLE_CONFIGURATION.exception("the bucket has no lifecycle rules");
    }
    return S3Response.of(LifecycleXmlCodec.format(config));
  }

  S3Response setLifecycle(S3RequestContext call) throws IOException {
    call.authorizedPath(UserRole.ADMINISTRATOR);
    buckets.requireAndRegister(call.bucket());
    buckets.configureLifecycle(
        call.bucket(), LifecycleXmlCodec.parse(call.xmlBody(LifecycleXmlCodec.ROOT)));
    return S3Response.empty(200);
  }

  S3Response deleteLifecycle(S3RequestContext call) throws IOException {
    call.authorizedPath(UserRole.ADMINISTRATOR);
    buckets.require(call.bucket());
    buckets.configureLifecycle(call.bucket(), LifecycleConfig.NONE);
    return S3Response.empty(204);
  }

  S3Response cors(S3RequestContext call) throws IOException {
    require(call);
    return S3Response.of(
        buckets
            .cors(call.bucket())
            .orElseThrow(
                () -> Code.NO_SUCH_CORS_CONFIGURATION.exception("the bucket has no CORS rules"))
            .toXml());
  }

  S3Response setCors(S3RequestContext call) throws IOException {
    call.authorizedPath(UserRole.ADMINISTRATOR);
    buckets.requireAndRegister(call.bucket());
    buckets.configureCors(call.bucket(), CorsConfig.parse(call.xmlBody(CorsConfig.ROOT)));
    return S3Response.empty(200);
  }

  S3Response deleteCors(S3RequestContext call) throws IOException {
    call.authorizedPath(UserRole.ADMINISTRATOR);
    buckets.require(call.bucket());
    buckets.configureCors(call.bucket(), null);
    return S3Response.empty(204);
  }

  /// Answers for a setting that no bucket can have.
  S3Response notConfigured(S3RequestContext call, Code error) throws IOException {
    require(call);
    throw error.exception("the bucket has no such configuration");
  }

  /// Answers for a setting that always has S3's default.
  S3Response fixedSetting(S3RequestContext call, XmlBuilder value) throws IOException {
    require(call);
    return S3Response.of(value);
  }

  private void require(S3RequestContext call) throws IOException {
    call.requireBucketAccess(UserRole.VIEWER);
    buckets.require(call.bucket());
  }
}
