package io.lumeo.server;

import io.lumeo.accounts.AccountService;
import io.lumeo.accounts.GroupRoleMapping;
import io.lumeo.accounts.oidc.OidcClient;
import io.lumeo.accounts.oidc.OidcClientConfig;
import io.lumeo.agent.Agent;
import io.lumeo.agent.AgentState;
import io.lumeo.agent.EmbeddedAgent;
import io.lumeo.agent.ManagedHost;
import io.lumeo.agent.MonitoringListener;
import io.lumeo.agent.monitoring.AgentMonitoring;
import io.lumeo.audit.AuditResult;
import io.lumeo.block.StorageException;
import io.lumeo.changes.AuditIntent;
import io.lumeo.common.BuildVersion;
import io.lumeo.common.supervisor.ComponentSupervisor;
import io.lumeo.common.supervisor.SupervisedComponent;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.ConfigurationDirectory;
import io.lumeo.configuration.SecretReader;
import io.lumeo.configuration.settings.OidcSettings;
import io.lumeo.configuration.settings.ServerSettings;
import io.lumeo.http.UserRole;
import io.lumeo.pools.PoolConnector;
import io.lumeo.pools.PoolHandle;
import io.lumeo.rest.RestServer;
import io.lumeo.rest.ServerEventBus;
import io.lumeo.rest.TaskManager;
import io.lumeo.rest.operations.RestEndpointRegistry;
import io.lumeo.service.config.PoolConfigFiles;
import io.lumeo.service.environment.ProcessEnvironment;
import io.lumeo.service.local.HostResolver;
import io.lumeo.service.server.AgentFacade;
import io.lumeo.service.server.StorageSystemRegistry;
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
public final class ServerAgentRuntime implements Closeable {
  private static final Logger LOG = System.getLogger(ServerAgentRuntime.class.getName());

  private final Path file;
  private final EmbeddedAgent agent;
  private final AgentMonitoring watch;
  private final TaskManager tasks;
  private final ServerEventBus events;
  private final SecretReader secrets;
  private final AccountService accounts;

  /// As at the start, because changes take effect after a restart.
  private final ServerSettings settings;

  private boolean allowsRemoteAccess;

  private ServerAgentRuntime(
      Path file,
      EmbeddedAgent agent,
      MonitorAndTasks monitoring,
      ServerEventBus events,
      SecretReader secrets)
      throws IOException {
    this.file = file;
    this.agent = agent;
    this.watch = monitoring.watch();
    this.tasks = monitoring.tasks();
    this.events = events;
    this.secrets = secrets;
    this.settings = configuration().server();
    this.accounts = AccountService.open(agent.state().database(), agent.state().time());
  }

  /// Opens the components once the server has its pool.
  @FunctionalInterface
  public interface Factory {
    /// Opens the components; empty if the server manages nothing.
    Optional<ServerAgentRuntime> open(Optional<ServedPool> pool) throws IOException;

    /// A factory for a server that only serves its pool.
    static Factory none() {
      return _ -> Optional.empty();
    }
  }

  /// Opens the components. No host is contacted before [#start].
  ///
  /// @param file the main configuration file
  /// @throws StorageException.Busy if another process uses the same state database
  /// @throws StorageException.OutOfSpace if the state's disk is full and has no reserve
  public static ServerAgentRuntime open(
      Path file,
      Configuration configuration,
      ProcessEnvironment environment,
      Optional<ServedPool> pool)
      throws IOException {
    return open(file, configuration, false, environment, pool);
  }

  /// @param isLastValid whether the files are unusable; see [Agent#resume]
  static ServerAgentRuntime open(
      Path file,
      Configuration configuration,
      boolean isLastValid,
      ProcessEnvironment environment,
      Optional<ServedPool> pool)
      throws IOException {
    SupervisedComponent.using(
        "the file systems of %s and %s%s"
            .formatted(
                configuration.state(),
                configuration.audit().file(),
                configuration.database().isPresent() ? ", and the PostgreSQL server" : ""));
    try {
      return assemble(file, configuration, isLastValid, environment, pool);
    } catch (StorageException.Busy other) {
      throw other;
    } catch (IOException | RuntimeException e) {
      var shortage = Agent.reserveOf(configuration).shortage();
      if (shortage.isEmpty()) {
        throw e;
      }
      var place = configuration.stateLocation(new SecretReader(environment.environment()));
      var full =
          new StorageException.OutOfSpace(
              "cannot open the state database %s: %s".formatted(place, shortage.get()));
      full.addSuppressed(e);
      throw full;
    }
  }

