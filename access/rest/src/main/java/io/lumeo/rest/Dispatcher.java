package io.lumeo.rest;

import io.lumeo.http.Caller;
import io.lumeo.block.StorageException;
import io.lumeo.problem.ProblemCode;
import io.lumeo.service.client.DriverBodies;
import io.lumeo.thin.Progress;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.regex.Pattern;

/// Authenticates, routes and runs requests, independently of the web server.
record Dispatcher(
    Authenticator authenticator,
    Router router,
    ChangeRequests changes,
    ConsoleFiles console,
    Bulkheads bulkheads) {
  /// What is not of the console.
  private static final Pattern RESOURCE = Pattern.compile("/(?:api|metrics|health|debug)(?:/.*)?");

  /// The paths that the served pool once had to itself.
  private static final Pattern MOVED =
      Pattern.compile("/api/v1/((?:pools|volumes|snapshots|exports)(?:/.*)?)");

  private static final Logger LOG = System.getLogger(Dispatcher.class.getName());

  /// Whatever happens, there is an answer.
  Answer answer(Request request, Progress progress) {
    try {
      authenticator.checkWay(request);
      return RESOURCE.matcher(request.rawPath()).matches()
          ? resource(request, progress)
          : page(request);
    } catch (IOException e) {
      return Answer.of(e);
    } catch (RuntimeException e) {
      LOG.log(Level.ERROR, request + " failed", e);
      return Answer.of(e);
    }
  }

  private Answer page(Request request) throws IOException {
    if (request.isChange()) {
      throw otherMethods(request, "GET");
    }
    return console.answer(request.rawPath()).orElseThrow(() -> nothing(request));
  }

  /// An unauthorized caller learns nothing of what exists.
  private Answer resource(Request request, Progress progress) throws IOException {
    var match = router.find(request.method(), request.rawPath()).orElse(null);
    var isOpen = match != null && match.route().role == null;
    var caller = isOpen ? Caller.nobody(request.address()) : authenticator.identify(request);
    if (isOpen) {
      request.body().isOfStranger();
    } else {
      request.exchange().authenticated(caller.via() + " " + caller.name());
    }
    if (match == null) {
      var allowed = router.methods(request.rawPath());
      throw allowed.isEmpty()
          ? nothing(request)
          : otherMethods(request, String.join(", ", allowed));
    }
    return resource(
        request,
        match.route(),
        new Call(
            caller, match.path(), request.query(), request.headers(), request.body(), progress));
  }

  private Answer resource(Request request, Route route, Call call) throws IOException {
    refuseUnknown(request, route);
    if (route.isChange && !isDryRun(route, call)) {
      return changes.make(route, call, request);
    }
    Answer answer;
    if (route.isAuditedRead) {
      answer = changes.auditedRead(route, call, request);
    } else {
      route.admit(call.caller(), request.rawPath());
      answer = read(request, route, call);
    }
    return answer.guardedBy(() -> route.admit(authenticator.identify(request), request.rawPath()));
  }

  /// Public responses are small and ready, and events are shared: neither needs a slot.
  private Answer read(Request request, Route route, Call call) throws IOException {
    if (route.role == null || route.gives.equals(new Shape.Other(Events.MEDIA_TYPE))) {
      return EntityTag.tagged(route, call);
    }
    if (request.isChange()) {
      request.body().raw(); // no worker waits for a client that sends slowly
    }
    return bulkheads.answer(route, call, request.exchange());
  }

  /// A dry run changes nothing, so it is not audited as a change.
  private static boolean isDryRun(Route route, Call call) throws StorageException {
    return route.queries.containsKey(Route.DRY_RUN) && call.flag(Route.DRY_RUN);
  }

  private static void refuseUnknown(Request request, Route route) throws StorageException {
    for (var name : request.query().keySet()) {
      if (!route.queries.containsKey(name)) {
        throw new StorageException.InvalidArgument(
            "query parameter '%s' is not known to %s".formatted(name, route.template()));
      }
    }
  }

  private static StorageException nothing(Request request) {
    var moved = MOVED.matcher(request.rawPath());
    var successor =
        moved.matches()
            ? "; it has moved: ask /api/v1/systems/%s/%s"
                .formatted(DriverBodies.OWN, moved.group(1))
            : "";
    return new StorageException.NotFound("there is no resource " + request.rawPath() + successor);
  }

  private static HttpProblem otherMethods(Request request, String allowed) {
    return new HttpProblem(
        ProblemCode.METHOD_NOT_ALLOWED,
        "%s does not take %s; it takes %s".formatted(request.rawPath(), request.method(), allowed),
        "Allow",
        allowed);
  }
}
