package io.lumeo.cluster.api;

import io.lumeo.cluster.network.HttpConnection;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.Peer;
import io.lumeo.cluster.protocol.RequestLog;
import io.lumeo.cluster.protocol.Service;
import io.lumeo.storage.Records;
import java.io.IOException;
import java.io.InputStream;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;

/// The REST API of one node: answers one HTTP request a connection from a table of [Route]s. It
/// adds what every node has: its slow requests, its profiles, and the description of it all.
///
/// Thread-safe.
public final class ApiServer implements HttpConnection.Server {
  private static final System.Logger LOG = System.getLogger(ApiServer.class.getName());

  /// How long a client may take for the head of its request, and then stall.
  private static final Duration PATIENCE = Duration.ofMinutes(1);

  /// Answers that are being made for strangers at once. Each holds a thread and gives the event
  /// loop work, also after its connection has ended.
  static final int MAX_OPEN_REQUESTS = 32;

  private final Semaphore openRequests = new Semaphore(MAX_OPEN_REQUESTS);
  private final List<Route> routes;
  private final Access access;
  private final RequestLog log;
  private final Duration patience;
  private final SlowRequests slow = new SlowRequests();

  /// Creates one.
  ///
  /// @param trustedAddresses IP addresses whose requests count as an administrator's
  /// @param log is told of changes, and of all that is asked about files
  public ApiServer(Peer node, List<Route> routes, List<String> trustedAddresses, RequestLog log) {
    this(node, routes, trustedAddresses, log, PATIENCE);
  }

  ApiServer(
      Peer node,
      List<Route> routes,
      List<String> trustedAddresses,
      RequestLog log,
      Duration patience) {
    var all = new ArrayList<>(routes);
    all.addAll(Profiles.routes());
    all.add(
        Route.admin(
            "GET",
            "/api/v1/stats/slow-requests",
            "The last requests that took this node long, the newest first.",
            SlowRequests.Listing.class,
            _ -> slow.listing()));
    all.add(
        Route.download(
                "GET",
                "/api/v1/openapi.json",
                "This description.",
                Reply.JSON,
                _ -> Reply.text(Reply.JSON, OpenApi.describe(node.role(), all)))
            .forAnybody());
    requireDistinct(all);
    // A word in a path goes before a parameter.
    all.sort(Comparator.comparingInt(route -> route.parameters().size()));
    this.routes = List.copyOf(all);
    this.access = new Access(List.copyOf(trustedAddresses));
    this.log = log;
    this.patience = patience;
  }

  /// `service`, whose slow requests are listed with those of HTTP.
  public Service timed(Service service) {
    return (from, request) -> {
      long began = System.nanoTime();
      var reply = service.handle(from, request);
      var kind = request.getClass().getSimpleName();
      var _ = reply.whenComplete((_, _) -> slow.note(SlowRequests::newId, "RPC", kind, began));
      return reply;
    };
  }

  @Override
  public void serve(HttpConnection connection) throws IOException {
    connection.socket().setSoTimeout((int) patience.toMillis());
    RequestHead head;
    RequestBody body;
    try (var _ = new Deadline(connection, patience)) {
      head = RequestHead.read(connection.input());
      body = new RequestBody(head, connection.input(), connection.output());
    } catch (ClusterException malformed) {
      send(connection, Problem.reply(malformed));
      return;
    }
    long began = System.nanoTime();
    var id = SlowRequests.newId();
    var reply = answer(connection.peer(), head, body, id);
    slow.note(() -> id, head.method(), head.path(), began);
    send(connection, reply.withHeader("X-Request-Id", id));
    try (var _ = new Deadline(connection, patience)) {
      body.discard();
    }
  }

  /// Of two equal routes the second would never be asked.
  private static void requireDistinct(List<Route> routes) {
    var seen = new HashSet<String>();
    for (var route : routes) {
      if (!seen.add(route.method() + " " + route.path())) {
        throw new IllegalArgumentException(
            "two routes are %s %s".formatted(route.method(), route.path()));
      }
    }
  }

  private Reply answer(Peer caller, RequestHead head, InputStream body, String id) {
    var methods = new ArrayList<String>();
    for (var route : routes) {
      var parameters = route.match(head.segments()).orElse(null);
      if (parameters != null && route.method().equals(head.method())) {
        Supplier<Reply> work = () -> handle(route, caller, head, parameters, body);
        boolean isAdministrator = access.isAdministrator(caller, head);
        var reply = isAdministrator ? work.get() : ifOpen(route, work);
        route
            .log()
            .ifPresent(kind -> log.add(entry(kind, caller, isAdministrator, head, reply, id)));
        return reply;
      } else if (parameters != null) {
        methods.add(route.method());
      }
    }
    return methods.isEmpty()
        ? Problem.reply(404, "this node has no such path; /api/v1/openapi.json lists its own")
        : Problem.reply(405, "this path takes only " + String.join(" and ", methods))
            .withHeader("Allow", String.join(", ", methods));
  }

  /// Whoever is refused counts as a stranger, since a browser may have lent its certificate.
  private static RequestLog.Entry entry(
      RequestLog.Kind kind,
      Peer caller,
      boolean isAdministrator,
      RequestHead head,
      Reply reply,
      String id) {
    var name =
        (caller.role() == Peer.Role.ANONYMOUS ? "address" : Records.word(caller.role()))
            + " "
            + caller.id();
    var details = new TreeMap<String, Object>(Map.of("id", id));
    if (isAdministrator) {
      details.put("query", new TreeMap<>(head.query()));
    } else {
      details.put("from", name);
    }
    var status = Integer.toString(reply.status());
    return new RequestLog.Entry(
        kind, isAdministrator ? name : null, "rest", head.method(), head.path(), status, details);
  }

  private Reply ifOpen(Route route, Supplier<Reply> work) {
    if (!route.open()) {
      return Problem.reply(
          403,
          "only an administrator may ask this; use HTTPS with an administrator's certificate, or an address in 'api_trusted_addresses'");
    }
    if (!openRequests.tryAcquire()) {
      return Problem.reply(503, "too many are asking this node; try again, or as an administrator");
    }
    try {
      return work.get();
    } finally {
      openRequests.release();
    }
  }

  private static Reply handle(
      Route route,
      Peer caller,
      RequestHead head,
      Map<String, String> parameters,
      InputStream body) {
    for (var name : head.query().keySet()) {
      // A scraper may add its own to what anybody may read.
      if (!route.open() && !route.query().containsKey(name)) {
        return Problem.reply(
            400, "'%s' is no parameter here; there are %s".formatted(name, route.query().keySet()));
      }
    }
    try {
      return route.handler().answer(new ApiRequest(caller, head, parameters, body));
    } catch (IOException failure) {
      return Problem.reply(failure);
    } catch (RuntimeException bug) {
      LOG.log(Level.ERROR, "%s %s has failed".formatted(route.method(), route.path()), bug);
      return Problem.reply(500, "the request failed unexpectedly; the node's log says how");
    }
  }

  private void send(HttpConnection connection, Reply reply) throws IOException {
    var stream = new ReplyStream(connection, reply, patience);
    try {
      stream.send();
    } catch (IOException failure) {
      if (stream.hasBegun()) {
        throw failure;
      }
      new ReplyStream(connection, Problem.reply(failure), patience).send();
    }
  }
}
