package io.lumeo.s3;

import io.lumeo.cluster.protocol.FileVersion;
import io.lumeo.cluster.protocol.Precondition;
import io.lumeo.s3.S3Exception.Code;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Arrays;
import java.util.Optional;

/// The conditional headers of a request, by RFC 9110.
///
/// @param prefix of their names: empty, or that of the conditions on the source of a copy
record Conditions(Request request, String prefix) {
  static String quoted(String etag) {
    return '"' + etag + '"';
  }

  static String unquoted(String etag) {
    return etag.strip().replace("\"", "");
  }

  /// What must hold at the instant at which a request changes its object.
  static Precondition ofWrite(Request request) throws S3Exception {
    var match = request.header("if-match");
    var noneMatch = request.header("if-none-match").map(Conditions::unquoted);
    if (noneMatch.isPresent() && (match.isPresent() || !noneMatch.get().equals("*"))) {
      throw Code.NOT_IMPLEMENTED.because("a write takes If-Match, or 'If-None-Match: *'");
    }
    return noneMatch.isPresent()
        ? new Precondition.Absent()
        : match
            .<Precondition>map(etag -> new Precondition.HasEtag(unquoted(etag)))
            .orElse(Precondition.NONE);
  }

  /// Refuses an object that is not the one that the client has in mind.
  void requireMatch(FileVersion file) throws S3Exception {
    boolean holds =
        names("if-match", file)
            .or(() -> time("if-unmodified-since").map(time -> !modified(file).isAfter(time)))
            .orElse(true);
    if (!holds) {
      throw failed();
    }
  }

  /// Whether the client has this object already.
  boolean isNotModified(FileVersion file) {
    return names("if-none-match", file)
        .or(() -> time("if-modified-since").map(time -> !modified(file).isAfter(time)))
        .orElse(false);
  }

  /// Whether a range may be served: the rest, which the client has, must be of the same object. A
  /// time does not say that, since an object can change twice in a second.
  boolean allowsRange(FileVersion file) {
    return request.header("if-range").map(quoted(file.etag())::equals).orElse(true);
  }

  static S3Exception failed() {
    return Code.PRECONDITION_FAILED.because("the object is not as the request demands");
  }

  private Optional<Boolean> names(String header, FileVersion file) {
    return request
        .header(prefix + header)
        .map(list ->
            Arrays.stream(list.split(","))
                .map(Conditions::unquoted)
                .anyMatch(etag -> etag.equals("*") || etag.equals(file.etag())));
  }

  private Optional<Instant> time(String header) {
    return request.header(prefix + header).flatMap(HttpDate::parse);
  }

  private static Instant modified(FileVersion file) {
    return file.modifiedAt().truncatedTo(ChronoUnit.SECONDS);
  }
}
