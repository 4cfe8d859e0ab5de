package io.lumeo.forecasts;

import io.lumeo.state.StateDatabase;
import io.lumeo.state.StateDatabaseException;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.statement.UnableToExecuteStatementException;

/// Time series of samples in the state file: by the minute for two days, by quarter hour for
/// thirty, by day for two years, as [SampleResolution] says.
///
/// Polls stay in memory until their minute ends; then each series gets one value. Minutes are
/// ordered by time, so a thousand series are one append and one range delete; coarser periods are
/// ordered by series, as they are read.
///
/// A period with new data is *due* until it is over and rolled up. A roll-up recomputes the whole
/// period, so it can be repeated, and catches up after downtime or a clock set back.
///
/// Thread-safe.
public final class TimeSeriesStore {
  private static final List<String> SCHEMA =
      List.of(
          """
          CREATE TABLE sample_series (
            id INTEGER PRIMARY KEY,
            system TEXT NOT NULL,
            uuid TEXT NOT NULL,
            measure TEXT NOT NULL,
            last_day INTEGER,
            UNIQUE (system, uuid, measure));
          CREATE TABLE sample_minute (
            start INTEGER NOT NULL,
            series INTEGER NOT NULL,
            value REAL NOT NULL,
            PRIMARY KEY (start, series)) WITHOUT ROWID;
          CREATE TABLE sample_quarter (
            series INTEGER NOT NULL,
            start INTEGER NOT NULL,
            minimum REAL NOT NULL,
            maximum REAL NOT NULL,
            last REAL NOT NULL,
            PRIMARY KEY (series, start)) WITHOUT ROWID;
          CREATE TABLE sample_day (
            series INTEGER NOT NULL,
            start INTEGER NOT NULL,
            minimum REAL NOT NULL,
            maximum REAL NOT NULL,
            last REAL NOT NULL,
            PRIMARY KEY (series, start)) WITHOUT ROWID;
          CREATE TABLE sample_period (
            minutes INTEGER NOT NULL,
            start INTEGER NOT NULL,
            due INTEGER NOT NULL,
            PRIMARY KEY (minutes, start)) WITHOUT ROWID;
          """);

  private static final String SELECT_MINUTES =
      """
      WITH RECURSIVE clock (start) AS (
        SELECT coalesce((SELECT min(start) FROM sample_minute WHERE start >= :from), :to)
        UNION ALL SELECT start + 1 FROM clock WHERE start + 1 < :to)
      SELECT m.start, m.value, m.value, m.value
      FROM clock CROSS JOIN sample_minute m
      WHERE m.start = clock.start AND m.series = :series AND m.start < :to
      ORDER BY m.start
      """;

  private static final String SELECT_PERIODS =
      """
      SELECT start, minimum, maximum, last FROM %s
      WHERE series = :series AND start >= :from AND start < :to ORDER BY start
      """;

  private static final String ROLL_UP_QUARTER =
      """
      INSERT INTO sample_quarter
      SELECT whole.series, :start, whole.minimum, whole.maximum, final.value
      FROM (
        SELECT series, min(value) AS minimum, max(value) AS maximum, max(start) AS newest
        FROM sample_minute WHERE start >= :start AND start < :end GROUP BY series) AS whole
      CROSS JOIN sample_minute AS final
      WHERE final.start = whole.newest AND final.series = whole.series
      ON CONFLICT (series, start) DO UPDATE
        SET minimum = excluded.minimum, maximum = excluded.maximum, last = excluded.last
      """;

  private static final String ROLL_UP_DAY =
      """
      INSERT INTO sample_day
      SELECT whole.series, :start, whole.minimum, whole.maximum, final.last
      FROM (
        SELECT series.id AS series, min(q.minimum) AS minimum, max(q.maximum) AS maximum,
          max(q.start) AS newest
        FROM sample_series AS series
        CROSS JOIN sample_quarter AS q
        WHERE q.series = series.id AND q.start >= :start AND q.start < :end
        GROUP BY series.id) AS whole
      CROSS JOIN sample_quarter AS final
      WHERE final.series = whole.series AND final.start = whole.newest
      ON CONFLICT (series, start) DO UPDATE
        SET minimum = excluded.minimum, maximum = excluded.maximum, last = excluded.last
      """;

  private static final String SELECT_ENDED_SERIES =
      """
      SELECT id FROM sample_series
      WHERE measure IN (<measures>)
        AND NOT EXISTS (SELECT 1 FROM sample_quarter WHERE series = id)
        AND id NOT IN (SELECT series FROM sample_minute WHERE start >= :quarter)
      """;

  /// How far back to search for the newest minute.
  private static final Duration RECENT = Duration.ofHours(1);

