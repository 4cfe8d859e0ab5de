package io.lumeo.s3;

import io.lumeo.cluster.protocol.RequestLog;
import io.lumeo.cluster.protocol.RequestLog.Kind;
import io.lumeo.s3.auth.AccessKey;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Builds the log entry of one S3 request as it is processed. Only the operation and the version
/// are taken from the query, because a presigned URL is a credential.
final class LoggedRequest {
  /// Longer than any valid path.
  private static final int MAX_CHARACTERS = 1100;

  private static final Set<String> CHANGES_OF_BUCKETS = Set.of("PUT", "DELETE");

  private final RequestLog log;
  private final long beganNanos = System.nanoTime();
  private final Map<String, Object> details = new LinkedHashMap<>();
  private Kind kind = Kind.ACCESS;
  private @Nullable String who;
  private String action;
  private String target;

  LoggedRequest(RequestLog log, String id, String address, String method, String rawPath) {
    this.log = log;
    details.put("id", id);
    details.put("address", address);
    action = method;
    target = rawPath;
  }

  void understood(Request request) {
    action = Router.operation(request);
    target = request.path().substring(1);
    request.parameter("versionId").ifPresent(it -> details.put("version", cut(it)));
    request.header(Versions.COPY_SOURCE).ifPresent(it -> details.put("source", cut(it)));
    if (CHANGES_OF_BUCKETS.contains(request.method()) && target.matches("[^/]+/?")) {
      kind = Kind.AUDIT;
    }
  }

  void signedBy(AccessKey key) {
    who = "key " + key.name();
    details.put("keyId", key.id());
  }

  void refused(S3Exception refusal) {
    details.put("error", refusal.code().text);
  }

  /// Logs one object of a multi-object delete as a separate request.
  ///
  /// @param refusal null if the object was deleted
  void deletion(String path, @Nullable String version, @Nullable S3Exception refusal) {
    var own = new LinkedHashMap<>(details);
    if (version != null) {
      own.put("version", cut(version));
    }
    if (refusal != null) {
      own.put("error", refusal.code().text);
    }
    var status = Integer.toString(refusal == null ? 204 : refusal.code().status);
    log.add(new RequestLog.Entry(Kind.ACCESS, who, "s3", "DELETE", cut(path), status, own));
  }

  /// Logs the request. Call this before sending the response, which may fail.
  void answered(Response answer) {
    details.put("answerBytes", answer.lengthBytes());
    details.put("ms", (System.nanoTime() - beganNanos) / 1_000_000);
    var status = Integer.toString(answer.status());
    log.add(new RequestLog.Entry(kind, who, "s3", cut(action), cut(target), status, details));
  }

  private static String cut(String text) {
    return text.length() <= MAX_CHARACTERS ? text : text.substring(0, MAX_CHARACTERS);
  }
}
