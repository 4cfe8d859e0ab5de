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

/// Runs the agent's operations by hand, with the agent's code and audit record. Beside a running
/// agent it adds to that agent's state.
public final class LocalOperations implements ChangeService.OpenRecorder, Workspace {
  /// What is to be closed, the latest first.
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

  /// Opens the state. Without a configuration nothing is recorded, as for any other change: a
  /// record in a guessed place would not match the one that an agent keeps later.
  public static LocalOperations open(
      ProcessEnvironment environment, Optional<Configuration> configuration, boolean dryRun)
      throws IOException {
    return new LocalOperations(environment, configuration, dryRun);
  }

  /// The audit record of a configuration, opened only when there is a line to write.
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

  /// Gives the state an installation's id, unless it has one.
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

  public PendingChange begin(AuditEntry change) throws IOException {
    return PendingChange.begin(audit, change);
  }

  /// ProblemStore are the agent's to record, as it also caches them; beside it they are discarded.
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