  private final StateDatabase database;
  private final MinuteSampleBuffer buffer = new MinuteSampleBuffer();
  private final Map<SeriesKey, Long> ids = new HashMap<>();

  private TimeSeriesStore(StateDatabase database) {
    this.database = database;
  }

  /// Opens the store, creating its tables if needed.
  ///
  /// @throws StateDatabaseException if the database was written by a newer version
  public static TimeSeriesStore open(StateDatabase database) throws StateDatabaseException {
    database.migrate("samples", SCHEMA);
    return new TimeSeriesStore(database);
  }

  /// Opens the store without creating or migrating tables.
  public static TimeSeriesStore openReadOnly(StateDatabase database) {
    return new TimeSeriesStore(database);
  }

  /// Adds a poll. It is written and readable once a later poll starts a new minute, or after
  /// [#flush].
  public void add(MetricsPoll poll) {
    addAll(List.of(poll));
  }

  /// Takes several polls, in the order in which they were made, and writes them all or none.
  public synchronized void addAll(List<MetricsPoll> polls) {
    var finished = new ArrayList<MinuteSampleBuffer.Minute>();
    for (var poll : polls) {
      var minute = buffer.add(poll);
      if (minute != null) {
        finished.add(minute);
      }
    }
    write(finished);
  }

  /// Writes the current minute.
  public synchronized void flush() {
    var finished = buffer.finish();
    if (finished != null) {
      write(List.of(finished));
    }
  }

  private void write(List<MinuteSampleBuffer.Minute> minutes) {
    if (minutes.isEmpty()) {
      return;
    }
    var known = new HashMap<>(ids);
    database.write(handle -> {
      assignIds(handle, minutes, known);
      try (var insert =
          handle
              .getConnection()
              .prepareStatement(
                  "INSERT INTO sample_minute VALUES (?, ?, ?)"
                      + " ON CONFLICT (start, series) DO UPDATE SET value = excluded.value")) {
        for (var minute : minutes) {
          for (var value : minute.values().entrySet()) {
            insert.setLong(1, minute.minute());
            insert.setLong(2, Objects.requireNonNull(known.get(value.getKey())));
            insert.setDouble(3, value.getValue());
            insert.addBatch();
          }
          insert.executeBatch(); // each row once: PostgreSQL is given them as one statement
          markDue(handle, SampleResolution.QUARTER_HOUR, minute.minute());
        }
        return minutes.size();
      } catch (SQLException e) {
        throw new UnableToExecuteStatementException("cannot write samples", e, null);
      }
    });
    ids.putAll(known);
  }

  /// Gives every series of these minutes its number, all in two statements for each system: a
  /// host's first minute can have ten thousand of them.
  private static void assignIds(
      Handle handle, List<MinuteSampleBuffer.Minute> minutes, Map<SeriesKey, Long> known) {
    var unknown =
        minutes.stream()
            .flatMap(minute -> minute.values().keySet().stream())
            .filter(key -> !known.containsKey(key))
            .collect(Collectors.groupingBy(SeriesKey::system, Collectors.toSet()));
    unknown.forEach((system, keys) -> {
      var insert =
          handle.prepareBatch(
              "INSERT INTO sample_series (system, uuid, measure) VALUES (?, ?, ?)"
                  + " ON CONFLICT DO NOTHING");
      keys.forEach(key -> insert.add(system, key.uuid(), key.measure().name()));
      insert.execute();
      handle
          .select("SELECT uuid, measure, id FROM sample_series WHERE system = ?", system)
          .map((row, context) ->
              Map.entry(
                  new SeriesKey(system, row.getString(1), SeriesMetric.valueOf(row.getString(2))),
                  row.getLong(3)))
          .forEach(series -> known.put(series.getKey(), series.getValue()));
    });
  }

  /// Returns the id of a series, or -1 if it does not exist.
  private static long id(Handle handle, SeriesKey key) {
    return handle
        .select(
            "SELECT id FROM sample_series WHERE system = ? AND uuid = ? AND measure = ?",
            key.system(),
            key.uuid(),
            key.measure().name())
        .mapTo(Long.class)
        .findOne()
        .orElse(-1L);
  }

  private static void markDue(Handle handle, SampleResolution resolution, long minute) {
    handle.execute(
        "INSERT INTO sample_period VALUES (?, ?, 1)"
            + " ON CONFLICT (minutes, start) DO UPDATE SET due = 1",
        resolution.minutes(),
        resolution.startOf(minute));
  }

