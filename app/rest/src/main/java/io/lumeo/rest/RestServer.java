package io.lumeo.rest;

import io.lumeo.accounts.AccountService;
import io.lumeo.accounts.GroupRoleMapping;
import io.lumeo.accounts.oidc.OidcClient;
import io.lumeo.block.StorageException;
import io.lumeo.http.ApiResponse;
import io.lumeo.http.ApiRoute;
import io.lumeo.http.HttpLimits;
import io.lumeo.http.HttpServer;
import io.lumeo.http.RequestRouter;
import io.lumeo.http.SlowRequestLog;
import io.lumeo.http.TlsCertificateFiles;
import io.lumeo.pools.PoolHandle;
import io.lumeo.problem.Problem;
import io.lumeo.service.client.OwnerAccessToken;
import io.lumeo.state.StateDatabase;
import io.lumeo.state.StateDatabaseException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Serves the REST API and the console over HTTP.
///
/// The [HttpServer] passes each request to the [RestDispatcher], where the
/// [io.lumeo.http.RequestAuthenticator] identifies the caller and the [RequestRouter] selects the
/// route. Changes run through [ChangeRequestHandler], and other requests through
/// [AccountConcurrencyLimiter].
public final class RestServer implements AutoCloseable {

  private final ServerEventBus events;
  private final @Nullable TaskManager tasks;
  private final AccountConcurrencyLimiter bulkheads = new AccountConcurrencyLimiter();
  private final List<ApiRoute> routes;
  private final HttpServer server;
  private final InetSocketAddress address;
  private final RestDispatcher dispatcher;

  private RestServer(Builder settings, InetSocketAddress wanted) throws IOException {
    this.events = settings.events;
    this.tasks = settings.tasks;
    this.routes = settings.routes();
    var router = new RequestRouter(routes);
    this.dispatcher =
        new RestDispatcher(
            new RestAuthenticator(
                settings.names, settings.token, settings.accounts, settings.lacksState),
            router,
            new ChangeRequestHandler(router, settings.auditor, tasks, settings.replies, bulkheads),
            new ConsoleAssetHandler(RestServer.class.getClassLoader()),
            bulkheads,
            settings.slow);
    this.server = new HttpServer(HttpServer.Profile.API, settings.limits, settings.proxies);
    try {
      this.address = listen(wanted, null);
    } catch (IOException e) {
      server.close();
      throw e;
    }
  }

  /// Adds a listener and returns its address.
  ///
  /// @param certificates are read again when they change; null for plain HTTP
  /// @throws StorageException.Busy if the port is taken
  public InetSocketAddress listen(
      InetSocketAddress wanted, @Nullable TlsCertificateFiles certificates) throws IOException {
    try {
      return server.listen(wanted, certificates, dispatcher);
    } catch (SocketException e) {
      throw new StorageException.Busy(
          "REST cannot listen on %s:%d: %s; free the port or choose another address"
              .formatted(wanted.getAddress().getHostAddress(), wanted.getPort(), e.getMessage()));
    }
  }

  /// Creates a builder.
  ///
  /// @param address the listen address; port 0 selects a free port
  /// @param token the owner's token
  /// @param instance identifies the server process
  public static Builder builder(
      InetSocketAddress address, OwnerAccessToken token, String instance, String version) {
    return new Builder(address, token, instance, version);
  }

  /// A server's settings.
  public static final class Builder {

    private final InetSocketAddress address;
    private Supplier<OwnerAccessToken> token;
    private final String instance;
    private final String version;
    private final List<EndpointGroup> groups = new ArrayList<>();
    private final List<ApiResponse.BodyWriter> metrics = new ArrayList<>();
    private final Set<String> names = new HashSet<>();
    private @Nullable PoolHandle pool;
    private ServerEventBus events = new ServerEventBus();
    private RequestAuditor auditor = _ -> {};
    private final SlowRequestLog slow = new SlowRequestLog(Duration.ofMillis(250), 200);
    private @Nullable AccountService accounts;
    private @Nullable OidcLoginFlow provider;
    private @Nullable TaskManager tasks;
    private Supplier<List<TaskView>> backups = List::of;
    private @Nullable IdempotencyCache replies;
    private boolean isEncrypted;
    private boolean lacksState;
    private Supplier<List<Problem>> faults = List::of;
    private Set<InetAddress> proxies = Set.of();
    private HttpLimits limits = HttpLimits.DEFAULT;

    private Builder(
        InetSocketAddress address, OwnerAccessToken token, String instance, String version) {
      this.address = address;
      this.token = () -> token;
      this.instance = instance;
      this.version = version;
    }

