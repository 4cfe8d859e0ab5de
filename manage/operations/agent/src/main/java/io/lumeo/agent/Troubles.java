package io.lumeo.agent;

import io.lumeo.state.Database;
import io.lumeo.state.StateException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// Persistent store of the agent's open troubles; an input of alerts.
///
/// Safe for use by several threads.
public final class Troubles {
  private static final String COMPONENT = "troubles";
  private static final List<String> SCRIPTS =
      List.of(
          """
          CREATE TABLE trouble (
            host TEXT NOT NULL,
            kind TEXT NOT NULL,
            object TEXT NOT NULL,
            reason TEXT NOT NULL,
            since INTEGER NOT NULL,
            PRIMARY KEY (host, kind, object)
          ) WITHOUT ROWID;
          """);

  private final Database database;

  /// Cache of the state file, to avoid queries: the reason by host, kind and object. Writer only.
  private final Map<Key, String> known = new ConcurrentHashMap<>();

  private record Key(String host, Trouble.Kind kind, String object) {}

  private Troubles(Database database) {
    this.database = database;
  }

  /// The troubles in a state file that is open for writing.
  ///
  /// @throws StateException if a newer program wrote it
  public static Troubles open(Database database) throws StateException {
    database.migrate(COMPONENT, SCRIPTS);
    var troubles = new Troubles(database);
    for (var trouble : troubles.all()) {
      troubles.known.put(
          new Key(trouble.host(), trouble.kind(), trouble.object()), trouble.reason());
    }
    return troubles;
  }

  /// The troubles in a state file that may be open for reading only.
  public static Troubles view(Database database) {
    return new Troubles(database);
  }

  /// Opens a trouble, or updates the reason of an open one.
  public void report(String host, Trouble.Kind kind, String object, String reason, Instant now) {
    if (reason.equals(known.get(new Key(host, kind, object)))) {
      return;
    }
    database.write(handle ->
        handle.execute(
            "INSERT INTO trouble VALUES (?, ?, ?, ?, ?)"
                + " ON CONFLICT (host, kind, object) DO UPDATE SET reason = excluded.reason",
            host,
            kind.name(),
            object,
            reason,
            now.toEpochMilli()));
    known.put(new Key(host, kind, object), reason);
  }

  /// Resolves a trouble.
  public void clear(String host, Trouble.Kind kind, String object) {
    if (!known.containsKey(new Key(host, kind, object))) {
      return;
    }
    database.write(handle ->
        handle.execute(
            "DELETE FROM trouble WHERE host = ? AND kind = ? AND object = ?",
            host,
            kind.name(),
            object));
    known.remove(new Key(host, kind, object));
  }

  /// Resolves troubles of some kinds whose objects no longer exist.
  ///
  /// @param objects all that is there
  public void forgetGone(String host, Set<Trouble.Kind> kinds, Set<String> objects) {
    for (var key : Set.copyOf(known.keySet())) {
      if (key.host.equals(host) && kinds.contains(key.kind) && !objects.contains(key.object)) {
        clear(host, key.kind, key.object);
      }
    }
  }

  /// What is wrong on a host, the oldest first.
  public List<Trouble> of(String host) {
    return all().stream().filter(trouble -> trouble.host().equals(host)).toList();
  }

  /// What is wrong anywhere, the oldest first.
  public List<Trouble> all() {
    return database.read(handle ->
        handle
            .select("SELECT * FROM trouble ORDER BY since, host, kind, object")
            .map((row, context) ->
                new Trouble(
                    row.getString("host"),
                    Trouble.Kind.valueOf(row.getString("kind")),
                    row.getString("object"),
                    row.getString("reason"),
                    Instant.ofEpochMilli(row.getLong("since"))))
            .list());
  }
}
