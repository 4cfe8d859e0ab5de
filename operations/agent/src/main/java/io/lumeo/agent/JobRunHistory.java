package io.lumeo.agent;

import io.lumeo.policies.SchedulingDecision;
import io.lumeo.state.StateDatabase;
import io.lumeo.state.StateDatabaseException;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import org.jdbi.v3.core.Handle;

/// Persistent history of runs, so that a restart neither repeats nor loses one.
///
/// What is written is durable when the method returns. Thread-safe.
public final class JobRunHistory {
  private static final String COMPONENT = "runs";
  private static final List<String> SCRIPTS =
      List.of(
          """
          CREATE TABLE run_task (
            task TEXT NOT NULL,
            host TEXT NOT NULL,
            first_seen INTEGER NOT NULL,
            handled_up_to INTEGER NOT NULL,
            skipped INTEGER NOT NULL,
            PRIMARY KEY (task, host)
          ) WITHOUT ROWID;
          CREATE TABLE run (
            task TEXT NOT NULL,
            host TEXT NOT NULL,
            scheduled INTEGER NOT NULL,
            begun INTEGER NOT NULL,
            ended INTEGER,
            result TEXT,
            detail TEXT,
            PRIMARY KEY (task, host, scheduled)
          ) WITHOUT ROWID;
          CREATE INDEX run_open ON run (host) WHERE ended IS NULL;
          CREATE TABLE run_selection (
            task TEXT NOT NULL,
            host TEXT NOT NULL,
            volumes INTEGER NOT NULL,
            PRIMARY KEY (task, host)
          ) WITHOUT ROWID;
          CREATE TABLE run_count (
            task TEXT NOT NULL,
            host TEXT NOT NULL,
            result TEXT NOT NULL,
            runs INTEGER NOT NULL,
            PRIMARY KEY (task, host, result)
          ) WITHOUT ROWID;
          """);

  private final StateDatabase database;

  private JobRunHistory(StateDatabase database) {
    this.database = database;
  }

  /// The runs in a state file that is open for writing.
  ///
  /// @throws StateDatabaseException if a newer version wrote it
  public static JobRunHistory open(StateDatabase database) throws StateDatabaseException {
    database.migrate(COMPONENT, SCRIPTS);
    return new JobRunHistory(database);
  }

  /// The runs in a state file that may be open for reading only.
  public static JobRunHistory view(StateDatabase database) {
    return new JobRunHistory(database);
  }

  /// The time up to which the schedule is handled. A new task starts at `now`.
  public Instant handledUpTo(RecurringHostJob task, String host, Instant now) {
    var known = time(task, host, "handled_up_to");
    if (known.isPresent()) {
      return known.get();
    }
    database.write(handle ->
        handle.execute(
            "INSERT INTO run_task VALUES (?, ?, ?, ?, 0) ON CONFLICT DO NOTHING",
            task.toString(),
            host,
            now.toEpochMilli(),
            now.toEpochMilli()));
    return now;
  }

  /// When a task was first seen, if it was.
  public Optional<Instant> firstSeen(RecurringHostJob task, String host) {
    return time(task, host, "first_seen");
  }

  /// The time up to which a task's schedule is handled; empty for a task not seen yet.
  public Optional<Instant> findHandledUpTo(RecurringHostJob task, String host) {
    return time(task, host, "handled_up_to");
  }

  private Optional<Instant> time(RecurringHostJob task, String host, String column) {
    return number("run_task", column, task, host).map(Instant::ofEpochMilli);
  }

  private Optional<Long> number(String table, String column, RecurringHostJob task, String host) {
    var query = "SELECT %s FROM %s WHERE task = ? AND host = ?".formatted(column, table);
    return database.read(
        handle -> handle.select(query, task.toString(), host).mapTo(Long.class).findOne());
  }

  /// Notes how many volumes a task is for on a host now.
  public void selected(RecurringHostJob task, String host, int volumes) {
    if (!selected(task, host).equals(OptionalInt.of(volumes))) {
      database.write(handle ->
          handle.execute(
              "INSERT INTO run_selection VALUES (?, ?, ?)"
                  + " ON CONFLICT (task, host) DO UPDATE SET volumes = excluded.volumes",
              task.toString(),
              host,
              volumes));
    }
  }

  /// How many volumes a task selected when last evaluated; empty if it never was.
  public OptionalInt selected(RecurringHostJob task, String host) {
    return number("run_selection", "volumes", task, host).stream()
        .mapToInt(Long::intValue)
        .findAny();
  }

  /// Whether a run for a scheduled instant was ever begun.
  public boolean isBegun(RecurringHostJob task, String host, Instant scheduledAt) {
    return newest("scheduled = ?", task, host, scheduledAt.toEpochMilli()).isPresent();
  }

  /// Records the start of a run, and marks the schedule as handled up to `handledUpTo`.
  ///
  /// @return false if the run was already started and must not start again
  public boolean begin(
      RecurringHostJob task, String host, Instant scheduledAt, Instant now, Instant handledUpTo) {
    return database.write(handle -> {
      var added =
          handle.execute(
              "INSERT INTO run (task, host, scheduled, begun) VALUES (?, ?, ?, ?)"
                  + " ON CONFLICT DO NOTHING",
              task.toString(),
              host,
              scheduledAt.toEpochMilli(),
              now.toEpochMilli());
      handled(handle, task, host, handledUpTo, 0);
      return added == 1;
    });
  }

  /// Marks the schedule as handled up to `handledUpTo`, and counts the skipped runs.
  public void markHandled(
      RecurringHostJob task,
      String host,
      Instant handledUpTo,
      List<SchedulingDecision.SkippedRuns> skips) {
    var skipped = skips.stream().mapToInt(SchedulingDecision.SkippedRuns::count).sum();
    database.write(handle -> handled(handle, task, host, handledUpTo, skipped));
  }

