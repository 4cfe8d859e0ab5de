package io.lumeo.cluster.api;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.cluster.files.EtagCalculator;
import io.lumeo.cluster.files.VersionedFileStore;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.files.FilePrecondition;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.MultipartUpload;
import io.lumeo.common.json.Json;
import io.lumeo.http.ApiResponse;
import io.lumeo.http.ApiRoute;
import io.lumeo.http.ErrorResponse;
import io.lumeo.http.HttpBodyType;
import io.lumeo.http.RequestContext;
import io.lumeo.problem.ProblemCode;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.Pattern;

/// Gateway REST routes for file uploads, downloads and multipart uploads.
public final class FileTransferRoutes {
  private static final String BYTES = "application/octet-stream";
  private static final String PATH = "The path of the file. Required.";
  private static final String MD5 = "Hex MD5 of the body; nothing is stored on a mismatch.";
  private static final String METADATA = "A JSON object of strings to store with the file.";
  private static final String REPLACE = "Set to 1 to overwrite an existing file.";
  private static final Pattern RANGE = Pattern.compile("bytes=(\\d{0,18})-(\\d{0,18})");

  /// Handles a request using a file store.
  interface FileOperation {
    ApiResponse handle(VersionedFileStore files, RequestContext request) throws IOException;
  }

  /// An upload, and the parts that have arrived.
  record UploadProgress(MultipartUpload upload, List<MultipartUpload.Part> parts) {}

  private FileTransferRoutes() {}

  public static List<ApiRoute> of(VersionedFileStore files) {
    return routes(operation -> request -> operation.handle(files, request));
  }

  static List<ApiRoute> routes(Function<FileOperation, ApiRoute.RouteHandler> toAction) {
    return List.of(
        ApiRoute.of(
                "POST",
                "/api/v1/files",
                "Store the request body as a file, atomically.",
                toAction.apply(FileTransferRoutes::put))
            .produces(HttpBodyType.one(FileVersion.class))
            .consumes(HttpBodyType.other(BYTES))
            .withQuery("path", PATH)
            .withQuery("md5", MD5)
            .withQuery("metadata", METADATA)
            .withQuery("replace", REPLACE),
        ApiRoute.of(
                "GET",
                "/api/v1/files/{id}/content",
                "Download a file version. A single byte range can be requested with the"
                    + " Range header.",
                toAction.apply(FileTransferRoutes::content))
            .produces(HttpBodyType.other(BYTES)),
        ApiRoute.of(
                "POST",
                "/api/v1/uploads",
                "Start a multipart upload.",
                toAction.apply((files, it) ->
                    SnakeCaseJson.response(files.beginUpload(path(it), metadata(it)))))
            .produces(HttpBodyType.one(MultipartUpload.class))
            .withQuery("path", PATH)
            .withQuery("metadata", METADATA),
        ApiRoute.of(
                "GET",
                "/api/v1/uploads/{id}",
                "Get a multipart upload and its uploaded parts.",
                toAction.apply((files, it) -> SnakeCaseJson.response(progress(files, id(it)))))
            .produces(HttpBodyType.one(UploadProgress.class)),
        ApiRoute.of(
                "PUT",
                "/api/v1/uploads/{id}/parts/{number}",
                "Upload a part, numbered 1 to 10000.",
                toAction.apply(FileTransferRoutes::putPart))
            .produces(HttpBodyType.one(MultipartUpload.Part.class))
            .consumes(HttpBodyType.other(BYTES))
            .withQuery("md5", MD5),
        ApiRoute.of(
                "POST",
                "/api/v1/uploads/{id}/complete",
                "Complete a multipart upload.",
                toAction.apply(FileTransferRoutes::complete))
            .produces(HttpBodyType.one(FileVersion.class))
            .withQuery("parts", "The number of parts; all must be uploaded. Required.")
            .withQuery("replace", REPLACE),
        ApiRoute.of(
                "DELETE",
                "/api/v1/uploads/{id}",
                "Abort a multipart upload and delete its parts.",
                toAction.apply(FileTransferRoutes::abort))
            .produces(HttpBodyType.one(UploadProgress.class)));
  }

  static long id(RequestContext request) throws IOException {
    return RequestContext.parseNumber("id", request.pathParam("id"), 1, Long.MAX_VALUE);
  }

  private static ApiResponse put(VersionedFileStore files, RequestContext request)
      throws IOException {
    var length = request.headers().find("content-length").orElse("0");
    long expectedBytes = RequestContext.parseNumber("Content-Length", length, 0, Long.MAX_VALUE);
    return SnakeCaseJson.response(
        files.put(
            path(request), body(request), expectedBytes, metadata(request), precondition(request)));
  }

