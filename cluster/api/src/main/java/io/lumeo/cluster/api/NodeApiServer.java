package io.lumeo.cluster.api;

import io.lumeo.cluster.network.NodeHttpConnection;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.RequestLog;
import io.lumeo.cluster.protocol.RpcHandler;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.http.ApiResponse;
import io.lumeo.http.ApiRoute;
import io.lumeo.http.CallerIdentity;
import io.lumeo.http.HttpBodyType;
import io.lumeo.http.HttpLimits;
import io.lumeo.http.HttpProblemException;
import io.lumeo.http.HttpServer;
import io.lumeo.http.HttpServerRequest;
import io.lumeo.http.OpenApiGenerator;
import io.lumeo.http.RequestRouter;
import io.lumeo.http.SlowRequestLog;
import io.lumeo.http.UserRole;
import io.lumeo.problem.ProblemCode;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Semaphore;

/// Serves a node's REST API on the HTTP connections accepted by its cluster port. It adds the
/// routes common to all nodes: slow requests, profiles and the OpenAPI description.
///
/// Every route requires an administrator unless it is [public][ApiRoute#permitAll]. A public route
/// must be read-only and must not reveal volume or file names. Thread-safe.
public final class NodeApiServer implements NodeHttpConnection.Server, AutoCloseable {
  /// Concurrent requests of unauthenticated clients. Each holds a thread and gives the event loop
  /// work, also after its connection has ended.
  static final int MAX_ANONYMOUS_REQUESTS = 32;

  /// The alert threshold of `lumeofs_api_latency_ms`.
  private static final Duration SLOW_THRESHOLD = Duration.ofMillis(50);

  private final Semaphore anonymousPermits = new Semaphore(MAX_ANONYMOUS_REQUESTS);
  private final SlowRequestLog slow = new SlowRequestLog(SLOW_THRESHOLD, 100);
  private final HttpServer http;
  private final RequestRouter router;
  private final List<String> trustedAddresses;
  private final RequestLog log;

  /// The slow requests, newest first. Cluster protocol requests have the method `RPC`.
  record SlowRequestList(long thresholdMs, List<SlowRequestLog.SlowRequest> slowRequests) {}

  /// Creates a server.
  ///
  /// @param trustedAddresses IP addresses that are granted administrator access
  /// @param log records changes and all file requests
  public NodeApiServer(
      PeerIdentity node, List<ApiRoute> routes, List<String> trustedAddresses, RequestLog log) {
    this(node, routes, trustedAddresses, log, HttpLimits.DEFAULT);
  }

  NodeApiServer(
      PeerIdentity node,
      List<ApiRoute> routes,
      List<String> trustedAddresses,
      RequestLog log,
      HttpLimits limits) {
    var info =
        new OpenApiGenerator.Info(
            "LumeoFS " + JsonRecordMapper.enumName(node.role()),
            "1",
            "The API of one cluster node.",
            Map.of("administrator", Map.of("type", "mutualTLS")),
            SnakeCaseJson::toSnakeCase);
    var all = new ArrayList<>(routes);
    all.addAll(ProfilingRoutes.routes());
    all.add(
        SnakeCaseJson.route(
            "GET",
            "/api/v1/stats/slow-requests",
            "List recent slow requests on this node, newest first.",
            SlowRequestList.class,
            _ -> new SlowRequestList(SLOW_THRESHOLD.toMillis(), slow.list())));
    all.add(
        ApiRoute.of(
                "GET",
                "/api/v1/openapi.json",
                "Get this OpenAPI description.",
                _ -> ApiResponse.ok(OpenApiGenerator.generate(all, info)))
            .produces(HttpBodyType.other("application/json"))
            .permitAll());
    all.stream()
        .filter(route -> route.role() != null)
        .forEach(route -> route.requireRole(UserRole.ADMINISTRATOR));
    this.router = new RequestRouter(all);
    this.http = new HttpServer(HttpServer.Profile.FILES, limits, Set.of());
    this.trustedAddresses = List.copyOf(trustedAddresses);
    this.log = log;
  }

  /// Wraps `service` so that its slow requests are listed with the HTTP ones.
  public RpcHandler timed(RpcHandler service) {
    return (from, request) -> {
      long startNanos = System.nanoTime();
      var reply = service.handle(from, request);
      var kind = request.getClass().getSimpleName();
      var _ =
          reply.whenComplete(
              (_, _) -> slow.record(HttpServerRequest::newId, "RPC", kind, startNanos));
      return reply;
    };
  }

  @Override
  public void serve(NodeHttpConnection connection) throws IOException {
    http.serve(
        connection.socket(),
        connection.input(),
        connection.output(),
        request -> handle(connection.peer(), request));
  }

  @Override
  public void close() {
    http.close();
  }

  private ApiResponse handle(PeerIdentity peer, HttpServerRequest request) {
    long startNanos = System.nanoTime();
    HttpServer.Handler dispatch = _ -> dispatch(peer, request);
    var response = dispatch.handleOrError(request);
    slow.record(request::id, request.method(), request.rawPath(), startNanos);
    // A stored file must not run in a browser with an administrator's rights.
    return response
        .withSecurityHeaders()
        .withHeader("Content-Security-Policy", "sandbox")
        .withHeader("X-Request-Id", request.id());
  }

  private ApiResponse dispatch(PeerIdentity peer, HttpServerRequest request) throws IOException {
    var match = router.resolve(request);
    var query = new TreeMap<>(request.query());
    var authenticator = new NodeApiAuthenticator(peer, trustedAddresses).authenticator();
    boolean authenticated = authenticator.find(request).isPresent();
    HttpServer.Handler handler =
        _ ->
            authenticated || match.route().role() != null
                ? run(match, request, authenticator.authenticate(request))
                : runAnonymously(match, request);
    var response = handler.handleOrError(request);

    // A refused client is logged as anonymous, since a browser may have lent its certificate.
    var name =
        (peer.role() == PeerIdentity.Role.ANONYMOUS
                ? "address"
                : JsonRecordMapper.enumName(peer.role()))
            + " "
            + peer.id();
    var details =
        new TreeMap<String, Object>(authenticated ? Map.of("query", query) : Map.of("from", name));
    details.put("id", request.id());
    var status = Integer.toString(response.status());
    logOf(match.route())
        .map(kind ->
            new RequestLog.Entry(
                kind,
                authenticated ? name : null,
                "rest",
                request.method(),
                request.rawPath(),
                status,
                details))
        .ifPresent(log::add);
    return response;
  }

  private ApiResponse runAnonymously(RequestRouter.RouteMatch match, HttpServerRequest request)
      throws IOException {
    if (!anonymousPermits.tryAcquire()) {
      throw new HttpProblemException(
          ProblemCode.FAILED,
          "too many anonymous requests; try again or authenticate as an administrator");
    }
    try {
      return run(match, request, CallerIdentity.anonymous(request.address()));
    } finally {
      anonymousPermits.release();
    }
  }

  private static ApiResponse run(
      RequestRouter.RouteMatch match, HttpServerRequest request, CallerIdentity caller)
      throws IOException {
    match.route().authorize(caller, request.rawPath());
    return match.route().handle(match.call(request, caller));
  }

  /// The log for a route's requests; none for a read that is not about files.
  private static Optional<RequestLog.Kind> logOf(ApiRoute route) {
    if (route.template().startsWith("/api/v1/files")
        || route.template().startsWith("/api/v1/uploads")) {
      return Optional.of(RequestLog.Kind.ACCESS);
    }
    return route.isMutating() ? Optional.of(RequestLog.Kind.AUDIT) : Optional.empty();
  }
}
