package io.lumeo.s3;

import io.lumeo.cluster.files.FileStore;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.Upload;
import io.lumeo.http.PercentEncoding;
import io.lumeo.http.UserRole;
import io.lumeo.s3.S3Exception.Code;
import io.lumeo.s3.checksum.Checksum;
import io.lumeo.s3.checksum.UploadChecksum;
import java.io.IOException;
import java.security.DigestInputStream;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;

/// Implements the S3 multipart upload operations. The masters store the upload state, so any
/// gateway can accept any part.
final class Uploads {
  private static final int MAX_LISTED = 1000;

  private final FileStore files;
  private final Buckets buckets;
  private final Versions versions;

  Uploads(FileStore files, Buckets buckets, Versions versions) {
    this.files = files;
    this.buckets = buckets;
    this.versions = versions;
  }

  Response begin(Call call) throws IOException {
    var path = call.path(UserRole.OPERATOR);
    var checksum =
        UploadChecksum.of(call.request().headers()).map(UploadChecksum::fields).orElse(Map.of());
    var metadata = new HashMap<>(Metadata.of(call.request()));
    metadata.putAll(checksum);
    buckets.requireAndKeep(call.bucket());
    var upload = files.beginUpload(path, metadata);
    return Response.of(result("InitiateMultipartUploadResult", call).add("UploadId", upload.id()))
        .with(checksum);
  }

  Response putPart(Call call) throws IOException {
    var upload = existing(call, UserRole.OPERATOR);
    var wanted = UploadChecksum.of(upload.metadata()).map(UploadChecksum::algorithm).orElse(null);
    var headers = new HashMap<String, String>();
    var checksum = new AtomicReference<>("");
    var body =
        call.payload()
            .checksummed(
                wanted,
                sum -> {
                  checksum.set(sum.text());
                  headers.put(sum.algorithm().header(), sum.text());
                });
    body.requireFramed();
    var part = whileOpen(() -> files.putPart(upload.id(), number(call), body, checksum::get));
    return Response.empty(200).with("etag", Conditions.quoted(part.etag())).with(headers);
  }

  /// The bytes pass through the gateway, because the part's ETag is their MD5.
  Response copyPart(Call call) throws IOException {
    var upload = existing(call, UserRole.OPERATOR);
    return versions.use(() -> versions.source(call), source -> copyPart(call, source, upload));
  }

  private Response copyPart(Call call, FileVersion source, Upload upload) throws IOException {
    var header = call.request().header("x-amz-copy-source-range");
    var range =
        header.isPresent()
            ? ByteRange.copied(header.get(), source.sizeBytes())
            : new ByteRange(0, source.sizeBytes());
    Payload.requireFits(range.lengthBytes());
    var algorithm = UploadChecksum.of(upload.metadata()).map(UploadChecksum::algorithm);
    var digest = algorithm.orElse(Checksum.CRC32C).begin(); // the fallback is cheap and unused
    Upload.Part part;
    try (var bytes =
        new DigestInputStream(files.read(source, range.offset(), range.lengthBytes()), digest)) {
      part =
          files.putPart(
              upload.id(),
              number(call),
              bytes,
              () -> algorithm.map(it -> new Checksum.Value(it, digest.digest()).text()).orElse(""));
    }
    return Response.of(described(Xml.result("CopyPartResult"), part, algorithm))
        .with(versions.header("x-amz-copy-source-version-id", source));
  }

  Response complete(Call call) throws IOException {
    var upload = find(call, UserRole.OPERATOR);
    var list = PartList.of(Element.read(call.payload(), "CompleteMultipartUpload"));
    var file = upload.isPresent() ? complete(call, upload.get(), list) : completed(call, list);
    var result =
        result("CompleteMultipartUploadResult", call)
            .add("Location", "/" + PercentEncoding.encodePath(file.path()))
            .add("ETag", Conditions.quoted(file.etag()));
    Checksum.Value.in(file.metadata())
        .ifPresent(sum ->
            result.add(sum.algorithm().element(), sum.text()).add("ChecksumType", sum.type()));
    return Response.of(result).with(versions.written(file));
  }

  Response abort(Call call) throws IOException {
    files.abortUpload(existing(call, UserRole.OPERATOR).id());
    return Response.empty(204);
  }

  Response parts(Call call) throws IOException {
    var upload = existing(call, UserRole.VIEWER);
    int after = call.request().count("part-number-marker", 0);
    int limit = Math.min(call.request().count("max-parts", MAX_LISTED), MAX_LISTED);
    var algorithm = UploadChecksum.of(upload.metadata()).map(UploadChecksum::algorithm);
    var rest = files.parts(upload.id()).stream().filter(part -> part.number() > after).toList();
    var page = rest.subList(0, Math.min(limit, rest.size()));
    var result =
        owned(result("ListPartsResult", call), upload)
            .add("ChecksumAlgorithm", algorithm.orElse(null))
            .add("PartNumberMarker", after)
            .add("NextPartNumberMarker", page.isEmpty() ? after : page.getLast().number())
            .add("MaxParts", limit)
            .add("IsTruncated", page.size() < rest.size());
    for (var part : page) {
      var entry = new Xml("Part").add("PartNumber", part.number()).add("Size", part.sizeBytes());
      result.add(described(entry, part, algorithm));
    }
    return Response.of(result);
  }

