package io.lumeo.service.local;

import io.lumeo.agent.Agent;
import io.lumeo.agent.AgentState;
import io.lumeo.agent.ForecastSource;
import io.lumeo.agent.InstallationId;
import io.lumeo.agent.JobRunContext;
import io.lumeo.agent.JobRunHistory;
import io.lumeo.agent.ManagedHost;
import io.lumeo.agent.PollResult;
import io.lumeo.agent.ProblemStore;
import io.lumeo.agent.RedactedSecretRegistry;
import io.lumeo.agent.monitoring.OnDemandMonitoring;
import io.lumeo.audit.AuditEntry;
import io.lumeo.audit.AuditLog;
import io.lumeo.audit.SecretRedactor;
import io.lumeo.changes.ChangeRecorder;
import io.lumeo.changes.ChangeService;
import io.lumeo.changes.PendingAuditedChange;
import io.lumeo.configuration.Configuration;
import io.lumeo.service.StateDatabaseSession;
import io.lumeo.service.environment.ProcessEnvironment;
import io.lumeo.state.StateDatabase;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.StorageSystem;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/// The state database and audit log, opened to run the agent's operations manually. If an agent is
/// running, the session appends to its state.
public final class LocalStateSession implements ChangeService.OpenRecorder, StateDatabaseSession {
  /// The resources to close, newest first.
  private final Deque<Closeable> resources = new ArrayDeque<>();

  private final ProcessEnvironment environment;
  private final Configuration configuration;
  private final boolean isAgentRunning;
  private final StateDatabase database;
  private final AuditLog audit;
  private final ChangeRecorder recorder;
  private final JobRunHistory runs;
  private final ChangeService changes;

  private LocalStateSession(
      ProcessEnvironment environment, Optional<Configuration> given, boolean dryRun)
      throws IOException {
    this.environment = environment;
    try {
      configuration = given.isPresent() ? given.get() : Configuration.defaults(scratchDirectory());
      var reserve = Agent.reserveOf(configuration);
      reserve.release();
      Files.createDirectories(configuration.state());
      var location = environment.stateLocation(configuration);
      isAgentRunning = StateDatabase.ownerPid(location).isPresent();
      database = isAgentRunning ? StateDatabase.openShared(location) : StateDatabase.open(location);
      resources.push(database::close);
      var secrets =
          new RedactedSecretRegistry(environment.secrets()); // redacted as the agent would
      secrets.register(configuration);
      audit =
          AuditLog.open(
              Agent.locationOf(configuration),
              reserve,
              database,
              environment.time(),
              environment.random(),
              SecretRedactor.of(secrets::texts));
      resources.push(audit::close);
      recorder = ChangeRecorder.open(audit, database).requestedBy(environment.actor());
      runs = JobRunHistory.open(database);
    } catch (IOException | RuntimeException e) {
      close();
      throw e;
    }
    changes =
        new ChangeService(environment.time())
            .recordedIn(recorder, StorageSystem::recordsChanges)
            .dryRun(dryRun);
  }

  /// Opens the state. Without a configuration nothing is audited: a log in a guessed location would
  /// not match the one that an agent keeps later.
  public static LocalStateSession open(
      ProcessEnvironment environment, Optional<Configuration> configuration, boolean dryRun)
      throws IOException {
    return new LocalStateSession(environment, configuration, dryRun);
  }

  /// The audit log of a configuration, opened lazily on the first write.
  public static ChangeService.RecorderSource recorder(
      ProcessEnvironment environment, Configuration configuration) {
    return new ChangeService.RecorderSource() {
      @Override
      public ChangeService.OpenRecorder open() throws IOException {
        return new LocalStateSession(environment, Optional.of(configuration), false);
      }

      @Override
      public boolean skips(StorageSystem system) {
        return system.recordsChanges();
      }

      @Override
      public Optional<String> shortage() {
        return Agent.reserveOf(configuration).shortage();
      }
    };
  }

  @Override
  public ChangeRecorder recorder() {
    return recorder;
  }

  StateDatabase database() {
    return database;
  }

  /// Assigns an installation ID unless the state has one.
  public void ensureInstallationId() throws IOException {
    if (!isAgentRunning) {
      var _ = InstallationId.open(database, configuration.state(), environment.random());
    }
  }

  @Override
  public ChangeService changes() {
    return changes;
  }

  /// The context of a run that needs no forecasts, reports no problems and is not stopped.
  @Override
  public JobRunContext runContext(ManagedHost host) {
    return runContext(host, ForecastSource.none(), () -> false);
  }

  @Override
  public JobRunContext runContext(ManagedHost host, Inventory inventory) {
    return runContext(host, forecasts(host, inventory, environment.time().instant()), () -> false);
  }

  /// The context of a run that reports no problems.
  public JobRunContext runContext(
      ManagedHost host, ForecastSource forecasts, BooleanSupplier stopping) {
    return new JobRunContext(host, state(ProblemStore.view(database)), forecasts, stopping);
  }

  /// The state as a run sees it.
  ///
  /// @param problems from [#openProblems], if any are to be reported
  public AgentState state(ProblemStore problems) {
    return new AgentState(
        database,
        audit,
        recorder,
        changes,
        runs,
        problems,
        environment.secrets(),
        environment.time(),
        () -> configuration);
  }

  /// Records the intent of a change.
  public PendingAuditedChange begin(AuditEntry change) throws IOException {
    return PendingAuditedChange.begin(audit, change);
  }

  /// Opens the problem store. A running agent caches problems and must be their only writer, so
  /// they then go to a temporary store.
  public ProblemStore openProblems() throws IOException {
    if (!isAgentRunning) {
      return ProblemStore.open(database);
    }
    var discarded = StateDatabase.open(scratchDirectory().resolve("state.db"));
    resources.push(discarded::close);
    return ProblemStore.open(discarded);
  }

  /// The forecasts for a host, from the agent's measurements if there are any.
  ///
  /// @param inventory of the host, taken at `now`
  public ForecastSource forecasts(ManagedHost host, Inventory inventory, Instant now) {
    var poll = new PollResult.Success(host, now, inventory, List.of(), Duration.ZERO);
    return database.hasComponent("samples")
        ? new OnDemandMonitoring(configuration, database, List.of(poll)).forecastSource(now)
        : ForecastSource.none();
  }

  private Path scratchDirectory() throws IOException {
    var directory = Files.createTempDirectory("lumeo-beside");
    resources.push(() -> {
      try (var files = Files.walk(directory)) {
        for (var file : files.sorted(Comparator.reverseOrder()).toList()) {
          Files.delete(file);
        }
      }
    });
    return directory;
  }

  /// Closes all resources, even if one of them fails.
  @Override
  public void close() throws IOException {
    if (!resources.isEmpty()) {
      try {
        resources.pop().close();
      } finally {
        close();
      }
    }
  }
}
