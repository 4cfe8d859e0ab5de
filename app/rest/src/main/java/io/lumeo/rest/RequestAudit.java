package io.lumeo.rest;

import io.lumeo.common.json.Json;
import io.lumeo.http.Answer;
import io.lumeo.http.Caller;
import io.lumeo.http.ErrorResponse;
import io.lumeo.http.Request;
import io.lumeo.http.Route;
import io.lumeo.http.Shape;
import io.lumeo.problem.ProblemCode;
import io.lumeo.service.audit.Difference;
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

/// Reports one request's intent, outcome or refusal to the [Auditor].
final class RequestAudit {
  private static final String API = "/api/v1/";
  private static final Logger LOG = System.getLogger(RequestAudit.class.getName());

  private final Auditor auditor;
  private final Route route;
  private final Request request;
  private final Caller caller;
  private final long begunNanos = System.nanoTime();

  /// Takes the outcome, once the intent is recorded.
  private Auditor.@Nullable Ending ending;

  RequestAudit(Auditor auditor, Route route, Request request, Caller caller) {
    this.auditor = auditor;
    this.route = route;
    this.request = request;
    this.caller = caller;
  }

  /// What a request is about, as its path names it: `volumes/db`.
  static String object(Route route, Request request) {
    var path = Verb.isAct(route) ? route.pathOfObject(request.rawPath()) : request.rawPath();
    var name = path.substring(path.startsWith(API) ? API.length() : 1);
    return URLDecoder.decode(name.replace("+", "%2B"), StandardCharsets.UTF_8);
  }

  /// Refuses a change that is unauthorized, or whose record has no room.
  void admit() throws IOException {
    try {
      route.admit(caller, request.rawPath());
      auditor.admit(caller, Verb.of(route));
    } catch (IOException e) {
      failed(e, false);
      throw e;
    }
  }

  /// Records the intent. Sessions have none: strangers must not be able to write one, and nothing
  /// may block a log-out.
  ///
  /// @param before the object as it is, or null
  /// @throws IOException if that cannot be recorded; the change must not be made then
  void intend(@Nullable Object before) throws IOException {
    var verb = Verb.of(route);
    if (!verb.equals(AuditEvent.LOG_IN) && !verb.equals(AuditEvent.LOG_OUT)) {
      var target = target(wantedName());
      ending =
          auditor.begin(
              caller, verb, Stream.concat(Stream.of(target), uuidOf(before).stream()).toList());
    }
  }

  /// Records a success.
  ///
  /// @param before the object as it was, or null
  /// @param after the object now; null if it is gone, new or renamed: then the response has it
  void done(Answer answer, @Nullable Object before, @Nullable Object after) throws IOException {
    var old = isCreation() ? null : before;
    var now = after == null && !route.method().equals("DELETE") ? answer.keptTree() : after;
    var difference = Difference.of(old, now);
    var name = isCreation() ? difference.after().getOrDefault("name", wantedName()) : "";
    record(
        new AuditEvent(
            actor(difference.after().get("user")),
            Verb.of(route),
            target(name),
            uuidOf(old).or(() -> uuidOf(now)).orElse(""),
            difference.before(),
            difference.after(),
            AuditEvent.Outcome.DONE,
            "",
            Duration.ofNanos(System.nanoTime() - begunNanos)));
  }

  /// Counts the success of a change of storage, which has recorded itself.
  void doneElsewhere() {
    auditor.count(event(AuditEvent.Outcome.DONE, ""));
  }

  /// Records a refusal or failure. To spare the disk it skips those of a caller over the rate
  /// limit, and anonymous requests other than log-ins.
  ///
  /// @param isRecorded whether a change of storage has recorded it; then it is only counted
  void failed(Exception failure, boolean isRecorded) {
    var problem = ErrorResponse.of(failure);
    int status = problem.status();
    boolean isNoise =
        status == ErrorResponse.statusOf(ProblemCode.TOO_MANY)
            || (caller.via() == Caller.Via.NOBODY
                && status != ErrorResponse.statusOf(ProblemCode.UNAUTHORIZED));
    if (isNoise && ending == null) {
      return;
    }
    var outcome = status < 500 ? AuditEvent.Outcome.REFUSED : AuditEvent.Outcome.FAILED;
    if (isRecorded) {
      auditor.count(event(outcome, problem.detail()));
    } else {
      record(event(outcome, problem.detail()));
    }
  }

  private boolean isCreation() {
    return route.method().equals("POST") && !Verb.isAct(route);
  }

  /// The name of what the request is to make; empty if it makes nothing that has one.
  private String wantedName() throws IOException {
    var hasBody = isCreation() && !(route.takes() instanceof Shape.Nothing);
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

  /// Who logs in was nobody until then.
  private Caller actor(@Nullable String user) {
    return caller.via() == Caller.Via.NOBODY && user != null
        ? new Caller(user, caller.role(), caller.via(), caller.from())
        : caller;
  }

  private AuditEvent event(AuditEvent.Outcome outcome, String problem) {
    var took = Duration.ofNanos(System.nanoTime() - begunNanos);
    return new AuditEvent(
        caller, Verb.of(route), target(""), "", Map.of(), Map.of(), outcome, problem, took);
  }

  private void record(AuditEvent event) {
    try {
      if (ending == null) {
        auditor.saw(event);
      } else {
        ending.saw(List.of(event));
      }
    } catch (IOException e) {
      LOG.log(Level.ERROR, "this could not be written down: " + event, e);
    }
  }
}
