package io.lumeo.rest;

import io.lumeo.accounts.Caller;
import io.lumeo.storage.Json;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Reports each request's intent, outcome or refusal to the [Auditor].
final class RequestAudit {
  private static final String API = "/api/v1/";
  private static final Logger LOG = System.getLogger(RequestAudit.class.getName());

  private final Auditor auditor;

  RequestAudit(Auditor auditor) {
    this.auditor = auditor;
  }

  /// What a request is about, as its path names it: `volumes/db`.
  static String object(Route route, Request request) {
    var path = Verb.isAct(route) ? route.pathOfObject(request.rawPath()) : request.rawPath();
    var local = path.startsWith(API) ? path.substring(API.length()) : path.substring(1);
    return URLDecoder.decode(local.replace("+", "%2B"), StandardCharsets.UTF_8);
  }

  /// Refuses a change that is unauthorized, or whose record has no room.
  void admit(Route route, Request request, Caller caller) throws IOException {
    try {
      route.admit(caller, request.rawPath());
      auditor.admit(caller, Verb.of(route));
    } catch (IOException e) {
      begin(route, request, caller).failed(e);
      throw e;
    }
  }

  /// Somebody begins to do something.
  Pending begin(Route route, Request request, Caller caller) {
    return new Pending(route, request, caller, System.nanoTime());
  }

  /// Something of which the end is not known yet.
  final class Pending {
    private final Route route;
    private final Request request;
    private final Caller caller;
    private final long begunNanos;
    private Auditor.Ending ending = Auditor.Ending.withoutIntent(auditor);
    private boolean hasIntent;

    private Pending(Route route, Request request, Caller caller, long begunNanos) {
      this.route = route;
      this.request = request;
      this.caller = caller;
      this.begunNanos = begunNanos;
    }

    /// A change of storage has recorded itself: its outcome is only counted.
    void recordedElsewhere() {
      ending = deeds -> deeds.forEach(auditor::count);
    }

    /// The same of one that was made.
    void doneElsewhere() {
      auditor.count(
          event(
              caller, object(route, request), null, Difference.NONE, AuditEvent.Outcome.DONE, ""));
    }

    /// Records the intent. Sessions have none: strangers must not be able to write one, and nothing
    /// may block a log-out.
    ///
    /// @param before the object as it is, or null
    /// @throws IOException if that cannot be written down; it must not be done then
    void intend(@Nullable Object before) throws IOException {
      var verb = Verb.of(route);
      if (verb.equals(AuditEvent.LOG_IN) || verb.equals(AuditEvent.LOG_OUT)) {
        return;
      }
      var object = object(route, request);
      var made = wantedNames().stream().map(name -> object + "/" + name).toList();
      var changed = Stream.concat(Stream.of(object), uuidOf(before).stream()).toList();
      ending = auditor.begin(caller, verb, made.isEmpty() ? changed : made);
      hasIntent = true;
    }

    /// It was done.
    ///
    /// @param before the object as it was, or null
    /// @param after the same now; null when it is gone, or is now elsewhere: what is new or has
    ///   another name is in the answer
    void done(Answer answer, @Nullable Object before, @Nullable Object after) throws IOException {
      var isElsewhere = after == null && !route.method().equals("DELETE");
      var now = isElsewhere ? answer.keptTree() : after;
      var deeds = new ArrayList<AuditEvent>();
      if (isCreation() && now instanceof List<?> batch) {
        for (var made : batch) {
          deeds.add(done(null, made));
        }
      } else {
        deeds.add(done(isCreation() ? null : before, now));
      }
      tell(deeds);
    }

    private AuditEvent done(@Nullable Object before, @Nullable Object after) throws IOException {
      var difference = Difference.of(before, after);
      var object = isCreation() ? madeObject(difference.after()) : object(route, request);
      var uuid = uuidOf(before).or(() -> uuidOf(after)).orElse(null);
      return event(
          maker(difference.after()), object, uuid, difference, AuditEvent.Outcome.DONE, "");
    }

    private boolean isCreation() {
      return route.method().equals("POST") && !Verb.isAct(route);
    }

    private static Optional<String> uuidOf(@Nullable Object tree) {
      return tree instanceof Map<?, ?> fields && fields.get("uuid") instanceof String uuid
          ? Optional.of(uuid)
          : Optional.empty();
    }

    /// Who logs in was nobody until then.
    private Caller maker(Map<String, String> made) {
      var user = made.get("user");
      return caller.via() == Caller.Via.NOBODY && user != null
          ? new Caller(user, caller.role(), caller.via(), caller.from())
          : caller;
    }

    /// A new object's path is not in the request: `volumes` becomes `volumes/db`. The name comes
    /// from the response or the request body.
    private String madeObject(Map<String, String> made) throws IOException {
      var name = made.containsKey("name") ? made.get("name") : String.join("", wantedNames());
      return name.isEmpty() ? object(route, request) : object(route, request) + "/" + name;
    }

    /// The names of what the request is to make; none if it makes nothing that has one.
    List<String> wantedNames() throws IOException {
      if (!isCreation() || route.takes() instanceof Shape.Nothing) {
        return List.of();
      }
      var body = Json.read(request.body().bytes());
      var names = new ArrayList<String>();
      for (var one : body instanceof List<?> batch ? batch : Collections.singletonList(body)) {
        if (one instanceof Map<?, ?> wanted && wanted.get("name") instanceof String name) {
          names.add(name);
        }
      }
      return names;
    }

    /// Records a refusal or failure. To spare the disk it skips some of a caller over the rate
    /// limit, and anonymous requests other than log-ins.
    void failed(Exception failure) {
      var problem = Problem.of(failure);
      boolean isNoise =
          caller.via() == Caller.Via.NOBODY
              && problem.status() != Problem.Kind.UNAUTHORIZED.status();
      if (hasIntent || (!isNoise && problem.status() != Problem.Kind.TOO_MANY.status())) {
        var outcome =
            problem.status() < 500 ? AuditEvent.Outcome.REFUSED : AuditEvent.Outcome.FAILED;
        tell(
            List.of(
                event(
                    caller,
                    object(route, request),
                    null,
                    Difference.NONE,
                    outcome,
                    problem.detail())));
      }
    }

    private AuditEvent event(
        Caller who,
        String object,
        @Nullable String uuid,
        Difference difference,
        AuditEvent.Outcome outcome,
        String problem) {
      return new AuditEvent(
          who,
          Verb.of(route),
          object,
          uuid == null ? "" : uuid,
          difference.before(),
          difference.after(),
          outcome,
          problem,
          Duration.ofNanos(System.nanoTime() - begunNanos));
    }

    private void tell(List<AuditEvent> deeds) {
      try {
        ending.saw(deeds);
      } catch (IOException e) {
        LOG.log(Level.ERROR, "this could not be written down: " + deeds, e);
      }
    }
  }
}
