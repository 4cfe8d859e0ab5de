package io.lumeo.s3;

import io.lumeo.cluster.files.VersionedFileStore;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.S3ObjectMetadata;
import io.lumeo.http.UserRole;
import io.lumeo.s3.S3Exception.Code;
import io.lumeo.s3.checksum.ChecksumAlgorithm;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PushbackInputStream;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Implements the S3 operations that put, get and copy objects.
final class S3ObjectOperations {
  private final VersionedFileStore files;
  private final BucketManager buckets;
  private final ObjectVersionResolver versions;
  private final ObjectLockOperations locks;

  S3ObjectOperations(
      VersionedFileStore files,
      BucketManager buckets,
      ObjectVersionResolver versions,
      ObjectLockOperations locks) {
    this.files = files;
    this.buckets = buckets;
    this.versions = versions;
    this.locks = locks;
  }

  S3Response put(S3RequestContext call) throws IOException {
    var path = call.authorizedPath(UserRole.OPERATOR);
    var metadata = new HashMap<>(ObjectMetadataMapper.fromRequest(call.request()));
    var precondition = ConditionalHeaders.writePrecondition(call.request(), files, path);
    var body =
        call.payload()
            .enableChecksum(null, value -> metadata.put(value.algorithm().header(), value.text()));
    body.requireFramed();
    buckets.requireAndRegister(call.bucket());
    metadata.putAll(versions.beginWrite(call.bucket(), path));
    metadata.putAll(locks.fromRequest(call));
    var lifecycle = buckets.lifecycle(call.bucket());
    var file = files.put(path, body, body.expectedBytes(), metadata, precondition);
    return S3Response.empty(200)
        .with("etag", ConditionalHeaders.quoted(file.etag()))
        .with(checksum(file))
        .with(ObjectMetadataMapper.expiration(lifecycle, file))
        .with(versions.finishWrite(file));
  }

  /// `GET` and `HEAD`.
  S3Response get(S3RequestContext call) throws IOException {
    return versions.resolveAndRun(() -> versions.target(call), file -> get(call, file));
  }

  private S3Response get(S3RequestContext call, FileVersion file) throws IOException {
    var request = call.request();
    var headers = headers(call, file);
    var conditions = new ConditionalHeaders(request, "");
    conditions.requireMatch(file);
    if (conditions.isNotModified(file)) {
      return S3Response.empty(304).with(headers);
    }
    var range = Optional.<ByteRange>empty();
    if (request.parameter("partNumber").isPresent()) {
      range = part(request, file, headers);
    } else if (conditions.allowsRange(file)) {
      range = ByteRange.parseRange(request.header("range").orElse(""), file.sizeBytes());
    }
    if (range.isPresent()) {
      headers.put("content-range", range.get().toContentRange(file.sizeBytes()));
    } else if (request.header("x-amz-checksum-mode").orElse("").equals("ENABLED")) {
      headers.putAll(checksum(file));
    }
    var wanted = range.orElse(new ByteRange(0, file.sizeBytes()));
    var body =
        request.method().equals("HEAD")
            ? InputStream.nullInputStream()
            : prefetch(files.read(file, wanted.offset(), wanted.lengthBytes()));
    return new S3Response(range.isPresent() ? 206 : 200, headers, wanted.lengthBytes(), body);
  }

  /// Returns the range of the requested part; empty if the object is empty.
  private static Optional<ByteRange> part(
      S3Request request, FileVersion file, Map<String, String> headers) throws S3Exception {
    if (request.header("range").isPresent()) {
      throw Code.INVALID_REQUEST.exception("Range and partNumber cannot be used together");
    }
    var sizes = MultipartPartSizes.of(file);
    sizes.ifPresent(it -> headers.put("x-amz-mp-parts-count", Integer.toString(it.bytes().size())));
    var range =
        sizes
            .orElse(new MultipartPartSizes(List.of(file.sizeBytes())))
            .range(request.intParameter("partNumber", 1));
    return Optional.of(range).filter(_ -> file.sizeBytes() > 0);
  }

  /// Fetches the first bytes now, so that an unreadable file causes an error response instead of a
  /// closed connection.
  private static InputStream prefetch(InputStream file) throws IOException {
    var body = new Download(file);
    try {
      int first = body.read();
      if (first >= 0) {
        body.unread(first);
      }
      return body;
    } catch (IOException e) {
      try (body) {
        throw e;
      }
    }
  }