  private static ServerAgentRuntime assemble(
      Path file,
      Configuration configuration,
      boolean isLastValid,
      ProcessEnvironment environment,
      Optional<ServedPool> pool)
      throws IOException {
    var secrets = new SecretReader(environment.environment());
    var other = StateDatabase.ownerPid(configuration.stateLocation(secrets));
    if (other.isPresent()) {
      throw new StorageException.Busy(
          "the systems of %s are already managed by process %d; stop that process first"
              .formatted(file, other.getAsLong()));
    }
    var events = new ServerEventBus();
    var monitoring = new AtomicReference<MonitorAndTasks>();
    var dependencies =
        new Agent.Dependencies(
            environment.time(),
            environment.random(),
            new HostResolver(environment, dir -> access(dir, pool)).hostFactory(),
            state -> openMonitoring(state, monitoring, events, pool),
            secrets);
    var agent =
        EmbeddedAgent.open(
            () ->
                isLastValid
                    ? Agent.resume(file, configuration, dependencies)
                    : Agent.open(file, dependencies),
            new SighupHandler());
    try {
      var runtime = new ServerAgentRuntime(file, agent, monitoring.get(), events, secrets);
      pool.ifPresent(served -> served.setDamageListener(runtime::pollPools));
      return runtime;
    } catch (IOException | RuntimeException e) {
      agent.close();
      throw e;
    }
  }

  /// A poll raises the alert and starts the repair. This runs in a client's read, so it does not
  /// ask the file system which of the directories is the served one.
  private void pollPools() {
    configuration().hosts().stream()
        .filter(host -> host.location().selectingDirectory().isPresent())
        .forEach(host -> agent.requestPoll(host.name()));
  }

  /// Monitors the agent's polls, and serves REST too.
  private record MonitorAndTasks(AgentMonitoring watch, TaskManager tasks) {}