  /// A full page is reported as truncated. The delimiter groups keys only within a page.
  Response list(Call call) throws IOException {
    var request = call.request();
    var prefix = request.parameter("prefix").orElse("");
    var path = call.path(UserRole.VIEWER, call.bucket(), prefix);
    var delimiter = request.parameter("delimiter").orElse("");
    var marker = request.parameter("key-marker").orElse("");
    var idMarker = request.parameter("upload-id-marker").orElse("");
    var encoding = KeyEncoding.of(request);
    int limit = Math.clamp(request.count("max-uploads", MAX_LISTED), 1, MAX_LISTED);
    buckets.require(call.bucket());
    var after = marker.isEmpty() ? "" : call.bucket() + "/" + marker;
    var page = files.uploads(path, after, id(idMarker).orElse(Long.MAX_VALUE), limit);
    var result =
        Xml.result("ListMultipartUploadsResult")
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
    var lastDirectory = "";
    for (var upload : page) {
      var key = call.keyOf(upload.path());
      int at = delimiter.isEmpty() ? -1 : key.indexOf(delimiter, prefix.length());
      if (at < 0) {
        result.add(
            owned(new Xml("Upload").add("Key", encoding.encode(key)), upload)
                .add("Initiated", upload.begunAt()));
      } else if (!lastDirectory.equals(key.substring(0, at + delimiter.length()))) {
        lastDirectory = key.substring(0, at + delimiter.length());
        result.add(new Xml("CommonPrefixes").add("Prefix", encoding.encode(lastDirectory)));
      }
    }
    return Response.of(result);
  }

  private FileVersion complete(Call call, Upload upload, PartList list) throws IOException {
    var parts = list.choose(whileOpen(() -> files.parts(upload.id())));
    var size = Long.toString(parts.stream().mapToLong(Upload.Part::sizeBytes).sum());
    if (!call.request().header("x-amz-mp-object-size").orElse(size).equals(size)) {
      throw Code.INVALID_REQUEST.because(
          "the total part size of %s bytes does not match x-amz-mp-object-size".formatted(size));
    }
    var sum = UploadChecksum.of(upload.metadata()).map(checksum -> checksum.join(parts));
    var claimed = Checksum.Value.in(call.request().headers());
    if (claimed.isPresent() && sum.filter(claimed.get()::isSameAs).isEmpty()) {
      throw Code.BAD_DIGEST.because(
          "the parts do not match the checksum, or its algorithm was not specified when"
              + " the upload was created");
    }
    var more =
        new HashMap<>(new PartSizes(parts.stream().map(Upload.Part::sizeBytes).toList()).fields());
    sum.ifPresent(it -> more.put(it.algorithm().header(), it.text()));
    more.putAll(versions.mark(call.bucket(), upload.path()));
    var precondition = Conditions.ofWrite(call.request(), files, upload.path());
    return files.completeUpload(upload.id(), parts, more, precondition);
  }

  /// Handles a retry by a client that lost the response.
  private FileVersion completed(Call call, PartList list) throws IOException {
    return files
        .head(call.path(UserRole.OPERATOR))
        .filter(file -> list.etag().equals(Optional.of(file.etag())))
        .orElseThrow(Uploads::missing);
  }

  private Upload existing(Call call, UserRole role) throws IOException {
    return find(call, role).orElseThrow(Uploads::missing);
  }

  /// Upload IDs are cluster-wide, so the path must match too.
  private Optional<Upload> find(Call call, UserRole role) throws IOException {
    var path = call.path(role);
    var id = id(call.request().parameter("uploadId").orElse(""));
    return id.isEmpty()
        ? Optional.empty()
        : files.upload(id.get()).filter(it -> it.path().equals(path));
  }

  private static Optional<Long> id(String text) {
    return text.matches("\\d{1,18}") ? Optional.of(Long.parseLong(text)) : Optional.empty();
  }

  private static int number(Call call) throws S3Exception {
    int number = call.request().count("partNumber", 0);
    if (number < 1 || number > Upload.MAX_PARTS) {
      throw Code.INVALID_ARGUMENT.because("the part number must be between 1 and " + Upload.MAX_PARTS);
    }
    return number;
  }

  /// The upload may have been aborted since it was found.
  private static <T> T whileOpen(Step<T> step) throws IOException {
    try {
      return step.run();
    } catch (ClusterException e) {
      throw e.code() == ClusterException.Code.NOT_FOUND ? missing() : e;
    }
  }

  private static S3Exception missing() {
    return Code.NO_SUCH_UPLOAD.because("the upload does not exist; it may have been completed or aborted");
  }

  private static Xml result(String root, Call call) {
    return Xml.result(root).add("Bucket", call.bucket()).add("Key", call.key());
  }

  private static Xml owned(Xml element, Upload upload) {
    return element
        .add("UploadId", upload.id())
        .add(BucketOperations.owner("Initiator"))
        .add(BucketOperations.owner("Owner"))
        .add("StorageClass", "STANDARD");
  }

  private static Xml described(Xml element, Upload.Part part, Optional<Checksum> algorithm) {
    element.add("LastModified", part.modifiedAt()).add("ETag", Conditions.quoted(part.etag()));
    algorithm.ifPresent(it -> element.add(it.element(), part.checksum()));
    return element;
  }
}
