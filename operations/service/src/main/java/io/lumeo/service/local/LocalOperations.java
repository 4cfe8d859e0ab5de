package io.lumeo.service.local;

import io.lumeo.agent.Agent;
import io.lumeo.agent.AgentState;
import io.lumeo.agent.ForecastSource;
import io.lumeo.agent.HostSetup;
import io.lumeo.agent.Installation;
import io.lumeo.agent.KnownSecrets;
import io.lumeo.agent.PollResult;
import io.lumeo.agent.ProblemStore;
import io.lumeo.agent.RunContext;
import io.lumeo.agent.RunHistory;
import io.lumeo.agent.change.ChangeRecorder;
import io.lumeo.agent.change.ChangeService;
import io.lumeo.agent.change.PendingChange;
import io.lumeo.agent.watch.OnDemandMonitoring;
import io.lumeo.audit.AuditEntry;
import io.lumeo.audit.AuditLog;
import io.lumeo.audit.Redaction;
import io.lumeo.configuration.Configuration;
import io.lumeo.service.Workspace;
import io.lumeo.state.Database;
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
public final class LocalOperations implements ChangeService.OpenRecorder, Workspace {
  /// The resources to close, newest first.
  private final Deque<Closeable> resources = new ArrayDeque<>();

  private final ProcessEnvironment environment;
  private final Configuration configuration;
  private final boolean isBesideAgent;
  private final Database database;
  private final AuditLog audit;
  private final ChangeRecorder recorder;
  private final RunHistory runs;
  private final ChangeService changes;

  private LocalOperations(
      ProcessEnvironment environment, Optional<Configuration> given, boolean dryRun)
      throws IOException {
    this.environment = environment;
    try {
      configuration = given.isPresent() ? given.get() : Configuration.standard(scratchDirectory());
      var reserve = Agent.reserveOf(configuration);
      reserve.release();
      Files.createDirectories(configuration.state());
      var place = environment.statePlace(configuration);
      isBesideAgent = Database.writerOf(place).isPresent();
      database = isBesideAgent ? Database.openBeside(place) : Database.open(place);
      resources.push(database::close);
      var secrets = new KnownSecrets(environment.secrets()); // redacted as the agent would
      secrets.learn(configuration);
      audit =
          AuditLog.open(
              Agent.locationOf(configuration),
              reserve,
              database,
              environment.time(),
              environment.random(),
              Redaction.of(secrets::texts));
      resources.push(audit::close);
      recorder = ChangeRecorder.open(audit, database).askedBy(environment.actor());
      runs = RunHistory.open(database);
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
  ///
  /// @throws IOException if the state database or the audit log cannot be opened
  public static LocalOperations open(
      ProcessEnvironment environment, Optional<Configuration> configuration, boolean dryRun)
      throws IOException {
    return new LocalOperations(environment, configuration, dryRun);
  }

  /// The audit log of a configuration, opened lazily on the first write.
  public static ChangeService.RecorderSource recorder(
      ProcessEnvironment environment, Configuration configuration) {
    return new ChangeService.RecorderSource() {
      @Override
      public ChangeService.OpenRecorder open() throws IOException {
        return new LocalOperations(environment, Optional.of(configuration), false);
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

  /// Assigns an installation ID unless the state has one.
  ///
  /// @throws IOException if the state cannot be written
  public void identify() throws IOException {
    if (!isBesideAgent) {
      var _ = Installation.open(database, environment.random());
    }
  }

  @Override
  public ChangeService changes() {
    return changes;
  }

  /// The context of a run that needs no forecasts, reports no problems and is not stopped.
  @Override
  public RunContext on(HostSetup host) {
    return on(host, ForecastSource.none(), () -> false);
  }

  @Override
  public RunContext on(HostSetup host, Inventory inventory) {
    return on(host, forecasts(host, inventory, environment.time().instant()), () -> false);
  }

  /// The context of a run that reports no problems.
  public RunContext on(HostSetup host, ForecastSource forecasts, BooleanSupplier stopping) {
    return new RunContext(host, state(ProblemStore.view(database)), forecasts, stopping);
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
  ///
  /// @throws IOException if the audit log cannot be written
  public PendingChange begin(AuditEntry change) throws IOException {
    return PendingChange.begin(audit, change);
  }

  /// Opens the problem store. A running agent caches problems and must be their only writer, so
  /// they then go to a temporary store.
  ///
  /// @throws IOException if the store cannot be opened
  public ProblemStore openProblems() throws IOException {
    if (!isBesideAgent) {
      return ProblemStore.open(database);
    }
    var discarded = Database.open(scratchDirectory().resolve("state.db"));
    resources.push(discarded::close);
    return ProblemStore.open(discarded);
  }

  /// The forecasts for a host, from the agent's measurements if there are any.
  ///
  /// @param inventory of the host, taken at `now`
  public ForecastSource forecasts(HostSetup host, Inventory inventory, Instant now) {
    var poll = new PollResult.Seen(host, now, inventory, List.of(), Duration.ZERO);
    return database.knows("samples")
        ? new OnDemandMonitoring(configuration, database, List.of(poll)).foresight(now)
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

  /// Closes the rest also if one resource fails.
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
