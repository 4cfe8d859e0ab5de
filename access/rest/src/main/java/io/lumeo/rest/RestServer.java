package io.lumeo.rest;

import io.helidon.http.DirectHandler;
import io.helidon.http.HeaderNames;
import io.helidon.http.Status;
import io.helidon.webserver.ListenerConfig;
import io.helidon.webserver.WebServer;
import io.helidon.webserver.http.DirectHandlers;
import io.lumeo.accounts.Accounts;
import io.lumeo.accounts.GroupRoles;
import io.lumeo.block.StorageException;
import io.lumeo.http.CertificateWatch;
import io.lumeo.http.Certificates;
import io.lumeo.http.ConnectionLimits;
import io.lumeo.http.HttpLimits;
import io.lumeo.oidc.Provider;
import io.lumeo.pools.OpenPool;
import io.lumeo.problem.ProblemCode;
import io.lumeo.service.client.ErrorResponse;
import io.lumeo.service.client.Token;
import io.lumeo.state.Database;
import io.lumeo.state.StateException;
import io.lumeo.storage.Json;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Serves resources and the console over HTTP/1.1.
///
/// A request goes from the [HttpAdapter], where the web server ends, to the [Dispatcher]. There the
/// [Authenticator] says who asks and the [Router] what is asked; and what changes something goes
/// through [ChangeRequests], the rest through [Bulkheads].
public final class RestServer implements AutoCloseable {

  private static final Duration STOP_GRACE = Duration.ofSeconds(5);

  /// As the web server has it.
  private static final int MOST_HEADERS_KIB = 16;

  /// The web server's name for the remote listener.
  private static final String OPEN = "open";

  private final InetSocketAddress wanted;
  private final Events events;
  private final @Nullable Tasks tasks;
  private final ConnectionLimits connections;

  private final Bulkheads bulkheads = new Bulkheads();
  private final WebServer server;
  private final @Nullable Open open;
  private final Optional<CertificateWatch> certificates;
  private final List<Route> routes;

  private RestServer(Builder settings) throws IOException {
    this.wanted = settings.address;
    this.events = settings.events;
    this.tasks = settings.tasks;
    this.open = settings.open;
    this.routes = settings.routes();
    this.connections = new ConnectionLimits(settings.limits, settings.proxies);
    var router = new Router(routes);
    var dispatcher =
        new Dispatcher(
            new Authenticator(settings.names, settings.token, settings.accounts),
            router,
            new ChangeRequests(router, settings.auditor, tasks, settings.replies, bulkheads),
            new ConsoleFiles(RestServer.class.getClassLoader()),
            bulkheads);
    var proxies = new Proxies(settings.proxies);
    var adapter = new HttpAdapter(settings.token, dispatcher, settings.slow, proxies, connections);
    var builder = WebServer.builder().shutdownHook(false).shutdownGracePeriod(STOP_GRACE);
    listen(builder, wanted);
    builder.routing(routing -> routing.any(adapter::handle));
    if (open == null) {
      this.server = builder.build();
      this.certificates = Optional.empty();
      return;
    }
    // With NIO it would ask a name server about each client.
    var socket = ListenerConfig.builder().name(OPEN).useNio(false).tls(open.certificates().read());
    listen(socket, open.address());
    builder.putSocket(OPEN, socket.build()).routing(OPEN, routing -> routing.any(adapter::handle));
    this.server = builder.build();
    this.certificates =
        Optional.of(
            new CertificateWatch(open.certificates(), next -> server.reloadTls(OPEN, next)));
  }

  /// Gives both listeners the same limits.
  private void listen(ListenerConfig.BuilderBase<?, ?> socket, InetSocketAddress address) {
    var refusals = DirectHandlers.builder();
    for (var event : DirectHandler.EventType.values()) {
      refusals.addHandler(event, RestServer::refuse);
    }
    socket
        .address(address.getAddress())
        .port(address.getPort())
        .connectionOptions(connections)
        .maxPayloadSize(ReceivedBody.LONGEST_BYTES)
        .directHandlers(refusals.build());
  }

