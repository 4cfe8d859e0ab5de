package io.lumeo.s3;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.cluster.files.VersionedFileStore;
import io.lumeo.cluster.protocol.files.FileListingPage;
import io.lumeo.cluster.protocol.files.FileListingQuery;
import io.lumeo.cluster.protocol.files.FileListingQuery.Scope;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.http.UserRole;
import io.lumeo.s3.S3Exception.Code;
import java.io.IOException;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;

/// Implements ListObjects, ListObjectsV2 and ListObjectVersions. Each response is one page from the
/// masters.
final class S3ListOperations {
  private final VersionedFileStore files;
  private final BucketManager buckets;
  private final ObjectVersionResolver versions;

  /// A page, and a response with the fields common to all three operations.
  private record PartialListing(
      FileListingPage page, XmlBuilder result, String prefix, S3KeyEncoding encoding) {}

  S3ListOperations(
      VersionedFileStore files, BucketManager buckets, ObjectVersionResolver versions) {
    this.versions = versions;
    this.files = files;
    this.buckets = buckets;
  }

  S3Response listObjects(S3RequestContext call) throws IOException {
    return call.request().parameter("list-type").orElse("").equals("2")
        ? listObjectsV2(call)
        : listObjectsV1(call);
  }

  private S3Response listObjectsV1(S3RequestContext call) throws IOException {
    var marker = call.request().parameter("marker").orElse("");
    var list = begin(call, "ListBucketResult", Scope.CURRENT, marker, 0);
    // The SDK does not decode the prefix of this list.
    list.result().add("Prefix", list.prefix()).add("Marker", list.encoding().encode(marker));
    var next = list.page().next();
    if (next != null) {
      list.result().add("NextMarker", list.encoding().encode(call.keyOf(next.after())));
    }
    return end(call, list, true);
  }

  private S3Response listObjectsV2(S3RequestContext call) throws IOException {
    var token = call.request().query().get("continuation-token");
    var start = call.request().parameter("start-after");
    var after = token == null || token.isEmpty() ? start.orElse("") : decodeToken(token);
    var list = begin(call, "ListBucketResult", Scope.CURRENT, after, 0);
    list.result()
        .add("Prefix", list.encoding().encode(list.prefix()))
        .add("KeyCount", list.page().files().size() + list.page().directories().size())
        .add("ContinuationToken", token)
        .add("StartAfter", list.encoding().encode(start.orElse(null)));
    var next = list.page().next();
    if (next != null) {
      var key = call.keyOf(next.after()).getBytes(UTF_8);
      list.result()
          .add(
              "NextContinuationToken", Base64.getUrlEncoder().withoutPadding().encodeToString(key));
    }
    return end(call, list, call.request().parameter("fetch-owner").orElse("").equals("true"));
  }

  /// Without versioning, each object has the version ID `null` and the trash is hidden.
  S3Response listVersions(S3RequestContext call) throws IOException {
    var marker = call.request().parameter("key-marker").orElse("");
    var version = call.request().parameter("version-id-marker").orElse("");
    var versioning = buckets.versioning(call.bucket());
    boolean versioned = !versioning.isOff();
    // A key has one version `null`. Deleting an older one by that ID would delete the newer one.
    var nullIds = new HashMap<String, Long>();
    var markerPath = call.bucket() + "/" + marker;
    if (versioned && !version.isEmpty()) {
      versions
          .findById(versioning, markerPath, ObjectVersionResolver.NULL)
          .forEach(it -> nullIds.putIfAbsent(markerPath, it.id()));
    }
    long after =
        version.isEmpty() || version.equals(ObjectVersionResolver.NULL)
            ? nullIds.getOrDefault(markerPath, 0L)
            : ObjectVersionResolver.parseId(version);
    var scope = versioned ? Scope.VERSIONS : Scope.CURRENT;
    var list = begin(call, "ListVersionsResult", scope, marker, versioned ? after : 0);
    list.result()
        .add("Prefix", list.encoding().encode(list.prefix()))
        .add("KeyMarker", list.encoding().encode(marker))
        .add("VersionIdMarker", version);
    var next = list.page().next();
    if (next != null) {
      list.result()
          .add("NextKeyMarker", list.encoding().encode(call.keyOf(next.after())))
          .add(
              "NextVersionIdMarker",
              next.afterVersion() == 0 ? ObjectVersionResolver.NULL : next.afterVersion());
    }
    for (var file : list.page().files()) {
      list.result()
          .add(
              entry(call, list, file.deleteMarker() ? "DeleteMarker" : "Version", file)
                  .add(
                      "VersionId",
                      versioning.isNull(file)
                              && nullIds.computeIfAbsent(file.path(), _ -> file.id()) == file.id()
                          ? ObjectVersionResolver.NULL
                          : file.id())
                  .add("IsLatest", file.latest())
                  .add(BucketOperations.owner("Owner")));
    }
    return withCommonPrefixes(call, list);
  }

