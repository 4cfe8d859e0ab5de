package io.lumeo.s3;

import io.lumeo.cluster.files.VersionedFileStore;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.MultipartUpload;
import io.lumeo.http.PercentEncoding;
import io.lumeo.http.UserRole;
import io.lumeo.s3.S3Exception.Code;
import io.lumeo.s3.checksum.ChecksumAlgorithm;
import io.lumeo.s3.checksum.MultipartChecksum;
import java.io.IOException;
import java.security.DigestInputStream;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;

/// Implements the S3 multipart upload operations. The masters store the upload state, so any
/// gateway can accept any part.
final class MultipartOperations {
  private static final int MAX_LISTED = 1000;

  private final VersionedFileStore files;
  private final BucketManager buckets;
  private final ObjectVersionResolver versions;
  private final ObjectLockOperations locks;

  MultipartOperations(
      VersionedFileStore files,
      BucketManager buckets,
      ObjectVersionResolver versions,
      ObjectLockOperations locks) {
    this.files = files;
    this.buckets = buckets;
    this.versions = versions;
    this.locks = locks;
  }

  S3Response initiate(S3RequestContext call) throws IOException {
    var path = call.authorizedPath(UserRole.OPERATOR);
    var checksum =
        MultipartChecksum.of(call.request().headers())
            .map(MultipartChecksum::fields)
            .orElse(Map.of());
    var metadata = new HashMap<>(ObjectMetadataMapper.fromRequest(call.request()));
    metadata.putAll(checksum);
    metadata.putAll(locks.fromRequest(call));
    buckets.requireAndRegister(call.bucket());
    var upload = files.beginUpload(path, metadata);
    return S3Response.of(result("InitiateMultipartUploadResult", call).add("UploadId", upload.id()))
        .with(checksum);
  }

  S3Response putPart(S3RequestContext call) throws IOException {
    var upload = requireUpload(call, UserRole.OPERATOR);
    var wanted =
        MultipartChecksum.of(upload.metadata()).map(MultipartChecksum::algorithm).orElse(null);
    var headers = new HashMap<String, String>();
    var checksum = new AtomicReference<>("");
    var body =
        call.payload()
            .enableChecksum(
                wanted,
                digestValue -> {
                  checksum.set(digestValue.text());
                  headers.put(digestValue.algorithm().header(), digestValue.text());
                });
    body.requireFramed();
    var part = mapNotFound(() -> files.putPart(upload.id(), partNumber(call), body, checksum::get));
    return S3Response.empty(200).with("etag", ConditionalHeaders.quoted(part.etag())).with(headers);
  }

  /// The bytes pass through the gateway, because the part's ETag is their MD5.
  S3Response copyPart(S3RequestContext call) throws IOException {
    var upload = requireUpload(call, UserRole.OPERATOR);
    return versions.resolveAndRun(
        () -> versions.source(call), source -> copyPart(call, source, upload));
  }

  private S3Response copyPart(S3RequestContext call, FileVersion source, MultipartUpload upload)
      throws IOException {
    var header = call.request().header("x-amz-copy-source-range");
    var range =
        header.isPresent()
            ? ByteRange.parseCopySourceRange(header.get(), source.sizeBytes())
            : new ByteRange(0, source.sizeBytes());
    VerifyingPayloadStream.checkSize(range.lengthBytes());
    var algorithm = MultipartChecksum.of(upload.metadata()).map(MultipartChecksum::algorithm);
    var digest =
        algorithm.orElse(ChecksumAlgorithm.CRC32C).newDigest(); // the fallback is cheap and unused
    MultipartUpload.Part part;
    try (var bytes =
        new DigestInputStream(files.read(source, range.offset(), range.lengthBytes()), digest)) {
      part =
          files.putPart(
              upload.id(),
              partNumber(call),
              bytes,
              () ->
                  algorithm
                      .map(it -> new ChecksumAlgorithm.ChecksumValue(it, digest.digest()).text())
                      .orElse(""));
    }
    return S3Response.of(addPartDetails(XmlBuilder.result("CopyPartResult"), part, algorithm))
        .with(versions.header("x-amz-copy-source-version-id", source));
  }