  /// Copies only metadata, so there is no size limit.
  S3Response copy(S3RequestContext call) throws IOException {
    var path = call.authorizedPath(UserRole.OPERATOR);
    return versions.resolveAndRun(() -> versions.source(call), source -> copy(call, source, path));
  }

  private S3Response copy(S3RequestContext call, FileVersion source, String path)
      throws IOException {
    var request = call.request();
    var metadata =
        replaces(request, "x-amz-metadata-directive")
            ? new HashMap<>(ObjectMetadataMapper.fromRequest(request))
            : null;
    if (metadata != null) {
      ChecksumAlgorithm.ChecksumValue.find(source.metadata())
          .ifPresent(value -> metadata.put(value.algorithm().header(), value.text()));
      MultipartPartSizes.of(source).ifPresent(sizes -> metadata.putAll(sizes.toMetadata()));
    } else if (source.path().equals(path)
        && !request.header(ObjectVersionResolver.COPY_SOURCE).orElse("").contains("?")) {
      throw Code.INVALID_REQUEST.exception(
          "cannot copy an object to itself without replacing its metadata");
    }
    buckets.requireAndRegister(call.bucket());
    var stored =
        S3ObjectMetadata.withTags(
            metadata == null ? S3ObjectMetadata.withoutLock(source.metadata()) : metadata,
            replaces(request, "x-amz-tagging-directive")
                ? ObjectTaggingOperations.fromRequest(request)
                : S3ObjectMetadata.tags(source.metadata()));
    stored.putAll(versions.beginWrite(call.bucket(), path));
    stored.putAll(locks.fromRequest(call));
    var lifecycle = buckets.lifecycle(call.bucket());
    var file =
        files.copy(
            source.id(), path, stored, ConditionalHeaders.writePrecondition(request, files, path));
    var result =
        XmlBuilder.result("CopyObjectResult")
            .add("LastModified", file.modifiedAt())
            .add("ETag", ConditionalHeaders.quoted(file.etag()));
    return S3Response.of(result)
        .with(versions.finishWrite(file))
        .with(ObjectMetadataMapper.expiration(lifecycle, file))
        .with(versions.header("x-amz-copy-source-version-id", source));
  }

  private static boolean replaces(S3Request request, String directive) throws S3Exception {
    return switch (request.header(directive).orElse("COPY")) {
      case "COPY" -> false;
      case "REPLACE" -> true;
      default -> throw Code.INVALID_ARGUMENT.exception(directive + " must be COPY or REPLACE");
    };
  }

  S3Response acl(S3RequestContext call) throws IOException {
    versions.target(call);
    return BucketOperations.privateAcl();
  }

  private Map<String, String> headers(S3RequestContext call, FileVersion file) throws IOException {
    var headers = new HashMap<>(ObjectMetadataMapper.toHeaders(file.metadata()));
    for (var name : ObjectMetadataMapper.STANDARD_HEADERS) {
      call.request()
          .parameter("response-" + name)
          .ifPresent(value -> headers.put(name, ObjectMetadataMapper.headerValue(name, value)));
    }
    headers.put("etag", ConditionalHeaders.quoted(file.etag()));
    headers.put("last-modified", HttpDate.format(file.modifiedAt()));
    headers.put("accept-ranges", "bytes");
    headers.putAll(locks.headers(call.bucket(), file));
    headers.putAll(ObjectMetadataMapper.expiration(buckets.lifecycle(call.bucket()), file));
    headers.putAll(versions.header(ObjectVersionResolver.HEADER, file));
    return headers;
  }

  private static Map<String, String> checksum(FileVersion file) {
    return ChecksumAlgorithm.ChecksumValue.find(file.metadata())
        .map(ChecksumAlgorithm.ChecksumValue::headers)
        .orElse(Map.of());
  }

  /// The body of an object. The store bounds its memory, so sending it needs no request slot.
  static final class Download extends PushbackInputStream {
    Download(InputStream file) {
      super(file);
    }

    @Override
    public long transferTo(OutputStream out) throws IOException {
      int unread = buf.length - pos;
      out.write(buf, pos, unread);
      pos = buf.length;
      return unread + in.transferTo(out);
    }
  }
}