  private PartialListing begin(
      S3RequestContext call, String root, Scope scope, String afterKey, long afterVersion)
      throws IOException {
    var request = call.request();
    var prefix = request.parameter("prefix").orElse("");
    var path = call.authorizedPath(UserRole.VIEWER, call.bucket(), prefix);
    var delimiter = request.parameter("delimiter").orElse("");
    var encoding = S3KeyEncoding.of(request);
    int limit =
        Math.min(
            request.intParameter("max-keys", FileListingQuery.MAX_LIMIT),
            FileListingQuery.MAX_LIMIT);
    var after = afterKey.isEmpty() ? "" : call.bucket() + "/" + afterKey;
    var page =
        limit == 0
            ? new FileListingPage(List.of(), List.of(), null, false)
            : files.list(
                new FileListingQuery(scope, path, delimiter, after, afterVersion, limit)
                    .excludingTrash());
    if (page.files().isEmpty() && page.directories().isEmpty()) {
      buckets.require(call.bucket());
    }
    var result =
        XmlBuilder.result(root)
            .add("Name", call.bucket())
            .add("Delimiter", delimiter.isEmpty() ? null : encoding.encode(delimiter))
            .add("MaxKeys", limit)
            .add("EncodingType", encoding.type())
            .add("IsTruncated", page.next() != null);
    return new PartialListing(page, result, prefix, encoding);
  }

  private static S3Response end(S3RequestContext call, PartialListing list, boolean withOwner) {
    for (var file : list.page().files()) {
      var entry = entry(call, list, "Contents", file);
      list.result().add(withOwner ? entry.add(BucketOperations.owner("Owner")) : entry);
    }
    return withCommonPrefixes(call, list);
  }

  private static XmlBuilder entry(
      S3RequestContext call, PartialListing list, String element, FileVersion file) {
    var entry =
        new XmlBuilder(element)
            .add("Key", list.encoding().encode(call.keyOf(file.path())))
            .add("LastModified", file.modifiedAt());
    return file.deleteMarker()
        ? entry
        : entry
            .add("ETag", ConditionalHeaders.quoted(file.etag()))
            .add("Size", file.sizeBytes())
            .add("StorageClass", "STANDARD");
  }

  private static S3Response withCommonPrefixes(S3RequestContext call, PartialListing list) {
    for (var directory : list.page().directories()) {
      list.result()
          .add(
              new XmlBuilder("CommonPrefixes")
                  .add("Prefix", list.encoding().encode(call.keyOf(directory))));
    }
    return S3Response.of(list.result());
  }

  private static String decodeToken(String token) throws S3Exception {
    try {
      return new String(Base64.getUrlDecoder().decode(token), UTF_8);
    } catch (IllegalArgumentException _) {
      throw Code.INVALID_ARGUMENT.exception("invalid continuation token");
    }
  }
}
