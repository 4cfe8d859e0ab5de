package io.lumeo.rest;

import io.helidon.http.DirectHandler;
import io.helidon.http.HeaderNames;
import io.helidon.http.Status;
import io.helidon.webserver.WebServer;
import io.helidon.webserver.http.DirectHandlers;
import io.lumeo.accounts.Accounts;
import io.lumeo.accounts.GroupRoles;
import io.lumeo.block.StorageException;
import io.lumeo.oidc.Provider;
import io.lumeo.pools.OpenPool;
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
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Serves resources and the console over HTTP/1.1.
///
/// A request goes from the [HttpAdapter], where the web server ends, to the [Dispatcher]. There the
/// [Authenticator] says who asks and the [Router] what is asked; and what changes something goes
/// through [ChangeRequests], the rest through [Bulkheads].
public final class RestServer implements AutoCloseable {
  /// Stands in a path for the served pool and its system, whatever the server calls them.
  public static final String OWN = "_own";

  private static final Duration STOP_GRACE = Duration.ofSeconds(5);

  /// As the web server has it.
  private static final int MOST_HEADERS_KIB = 16;

  /// The web server's name for the remote listener.
  private static final String OPEN = "open";

  private final InetSocketAddress wanted;
  private final Events events;
  private final @Nullable Tasks tasks;
  private final ConnectionLimits connections;
  private final TransferDeadline deadline;
  private final Bulkheads bulkheads = new Bulkheads();
  private final WebServer server;
  private final @Nullable Open open;
  private final Optional<CertificateWatch> certificates;
  private final List<Route> routes;

  private RestServer(Builder wishes) throws IOException {
    this.wanted = wishes.address;
    this.events = wishes.events;
    this.tasks = wishes.tasks;
    this.routes = wishes.routes();
    this.connections = new ConnectionLimits(wishes.limits, wishes.proxies);
    this.deadline = new TransferDeadline(wishes.limits.transferTimeout());
    var desk =
        new HttpAdapter(
            wishes.token,
            wishes.reception(routes, bulkheads),
            wishes.slow,
            new Proxies(wishes.proxies),
            connections,
            deadline);
    var builder =
        WebServer.builder()
            .address(wanted.getAddress())
            .port(wanted.getPort())
            .shutdownHook(false)
            .shutdownGracePeriod(STOP_GRACE)
            .connectionOptions(connections)
            .maxPayloadSize(ReceivedBody.LONGEST_BYTES)
            .directHandlers(RestServer::refuseAll)
            .routing(routing -> routing.any(desk::handle));
    this.open = wishes.open;
    if (open == null) {
      this.server = builder.build();
      this.certificates = Optional.empty();
    } else {
      var tls = open.certificates().read();
      this.server =
          builder
              .putSocket(
                  OPEN,
                  socket ->
                      socket
                          .address(open.address().getAddress())
                          .port(open.address().getPort())
                          .connectionOptions(connections)
                          .maxPayloadSize(ReceivedBody.LONGEST_BYTES)
                          .directHandlers(RestServer::refuseAll)
                          .useNio(false) // which would ask a name server about each who comes
                          .tls(tls))
              .routing(OPEN, routing -> routing.any(desk::handle))
              .build();
      this.certificates =
          Optional.of(
              new CertificateWatch(open.certificates(), next -> server.reloadTls(OPEN, next)));
    }
  }

  private static void refuseAll(DirectHandlers.Builder handlers) {
    for (var event : DirectHandler.EventType.values()) {
      handlers.addHandler(event, RestServer::refuse);
    }
  }

  /// The door for other machines.
  private record Open(InetSocketAddress address, Certificates certificates) {}

  /// Preloads the web server's classes. It is slow and depends on nothing, so it can run beside
  /// other startup work.
  public static void load() {
    WebServer.builder().routing(routing -> routing.any((_, _) -> {})).buildPrototype();
  }

  /// Begins to describe a server.
  ///
  /// @param address where it listens; port 0 takes a free one
  /// @param token that its owner shows
  /// @param instance names this run of the server
  public static Builder builder(
      InetSocketAddress address, Token token, String instance, String version) {
    return new Builder(address, token, instance, version);
  }

  /// What is served, and to whom.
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
    public Builder events(Events told) {
      events = told;
      return this;
    }

    /// Lets in others than the owner too, by their own accounts.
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

    /// Remembers what it answered, so that a client can ask twice for one change.
    ///
    /// @param state open for writing, for as long as this serves
    public Builder state(Database state, InstantSource clock) throws StateException {
      replies = IdempotencyCache.open(state, clock);
      return this;
    }

    /// Does what a client would not wait for. The server stops them when it stops.
    public Builder tasks(Tasks done) {
      tasks = done;
      return this;
    }

    /// Has everything that is done written down.
    public Builder witness(Auditor told) {
      auditor = told;
      return this;
    }

    /// Names besides `localhost` by which this server may be called, without ports.
    public Builder names(Collection<String> more) {
      more.forEach(name -> names.add(name.toLowerCase(Locale.ROOT)));
      return this;
    }

    /// Reverse proxies by which others come, and which say for whom they ask.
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

    private Dispatcher reception(List<Route> routes, Bulkheads bulkheads) {
      var router = new Router(routes);
      return new Dispatcher(
          new Authenticator(names, token, accounts),
          router,
          new ChangeRequests(router, auditor, tasks, replies, bulkheads),
          new ConsoleFiles(RestServer.class.getClassLoader()),
          bulkheads);
    }

    private List<Route> routes() {
      var all = new ArrayList<Route>();
      groups(() -> all).forEach(group -> all.addAll(group.routes()));
      return all;
    }

    private List<ResourceGroup> groups(Supplier<List<Route>> all) {
      var served = new ArrayList<ResourceGroup>();
      served.add(new ServerResources(instance, version, pool, metrics, events, slow, all));
      if (accounts != null) {
        served.add(new AccountResources(accounts, provider, instance, version, open != null, all));
      }
      if (tasks != null) {
        served.add(new TaskResources(tasks));
      }

      served.addAll(groups);
      return served;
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
    deadline.close();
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
          case 404 -> Problem.Kind.NOT_FOUND;
          case 413 -> Problem.Kind.TOO_LARGE;
          case 500 -> Problem.Kind.INTERNAL;
          default -> Problem.Kind.BAD_REQUEST;
        };
    var detail =
        switch (kind) {
          case INTERNAL -> "the request failed; the server's log says why";
          case BAD_REQUEST ->
              "%s: send HTTP/1.1 with one Host, one length, and headers of %d KiB at most"
                  .formatted(status.reasonPhrase(), MOST_HEADERS_KIB);
          default -> status.reasonPhrase();
        };
    var problem = Problem.of(kind, detail);
    return DirectHandler.TransportResponse.builder()
        .status(Status.create(problem.status()))
        .headers(headers)
        .header(HeaderNames.CONTENT_TYPE, Problem.MEDIA_TYPE)
        .keepAlive(false)
        .entity(Json.write(problem))
        .build();
  }
}