  /// The listener for other machines.
  private record Open(InetSocketAddress address, Certificates certificates) {}

  /// Begins to describe a server.
  ///
  /// @param address where it listens; port 0 takes a free one
  /// @param token that its owner shows
  /// @param instance names this run of the server
  public static Builder builder(
      InetSocketAddress address, Token token, String instance, String version) {
    return new Builder(address, token, instance, version);
  }

  /// A server's settings.
  public static final class Builder {
    private static final Set<String> OUR_HOSTS = Set.of("localhost", "127.0.0.1", "[::1]");

    private final InetSocketAddress address;
    private final Token token;
    private final String instance;
    private final String version;
    private final List<ResourceGroup> groups = new ArrayList<>();
    private final List<Answer.Source> metrics = new ArrayList<>();
    private final Set<String> names = new HashSet<>(OUR_HOSTS);
    private @Nullable OpenPool pool;
    private Events events = new Events();
    private Auditor auditor = _ -> {};
    private SlowRequests slow = new SlowRequests(SlowRequests.SLOW);
    private @Nullable Accounts accounts;
    private @Nullable ProviderLogIn provider;
    private @Nullable Tasks tasks;
    private @Nullable IdempotencyCache replies;
    private @Nullable Open open;
    private Set<InetAddress> proxies = Set.of();
    private HttpLimits limits = HttpLimits.DEFAULT;

    private Builder(InetSocketAddress address, Token token, String instance, String version) {
      this.address = address;
      this.token = token;
      this.instance = instance;
      this.version = version;
    }

    /// The served pool, for `/health` and `/metrics`.
    public Builder pool(OpenPool served) {
      pool = served;
      return this;
    }

    /// Serves these resources too.
    public Builder resources(ResourceGroup group) {
      groups.add(group);
      return this;
    }

    /// Adds to `/metrics`.
    ///
    /// @param page writes text in Prometheus' format, of metrics that nobody else tells
    public Builder metrics(Answer.Source page) {
      metrics.add(page);
      return this;
    }

    /// The event bus for changes. The server closes it when it stops.
    public Builder events(Events bus) {
      events = bus;
      return this;
    }

    /// Enables users and API tokens besides the owner's token.
    public Builder accounts(Accounts known) {
      accounts = known;
      return this;
    }

    /// Enables OpenID log-in. The provider is first contacted at a log-in.
    ///
    /// @param called by people
    /// @param roles that its groups have here
    public Builder provider(String called, Provider vouching, GroupRoles roles) {
      provider = new ProviderLogIn(called, vouching, roles);
      return this;
    }

    /// Enables idempotency keys.
    ///
    /// @param state open for writing, for as long as this serves
    public Builder state(Database state, InstantSource clock) throws StateException {
      replies = new IdempotencyCache(state, clock);
      return this;
    }

    /// Enables background tasks. The server stops them when it stops.
    public Builder tasks(Tasks done) {
      tasks = done;
      return this;
    }

    /// Audits all changes.
    public Builder auditor(Auditor log) {
      auditor = log;
      return this;
    }

    /// Names besides `localhost` by which this server may be called, without ports.
    public Builder names(Collection<String> more) {
      more.forEach(name -> names.add(name.toLowerCase(Locale.ROOT)));
      return this;
    }

    /// The trusted reverse proxies.
    public Builder proxies(Collection<InetAddress> known) {
      proxies = Set.copyOf(known);
      return this;
    }

    /// Opens a second, TLS-only listener for other machines. The first stays for local commands.
    ///
    /// @param chain of certificates, in PEM; it and the key are read again when they change
    /// @param key of the first certificate, in PEM
    public Builder openToOthers(InetSocketAddress where, Path chain, Path key) {
      open = new Open(where, new Certificates(chain, key));
      return this;
    }

