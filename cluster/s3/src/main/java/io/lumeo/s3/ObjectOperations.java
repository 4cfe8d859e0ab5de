package io.lumeo.s3;

import io.lumeo.cluster.files.FileStore;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.http.UserRole;
import io.lumeo.s3.S3Exception.Code;
import io.lumeo.s3.checksum.Checksum;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Implements the S3 operations that put, get and copy objects.
final class ObjectOperations {
  private final FileStore files;
  private final Buckets buckets;
  private final Versions versions;

  ObjectOperations(FileStore files, Buckets buckets, Versions versions) {
    this.files = files;
    this.buckets = buckets;
    this.versions = versions;
  }

  Response put(Call call) throws IOException {
    var path = call.path(UserRole.OPERATOR);
    var metadata = new HashMap<>(Metadata.of(call.request()));
    var precondition = Conditions.ofWrite(call.request(), files, path);
    var body =
        call.payload().checksummed(null, sum -> metadata.put(sum.algorithm().header(), sum.text()));
    body.requireFramed();
    buckets.requireAndKeep(call.bucket());
    metadata.putAll(versions.mark(call.bucket(), path));
    var file = files.put(path, body, body.expectedBytes(), metadata, precondition);
    return Response.empty(200)
        .with("etag", Conditions.quoted(file.etag()))
        .with(checksum(file))
        .with(versions.written(file));
  }

  /// `GET` and `HEAD`.
  Response get(Call call) throws IOException {
    return versions.use(() -> versions.target(call), file -> get(call.request(), file));
  }

  private Response get(Request request, FileVersion file) throws IOException {
    var headers = headers(request, file);
    var conditions = new Conditions(request, "");
    conditions.requireMatch(file);
    if (conditions.isNotModified(file)) {
      return Response.empty(304).with(headers);
    }
    var range = Optional.<ByteRange>empty();
    if (request.parameter("partNumber").isPresent()) {
      range = part(request, file, headers);
    } else if (conditions.allowsRange(file)) {
      range = ByteRange.requested(request.header("range").orElse(""), file.sizeBytes());
    }
    if (range.isPresent()) {
      headers.put("content-range", range.get().within(file.sizeBytes()));
    } else if (request.header("x-amz-checksum-mode").orElse("").equals("ENABLED")) {
      headers.putAll(checksum(file));
    }
    var wanted = range.orElse(new ByteRange(0, file.sizeBytes()));
    var body =
        request.method().equals("HEAD")
            ? InputStream.nullInputStream()
            : begun(files.read(file, wanted.offset(), wanted.lengthBytes()));
    return new Response(range.isPresent() ? 206 : 200, headers, wanted.lengthBytes(), body);
  }

  /// Returns the range of the requested part; empty if the object is empty.
  private static Optional<ByteRange> part(
      Request request, FileVersion file, Map<String, String> headers) throws S3Exception {
    if (request.header("range").isPresent()) {
      throw Code.INVALID_REQUEST.because("Range and partNumber cannot be used together");
    }
    var sizes = PartSizes.of(file);
    sizes.ifPresent(it -> headers.put("x-amz-mp-parts-count", Integer.toString(it.bytes().size())));
    var range =
        sizes
            .orElse(new PartSizes(List.of(file.sizeBytes())))
            .range(request.count("partNumber", 1));
    return Optional.of(range).filter(_ -> file.sizeBytes() > 0);
  }

  /// Fetches the first bytes now, so that an unreadable file causes an error response instead of a
  /// closed connection.
  private static InputStream begun(InputStream file) throws IOException {
    var body = new BufferedInputStream(file);
    try {
      body.mark(1);
      var _ = body.read();
      body.reset();
      return body;
    } catch (IOException e) {
      try (body) {
        throw e;
      }
    }
  }

  /// Copies only metadata, so there is no size limit.
  Response copy(Call call) throws IOException {
    var path = call.path(UserRole.OPERATOR);
    return versions.use(() -> versions.source(call), source -> copy(call, source, path));
  }

  private Response copy(Call call, FileVersion source, String path) throws IOException {
    var request = call.request();
    var metadata =
        switch (request.header("x-amz-metadata-directive").orElse("COPY")) {
          case "COPY" -> null;
          case "REPLACE" -> new HashMap<>(Metadata.of(request));
          default ->
              throw Code.INVALID_ARGUMENT.because("the metadata directive must be COPY or REPLACE");
        };
    if (metadata != null) {
      Checksum.Value.in(source.metadata())
          .ifPresent(sum -> metadata.put(sum.algorithm().header(), sum.text()));
      PartSizes.of(source).ifPresent(sizes -> metadata.putAll(sizes.fields()));
    } else if (source.path().equals(path)
        && !request.header(Versions.COPY_SOURCE).orElse("").contains("?")) {
      throw Code.INVALID_REQUEST.because("cannot copy an object to itself without replacing its metadata");
    }
    buckets.requireAndKeep(call.bucket());
    var stored = new HashMap<>(metadata == null ? source.metadata() : metadata);
    stored.putAll(versions.mark(call.bucket(), path));
    var file = files.copy(source.id(), path, stored, Conditions.ofWrite(request, files, path));
    var result =
        Xml.result("CopyObjectResult")
            .add("LastModified", file.modifiedAt())
            .add("ETag", Conditions.quoted(file.etag()));
    return Response.of(result)
        .with(versions.written(file))
        .with(versions.header("x-amz-copy-source-version-id", source));
  }

  Response acl(Call call) throws IOException {
    versions.target(call);
    return BucketOperations.privateAcl();
  }

  /// Returns an empty tag set; clients request tags before they copy.
  Response tags(Call call) throws IOException {
    versions.target(call);
    return Response.of(Xml.result("Tagging").add(new Xml("TagSet")));
  }

  private Map<String, String> headers(Request request, FileVersion file) throws IOException {
    var headers = new HashMap<>(Metadata.headers(file.metadata()));
    for (var name : Metadata.STANDARD) {
      request
          .parameter("response-" + name)
          .ifPresent(value -> headers.put(name, Metadata.printable(value)));
    }
    headers.put("etag", Conditions.quoted(file.etag()));
    headers.put("last-modified", HttpDate.format(file.modifiedAt()));
    headers.put("accept-ranges", "bytes");
    headers.putAll(versions.header(Versions.HEADER, file));
    return headers;
  }

  private static Map<String, String> checksum(FileVersion file) {
    return Checksum.Value.in(file.metadata()).map(Checksum.Value::headers).orElse(Map.of());
  }
}