    /// Sets the served pool, for `/health` and `/metrics`.
    public Builder pool(PoolHandle served) {
      pool = served;
      return this;
    }

    /// Serves these resources too.
    public Builder resources(EndpointGroup group) {
      groups.add(group);
      return this;
    }

    /// Adds metrics to `/metrics`.
    ///
    /// @param page writes the Prometheus text format; its metric names must be unique
    public Builder metrics(ApiResponse.BodyWriter page) {
      metrics.add(page);
      return this;
    }

    /// Sets the event bus for changes. The server closes it when it stops.
    public Builder events(ServerEventBus bus) {
      events = bus;
      return this;
    }

    /// Enables users and API tokens besides the owner's token.
    public Builder accounts(AccountService known) {
      accounts = known;
      return this;
    }

    /// Enables OIDC login. The provider is first contacted at a login.
    ///
    /// @param displayName its display name
    /// @param roles maps its groups to roles
    public Builder provider(String displayName, OidcClient oidc, GroupRoleMapping roles) {
      provider = new OidcLoginFlow(displayName, oidc, roles);
      return this;
    }

    /// Enables idempotency keys.
    ///
    /// @param state open for writing, for as long as this serves
    /// @throws StateDatabaseException if the table cannot be created
    public Builder state(StateDatabase state, InstantSource clock) throws StateDatabaseException {
      replies = new IdempotencyCache(state, clock);
      return this;
    }

    /// Enables background tasks. The server stops them when it stops.
    public Builder tasks(TaskManager manager) {
      tasks = manager;
      return this;
    }

    /// Lists the backups of policies among the tasks.
    public Builder policyBackups(Supplier<List<TaskView>> backups) {
      this.backups = backups;
      return this;
    }

    /// Audits all changes.
    public Builder auditor(RequestAuditor log) {
      auditor = log;
      return this;
    }

    /// Sets the allowed host names in addition to `localhost`, without ports.
    public Builder names(Collection<String> more) {
      more.forEach(name -> names.add(name.toLowerCase(Locale.ROOT)));
      return this;
    }

    /// Sets the trusted reverse proxies.
    public Builder proxies(Collection<InetAddress> known) {
      proxies = Set.copyOf(known);
      return this;
    }

    /// Says that browsers use a [TLS listener][RestServer#listen], so that cookies require TLS.
    public Builder encrypted() {
      isEncrypted = true;
      return this;
    }

    /// Replaces the owner's token with one that may change while the server runs.
    public Builder token(Supplier<OwnerAccessToken> current) {
      token = current;
      return this;
    }

    /// Tells callers without the owner's token that the state has failed, not that their
    /// credentials are wrong.
    public Builder withoutState() {
      lacksState = true;
      return this;
    }

    /// Sets the source of the faults of the server's components. It must not block.
    public Builder faults(Supplier<List<Problem>> source) {
      faults = source;
      return this;
    }

    /// Starts the server on another address than the builder's.
    ///
    /// @throws StorageException.Busy if the port is taken
    public RestServer startOn(InetSocketAddress other) throws IOException {
      return new RestServer(this, other);
    }

    /// Overrides the default limits.
    Builder limits(HttpLimits other) {
      limits = other;
      return this;
    }

    /// Starts the server.
    ///
    /// @throws StorageException.Busy if the port is taken
    public RestServer start() throws IOException {
      return startOn(address);
    }

    /// The groups that describe all routes get the list while it is filled, and read it later.
    private List<ApiRoute> routes() {
      var all = new ArrayList<ApiRoute>();
      all.addAll(
          new ServerStatusEndpoints(instance, version, pool, metrics, events, slow, faults, all)
              .routes());
      if (accounts != null) {

        all.addAll(
            new AccountEndpoints(accounts, provider, instance, version, isEncrypted, all).routes());
      }
      if (tasks != null) {
        all.addAll(new TaskEndpoints(tasks, backups).routes());
      }
      groups.forEach(group -> all.addAll(group.routes()));
      return all;
    }
  }

  /// All routes.
  public List<ApiRoute> routes() {
    return routes;
  }

  /// The local listen address.
  public InetSocketAddress address() {
    return address;
  }

  /// Stops accepting requests, waits for running ones, and shuts down.
  @Override
  public void close() {
    events.close(); // otherwise event streams would never end
    if (tasks != null) {
      tasks.close();
    }
    server.close();
    bulkheads.stopChanges();
  }
}