  /// Rolls up every finished period that is due, then deletes expired data. Call it about every
  /// quarter of an hour; more often or late gives the same result.
  public synchronized void rollUp(Instant now) {
    var minute = MinuteSampleBuffer.minuteOf(now);
    var deleted =
        database.write(handle -> {
          rollUpDue(handle, SampleResolution.QUARTER_HOUR, minute, ROLL_UP_QUARTER);
          rollUpDue(handle, SampleResolution.DAY, minute, ROLL_UP_DAY);
          return deleteExpired(handle) + deleteEndedIoSeries(handle, minute);
        });
    if (deleted > 0) {
      ids.clear();
    }
  }

  private static void rollUpDue(
      Handle handle, SampleResolution resolution, long minute, String statement) {
    var due =
        handle
            .select(
                "SELECT start FROM sample_period"
                    + " WHERE minutes = ? AND due = 1 AND start <= ? ORDER BY start",
                resolution.minutes(),
                minute - resolution.minutes())
            .mapTo(Long.class)
            .list();
    for (var start : due) {
      handle
          .createUpdate(statement)
          .bind("start", start)
          .bind("end", start + resolution.minutes())
          .execute();
      if (resolution == SampleResolution.QUARTER_HOUR) {
        markDue(handle, SampleResolution.DAY, start);
      } else {
        updateLastDay(handle, start);
      }
      handle.execute(
          "UPDATE sample_period SET due = 0 WHERE minutes = ? AND start = ?",
          resolution.minutes(),
          start);
    }
  }

  private static void updateLastDay(Handle handle, long day) {
    handle
        .createUpdate(
            "UPDATE sample_series SET last_day = :day"
                + " WHERE EXISTS (SELECT 1 FROM sample_day WHERE series = id AND start = :day)"
                + " AND coalesce(last_day, :day) <= :day")
        .bind("day", day)
        .execute();
  }

  /// Deletes whole days of quarters and whole quarters of minutes, so that a period that comes due
  /// once more is never computed from half of what it held.
  ///
  /// @return how many series are gone
  private static int deleteExpired(Handle handle) {
    var oldestMinute =
        oldestKept(
            handle,
            SampleResolution.QUARTER_HOUR,
            (int) SampleResolution.MINUTE.retention().toMinutes() / 15);
    var oldestQuarter =
        SampleResolution.DAY.startOf(
            oldestKept(
                handle,
                SampleResolution.QUARTER_HOUR,
                SampleResolution.QUARTER_HOUR.keptPeriods()));
    var oldestDay = oldestKept(handle, SampleResolution.DAY, SampleResolution.DAY.keptPeriods());
    handle.execute("DELETE FROM sample_minute WHERE start < ?", oldestMinute);
    deletePeriods(handle, "sample_quarter", SampleResolution.QUARTER_HOUR, oldestQuarter);
    deletePeriods(handle, "sample_day", SampleResolution.DAY, oldestDay);
    return handle.execute("DELETE FROM sample_series WHERE last_day < ?", oldestDay);
  }

  /// Deletes the I/O series that have no quarter hours left and no new minutes. Every deleted
  /// volume leaves several, which nothing forecasts from.
  ///
  /// @return how many series are gone
  private static int deleteEndedIoSeries(Handle handle, long minute) {
    var measures = Stream.of(SeriesMetric.values()).filter(SeriesMetric::isIo).map(Enum::name);
    var ended =
        handle
            .createQuery(SELECT_ENDED_SERIES)
            .bindList("measures", measures.toList())
            .bind("quarter", SampleResolution.QUARTER_HOUR.startOf(minute))
            .mapTo(Long.class)
            .list();
    for (var id : ended) {
      handle.execute("DELETE FROM sample_day WHERE series = ?", id);
      handle.execute("DELETE FROM sample_series WHERE id = ?", id);
    }
    return ended.size();
  }

  /// The start of the oldest of the newest `count` periods in which something was measured.
  private static long oldestKept(Handle handle, SampleResolution resolution, int count) {
    return handle
        .select(
            "SELECT start FROM sample_period WHERE minutes = ? ORDER BY start DESC"
                + " LIMIT 1 OFFSET ?",
            resolution.minutes(),
            count - 1)
        .mapTo(Long.class)
        .findOne()
        .orElse(0L);
  }

  /// Deletes one range per series, because the table is ordered by series. Does nothing if no known
  /// period is older than `oldest`.
  private static void deletePeriods(
      Handle handle, String table, SampleResolution resolution, long oldest) {
    var deleted =
        handle.execute(
            "DELETE FROM sample_period WHERE minutes = ? AND start < ?",
            resolution.minutes(),
            oldest);
    if (deleted > 0) {
      var batch =
          handle.prepareBatch("DELETE FROM %s WHERE series = ? AND start < ?".formatted(table));
      handle
          .select("SELECT id FROM sample_series")
          .mapTo(Long.class)
          .forEach(id -> batch.bind(0, (long) id).bind(1, oldest).add());
      batch.execute();
    }
  }

