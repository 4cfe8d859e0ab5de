package io.lumeo.agent.watch;

import io.lumeo.state.Database;
import io.lumeo.state.StateException;
import io.lumeo.storage.SnapshotSpace;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;

/// Persistent cache of snapshots' exclusive space, which is too slow to measure on demand. Safe for
/// use by several threads.
final class SnapshotSpaces {
  private static final String COMPONENT = "snapshot-space";
  private static final List<String> SCRIPTS =
      List.of(
          """
          CREATE TABLE snapshot_space (
            system TEXT NOT NULL,
            pool TEXT NOT NULL,
            snapshot TEXT NOT NULL,
            unique_bytes INTEGER NOT NULL,
            ending_bytes INTEGER NOT NULL,
            PRIMARY KEY (system, pool, snapshot)
          ) WITHOUT ROWID;
          CREATE TABLE snapshot_space_problem (
            system TEXT NOT NULL,
            pool TEXT NOT NULL,
            reason TEXT NOT NULL,
            PRIMARY KEY (system, pool)
          ) WITHOUT ROWID;
          """);

  private final Database database;

  private SnapshotSpaces(Database database) {
    this.database = database;
  }

  /// @throws StateException if a newer program wrote the state file
  static SnapshotSpaces open(Database database) throws StateException {
    database.migrate(COMPONENT, SCRIPTS);
    return new SnapshotSpaces(database);
  }

  /// The cache in a read-only state file, which may have none.
  static SnapshotSpaces view(Database database) {
    return new SnapshotSpaces(database);
  }

  /// Replaces the measurements of a pool.
  void keep(String system, String pool, List<SnapshotSpace> spaces) {
    database.write(handle -> {
      handle.execute(
          "DELETE FROM snapshot_space_problem WHERE system = ? AND pool = ?", system, pool);
      handle.execute("DELETE FROM snapshot_space WHERE system = ? AND pool = ?", system, pool);
      for (var space : spaces) {
        handle.execute(
            "INSERT INTO snapshot_space VALUES (?, ?, ?, ?, ?)",
            system,
            pool,
            space.snapshot(),
            space.uniqueBytes(),
            space.endingBytes());
      }
      return spaces.size();
    });
  }

  /// Notes why a pool could not be read. What was known of it stays.
  void failed(String system, String pool, String reason) {
    database.write(handle ->
        handle.execute(
            "INSERT INTO snapshot_space_problem VALUES (?, ?, ?)"
                + " ON CONFLICT (system, pool) DO UPDATE SET reason = excluded.reason",
            system,
            pool,
            reason));
  }

  /// Why pools could not be read the last time, by their uuids.
  Map<String, String> problems(String system) {
    if (!database.knows(COMPONENT)) {
      return Map.of();
    }
    return database.read(handle ->
        handle
            .select("SELECT pool, reason FROM snapshot_space_problem WHERE system = ?", system)
            .map((row, context) -> Map.entry(row.getString(1), row.getString(2)))
            .stream()
            .collect(Collectors.toUnmodifiableMap(Map.Entry::getKey, Map.Entry::getValue)));
  }

  /// All that is known of a system's snapshots, by their uuids.
  Map<String, SnapshotSpace> of(String system) {
    if (!database.knows(COMPONENT)) {
      return Map.of();
    }
    return database.read(handle ->
        handle
            .select(
                "SELECT snapshot, unique_bytes, ending_bytes FROM snapshot_space WHERE system = ?",
                system)
            .map((row, context) ->
                new SnapshotSpace(row.getString(1), row.getLong(2), row.getLong(3)))
            .stream()
            .collect(
                Collectors.toUnmodifiableMap(
                    SnapshotSpace::snapshot, Function.identity(), (a, b) -> b)));
  }
}
