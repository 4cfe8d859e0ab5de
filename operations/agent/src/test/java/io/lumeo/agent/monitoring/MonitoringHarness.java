package io.lumeo.agent.monitoring;

import io.lumeo.agent.AgentState;
import io.lumeo.agent.JobRunHistory;
import io.lumeo.agent.PeriodicJob;
import io.lumeo.agent.ProblemStore;
import io.lumeo.alerts.channel.NotificationDeliveryAttempt;
import io.lumeo.audit.AuditLog;
import io.lumeo.audit.AuditLogLocation;
import io.lumeo.audit.SecretRedactor;
import io.lumeo.changes.ChangeRecorder;
import io.lumeo.changes.ChangeService;
import io.lumeo.commands.CommandResult;
import io.lumeo.commands.HostCommand;
import io.lumeo.common.process.TimeSource;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.SecretReader;
import io.lumeo.forecasts.DiskCounters;
import io.lumeo.state.StateDatabase;
import io.lumeo.state.StateDatabaseLocation;
import io.lumeo.state.StateDatabaseLocation.SqliteFile;
import io.lumeo.testing.ScriptedCommandRunner;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;

/// Runs monitoring without an agent, with fake hosts, a manual clock and recorded notifications.
final class MonitoringHarness implements AutoCloseable {
  static final Instant START = Instant.parse("2026-03-02T06:00:00Z");
  static final Duration POLL = Duration.ofSeconds(15);

  /// The channel that receives all notifications in test configurations.
  static final String CHANNEL =
      """
      channels: [{name: team, kind: command, command: [/usr/bin/tell, team]}]
      """;

  Instant now = START;
  Configuration configuration;
  final List<HostFixture> hosts = new ArrayList<>();
  final List<HostFixture> unreachable = new ArrayList<>();
  final List<String> notifications = new ArrayList<>();
  final Map<String, DiskCounters> counters = new HashMap<>();
  int channelExitCode;
  JobRunHistory runs;
  ProblemStore problems;
  AuditLog audit;
  AgentMonitoring monitoring;
  StateDatabase database;
  private final Path directory;
  private final StateDatabaseLocation location;

  MonitoringHarness(Path directory, String yaml) throws IOException {
    this(directory, new SqliteFile(directory.resolve("state.db")), yaml);
  }

  MonitoringHarness(Path directory, StateDatabaseLocation location, String yaml)
      throws IOException {
    this.directory = directory;
    this.location = location;
    this.configuration = configured(yaml);
    open();
  }

  /// Returns a configuration with the two hosts of [ConfigurationFixtures], state in the test
  /// directory and the given YAML.
  Configuration configured(String yaml) {
    return ConfigurationFixtures.with("state: %s\n%s".formatted(directory, yaml));
  }

  private void open() throws IOException {
    database = StateDatabase.open(location);
    audit =
        AuditLog.open(
            new AuditLogLocation(directory.resolve("audit.jsonl"), Optional.empty(), 1 << 20),
            database,
            () -> now,
            new Random(1),
            SecretRedactor.none());
    runs = JobRunHistory.open(database);
    problems = ProblemStore.open(database);
    var recorder = ChangeRecorder.open(audit, database);
    monitoring =
        new AgentMonitoring(
            new AgentState(
                database,
                audit,
                recorder,
                new ChangeService(new Clock()).recordedIn(recorder),
                runs,
                problems,
                new SecretReader(name -> Optional.empty()),
                new Clock(),
                () -> configuration),
            new AgentMonitoring.Environment(
                (host, inventoryAt) -> Map.copyOf(counters),
                ScriptedCommandRunner.answering(this::deliver),
                ZoneOffset.UTC,
                "1.2.3"));
  }

  private CommandResult deliver(HostCommand command) {
    var input = command.input();
    if (input != null && channelExitCode == 0) {
      notifications.add(StandardCharsets.UTF_8.decode(input.duplicate()).toString());
    }
    return channelExitCode == 0
        ? ScriptedCommandRunner.success("")
        : ScriptedCommandRunner.failure(channelExitCode, "the phone is dead");
  }

  private final class Clock implements TimeSource {
    @Override
    public Instant instant() {
      return now;
    }

    @Override
    public long nanos() {
      return Duration.between(START, now).toNanos();
    }

    @Override
    public Wakeup newWakeup() {
      throw new AssertionError("monitoring must not wait");
    }
  }

  /// Simulates a process restart.
  void restart() throws IOException {
    close();
    open();
  }

  /// Polls every host, runs the due jobs and advances the clock by one poll interval.
  void poll() throws IOException, InterruptedException {
    for (var host : hosts) {
      monitoring.onPoll(host.successfulPoll(now));
    }
    for (var host : unreachable) {
      monitoring.onPoll(host.failedPoll(now, host.inventory(START)));
    }
    perform();
    now = now.plus(POLL);
  }

  void polls(int count) throws IOException, InterruptedException {
    for (var poll = 0; poll < count; poll++) {
      poll();
    }
  }

  void perform() throws IOException, InterruptedException {
    for (var job : monitoring.jobs()) {
      job.perform(now);
    }
  }

  /// Sends a test message to a channel.
  NotificationDeliveryAttempt test(String name) {
    var channel =
        configuration.channels().stream().filter(any -> any.name().equals(name)).findFirst();
    return OnDemandMonitoring.test(
        channel.orElseThrow(),
        new SecretReader(_ -> Optional.empty()),
        ScriptedCommandRunner.answering(this::deliver),
        () -> now);
  }

  PeriodicJob job(String name) {
    return monitoring.jobs().stream()
        .filter(job -> job.name().equals(name))
        .findFirst()
        .orElseThrow();
  }

  /// Returns the notifications sent since the last call.
  List<String> notifications() {
    var since = List.copyOf(notifications);
    notifications.clear();
    return since;
  }

  @Override
  public void close() throws IOException {
    monitoring.close();
    audit.close();
    database.close();
  }
}