  private static MonitoringListener openMonitoring(
      AgentState state,
      AtomicReference<MonitorAndTasks> known,
      ServerEventBus events,
      Optional<ServedPool> pool)
      throws IOException {
    var watch = AgentMonitoring.open(state, BuildVersion.current());
    var tasks = TaskManager.open(state.database(), events, state.time());
    known.set(new MonitorAndTasks(watch, tasks));
    return new ServerEventPublisher(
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
    return pool.filter(served -> served.isServedFrom(dir))
        .map(served -> new InProcessPoolAccess(served, dir));
  }

  /// The served pool as a system that no configuration names. Its plans are kept in its directory.
  static ManagedHost unconfigured(String name, Path directory, ServedPool pool) {
    var dir = directory.toAbsolutePath().normalize();
    return new HostResolver(
            ProcessEnvironment.real(), _ -> Optional.of(new InProcessPoolAccess(pool, dir)))
        .hostFactory()
        .open(HostResolver.inDirectory(name, dir), dir.resolve(PoolConfigFiles.STATE));
  }

  /// Accesses this process's pool directly, because the listeners start later and stop earlier than
  /// the agent.
  private record InProcessPoolAccess(ServedPool pool, Path dir) implements PoolConnector {
    @Override
    public PoolHandle connect() {
      return pool.volumes().nonClosingView();
    }

    @Override
    public Optional<Path> directory() {
      return Optional.of(dir);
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
  ServerAgentRuntime allowRemoteAccess() {
    allowsRemoteAccess = true;
    return this;
  }

  /// Exposes them over HTTP to the accounts here, by role.
  ///
  /// @param pool that the server serves
  /// @return the systems of the server
  StorageSystemRegistry attach(RestServer.Builder http, Optional<ManagedHost> pool, Path poolState)
      throws IOException {
    var state = agent.state();
    var clock = state.time();
    var managed = new AgentFacade(agent, watch, new ConfigurationDirectory(file));
    var systems = new StorageSystemRegistry(Optional.of(managed), pool, poolState);

    http.events(events)
        .names(settings.names())
        .proxies(settings.proxies())
        .accounts(accounts)
        .tasks(tasks)
        .policyBackups(new PolicyBackupTasks(state.audit()::find)::list)
        .state(state.database(), clock)
        .auditor(new HttpAuditLogWriter(state.audit(), clock))
        .metrics(out -> watch.metrics(out, Set.of("lumeo_build_info")))
        .resources(RestEndpointRegistry.ofAgent(managed, systems, BuildVersion.current()));
    settings.oidc().ifPresent(provider -> enableOidc(provider, http));
    remoteSettings().ifPresent(_ -> http.encrypted());
    return systems;
  }

  /// The settings of the TLS listener, if there is one.
  Optional<ServerSettings> remoteSettings() {
    return Optional.of(settings).filter(_ -> allowsRemoteAccess && settings.tls().isPresent());
  }

  Configuration configuration() {
    return agent.state().configuration().get();
  }

  private void enableOidc(OidcSettings settings, RestServer.Builder http) {
    var secret = settings.secret();
    var client =
        new OidcClientConfig(
            settings.issuer(),
            settings.client(),
            secret.isPresent() ? () -> secrets.read(secret.get()).reveal() : null,
            settings.caCertificate().orElse(null),
            settings.scopes(),
            settings.roles().claim());
    var roles =
        new GroupRoleMapping(
            Map.of(
                UserRole.ADMINISTRATOR,
                settings.roles().administrator(),
                UserRole.OPERATOR,
                settings.roles().operator(),
                UserRole.VIEWER,
                settings.roles().viewer()));
    http.provider(settings.name(), new OidcClient(client, agent.state().time()), roles);
  }

  /// A one-time login link for the owner, valid for ten minutes; empty if an enabled user has a
  /// password.
  Optional<String> initialLoginLink() {
    return accounts.users().stream().allMatch(user -> user.disabled() || user.provider() != null)
        ? Optional.of("/?link=" + accounts.createLoginCode())
        : Optional.empty();
  }

  /// The warning for running on the reserve of a full disk.
  Optional<String> warning() {
    SupervisedComponent.using(
        "the file systems of %s and %s"
            .formatted(configuration().audit().file(), configuration().state()));
    return agent
        .state()
        .audit()
        .reserve()
        .shortage()
        .map(full ->
            full
                + "; free some space on that disk; until then, only delete and extend operations work");
  }

  /// Starts managing the hosts, unless that has been done.
  void start(ComponentSupervisor supervisor) {
    agent.start(supervisor);
  }

  /// Checks that the started agent runs and its database works.
  void check() throws IOException, InterruptedException {
    agent.requireRunning();
    agent.state().database().probe();
  }

  /// Checks that the audit log is where the agent left it.
  void checkAuditLog() throws IOException {
    agent.state().audit().probe();
  }

  /// Requests a reload, whose result is audited.
  void reload() {
    var _ = agent.reload("agent", "the files are valid again");
  }

  /// See [EmbeddedAgent#awaitTermination].
  void awaitTermination() throws IOException, InterruptedException {
    agent.awaitTermination();
  }

  /// Waits for running operations to finish.
  void stop() {
    agent.stop();
  }

  /// Audits an event afterwards, because a disk that rejects writes must not prevent it.
  void recordEvent(AuditIntent intent, AuditResult result, String description) throws IOException {
    agent.state().recorder().recordEvent(intent, result, description);
  }

  /// Closes the agent, which flushes the last minute of samples. A full disk does not fail the
  /// shutdown.
  @Override
  public void close() {
    try {
      agent.close();
    } catch (IOException | RuntimeException e) {
      LOG.log(Level.WARNING, "cannot save the most recent metric samples", e);
    }
  }
}
