package io.lumeo.s3;

import io.lumeo.http.UserRole;
import io.lumeo.s3.S3Exception.Code;
import java.io.IOException;

/// Implements the S3 bucket operations.
final class BucketOperations {
  private final Buckets buckets;

  BucketOperations(Buckets buckets) {
    this.buckets = buckets;
  }

  /// The cluster owns all objects: access keys have roles but own nothing.
  static Xml owner(String element) {
    return new Xml(element).add("ID", "lumeo").add("DisplayName", "lumeo");
  }

  /// Returns the only supported access control list.
  static Response privateAcl() {
    var grantee =
        owner("Grantee")
            .attribute("xmlns:xsi", "http://www.w3.org/2001/XMLSchema-instance")
            .attribute("xsi:type", "CanonicalUser");
    var grant = new Xml("Grant").add(grantee).add("Permission", "FULL_CONTROL");
    return Response.of(
        Xml.result("AccessControlPolicy")
            .add(owner("Owner"))
            .add(new Xml("AccessControlList").add(grant)));
  }

  Response list(Call call) throws IOException {
    var prefix = call.request().parameter("prefix").orElse("");
    var after = call.request().parameter("continuation-token").orElse("");
    int limit = Math.max(1, call.request().count("max-buckets", Integer.MAX_VALUE));
    var rest =
        buckets.all().entrySet().stream()
            .filter(it -> it.getKey().startsWith(prefix) && it.getKey().compareTo(after) > 0)
            .filter(it -> call.caller().touches(it.getKey()))
            .toList();
    var list = new Xml("Buckets");
    rest.stream()
        .limit(limit)
        .forEach(it ->
            list.add(
                new Xml("Bucket").add("Name", it.getKey()).add("CreationDate", it.getValue())));
    return Response.of(
        Xml.result("ListAllMyBucketsResult")
            .add(owner("Owner"))
            .add(list)
            .add("ContinuationToken", rest.size() > limit ? rest.get(limit - 1).getKey() : null));
  }

  /// Also allowed for keys restricted to a prefix, because backup tools use it to ensure that their
  /// bucket exists. The body is ignored; it can only name a region.
  Response create(Call call) throws IOException {
    call.requireTouches(UserRole.OPERATOR);
    buckets.create(call.bucket());
    return Response.empty(200).with("location", "/" + call.bucket());
  }

  Response head(Call call) throws IOException {
    require(call);
    return Response.empty(200);
  }

  /// Empty, which means `us-east-1`.
  Response location(Call call) throws IOException {
    require(call);
    return Response.of(Xml.result("LocationConstraint"));
  }

  Response acl(Call call) throws IOException {
    require(call);
    return privateAcl();
  }

  Response delete(Call call) throws IOException {
    call.path(UserRole.ADMINISTRATOR);
    buckets.delete(call.bucket());
    return Response.empty(204);
  }

  Response versioning(Call call) throws IOException {
    require(call);
    var versioning = buckets.versioning(call.bucket());
    var status = versioning.isOff() ? null : versioning.isEnabled() ? "Enabled" : "Suspended";
    return Response.of(Xml.result("VersioningConfiguration").add("Status", status));
  }

  Response setVersioning(Call call) throws IOException {
    call.path(UserRole.ADMINISTRATOR);
    buckets.requireAndKeep(call.bucket());
    var wanted = Element.read(call.payload().checksummed(null, _ -> {}), "VersioningConfiguration");
    if (wanted.text("MfaDelete").orElse("").equals("Enabled")) {
      throw Code.NOT_IMPLEMENTED.because("MFA delete is not supported");
    }
    var status = wanted.child("Status").text();
    if (!status.equals("Enabled") && !status.equals("Suspended")) {
      throw Element.malformed("Status must be Enabled or Suspended");
    }
    buckets.setVersioning(call.bucket(), status.equals("Enabled"));
    return Response.empty(200);
  }

  private void require(Call call) throws IOException {
    call.requireTouches(UserRole.VIEWER);
    buckets.require(call.bucket());
  }
}
