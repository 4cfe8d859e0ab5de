package io.lumeo.forecasts;

import io.lumeo.state.StateDatabase;
import io.lumeo.state.StateDatabaseException;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jdbi.v3.core.Handle;

/// Persistent store of all `lumeo tune` results, used by reports and recommendations. Thread-safe.
public final class TuningResultStore {
  private static final List<String> SCHEMA =
      List.of(
          """
          CREATE TABLE tuning_result (
            id INTEGER PRIMARY KEY,
            kind TEXT NOT NULL,
            machine TEXT NOT NULL,
            at INTEGER NOT NULL);
          CREATE INDEX tuning_result_by_kind ON tuning_result (kind, machine, at);
          CREATE TABLE tuning_parameter (
            result INTEGER NOT NULL REFERENCES tuning_result ON DELETE CASCADE,
            name TEXT NOT NULL,
            value TEXT NOT NULL,
            PRIMARY KEY (result, name)) WITHOUT ROWID;
          CREATE TABLE tuning_figure (
            result INTEGER NOT NULL REFERENCES tuning_result ON DELETE CASCADE,
            name TEXT NOT NULL,
            value REAL NOT NULL,
            PRIMARY KEY (result, name)) WITHOUT ROWID;
          """);

  private final StateDatabase database;

  private TuningResultStore(StateDatabase database) {
    this.database = database;
  }

  /// Opens the store, creating its tables if needed.
  ///
  /// @throws StateDatabaseException if the database was written by a newer version
  public static TuningResultStore open(StateDatabase database) throws StateDatabaseException {
    database.migrate("tuning", SCHEMA);
    return new TuningResultStore(database);
  }

  /// Opens the store without creating or migrating tables.
  public static TuningResultStore openReadOnly(StateDatabase database) {
    return new TuningResultStore(database);
  }

  /// Stores the results of one run atomically.
  public void add(List<TuningResult> results) {
    database.write(handle -> {
      for (var result : results) {
        insert(handle, result);
      }
      return results.size();
    });
  }

  private static void insert(Handle handle, TuningResult result) {
    var id =
        handle
            .createUpdate("INSERT INTO tuning_result (kind, machine, at) VALUES (?, ?, ?)")
            .bind(0, result.kind())
            .bind(1, result.machine())
            .bind(2, result.at().toEpochMilli())
            .executeAndReturnGeneratedKeys("id")
            .mapTo(Long.class)
            .one();
    result
        .parameters()
        .forEach((name, value) ->
            handle.execute("INSERT INTO tuning_parameter VALUES (?, ?, ?)", id, name, value));
    result
        .figures()
        .forEach((name, value) ->
            handle.execute("INSERT INTO tuning_figure VALUES (?, ?, ?)", id, name, value));
  }

  /// All results of one kind on one machine, newest first.
  public List<TuningResult> find(String kind, String machine) {
    return database.read(handle ->
        handle
            .select(
                "SELECT id, at FROM tuning_result WHERE kind = ? AND machine = ? ORDER BY at DESC, id DESC",
                kind,
                machine)
            .map((row, context) ->
                new TuningResult(
                    kind,
                    values(handle, "tuning_parameter", row.getLong("id"), String.class),
                    values(handle, "tuning_figure", row.getLong("id"), Double.class),
                    machine,
                    Instant.ofEpochMilli(row.getLong("at"))))
            .list());
  }

  private static <T> SortedMap<String, T> values(
      Handle handle, String table, long id, Class<T> type) {
    var values = new TreeMap<String, T>();
    handle
        .select("SELECT name, value FROM %s WHERE result = ?".formatted(table), id)
        .map(row -> Map.entry(row.getColumn(1, String.class), row.getColumn(2, type)))
        .forEach(entry -> values.put(entry.getKey(), entry.getValue()));
    return values;
  }

  /// The newest result for each set of parameters, newest first: the baseline to compare with.
  public List<TuningResult> baseline(String kind, String machine) {
    var newest = new LinkedHashMap<SortedMap<String, String>, TuningResult>();
    for (var result : find(kind, machine)) {
      newest.putIfAbsent(result.parameters(), result);
    }
    return List.copyOf(newest.values());
  }

  /// The machines that results of one kind come from, in order of their names.
  public List<String> machines(String kind) {
    return database.read(handle ->
        handle
            .select(
                "SELECT DISTINCT machine FROM tuning_result WHERE kind = ? ORDER BY machine", kind)
            .mapTo(String.class)
            .list());
  }
}