  private static int handled(
      Handle handle, RecurringHostJob task, String host, Instant handledUpTo, int skipped) {
    return handle.execute(
        "UPDATE run_task SET handled_up_to = ?, skipped = skipped + ? WHERE task = ? AND host = ?",
        handledUpTo.toEpochMilli(),
        skipped,
        task.toString(),
        host);
  }

  /// Notes how a run ended.
  public void end(JobRunRecord run, JobRunRecord.End end) {
    database.write(handle -> {
      handle.execute(
          "UPDATE run SET ended = ?, result = ?, detail = ?"
              + " WHERE task = ? AND host = ? AND scheduled = ?",
          end.at().toEpochMilli(),
          end.result().name(),
          end.detail(),
          run.task().toString(),
          run.host(),
          run.scheduledAt().toEpochMilli());
      return count(handle, run.task(), run.host(), end.result());
    });
  }

  /// Notes a run that follows no schedule, with its end.
  public void add(RecurringHostJob task, String host, Instant begunAt, JobRunRecord.End end) {
    database.write(handle -> {
      handle.execute(
          "INSERT INTO run VALUES (?, ?, ?, ?, ?, ?, ?)"
              + " ON CONFLICT (task, host, scheduled) DO UPDATE SET begun = excluded.begun,"
              + " ended = excluded.ended, result = excluded.result, detail = excluded.detail",
          task.toString(),
          host,
          begunAt.toEpochMilli(),
          begunAt.toEpochMilli(),
          end.at().toEpochMilli(),
          end.result().name(),
          end.detail());
      return count(handle, task, host, end.result());
    });
  }

  private static int count(
      Handle handle, RecurringHostJob task, String host, JobRunRecord.Result result) {
    return handle.execute(
        "INSERT INTO run_count VALUES (?, ?, ?, 1)"
            + " ON CONFLICT (task, host, result) DO UPDATE SET runs = run_count.runs + 1",
        task.toString(),
        host,
        result.name());
  }

  /// Total runs by result, including pruned ones: the counts never fall.
  public Map<JobRunRecord.Result, Long> counts(RecurringHostJob task, String host) {
    var query = "SELECT result, runs FROM run_count WHERE task = ? AND host = ?";
    var counts = new EnumMap<JobRunRecord.Result, Long>(JobRunRecord.Result.class);
    database
        .read(handle ->
            handle
                .select(query, task.toString(), host)
                .map((row, _) -> Map.entry(row.getString("result"), row.getLong("runs")))
                .list())
        .forEach(
            count -> counts.put(JobRunRecord.Result.valueOf(count.getKey()), count.getValue()));
    return counts;
  }

  /// Deletes runs that ended before `before`, except each task's last run and last successful run.
  public void prune(Instant before) {
    database.write(handle ->
        handle.execute(
            """
            DELETE FROM run WHERE ended < ? AND EXISTS (
              SELECT 1 FROM run AS later
              WHERE later.task = run.task AND later.host = run.host
                AND later.scheduled > run.scheduled
                AND (run.result <> 'DONE' OR later.result = 'DONE'))
            """,
            before.toEpochMilli()));
  }

  /// A host's runs that began and have no recorded end, oldest first.
  public List<JobRunRecord> inProgress(String host) {
    return select("host = ? AND ended IS NULL ORDER BY begun", host);
  }

  /// The latest runs of a task on a host, the newest first.
  public List<JobRunRecord> latest(RecurringHostJob task, String host, int limit) {
    return select(
        "task = ? AND host = ? ORDER BY scheduled DESC LIMIT " + limit, task.toString(), host);
  }

  /// The latest run of a task on a host.
  public Optional<JobRunRecord> last(RecurringHostJob task, String host) {
    return latest(task, host, 1).stream().findFirst();
  }

  /// The latest fully successful run.
  public Optional<JobRunRecord> lastSuccess(RecurringHostJob task, String host) {
    return newest("result = ?", task, host, JobRunRecord.Result.DONE.name());
  }

  /// The latest run that was not interrupted.
  public Optional<JobRunRecord> lastEnded(RecurringHostJob task, String host) {
    return newest("result <> ?", task, host, JobRunRecord.Result.INTERRUPTED.name());
  }

  /// How many scheduled runs were skipped.
  public long skipped(RecurringHostJob task, String host) {
    return number("run_task", "skipped", task, host).orElse(0L);
  }

  private Optional<JobRunRecord> newest(
      String condition, RecurringHostJob task, String host, Object value) {
    var clause =
        "task = ? AND host = ? AND %s ORDER BY scheduled DESC LIMIT 1".formatted(condition);
    return select(clause, task.toString(), host, value).stream().findFirst();
  }

  private List<JobRunRecord> select(String clause, Object... values) {
    return database.read(handle ->
        handle
            .select("SELECT * FROM run WHERE " + clause, values)
            .map((row, _) -> read(row))
            .list());
  }

  private static JobRunRecord read(ResultSet row) throws SQLException {
    var result = Optional.ofNullable(row.getString("result"));
    var ended = Instant.ofEpochMilli(row.getLong("ended"));
    var detail = row.getString("detail");
    return new JobRunRecord(
        RecurringHostJob.parse(row.getString("task")),
        row.getString("host"),
        Instant.ofEpochMilli(row.getLong("scheduled")),
        Instant.ofEpochMilli(row.getLong("begun")),
        result.map(word -> new JobRunRecord.End(ended, JobRunRecord.Result.valueOf(word), detail)));
  }
}
