package io.lumeo.agent.monitoring;

import io.lumeo.agent.JobRunHistory;
import io.lumeo.agent.JobRunRecord;
import io.lumeo.agent.RecurringHostJob;
import io.lumeo.alerts.channel.DeadMansSwitchPing;
import io.lumeo.configuration.Configuration;
import io.lumeo.state.StateDatabase;
import io.lumeo.state.StateDatabaseException;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/// Sends dead man's switch pings at the start and end of policy runs. Sent pings are in the state
/// file, so a restart neither repeats nor misses one. Not thread-safe.
final class DeadMansSwitchSender {
  private static final List<String> SCRIPTS =
      List.of(
          """
          CREATE TABLE policy_ping (
            policy TEXT NOT NULL,
            host TEXT NOT NULL,
            scheduled INTEGER NOT NULL,
            ended INTEGER NOT NULL,
            PRIMARY KEY (policy, host)
          ) WITHOUT ROWID;
          """);

  private static final System.Logger LOG = System.getLogger(DeadMansSwitchSender.class.getName());

  private final StateDatabase database;
  private final JobRunHistory runs;
  private final Consumer<DeadMansSwitchPing> pinger;

  /// Sent pings that the state file failed to store.
  private final Map<List<String>, LastPing> unwritten = new HashMap<>();

  /// How far a policy's runs on a host were signalled.
  ///
  /// @param scheduled of the run that was signalled last
  /// @param ended whether its end was
  private record LastPing(Instant scheduled, boolean ended) {}

  private DeadMansSwitchSender(
      StateDatabase database, JobRunHistory runs, Consumer<DeadMansSwitchPing> pinger) {
    this.database = database;
    this.runs = runs;
    this.pinger = pinger;
  }

  /// @param pinger sends a ping, at least once
  /// @throws StateDatabaseException if a newer version wrote the state file
  static DeadMansSwitchSender open(
      StateDatabase database, JobRunHistory runs, Consumer<DeadMansSwitchPing> pinger)
      throws StateDatabaseException {
    database.migrate("policy-pings", SCRIPTS);
    return new DeadMansSwitchSender(database, runs, pinger);
  }

  /// Sends the pings due since the last call.
  void signal(Configuration configuration, Instant now) {
    for (var policy : configuration.policies()) {
      if (policy.ping().isPresent()) {
        var latest =
            configuration.hosts().stream()
                .flatMap(
                    host -> runs.last(RecurringHostJob.snapshot(policy.id()), host.name()).stream())
                .toList();
        for (var run : latest) {
          signal(policy.id(), run, latest, now);
        }
      }
    }
  }

  private void signal(String policy, JobRunRecord run, List<JobRunRecord> latest, Instant now) {
    var last = last(policy, run.host());
    var isNew = last.filter(any -> any.scheduled().equals(run.scheduledAt())).isEmpty();
    var isEndNew = run.end().isPresent() && (isNew || !last.get().ended());
    if (isNew) {
      pinger.accept(new DeadMansSwitchPing(policy, DeadMansSwitchPing.Kind.START, now, run.host()));
    }
    if (isEndNew) {
      var reported = run.succeeded() ? failedElsewhere(run, latest).orElse(run) : run;
      var kind =
          reported.succeeded() ? DeadMansSwitchPing.Kind.SUCCESS : DeadMansSwitchPing.Kind.FAIL;
      var detail = reported.end().orElseThrow().detail();
      pinger.accept(
          new DeadMansSwitchPing(policy, kind, now, "%s: %s".formatted(reported.host(), detail)));
    }
    if (isNew || isEndNew) {
      save(policy, run.host(), new LastPing(run.scheduledAt(), run.end().isPresent()));
    }
  }

  /// All hosts share one address, so one host's success must not clear another's failure for the
  /// same instant.
  private static Optional<JobRunRecord> failedElsewhere(
      JobRunRecord run, List<JobRunRecord> latest) {
    return latest.stream()
        .filter(other -> other.scheduledAt().equals(run.scheduledAt()))
        .filter(other -> other.end().isPresent() && !other.succeeded())
        .findFirst();
  }

  private Optional<LastPing> last(String policy, String host) {
    var known = unwritten.get(List.of(policy, host));
    if (known != null) {
      return Optional.of(known);
    }
    return database.read(handle ->
        handle
            .select(
                "SELECT scheduled, ended FROM policy_ping WHERE policy = ? AND host = ?",
                policy,
                host)
            .map((row, context) ->
                new LastPing(
                    Instant.ofEpochMilli(row.getLong("scheduled")), row.getInt("ended") == 1))
            .findOne());
  }

  /// Nothing is signalled twice by one process, whether the state file takes writes or not.
  private void save(String policy, String host, LastPing signalled) {
    var key = List.of(policy, host);
    unwritten.put(key, signalled);
    try {
      database.write(handle ->
          handle.execute(
              "INSERT INTO policy_ping VALUES (?, ?, ?, ?) ON CONFLICT (policy, host)"
                  + " DO UPDATE SET scheduled = excluded.scheduled, ended = excluded.ended",
              policy,
              host,
              signalled.scheduled().toEpochMilli(),
              signalled.ended() ? 1 : 0));
      unwritten.remove(key);
    } catch (RuntimeException full) {
      LOG.log(System.Logger.Level.WARNING, "cannot save policy pings to the state file", full);
    }
  }
}