  private static ApiResponse content(VersionedFileStore files, RequestContext request)
      throws IOException {
    long id = id(request);
    var file =
        files
            .version(id)
            .filter(it -> !it.deleteMarker())
            .orElseThrow(() -> FileVersion.notFound(id));
    long size = file.sizeBytes();
    var range = RANGE.matcher(request.headers().find("range").orElse(""));
    if (!range.matches() || (range.group(1).isEmpty() && range.group(2).isEmpty())) {
      return bytes(files, file, 0, size); // HTTP lets a server ignore other forms
    }
    long first;
    long end = size;
    if (range.group(1).isEmpty()) {
      first = Math.max(0, size - Long.parseLong(range.group(2)));
    } else {
      first = Long.parseLong(range.group(1));
      end = range.group(2).isEmpty() ? size : Math.min(size, Long.parseLong(range.group(2)) + 1);
    }
    if (first >= end) {
      var error =
          ErrorResponse.of(
              ProblemCode.OUT_OF_RANGE,
              "the range exceeds the file size of %d bytes".formatted(size));
      return ApiResponse.of(error.withStatus(416)).withHeader("Content-Range", "bytes */" + size);
    }
    return bytes(files, file, first, end - first)
        .withStatus(206)
        .withHeader("Content-Range", "bytes %d-%d/%d".formatted(first, end - 1, size));
  }

  private static ApiResponse bytes(
      VersionedFileStore files, FileVersion file, long offset, long lengthBytes) {
    return ApiResponse.streaming(
            BYTES,
            lengthBytes,
            out -> {
              try (var in = files.read(file, offset, lengthBytes)) {
                in.transferTo(out);
              }
            })
        .withHeader("ETag", '"' + file.etag() + '"')
        .withHeader("Accept-Ranges", "bytes");
  }

  private static ApiResponse putPart(VersionedFileStore files, RequestContext request)
      throws IOException {
    int number =
        (int)
            RequestContext.parseNumber(
                "number", request.pathParam("number"), 1, MultipartUpload.MAX_PARTS);
    return SnakeCaseJson.response(files.putPart(id(request), number, body(request), () -> ""));
  }

  private static ApiResponse complete(VersionedFileStore files, RequestContext request)
      throws IOException {
    long count =
        RequestContext.parseNumber(
            "parts", request.query("parts").orElse(""), 1, MultipartUpload.MAX_PARTS);
    var parts = files.parts(id(request)).stream().filter(part -> part.number() <= count).toList();
    if (parts.size() < count) {
      throw new ClusterException(
          Code.INVALID,
          "only %d of the %d parts have been uploaded; upload the rest"
              .formatted(parts.size(), count));
    }
    return SnakeCaseJson.response(
        files.completeUpload(id(request), parts, Map.of(), precondition(request)));
  }

  private static ApiResponse abort(VersionedFileStore files, RequestContext request)
      throws IOException {
    var progress = progress(files, id(request));
    files.abortUpload(id(request));
    return SnakeCaseJson.response(progress);
  }

  private static UploadProgress progress(VersionedFileStore files, long id) throws IOException {
    return new UploadProgress(
        files.upload(id).orElseThrow(() -> MultipartUpload.notFound(id)), files.parts(id));
  }

  private static String path(RequestContext request) throws ClusterException {
    return request
        .query("path")
        .orElseThrow(() -> new ClusterException(Code.INVALID, "the 'path' parameter is required"));
  }

  private static InputStream body(RequestContext request) throws IOException {
    var body = request.body().stream();
    return request.query("md5").map(md5 -> EtagCalculator.verifying(md5, body)).orElse(body);
  }

  private static FilePrecondition precondition(RequestContext request) throws IOException {
    return request.number("replace", 0, 1, 0) == 1
        ? FilePrecondition.NONE
        : new FilePrecondition.Absent();
  }

  private static Map<String, String> metadata(RequestContext request) throws IOException {
    var tree = Json.read(request.query("metadata").orElse("{}").getBytes(UTF_8));
    if (!(tree instanceof Map<?, ?> fields
        && fields.values().stream().allMatch(String.class::isInstance))) {
      throw new ClusterException(Code.INVALID, "'metadata' must be a JSON object of strings");
    }
    var metadata = new TreeMap<String, String>();
    fields.forEach((key, value) -> metadata.put(String.valueOf(key), String.valueOf(value)));
    return metadata;
  }
}