  S3Response complete(S3RequestContext call) throws IOException {
    var upload = find(call, UserRole.OPERATOR);
    var list = CompletedPartList.parse(XmlElement.parse(call.payload(), "CompleteMultipartUpload"));
    var file = upload.isPresent() ? complete(call, upload.get(), list) : findCompleted(call, list);
    var result =
        result("CompleteMultipartUploadResult", call)
            .add("Location", "/" + PercentEncoding.encodePath(file.path()))
            .add("ETag", ConditionalHeaders.quoted(file.etag()));
    ChecksumAlgorithm.ChecksumValue.find(file.metadata())
        .ifPresent(digestValue ->
            result
                .add(digestValue.algorithm().element(), digestValue.text())
                .add("ChecksumType", digestValue.type()));
    return S3Response.of(result)
        .with(versions.finishWrite(file))
        .with(ObjectMetadataMapper.expiration(buckets.lifecycle(call.bucket()), file));
  }

  S3Response abort(S3RequestContext call) throws IOException {
    files.abortUpload(requireUpload(call, UserRole.OPERATOR).id());
    return S3Response.empty(204);
  }

  S3Response parts(S3RequestContext call) throws IOException {
    var upload = requireUpload(call, UserRole.VIEWER);
    int after = call.request().intParameter("part-number-marker", 0);
    int limit = Math.min(call.request().intParameter("max-parts", MAX_LISTED), MAX_LISTED);
    var algorithm = MultipartChecksum.of(upload.metadata()).map(MultipartChecksum::algorithm);
    var rest = files.parts(upload.id()).stream().filter(part -> part.number() > after).toList();
    var page = rest.subList(0, Math.min(limit, rest.size()));
    var result =
        addOwner(result("ListPartsResult", call), upload)
            .add("ChecksumAlgorithm", algorithm.orElse(null))
            .add("PartNumberMarker", after)
            .add("NextPartNumberMarker", page.isEmpty() ? after : page.getLast().number())
            .add("MaxParts", limit)
            .add("IsTruncated", page.size() < rest.size());
    for (var part : page) {
      var entry =
          new XmlBuilder("Part").add("PartNumber", part.number()).add("Size", part.sizeBytes());
      result.add(addPartDetails(entry, part, algorithm));
    }
    return S3Response.of(result);
  }

  /// A full page is reported as truncated. The delimiter groups keys only within a page.
  S3Response list(S3RequestContext call) throws IOException {
    var request = call.request();
    var prefix = request.parameter("prefix").orElse("");
    var path = call.authorizedPath(UserRole.VIEWER, call.bucket(), prefix);
    var delimiter = request.parameter("delimiter").orElse("");
    var marker = request.parameter("key-marker").orElse("");
    var idMarker = request.parameter("upload-id-marker").orElse("");
    var encoding = S3KeyEncoding.of(request);
    int limit = Math.clamp(request.intParameter("max-uploads", MAX_LISTED), 1, MAX_LISTED);
    buckets.require(call.bucket());
    var after = marker.isEmpty() ? "" : call.bucket() + "/" + marker;
    var page = files.uploads(path, after, id(idMarker).orElse(Long.MAX_VALUE), limit);
    var result =
        XmlBuilder.result("ListMultipartUploadsResult")
            .add("Bucket", call.bucket())
            .add("Prefix", encoding.encode(prefix))
            .add("KeyMarker", encoding.encode(marker))
            .add("UploadIdMarker", idMarker)
            .add("MaxUploads", limit)
            .add("EncodingType", encoding.type())
            .add("IsTruncated", page.size() == limit);
    if (!page.isEmpty()) {
      result
          .add("NextKeyMarker", encoding.encode(call.keyOf(page.getLast().path())))
          .add("NextUploadIdMarker", page.getLast().id());
    }
    var lastPrefix = "";
    for (var upload : page) {
      var key = call.keyOf(upload.path());
      int at = delimiter.isEmpty() ? -1 : key.indexOf(delimiter, prefix.length());
      if (at < 0) {
        result.add(
            addOwner(new XmlBuilder("Upload").add("Key", encoding.encode(key)), upload)
                .add("Initiated", upload.begunAt()));
      } else if (!lastPrefix.equals(key.substring(0, at + delimiter.length()))) {
        lastPrefix = key.substring(0, at + delimiter.length());
        result.add(new XmlBuilder("CommonPrefixes").add("Prefix", encoding.encode(lastPrefix)));
      }
    }
    return S3Response.of(result);
  }

