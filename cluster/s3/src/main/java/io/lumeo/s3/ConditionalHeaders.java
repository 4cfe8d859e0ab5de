package io.lumeo.s3;

import io.lumeo.cluster.files.VersionedFileStore;
import io.lumeo.cluster.protocol.files.FilePrecondition;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.s3.S3Exception.Code;
import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Arrays;
import java.util.Optional;

/// Evaluates the conditional headers of a request (RFC 9110).
///
/// @param prefix the header name prefix: empty, or that of the copy source conditions
record ConditionalHeaders(S3Request request, String prefix) {
  static String quoted(String etag) {
    return '"' + etag + '"';
  }

  static String unquoted(String etag) {
    return etag.strip().replace("\"", "");
  }

  /// Returns the precondition that the masters check atomically with a write. Conditions that they
  /// cannot evaluate are evaluated here, and the object must then remain unchanged.
  static FilePrecondition writePrecondition(
      S3Request request, VersionedFileStore files, String path) throws IOException {
    var match = request.header("if-match").map(ConditionalHeaders::unquoted);
    var noneMatch = request.header("if-none-match").map(ConditionalHeaders::unquoted);
    if (match.isEmpty() && noneMatch.isEmpty()) {
      return FilePrecondition.NONE;
    } else if (match.isEmpty() && noneMatch.get().equals("*")) {
      return new FilePrecondition.Absent();
    }
    var found = files.head(path).filter(file -> !file.deleteMarker());
    if (found.isEmpty()) {
      if (match.isPresent()) {
        throw Code.NO_SUCH_KEY.exception("the object does not exist");
      }
      return new FilePrecondition.Absent();
    }
    var conditions = new ConditionalHeaders(request, "");
    if (!conditions.matchesEtag("if-match", found.get()).orElse(true)
        || conditions.matchesEtag("if-none-match", found.get()).orElse(false)) {
      throw preconditionFailed();
    }
    return new FilePrecondition.HasEtag(found.get().etag());
  }

  /// Enforces `If-Match` and `If-Unmodified-Since`.
  void requireMatch(FileVersion file) throws S3Exception {
    boolean holds =
        matchesEtag("if-match", file)
            .or(() -> time("if-unmodified-since").map(time -> !modified(file).isAfter(time)))
            .orElse(true);
    if (!holds) {
      throw preconditionFailed();
    }
  }

  /// Whether the client has this object already.
  boolean isNotModified(FileVersion file) {
    return matchesEtag("if-none-match", file)
        .or(() -> time("if-modified-since").map(time -> !modified(file).isAfter(time)))
        .orElse(false);
  }

  /// Evaluates `If-Range`. Only an ETag is accepted: a date is ambiguous, since an object can
  /// change twice in a second.
  boolean allowsRange(FileVersion file) {
    return request.header("if-range").map(quoted(file.etag())::equals).orElse(true);
  }

  static S3Exception preconditionFailed() {
    return Code.PRECONDITION_FAILED.exception(
        "the object does not match the request's preconditions");
  }

  private Optional<Boolean> matchesEtag(String header, FileVersion file) {
    return request
        .header(prefix + header)
        .map(list ->
            Arrays.stream(list.split(","))
                .map(ConditionalHeaders::unquoted)
                .anyMatch(etag -> etag.equals("*") || etag.equals(file.etag())));
  }

  private Optional<Instant> time(String header) {
    return request.header(prefix + header).flatMap(HttpDate::parse);
  }

  static Instant modified(FileVersion file) {
    return file.modifiedAt().truncatedTo(ChronoUnit.SECONDS);
  }
}