  /// Returns the keys of a system's stored series, in no particular order.
  public List<SeriesKey> keys(String system) {
    return database.read(handle ->
        handle
            .select("SELECT system, uuid, measure FROM sample_series WHERE system = ?", system)
            .map((row, context) ->
                new SeriesKey(
                    row.getString(1), row.getString(2), SeriesMetric.valueOf(row.getString(3))))
            .list());
  }

  /// Whether anything that was measured before `at` is still kept. Cheap.
  public boolean hasSamplesBefore(Instant at) {
    return database.read(handle ->
        handle
                .select(
                    "SELECT count(*) FROM (SELECT 1 FROM sample_period WHERE start < ? LIMIT 1) AS older",
                    MinuteSampleBuffer.minuteOf(at))
                .mapTo(Long.class)
                .one()
            > 0);
  }

  /// A series from `from` (inclusive) to `to` (exclusive) at one resolution, oldest first. Periods
  /// without data are missing.
  public List<SampleAggregate> history(
      SeriesKey key, Instant from, Instant to, SampleResolution resolution) {
    return database.read(handle -> select(handle, id(handle, key), from, to, resolution));
  }

  /// The history of each series, oldest first and ending with the newest minute, at the [resolution
  /// that fits][SampleResolution#forRange] `from` or the series' start if later. Costs one read for
  /// all and up to 2,000 samples of memory each: ask for a few hundred at a time.
  public Map<SeriesKey, List<TimeSeriesSample>> histories(
      Collection<SeriesKey> keys, Instant from, Instant now) {
    return database.read(handle -> {
      var histories = new HashMap<SeriesKey, List<TimeSeriesSample>>();
      for (var key : keys) {
        histories.put(key, history(handle, id(handle, key), from, now));
      }
      return histories;
    });
  }

  /// Returns the history of one series, as [#histories] does.
  public List<TimeSeriesSample> history(SeriesKey key, Instant from, Instant now) {
    return database.read(handle -> history(handle, id(handle, key), from, now));
  }

  private static List<TimeSeriesSample> history(
      Handle handle, long series, Instant earliest, Instant now) {
    var from = later(earliest, first(handle, series, now));
    var resolution = SampleResolution.forRange(from, now);
    var samples = new ArrayList<TimeSeriesSample>();
    for (var bucket : select(handle, series, from, now, resolution)) {
      samples.add(bucket.sample());
    }
    if (resolution != SampleResolution.MINUTE) {
      var rolledUp = samples.isEmpty() ? from : samples.getLast().at();
      var since = later(rolledUp, now.minus(RECENT));
      var recent = select(handle, series, since, now, SampleResolution.MINUTE);
      if (!recent.isEmpty()) {
        samples.add(recent.getLast().sample());
      }
    }
    return samples;
  }

  /// Returns the start of a series' oldest period, or one hour ago if no period is complete.
  private static Instant first(Handle handle, long series, Instant now) {
    return handle
        .createQuery(
            "SELECT min(start) FROM ("
                + "SELECT min(start) AS start FROM sample_quarter WHERE series = :series"
                + " UNION ALL SELECT min(start) FROM sample_day WHERE series = :series) AS oldest")
        .bind("series", series)
        .map((row, context) -> {
          var start = row.getLong(1);
          return row.wasNull() ? now.minus(RECENT) : Instant.ofEpochSecond(start * 60);
        })
        .one();
  }

  private static Instant later(Instant one, Instant other) {
    return one.isAfter(other) ? one : other;
  }

  private static List<SampleAggregate> select(
      Handle handle, long series, Instant from, Instant to, SampleResolution resolution) {
    var statement =
        switch (resolution) {
          case MINUTE -> SELECT_MINUTES;
          case QUARTER_HOUR -> SELECT_PERIODS.formatted("sample_quarter");
          case DAY -> SELECT_PERIODS.formatted("sample_day");
        };
    return handle
        .createQuery(statement)
        .bind("series", series)
        .bind("from", ceilingMinute(from))
        .bind("to", ceilingMinute(to))
        .map((row, context) -> bucket(row, resolution))
        .list();
  }

  /// The first minute that does not begin before `at`.
  private static long ceilingMinute(Instant at) {
    return Math.ceilDiv(at.getEpochSecond(), 60L);
  }

  private static SampleAggregate bucket(ResultSet row, SampleResolution resolution)
      throws SQLException {
    return new SampleAggregate(
        Instant.ofEpochSecond(row.getLong(1) * 60),
        resolution.length(),
        row.getDouble(2),
        row.getDouble(3),
        row.getDouble(4));
  }
}