  private FileVersion complete(
      S3RequestContext call, MultipartUpload upload, CompletedPartList list) throws IOException {
    var parts = list.resolve(mapNotFound(() -> files.parts(upload.id())));
    var size = Long.toString(parts.stream().mapToLong(MultipartUpload.Part::sizeBytes).sum());
    if (!call.request().header("x-amz-mp-object-size").orElse(size).equals(size)) {
      throw Code.INVALID_REQUEST.exception(
          "the total part size of %s bytes does not match x-amz-mp-object-size".formatted(size));
    }
    var digestValue =
        MultipartChecksum.of(upload.metadata()).map(checksum -> checksum.combine(parts));
    var claimed = ChecksumAlgorithm.ChecksumValue.find(call.request().headers());
    if (claimed.isPresent() && digestValue.filter(claimed.get()::matches).isEmpty()) {
      throw Code.BAD_DIGEST.exception(
          "the parts do not match the checksum, or its algorithm was not specified when"
              + " the upload was created");
    }
    var more =
        new HashMap<>(
            new MultipartPartSizes(parts.stream().map(MultipartUpload.Part::sizeBytes).toList())
                .toMetadata());
    digestValue.ifPresent(it -> more.put(it.algorithm().header(), it.text()));
    more.putAll(versions.beginWrite(call.bucket(), upload.path()));
    var precondition = ConditionalHeaders.writePrecondition(call.request(), files, upload.path());
    return files.completeUpload(upload.id(), parts, more, precondition);
  }

  /// Handles a retry by a client that lost the response.
  private FileVersion findCompleted(S3RequestContext call, CompletedPartList list)
      throws IOException {
    return files
        .head(call.authorizedPath(UserRole.OPERATOR))
        .filter(file -> list.etag().equals(Optional.of(file.etag())))
        .orElseThrow(MultipartOperations::noSuchUpload);
  }

  private MultipartUpload requireUpload(S3RequestContext call, UserRole role) throws IOException {
    return find(call, role).orElseThrow(MultipartOperations::noSuchUpload);
  }

  /// Upload IDs are cluster-wide, so the path must match too.
  private Optional<MultipartUpload> find(S3RequestContext call, UserRole role) throws IOException {
    var path = call.authorizedPath(role);
    var id = id(call.request().parameter("uploadId").orElse(""));
    return id.isEmpty()
        ? Optional.empty()
        : files.upload(id.get()).filter(it -> it.path().equals(path));
  }

  private static Optional<Long> id(String text) {
    return text.matches("\\d{1,18}") ? Optional.of(Long.parseLong(text)) : Optional.empty();
  }

  private static int partNumber(S3RequestContext call) throws S3Exception {
    int number = call.request().intParameter("partNumber", 0);
    if (number < 1 || number > MultipartUpload.MAX_PARTS) {
      throw Code.INVALID_ARGUMENT.exception(
          "the part number must be between 1 and " + MultipartUpload.MAX_PARTS);
    }
    return number;
  }

  /// The upload may have been aborted since it was found.
  private static <T> T mapNotFound(ClusterCallable<T> step) throws IOException {
    try {
      return step.run();
    } catch (ClusterException e) {
      throw e.code() == ClusterException.Code.NOT_FOUND ? noSuchUpload() : e;
    }
  }

  private static S3Exception noSuchUpload() {
    return Code.NO_SUCH_UPLOAD.exception(
        "the upload does not exist; it may have been completed or aborted");
  }

  private static XmlBuilder result(String root, S3RequestContext call) {
    return XmlBuilder.result(root).add("Bucket", call.bucket()).add("Key", call.key());
  }

  private static XmlBuilder addOwner(XmlBuilder element, MultipartUpload upload) {
    return element
        .add("UploadId", upload.id())
        .add(BucketOperations.owner("Initiator"))
        .add(BucketOperations.owner("Owner"))
        .add("StorageClass", "STANDARD");
  }

  private static XmlBuilder addPartDetails(
      XmlBuilder element, MultipartUpload.Part part, Optional<ChecksumAlgorithm> algorithm) {
    element
        .add("LastModified", part.modifiedAt())
        .add("ETag", ConditionalHeaders.quoted(part.etag()));
    algorithm.ifPresent(it -> element.add(it.element(), part.checksum()));
    return element;
  }
}
