package io.lumeo.rest;

import io.lumeo.block.StorageException;
import io.lumeo.http.ApiResponse;
import io.lumeo.http.ApiRoute;
import io.lumeo.http.CallerIdentity;
import io.lumeo.http.HttpBodyType;
import io.lumeo.http.HttpServer;
import io.lumeo.http.HttpServerRequest;
import io.lumeo.http.RequestContext;
import io.lumeo.http.RequestRouter;
import io.lumeo.http.SlowRequestLog;
import io.lumeo.service.client.OwnerAccessToken;
import java.io.IOException;
import java.util.regex.Pattern;

/// Authenticates, routes and runs requests of the REST API and the console.
record RestDispatcher(
    RestAuthenticator credentials,
    RequestRouter router,
    ChangeRequestHandler changes,
    ConsoleAssetHandler console,
    AccountConcurrencyLimiter bulkheads,
    SlowRequestLog slow)
    implements HttpServer.Handler {
  /// Matches the paths that do not belong to the console.
  private static final Pattern RESOURCE = Pattern.compile("/(?:api|metrics|health|debug)(?:/.*)?");

  @Override
  public ApiResponse handle(HttpServerRequest request) {
    long beganNanos = System.nanoTime();
    HttpServer.Handler dispatch = this::dispatch;
    var response = dispatch.handleOrError(request).withSecurityHeaders();
    if (!(response.content() instanceof ApiResponse.StreamingBody)) {
      slow.record(request::id, request.method(), request.rawPath(), beganNanos);
    }
    // A client sends the owner's token only after this proof.
    var ends = request.exchange().endpoints();
    return request
        .headers()
        .find(OwnerAccessToken.CHALLENGE)
        .map(challenge -> credentials.token().get().proof(challenge, ends.remote(), ends.local()))
        .map(proof -> response.withHeader(OwnerAccessToken.PROOF, proof))
        .orElse(response);
  }

  private ApiResponse dispatch(HttpServerRequest request) throws IOException {
    credentials.checkHostAndOrigin(request);
    return RESOURCE.matcher(request.rawPath()).matches() ? resource(request) : page(request);
  }

  private ApiResponse page(HttpServerRequest request) throws IOException {
    if (request.isMutating()) {
      throw RequestRouter.methodNotAllowed(request, "GET");
    }
    return console.serve(request.rawPath()).orElseThrow(() -> RequestRouter.notFound(request));
  }

  /// An unauthenticated caller cannot learn which resources exist.
  private ApiResponse resource(HttpServerRequest request) throws IOException {
    var found = router.find(request.method(), request.rawPath());
    var isOpen = found.isPresent() && found.get().route().role() == null;
    if (isOpen) {
      request.body().applyUnauthenticatedLimit();
    }
    var caller =
        isOpen
            ? CallerIdentity.anonymous(request.address())
            : credentials.authenticator().authenticate(request);
    var match = found.isPresent() ? found.get() : router.resolve(request);
    return resource(request, match.route(), match.call(request, caller));
  }

  private ApiResponse resource(HttpServerRequest request, ApiRoute route, RequestContext call)
      throws IOException {
    if (route.isMutating() && !isDryRun(route, call)) {
      return changes.handle(route, call, request);
    }
    ApiResponse response;
    if (route.isAuditedRead()) {
      response = changes.auditedRead(route, call, request);
    } else {
      route.authorize(call.caller(), request.rawPath());
      response = read(request, route, call);
    }
    ReauthorizingOutputStream.AccessCheck guard =
        () -> route.authorize(credentials.authenticator().authenticate(request), request.rawPath());
    return response.mapSource(
        source -> out -> source.writeTo(new ReauthorizingOutputStream(out, guard)));
  }

  /// Public responses are small and ready, and events are shared: neither needs a slot.
  private ApiResponse read(HttpServerRequest request, ApiRoute route, RequestContext call)
      throws IOException {
    if (route.role() == null
        || route.responseBody().equals(new HttpBodyType.RawBody(ServerEventBus.MEDIA_TYPE))) {
      return EntityTag.respondWithTag(route, call);
    }
    if (request.isMutating()) {
      request.body().raw(); // no worker waits for a client that sends slowly
    }
    return bulkheads.runRead(route, call, request.exchange());
  }

  /// A dry run changes nothing, so it is not audited as a change.
  private static boolean isDryRun(ApiRoute route, RequestContext call) throws StorageException {
    return route.hasQuery(ApiRoute.DRY_RUN) && call.flag(ApiRoute.DRY_RUN);
  }
}
