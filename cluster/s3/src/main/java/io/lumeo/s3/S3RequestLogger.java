package io.lumeo.s3;

import io.lumeo.cluster.protocol.RequestLog;
import io.lumeo.cluster.protocol.RequestLog.Kind;
import io.lumeo.s3.auth.AccessKey;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Builds the log entry of one S3 request as it is processed. Only the operation and the version
/// are taken from the query, because a presigned URL is a credential.
final class S3RequestLogger {
  private static final Pattern BUCKET_TARGET = Pattern.compile("[^/]+/?");

  /// Longer than any valid path.
  private static final int MAX_CHARACTERS = 1100;

  private static final Set<String> AUDITED_BUCKET_METHODS = Set.of("PUT", "DELETE");

  private final RequestLog log;
  private final long startNanos = System.nanoTime();
  private final Map<String, Object> details = new LinkedHashMap<>();
  private Kind kind = Kind.ACCESS;
  private @Nullable String principal;
  private String action;
  private String target;

  S3RequestLogger(RequestLog log, String id, String address, String method, String rawPath) {
    this.log = log;
    details.put("id", id);
    details.put("address", address);
    action = method;
    target = rawPath;
  }

  void onParsed(S3Request request) {
    action = S3Router.operation(request);
    target = request.path().substring(1);
    request.parameter("versionId").ifPresent(it -> details.put("version", truncate(it)));
    request
        .header(ObjectVersionResolver.COPY_SOURCE)
        .ifPresent(it -> details.put("source", truncate(it)));
    if (AUDITED_BUCKET_METHODS.contains(request.method())
        && BUCKET_TARGET.matcher(target).matches()) {
      kind = Kind.AUDIT;
    }
  }

  void onAuthenticated(AccessKey key) {
    principal = "key " + key.name();
    details.put("keyId", key.id());
  }

  void onError(S3Exception error) {
    details.put("error", error.code().text);
  }

  /// Logs one object of a multi-object delete as a separate request.
  ///
  /// @param error null if the object was deleted
  void logDeletion(String path, @Nullable String version, @Nullable S3Exception error) {
    var own = new LinkedHashMap<>(details);
    if (version != null) {
      own.put("version", truncate(version));
    }
    if (error != null) {
      own.put("error", error.code().text);
    }
    var status = Integer.toString(error == null ? 204 : error.code().status);
    log.add(
        new RequestLog.Entry(Kind.ACCESS, principal, "s3", "DELETE", truncate(path), status, own));
  }

  /// Logs the request. Call this before sending the response, which may fail.
  void logResponse(S3Response response) {
    details.put("answerBytes", response.lengthBytes());
    details.put("ms", (System.nanoTime() - startNanos) / 1_000_000);
    var status = Integer.toString(response.status());
    log.add(
        new RequestLog.Entry(
            kind, principal, "s3", truncate(action), truncate(target), status, details));
  }

  private static String truncate(String text) {
    return text.length() <= MAX_CHARACTERS ? text : text.substring(0, MAX_CHARACTERS);
  }
}
