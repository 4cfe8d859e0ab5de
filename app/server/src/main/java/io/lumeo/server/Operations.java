package io.lumeo.server;

import io.lumeo.accounts.AccountService;
import io.lumeo.accounts.GroupRoleMapping;
import io.lumeo.accounts.oidc.OidcClientConfig;
import io.lumeo.accounts.oidc.OidcClient;
import io.lumeo.agent.Agent;
import io.lumeo.agent.AgentState;
import io.lumeo.agent.EmbeddedAgent;
import io.lumeo.agent.ManagedHost;
import io.lumeo.agent.MonitoringListener;
import io.lumeo.agent.watch.AgentMonitoring;
import io.lumeo.block.StorageException;
import io.lumeo.cli.Version;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.ConfigurationDirectory;
import io.lumeo.configuration.SecretReader;
import io.lumeo.configuration.settings.OidcSettings;
import io.lumeo.http.UserRole;
import io.lumeo.pools.PoolHandle;
import io.lumeo.pools.PoolConnector;
import io.lumeo.rest.Events;
import io.lumeo.rest.RestServer;
import io.lumeo.rest.Tasks;
import io.lumeo.rest.operations.Resources;
import io.lumeo.service.config.PoolConfiguration;
import io.lumeo.service.local.HostResolver;
import io.lumeo.service.local.ProcessEnvironment;
import io.lumeo.service.server.ManagedSystems;
import io.lumeo.service.server.SystemRegistry;
import io.lumeo.state.StateDatabase;
import java.io.Closeable;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;

/// The management components of a server: its embedded agent, monitoring, tasks and accounts.
public final class Operations implements Closeable {
  private static final Logger LOG = System.getLogger(Operations.class.getName());

  private final Path file;
  private final EmbeddedAgent agent;
  private final AgentMonitoring watch;
  private final Tasks tasks;
  private final Events events;
  private final SecretReader secrets;
  private final AccountService accounts;
  private boolean isOpen;

  private Operations(
      Path file, EmbeddedAgent agent, Watching watching, Events events, SecretReader secrets)
      throws IOException {
    this.file = file;
    this.agent = agent;
    this.watch = watching.watch();
    this.tasks = watching.tasks();
    this.events = events;
    this.secrets = secrets;
    this.accounts = AccountService.open(agent.state().database(), agent.state().time());
  }

  /// Opens the components once the server has its pool.
  @FunctionalInterface
  public interface Opening {
    /// Opens the components; empty if the server manages nothing.
    ///
    /// @throws IOException if the configuration or the state database cannot be opened
    Optional<Operations> open(Optional<ServedPool> pool) throws IOException;

    /// A factory for a server that only serves its pool.
    static Opening none() {
      return _ -> Optional.empty();
    }
  }

  /// Opens the components. No host is contacted before [#begin].
  ///
  /// @param file the main configuration file
  /// @throws StorageException.Busy if another process uses the same state database
  /// @throws StorageException.OutOfSpace if the state's disk is full and has no reserve
  public static Operations open(
      Path file, Configuration configuration, ProcessEnvironment around, Optional<ServedPool> pool)
      throws IOException {
    try {
      return assemble(file, configuration, around, pool);
    } catch (StorageException.Busy other) {
      throw other;
    } catch (IOException | RuntimeException e) {
      var shortage = Agent.reserveOf(configuration).shortage();
      if (shortage.isEmpty() && !FullDisk.isCauseOf(e)) {
        throw e;
      }
      var place = configuration.stateLocation(new SecretReader(around.environment()));
      var full =
          new StorageException.OutOfSpace(
              "cannot open the state %s: %s".formatted(place, shortage.orElse("its disk is full")));
      full.addSuppressed(e);
      throw full;
    }
  }

  private static Operations assemble(
      Path file, Configuration configuration, ProcessEnvironment around, Optional<ServedPool> pool)
      throws IOException {
    var secrets = new SecretReader(around.environment());
    var other = StateDatabase.ownerPid(configuration.stateLocation(secrets));
    if (other.isPresent()) {
      throw new StorageException.Busy(
          "the hosts of %s are already managed by process %d; stop it first"
              .formatted(file, other.getAsLong()));
    }
    var events = new Events();
    var watching = new AtomicReference<Watching>();
    var agent =
        EmbeddedAgent.open(
            file,
            new Agent.Dependencies(
                around.time(),
                around.random(),
                new HostResolver(around, dir -> access(dir, pool)).hostFactory(),
                state -> watching(state, watching, events, pool),
                secrets),
            new Hangup());
    try {
      return new Operations(file, agent, watching.get(), events, secrets);
    } catch (IOException | RuntimeException e) {
      agent.close();
      throw e;
    }
  }

  /// Monitors the agent's polls, and serves REST too.
  private record Watching(AgentMonitoring watch, Tasks tasks) {}