    /// Remembers requests that take at least this long.
    Builder slow(Duration least) {
      slow = new SlowRequests(least);
      return this;
    }

    /// Sets other limits than the usual ones.
    Builder limits(HttpLimits other) {
      limits = other;
      return this;
    }

    /// Starts it.
    ///
    /// @throws StorageException.Busy if the port is taken
    public RestServer start() throws IOException {
      requireFree(address);
      if (open != null) {
        requireFree(open.address());
      }
      var rest = new RestServer(this);
      rest.server.start();
      if (!rest.server.isRunning()) {
        throw new StorageException.Busy(
            "REST did not start on %s:%d; the log says why"
                .formatted(address.getAddress().getHostAddress(), address.getPort()));
      }
      return rest;
    }

    /// The groups that describe all routes get the list while it is filled, and read it later.
    private List<Route> routes() {
      var all = new ArrayList<Route>();
      all.addAll(new ServerResources(instance, version, pool, metrics, events, slow, all).routes());
      if (accounts != null) {
        var isEncrypted = open != null;
        all.addAll(
            new AccountResources(accounts, provider, instance, version, isEncrypted, all).routes());
      }
      if (tasks != null) {
        all.addAll(new TaskResources(tasks).routes());
      }
      groups.forEach(group -> all.addAll(group.routes()));
      return all;
    }
  }

  /// The web server only logs that it could not listen; the caller must know.
  private static void requireFree(InetSocketAddress address) throws StorageException {
    try (var probe = new ServerSocket()) {
      probe.bind(address);
    } catch (IOException e) {
      throw new StorageException.Busy(
          "REST cannot listen on %s:%d: %s; stop what listens there or choose another address"
              .formatted(address.getAddress().getHostAddress(), address.getPort(), e.getMessage()));
    }
  }

  /// Every route that it answers.
  public List<Route> routes() {
    return routes;
  }

  /// Where it listens.
  public InetSocketAddress address() {
    return new InetSocketAddress(wanted.getAddress(), server.port());
  }

  /// Where other machines find it, if they may.
  public Optional<InetSocketAddress> openAddress() {
    return Optional.ofNullable(open)
        .map(door -> new InetSocketAddress(door.address().getAddress(), server.port(OPEN)));
  }

  /// Takes no new requests, lets those under way end, and stops.
  @Override
  public void close() {
    events.close(); // or those who watch would never end
    if (tasks != null) {
      tasks.close();
    }
    certificates.ifPresent(CertificateWatch::close);
    server.stop();
    connections.closeAll();
    bulkheads.stopChanges();
  }

  /// What never reached a resource: a request that is not HTTP, too large, or of another version.
  private static DirectHandler.TransportResponse refuse(
      DirectHandler.TransportRequest request,
      DirectHandler.EventType event,
      Status status,
      io.helidon.http.ServerResponseHeaders headers,
      String message) {
    var kind =
        switch (status.code()) {
          case 404 -> ProblemCode.NOT_FOUND;
          case 413 -> ProblemCode.TOO_LARGE;
          case 500 -> ProblemCode.INTERNAL;
          default -> ProblemCode.BAD_REQUEST;
        };
    var detail =
        switch (kind) {
          case INTERNAL -> "the request failed; the server's log says why";
          case BAD_REQUEST ->
              "%s: send HTTP/1.1 with one Host, one length, and headers of %d KiB at most"
                  .formatted(status.reasonPhrase(), MOST_HEADERS_KIB);
          default -> status.reasonPhrase();
        };
    var problem = ErrorResponse.of(kind, detail);
    return DirectHandler.TransportResponse.builder()
        .status(Status.create(problem.status()))
        .headers(headers)
        .header(HeaderNames.CONTENT_TYPE, ErrorResponse.MEDIA_TYPE)
        .keepAlive(false)
        .entity(Json.write(problem))
        .build();
  }
}
