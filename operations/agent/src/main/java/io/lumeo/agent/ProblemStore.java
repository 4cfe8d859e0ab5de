package io.lumeo.agent;

import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.state.StateDatabase;
import io.lumeo.state.StateDatabaseException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// Persistent store of the agent's open problems; an input of alerts. Each has the arguments `host`
/// and `since`.
///
/// Thread-safe.
public final class ProblemStore {
  private static final String COMPONENT = "problems";
  private static final List<String> SCRIPTS =
      List.of(
          """
          CREATE TABLE problem (
            host TEXT NOT NULL,
            code TEXT NOT NULL,
            object TEXT NOT NULL,
            reason TEXT NOT NULL,
            since INTEGER NOT NULL,
            PRIMARY KEY (host, code, object)
          ) WITHOUT ROWID;
          """);

  private final StateDatabase database;

  /// Cache of the state file, to avoid queries: the reason by host, code and object. Writer only.
  private final Map<Key, String> known = new ConcurrentHashMap<>();

  private record Key(String host, ProblemCode code, String object) {}

  private ProblemStore(StateDatabase database) {
    this.database = database;
  }

  /// The problems in a state file that is open for writing.
  ///
  /// @throws StateDatabaseException if a newer version wrote it
  public static ProblemStore open(StateDatabase database) throws StateDatabaseException {
    database.migrate(COMPONENT, SCRIPTS);
    var problems = new ProblemStore(database);
    for (var problem : problems.all()) {
      problems.known.put(
          new Key(problem.argument("host"), problem.code(), problem.subject()), problem.detail());
    }
    return problems;
  }

  /// The problems in a state file that may be open for reading only.
  public static ProblemStore view(StateDatabase database) {
    return new ProblemStore(database);
  }

  /// The open problems in a state file, which no agent may have used yet.
  public static List<Problem> read(StateDatabase database) {
    return database.hasComponent(COMPONENT) ? view(database).all() : List.of();
  }

  /// When a stored problem was first reported.
  public static Instant since(Problem problem) {
    return Instant.parse(problem.argument("since"));
  }

  /// The subject of problems with a policy's snapshots in the trash.
  public static String trashOf(String policy) {
    return policy + " trash";
  }

  /// Opens a problem, or updates the reason of an open one.
  public void report(String host, ProblemCode code, String object, String reason, Instant now) {
    if (reason.equals(known.get(new Key(host, code, object)))) {
      return;
    }
    database.write(handle ->
        handle.execute(
            "INSERT INTO problem VALUES (?, ?, ?, ?, ?)"
                + " ON CONFLICT (host, code, object) DO UPDATE SET reason = excluded.reason",
            host,
            code.name(),
            object,
            reason,
            now.toEpochMilli()));
    known.put(new Key(host, code, object), reason);
  }

  /// Whether a problem that this store has reported is still open.
  public boolean isOpen(String host, ProblemCode code, String object) {
    return known.containsKey(new Key(host, code, object));
  }

  /// Returns the reason of an open problem that this store has reported. Never blocks.
  Optional<String> reasonOf(String host, ProblemCode code, String object) {
    return Optional.ofNullable(known.get(new Key(host, code, object)));
  }

  /// Resolves a problem.
  public void clear(String host, ProblemCode code, String object) {
    if (!known.containsKey(new Key(host, code, object))) {
      return;
    }
    database.write(handle ->
        handle.execute(
            "DELETE FROM problem WHERE host = ? AND code = ? AND object = ?",
            host,
            code.name(),
            object));
    known.remove(new Key(host, code, object));
  }

  /// Resolves problems of some codes whose objects no longer exist.
  ///
  /// @param objects all that is there
  public void clearMissing(String host, Set<ProblemCode> codes, Set<String> objects) {
    for (var key : Set.copyOf(known.keySet())) {
      if (key.host.equals(host) && codes.contains(key.code) && !objects.contains(key.object)) {
        clear(host, key.code, key.object);
      }
    }
  }

  /// The open problems of a host, oldest first.
  public List<Problem> of(String host) {
    return all().stream().filter(problem -> problem.argument("host").equals(host)).toList();
  }

  /// All open problems, oldest first.
  public List<Problem> all() {
    return database.read(handle ->
        handle
            .select("SELECT * FROM problem ORDER BY since, host, code, object")
            .map((row, context) ->
                Problem.of(
                        ProblemCode.valueOf(row.getString("code")),
                        row.getString("object"),
                        row.getString("reason"))
                    .withArguments(
                        Map.of(
                            "host",
                            row.getString("host"),
                            "since",
                            Instant.ofEpochMilli(row.getLong("since")))))
            .list());
  }
}