  private static MonitoringListener watching(
      AgentState state, AtomicReference<Watching> known, Events events, Optional<ServedPool> pool)
      throws IOException {
    var watch = AgentMonitoring.open(state, Version.current());
    var tasks = Tasks.open(state.database(), events, state.time());
    known.set(new Watching(watch, tasks));
    return new EventPublisher(
        watch,
        state,
        events,
        tasks,
        pool.map(ServedPool::volumes),
        host ->
            pool.isPresent()
                && host.location()
                    .selectingDirectory()
                    .filter(pool.get()::isServedFrom)
                    .isPresent());
  }

  private static Optional<PoolConnector> access(Path dir, Optional<ServedPool> pool) {
    return pool.filter(served -> served.isServedFrom(dir)).map(served -> new Lent(served, dir));
  }

  /// The served pool as a system that no configuration names. Its plans are kept in its directory.
  static ManagedHost unconfigured(String name, Path directory, ServedPool pool) {
    var dir = directory.toAbsolutePath().normalize();
    return new HostResolver(ProcessEnvironment.real(), _ -> Optional.of(new Lent(pool, dir)))
        .hostFactory()
        .open(HostResolver.inDirectory(name, dir), dir.resolve(PoolConfiguration.STATE));
  }

  /// Accesses this process's pool directly, because the listeners start later and stop earlier than
  /// the agent.
  private record Lent(ServedPool pool, Path dir) implements PoolConnector {
    @Override
    public PoolHandle connect() {
      return pool.volumes().nonClosingView();
    }

    @Override
    public Duration clientGrace() {
      return Duration.ofSeconds(2);
    }

    @Override
    public List<String> options() {
      return List.of("--dir", dir.toString());
    }
  }

  /// Enables the TLS listener, if a certificate is configured.
  Operations openToOthers() {
    isOpen = true;
    return this;
  }

  /// Exposes them over HTTP to the accounts here, by role.
  ///
  /// @param pool that the server serves
  /// @return the systems of the server
  SystemRegistry attach(RestServer.Builder http, Optional<ManagedHost> pool, Path poolState)
      throws IOException {
    var state = agent.state();
    var clock = state.time();
    var managed = new ManagedSystems(agent, watch, new ConfigurationDirectory(file));
    var systems = new SystemRegistry(Optional.of(managed), pool, poolState);
    var told = state.configuration().get().server();
    http.events(events)
        .names(told.names())
        .proxies(told.proxies())
        .accounts(accounts)
        .tasks(tasks)
        .state(state.database(), clock)
        .auditor(new AuditLogWriter(state.audit(), clock))
        .metrics(out -> watch.metrics(out, Set.of("lumeo_build_info")))
        .resources(Resources.ofAgent(managed, systems, Version.current()));
    told.oidc().ifPresent(provider -> vouchedBy(provider, http));
    if (isOpen && told.tls().isPresent()) {
      var tls = told.tls().get();
      var address = ServerOptions.address(told.listen().toString());
      http.openToOthers(address, tls.certificate(), tls.key());
    }
    return systems;
  }

  private void vouchedBy(OidcSettings told, RestServer.Builder http) {
    var secret = told.secret();
    var client =
        new OidcClientConfig(
            told.issuer(),
            told.client(),
            secret.isPresent() ? () -> secrets.read(secret.get()).reveal() : null,
            told.caCertificate().orElse(null),
            told.scopes(),
            told.roles().claim());
    var roles =
        new GroupRoleMapping(
            Map.of(
                UserRole.ADMINISTRATOR,
                told.roles().administrator(),
                UserRole.OPERATOR,
                told.roles().operator(),
                UserRole.VIEWER,
                told.roles().viewer()));
    http.provider(told.name(), new OidcClient(client, agent.state().time()), roles);
  }

  /// A one-time login link for the owner, valid for ten minutes; empty if an enabled user has a
  /// password.
  Optional<String> firstLink() {
    return accounts.users().stream().allMatch(user -> user.disabled() || user.provider() != null)
        ? Optional.of("/?link=" + accounts.createLoginCode())
        : Optional.empty();
  }

  /// The warning for running on the reserve of a full disk.
  Optional<String> warning() {
    return agent
        .state()
        .audit()
        .reserve()
        .shortage()
        .map(full -> full + "; free some space there, until then only deleting and extending work");
  }

  /// Starts managing the hosts.
  void begin() {
    agent.start();
  }

  /// Waits for running operations to finish.
  void end() {
    agent.stop();
  }

  /// Flushes the last minute of samples. A full disk does not fail the shutdown.
  @Override
  public void close() {
    try {
      agent.close();
    } catch (IOException | RuntimeException e) {
      LOG.log(Level.WARNING, "cannot save the most recent samples", e);
    }
  }
}
