package io.lumeo.rest;

import static java.net.HttpURLConnection.HTTP_NO_CONTENT;

import io.lumeo.common.json.Json;
import io.lumeo.http.ApiResponse;
import io.lumeo.http.ApiRoute;
import io.lumeo.http.CallerIdentity;
import io.lumeo.http.ErrorResponse;
import io.lumeo.http.HttpBodyType;
import io.lumeo.http.HttpServerRequest;
import io.lumeo.problem.ProblemCode;
import io.lumeo.service.audit.FieldDiff;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Reports one request's intent, outcome or refusal to the [RequestAuditor].
final class RequestAuditTracker {
  private static final String API = "/api/v1/";
  private static final Logger LOG = System.getLogger(RequestAuditTracker.class.getName());

  private final RequestAuditor auditor;
  private final ApiRoute route;
  private final HttpServerRequest request;
  private final CallerIdentity caller;
  private final long begunNanos = System.nanoTime();

  /// Set once the intent is recorded.
  private RequestAuditor.@Nullable OutcomeRecorder outcomeRecorder;

  RequestAuditTracker(
      RequestAuditor auditor, ApiRoute route, HttpServerRequest request, CallerIdentity caller) {
    this.auditor = auditor;
    this.route = route;
    this.request = request;
    this.caller = caller;
  }

  /// The path of a request's target, such as `volumes/db`.
  static String object(ApiRoute route, HttpServerRequest request) {
    var path =
        RouteAuditVerb.isAction(route) ? route.pathOfObject(request.rawPath()) : request.rawPath();
    var name = path.substring(path.startsWith(API) ? API.length() : 1);
    return URLDecoder.decode(name.replace("+", "%2B"), StandardCharsets.UTF_8);
  }

  /// Rejects a change that is unauthorized or exceeds the audit capacity.
  void admit() throws IOException {
    try {
      route.authorize(caller, request.rawPath());
      auditor.admit(caller, RouteAuditVerb.of(route));
    } catch (IOException e) {
      recordFailure(e, false);
      throw e;
    }
  }

  /// Records the intent. Sessions have none: unauthenticated clients must not be able to write one,
  /// and nothing may block a logout.
  ///
  /// @param before the current object, or null
  /// @throws IOException if the intent cannot be recorded; the change must not be applied
  void recordIntent(@Nullable Object before) throws IOException {
    var verb = RouteAuditVerb.of(route);
    if (!verb.equals(RequestAuditEvent.LOGIN) && !verb.equals(RequestAuditEvent.LOGOUT)) {
      var target = target(requestedName());
      outcomeRecorder =
          auditor.begin(
              caller, verb, Stream.concat(Stream.of(target), uuidOf(before).stream()).toList());
    }
  }

  /// Records a success.
  ///
  /// @param before the object as it was, or null
  /// @param after the object now; null if it is gone, new or renamed: then the response has it
  void recordSuccess(ApiResponse response, @Nullable Object before, @Nullable Object after)
      throws IOException {
    boolean isDeletion = route.method().equals("DELETE");
    var old = isCreation() ? null : before;
    if (old == null && isDeletion && response.status() == HTTP_NO_CONTENT) {
      old = response.recordableTree(); // no route reads it
    }
    // After a creation, `after` is the parent of the new object.
    boolean isNew = !requestedName().isEmpty();
    var now = isNew || (after == null && !isDeletion) ? response.recordableTree() : after;
    var uuid = uuidOf(old).or(() -> uuidOf(now)).orElse("");
    var difference = FieldDiff.of(old, now);
    var name = isCreation() ? difference.after().getOrDefault("name", requestedName()) : "";
    record(
        new RequestAuditEvent(
            actor(difference.after().get("user")),
            RouteAuditVerb.of(route),
            target(name),
            uuid,
            difference.before(),
            difference.after(),
            RequestAuditEvent.Outcome.DONE,
            "",
            Duration.ofNanos(System.nanoTime() - begunNanos)));
  }

  /// Counts the success of a change of storage, which has recorded itself.
  void countSuccess() {
    auditor.count(event(RequestAuditEvent.Outcome.DONE, ""));
  }

  /// Records a rejection or failure. To save disk space, skips rate-limited requests and anonymous
  /// requests other than logins.
  ///
  /// @param isRecorded whether a storage change has already audited it; it is then only counted
  void recordFailure(Exception failure, boolean isRecorded) {
    var problem = ErrorResponse.of(failure);
    int status = problem.status();
    boolean isNoise =
        status == ErrorResponse.statusOf(ProblemCode.TOO_MANY)
            || (caller.via() == CallerIdentity.AuthMethod.ANONYMOUS
                && status != ErrorResponse.statusOf(ProblemCode.UNAUTHORIZED));
    if (isNoise && outcomeRecorder == null) {
      return;
    }
    var outcome =
        status < 500 ? RequestAuditEvent.Outcome.REFUSED : RequestAuditEvent.Outcome.FAILED;
    if (isRecorded) {
      auditor.count(event(outcome, problem.detail()));
    } else {
      record(event(outcome, problem.detail()));
    }
  }

  private boolean isCreation() {
    return route.method().equals("POST") && !RouteAuditVerb.isAction(route);
  }

  /// The name of the object to create; empty if there is none.
  private String requestedName() throws IOException {
    var hasBody = isCreation() && !(route.requestBody() instanceof HttpBodyType.NoBody);
    return hasBody && Json.at(Json.read(request.body().bytes()), "name") instanceof String name
        ? name
        : "";
  }

  /// A new object's path is not in the request: `users` becomes `users/ada`.
  private String target(String newName) {
    return object(route, request) + (newName.isEmpty() ? "" : "/" + newName);
  }

  private static Optional<String> uuidOf(@Nullable Object tree) {
    return Json.at(tree, "uuid") instanceof String uuid ? Optional.of(uuid) : Optional.empty();
  }

  /// Attributes a login to the user, who was anonymous until then.
  private CallerIdentity actor(@Nullable String user) {
    return caller.via() == CallerIdentity.AuthMethod.ANONYMOUS && user != null
        ? new CallerIdentity(user, caller.role(), CallerIdentity.AuthMethod.SESSION, caller.from())
        : caller;
  }

  private RequestAuditEvent event(RequestAuditEvent.Outcome outcome, String problem) {
    var duration = Duration.ofNanos(System.nanoTime() - begunNanos);
    return new RequestAuditEvent(
        caller,
        RouteAuditVerb.of(route),
        target(""),
        "",
        Map.of(),
        Map.of(),
        outcome,
        problem,
        duration);
  }

  private void record(RequestAuditEvent event) {
    try {
      if (outcomeRecorder == null) {
        auditor.record(event);
      } else {
        outcomeRecorder.record(List.of(event));
      }
    } catch (IOException e) {
      LOG.log(Level.ERROR, "cannot write audit event: " + event, e);
    }
  }
}
