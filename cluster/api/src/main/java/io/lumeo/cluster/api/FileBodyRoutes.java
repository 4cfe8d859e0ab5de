package io.lumeo.cluster.api;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.cluster.files.Etags;
import io.lumeo.cluster.files.FileStore;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.FileVersion;
import io.lumeo.cluster.protocol.Precondition;
import io.lumeo.cluster.protocol.Upload;
import io.lumeo.storage.Json;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.Pattern;

/// What a gateway answers about files: all that carries their bytes, and uploads in parts.
public final class FileBodyRoutes {
  private static final String BYTES = "application/octet-stream";
  private static final String PATH = "The path of the file. Required.";
  private static final String MD5 = "Of the body, in hex; with another nothing is stored.";
  private static final String METADATA = "A JSON object of texts, to keep with the file.";
  private static final String REPLACE =
      "1 replaces a file of that path; otherwise that is refused.";
  private static final Pattern RANGE = Pattern.compile("bytes=(\\d{0,18})-(\\d{0,18})");

  /// Answers a request from a store.
  interface Operation {
    Reply answer(FileStore files, ApiRequest request) throws IOException;
  }

  /// An upload, and the parts that have arrived.
  record Progress(Upload upload, List<Upload.Part> parts) {}

  private FileBodyRoutes() {}

  public static List<Route> of(FileStore files) {
    return routes(operation -> request -> operation.answer(files, request));
  }

  static List<Route> routes(Function<Operation, Route.Handler<Reply>> by) {
    return List.of(
        Route.json(
                "POST",
                "/api/v1/files",
                "Stores the body as a file, whole or not at all.",
                FileVersion.class,
                by.apply(FileBodyRoutes::put))
            .withBody(BYTES)
            .withQuery("path", PATH)
            .withQuery("md5", MD5)
            .withQuery("metadata", METADATA)
            .withQuery("replace", REPLACE),
        Route.download(
            "GET",
            "/api/v1/files/{id}/content",
            "The bytes of a version, or one Range of them.",
            BYTES,
            by.apply(FileBodyRoutes::content)),
        Route.json(
                "POST",
                "/api/v1/uploads",
                "Begins an upload in parts.",
                Upload.class,
                by.apply((files, it) -> Reply.json(files.beginUpload(path(it), metadata(it)))))
            .withQuery("path", PATH)
            .withQuery("metadata", METADATA),
        Route.json(
            "GET",
            "/api/v1/uploads/{id}",
            "An upload, and the parts that have arrived.",
            Progress.class,
            by.apply((files, it) -> Reply.json(progress(files, id(it))))),
        Route.json(
                "PUT",
                "/api/v1/uploads/{id}/parts/{number}",
                "Stores the body as a part, from 1 to 10000.",
                Upload.Part.class,
                by.apply(FileBodyRoutes::putPart))
            .withBody(BYTES)
            .withQuery("md5", MD5),
        Route.json(
                "POST",
                "/api/v1/uploads/{id}/complete",
                "Makes the parts a file.",
                FileVersion.class,
                by.apply(FileBodyRoutes::complete))
            .withQuery("parts", "How many: those from 1 to this must have arrived. Required.")
            .withQuery("replace", REPLACE),
        Route.json(
            "DELETE",
            "/api/v1/uploads/{id}",
            "Drops an upload and its parts.",
            Progress.class,
            by.apply(FileBodyRoutes::abort)));
  }

  static long id(ApiRequest request) throws ClusterException {
    return ApiRequest.number("id", request.path("id"), 1, Long.MAX_VALUE);
  }

  private static Reply put(FileStore files, ApiRequest request) throws IOException {
    var length = request.header("content-length").orElse("0");
    long expectedBytes = ApiRequest.number("Content-Length", length, 0, Long.MAX_VALUE);
    return Reply.json(
        files.put(
            path(request), body(request), expectedBytes, metadata(request), precondition(request)));
  }

  private static Reply content(FileStore files, ApiRequest request) throws IOException {
    long id = id(request);
    var file =
        files
            .version(id)
            .filter(it -> !it.deleteMarker())
            .orElseThrow(() -> FileVersion.notFound(id));
    long size = file.sizeBytes();
    var range = RANGE.matcher(request.header("range").orElse(""));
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
      return Problem.reply(416, "the file has %d bytes; ask for a range inside it".formatted(size))
          .withHeader("Content-Range", "bytes */" + size);
    }
    return bytes(files, file, first, end - first)
        .withStatus(206)
        .withHeader("Content-Range", "bytes %d-%d/%d".formatted(first, end - 1, size));
  }

  private static Reply bytes(FileStore files, FileVersion file, long offset, long lengthBytes) {
    return Reply.stream(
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

  private static Reply putPart(FileStore files, ApiRequest request) throws IOException {
    int number = (int) ApiRequest.number("number", request.path("number"), 1, Upload.MAX_PARTS);
    return Reply.json(files.putPart(id(request), number, body(request), () -> ""));
  }

  private static Reply complete(FileStore files, ApiRequest request) throws IOException {
    long count = ApiRequest.number("parts", request.query("parts").orElse(""), 1, Upload.MAX_PARTS);
    var parts = files.parts(id(request)).stream().filter(part -> part.number() <= count).toList();
    if (parts.size() < count) {
      throw new ClusterException(
          Code.INVALID,
          "only %d of the %d parts have arrived; send the others".formatted(parts.size(), count));
    }
    return Reply.json(files.completeUpload(id(request), parts, Map.of(), precondition(request)));
  }

  private static Reply abort(FileStore files, ApiRequest request) throws IOException {
    var progress = progress(files, id(request));
    files.abortUpload(id(request));
    return Reply.json(progress);
  }

  private static Progress progress(FileStore files, long id) throws IOException {
    return new Progress(files.upload(id).orElseThrow(() -> Upload.notFound(id)), files.parts(id));
  }

  private static String path(ApiRequest request) throws ClusterException {
    return request
        .query("path")
        .orElseThrow(
            () -> new ClusterException(Code.INVALID, "the file needs a name; give ?path="));
  }

  private static InputStream body(ApiRequest request) {
    var body = request.body();
    return request.query("md5").map(md5 -> Etags.expecting(md5, body)).orElse(body);
  }

  private static Precondition precondition(ApiRequest request) throws ClusterException {
    return request.number("replace", 0, 1, 0) == 1 ? Precondition.NONE : new Precondition.Absent();
  }

  private static Map<String, String> metadata(ApiRequest request) throws IOException {
    var tree = Json.read(request.query("metadata").orElse("{}").getBytes(UTF_8));
    if (!(tree instanceof Map<?, ?> fields
        && fields.values().stream().allMatch(String.class::isInstance))) {
      throw new ClusterException(Code.INVALID, "'metadata' must be a JSON object of texts");
    }
    var metadata = new TreeMap<String, String>();
    fields.forEach((key, value) -> metadata.put(String.valueOf(key), String.valueOf(value)));
    return metadata;
  }
}
