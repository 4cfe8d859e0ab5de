package io.lumeo.agent;

import io.lumeo.audit.AuditChainStatus;
import io.lumeo.audit.AuditLog;
import io.lumeo.audit.AuditLogLocation;
import io.lumeo.audit.AuditQuery;
import io.lumeo.audit.AuditRecord;
import io.lumeo.audit.AuditResult;
import io.lumeo.audit.SecretRedactor;
import io.lumeo.changes.ChangeRecorder;
import io.lumeo.changes.ChangeService;
import io.lumeo.commands.CommandRunner;
import io.lumeo.configuration.ConfigParseResult;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.ConfigurationReader;
import io.lumeo.configuration.SecretReader;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.configuration.syntax.ConfigSourceFile;
import io.lumeo.state.StateDatabase;
import io.lumeo.storage.StorageSystem;
import io.lumeo.testing.ScriptedCommandRunner;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Random;

/// An agent's state in a test directory, which can be reopened to simulate a restart.
public final class AgentFixture implements AutoCloseable {
  public static final long GIB = 1L << 30;
  public static final Instant START = Instant.parse("2026-03-01T12:00:00Z");

  public final ManualTime time = new ManualTime(START);
  private final Path directory;
  private Configuration configuration = configuration("");
  private StateDatabase database;
  private AuditLog audit;
  private AgentState state;

  public AgentFixture(Path directory) throws IOException {
    this.directory = directory;
    open();
  }

  private void open() throws IOException {
    database = StateDatabase.open(directory.resolve("state.db"));
    audit =
        AuditLog.open(
            new AuditLogLocation(directory.resolve("audit.jsonl"), Optional.empty(), 64 << 20),
            database,
            time,
            new Random(1),
            SecretRedactor.none());
    var recorder = ChangeRecorder.open(audit, database);
    state =
        new AgentState(
            database,
            audit,
            recorder,
            new ChangeService(time).recordedIn(recorder),
            JobRunHistory.open(database),
            ProblemStore.open(database),
            new SecretReader(_ -> Optional.empty()),
            time,
            () -> configuration);
  }

  /// Parses a configuration with these sections, adding hosts and other defaults.
  public static Configuration configuration(String sections) {
    return configuration(Path.of("/var/lib/lumeo"), sections);
  }

  private static Configuration configuration(Path state, String sections) {
    var text =
        """
        state: %s
        hosts:
          - name: host
            kind: lvm
        """
                .formatted(state)
            + sections;
    return read(text);
  }

  /// Parses a complete configuration.
  static Configuration read(String text) {
    return switch (new ConfigurationReader()
        .read(List.of(new ConfigSourceFile("lumeo.yaml", text)))) {
      case ConfigParseResult.Valid(var valid) -> valid;
      case ConfigParseResult.Invalid(var errors) ->
          throw new AssertionError("the test's configuration is not right: " + errors);
    };
  }

  /// Applies a configuration with these sections.
  public Configuration configure(String sections) {
    configuration = configuration(directory, sections);
    return configuration;
  }

  public AgentState state() {
    return state;
  }

  public ChangeRecorder recorder() {
    return state.recorder();
  }

  public ChangeService changes() {
    return state.changes();
  }

  /// The context of runs on a host, without forecasts.
  public JobRunContext on(ManagedHost host) {
    return on(host, false);
  }

  public JobRunContext on(ManagedHost host, boolean isDry) {
    return new JobRunContext(host, state(isDry), ForecastSource.none(), () -> false);
  }

  /// Returns the agent state, optionally in dry-run mode.
  public AgentState state(boolean isDry) {
    return new AgentState(
        database,
        audit,
        recorder(),
        changes().dryRun(isDry),
        runs(),
        problems(),
        state.secrets(),
        time,
        () -> configuration);
  }

  public JobRunHistory runs() {
    return state.runs();
  }

  public ProblemStore problems() {
    return state.problems();
  }

  /// Simulates a process restart.
  public void restart() throws IOException {
    close();
    open();
  }

  /// Returns a host for the system on which every command succeeds without output.
  public static ManagedHost host(StorageSystem system) {
    return host(system, ScriptedCommandRunner.answering(_ -> ScriptedCommandRunner.success("")));
  }

  public static ManagedHost host(StorageSystem system, CommandRunner commands) {
    return new ManagedHost(
        new HostSettings(system.name(), new HostSettings.LocalLvm(Duration.ofMinutes(2))),
        system,
        commands);
  }

  /// Everything recorded so far, oldest first.
  public List<AuditRecord> records() {
    return audit.find(AuditQuery.latest(Integer.MAX_VALUE)).reversed();
  }

  /// The records with that verb, oldest first.
  public List<AuditRecord> records(String verb) {
    return records().stream().filter(one -> one.entry().verb().equals(verb)).toList();
  }

  /// The results of the records with that verb, oldest first.
  public List<AuditResult> results(String verb) {
    return records(verb).stream().map(one -> one.entry().result()).toList();
  }

  /// Returns whether the audit log passes verification.
  public boolean isIntact() throws IOException {
    return audit.verify() instanceof AuditChainStatus.Intact;
  }

  @Override
  public void close() throws IOException {
    audit.close();
    database.close();
  }
}
