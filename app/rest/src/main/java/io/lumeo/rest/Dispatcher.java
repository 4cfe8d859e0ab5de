package io.lumeo.rest;

import io.lumeo.block.StorageException;
import io.lumeo.http.Answer;
import io.lumeo.http.Call;
import io.lumeo.http.Caller;
import io.lumeo.http.HttpServer;
import io.lumeo.http.Request;
import io.lumeo.http.Route;
import io.lumeo.http.Router;
import io.lumeo.http.Shape;
import io.lumeo.http.SlowRequests;
import io.lumeo.service.client.Token;
import java.io.IOException;
import java.util.regex.Pattern;

/// Authenticates, routes and runs requests of the REST API and the console.
record Dispatcher(
    AccountCredentials credentials,
    Router router,
    ChangeRequests changes,
    ConsoleFiles console,
    Bulkheads bulkheads,
    SlowRequests slow)
    implements HttpServer.Handler {
  /// Matches the paths that do not belong to the console.
  private static final Pattern RESOURCE = Pattern.compile("/(?:api|metrics|health|debug)(?:/.*)?");

  @Override
  public Answer answer(Request request) {
    long beganNanos = System.nanoTime();
    HttpServer.Handler dispatch = this::dispatch;
    var answer = dispatch.answerOrError(request).withSecurityHeaders();
    if (!(answer.content() instanceof Answer.Flowing)) {
      slow.record(request::id, request.method(), request.rawPath(), beganNanos);
    }
    // A client sends the owner's token only after this proof.
    var ends = request.exchange().ends();
    return request
        .headers()
        .find(Token.CHALLENGE)
        .map(challenge -> credentials.token().proof(challenge, ends.remote(), ends.local()))
        .map(proof -> answer.with(Token.PROOF, proof))
        .orElse(answer);
  }

  private Answer dispatch(Request request) throws IOException {
    credentials.checkWay(request);
    return RESOURCE.matcher(request.rawPath()).matches() ? resource(request) : page(request);
  }

  private Answer page(Request request) throws IOException {
    if (request.isChange()) {
      throw Router.methodNotAllowed(request, "GET");
    }
    return console.answer(request.rawPath()).orElseThrow(() -> Router.notFound(request));
  }

  /// An unauthenticated caller cannot learn which resources exist.
  private Answer resource(Request request) throws IOException {
    var found = router.find(request.method(), request.rawPath());
    var isOpen = found.isPresent() && found.get().route().role() == null;
    if (isOpen) {
      request.body().isOfStranger();
    }
    var caller =
        isOpen ? Caller.nobody(request.address()) : credentials.authenticator().identify(request);
    var match = found.isPresent() ? found.get() : router.resolve(request);
    return resource(request, match.route(), match.call(request, caller));
  }

  private Answer resource(Request request, Route route, Call call) throws IOException {
    if (route.isChange() && !isDryRun(route, call)) {
      return changes.make(route, call, request);
    }
    Answer answer;
    if (route.isAuditedRead()) {
      answer = changes.auditedRead(route, call, request);
    } else {
      route.admit(call.caller(), request.rawPath());
      answer = read(request, route, call);
    }
    GuardedOutput.Guard guard =
        () -> route.admit(credentials.authenticator().identify(request), request.rawPath());
    return answer.mapSource(source -> out -> source.writeTo(new GuardedOutput(out, guard)));
  }

  /// Public responses are small and ready, and events are shared: neither needs a slot.
  private Answer read(Request request, Route route, Call call) throws IOException {
    if (route.role() == null || route.gives().equals(new Shape.Other(Events.MEDIA_TYPE))) {
      return EntityTag.tagged(route, call);
    }
    if (request.isChange()) {
      request.body().raw(); // no worker waits for a client that sends slowly
    }
    return bulkheads.answer(route, call, request.exchange());
  }

  /// A dry run changes nothing, so it is not audited as a change.
  private static boolean isDryRun(Route route, Call call) throws StorageException {
    return route.hasQuery(Route.DRY_RUN) && call.flag(Route.DRY_RUN);
  }
}
