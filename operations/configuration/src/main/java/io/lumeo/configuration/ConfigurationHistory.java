package io.lumeo.configuration;

import io.lumeo.common.Sha256;
import io.lumeo.configuration.syntax.ConfigErrorText;
import io.lumeo.configuration.syntax.ConfigSourceFile;
import io.lumeo.state.StateDatabase;
import io.lumeo.state.StateDatabaseException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import org.jdbi.v3.core.Handle;

/// The version history of the configuration, with times, authors and reasons. Thread-safe.
public final class ConfigurationHistory {
  private static final String COMPONENT = "configuration";
  private static final List<String> SCRIPTS =
      List.of(
          """
          CREATE TABLE configuration_version (
            number INTEGER PRIMARY KEY,
            time TEXT NOT NULL,
            author TEXT NOT NULL,
            reason TEXT NOT NULL,
            hash TEXT NOT NULL
          );
          CREATE TABLE configuration_file (
            version INTEGER NOT NULL REFERENCES configuration_version (number),
            position INTEGER NOT NULL,
            file TEXT NOT NULL,
            text TEXT NOT NULL,
            PRIMARY KEY (version, position)
          );
          CREATE TABLE configuration_change (
            hash TEXT PRIMARY KEY,
            author TEXT NOT NULL,
            reason TEXT NOT NULL
          ) WITHOUT ROWID;
          """);

  private final StateDatabase database;
  private final InstantSource clock;

  /// One version of the configuration.
  ///
  /// @param number from 1, without gaps
  /// @param hash SHA-256 of its files' names and texts, in hexadecimal
  public record Version(int number, Instant time, String author, String reason, String hash) {}

  private ConfigurationHistory(StateDatabase database, InstantSource clock) {
    this.database = database;
    this.clock = clock;
  }

  /// The history in a state file that is open for writing.
  ///
  /// @throws StateDatabaseException if a newer version wrote it
  public static ConfigurationHistory open(StateDatabase database, InstantSource clock)
      throws StateDatabaseException {
    database.migrate(COMPONENT, SCRIPTS);
    return new ConfigurationHistory(database, clock);
  }

  /// Returns whether the database contains a configuration history.
  public static boolean existsIn(StateDatabase database) {
    return database.hasComponent(COMPONENT);
  }

  /// The history in a state file that may be open for reading only.
  public static ConfigurationHistory view(StateDatabase database) {
    return new ConfigurationHistory(database, InstantSource.system());
  }

  /// A configuration change with its author.
  private record Attribution(String author, String reason) {}

  /// Records the author of `sources` for the process that is about to apply them.
  public void announce(List<ConfigSourceFile> sources, String author, String reason) {
    database.write(handle ->
        handle.execute(
            "INSERT INTO configuration_change VALUES (?, ?, ?) ON CONFLICT (hash)"
                + " DO UPDATE SET author = excluded.author, reason = excluded.reason",
            hash(sources),
            author,
            reason));
  }

  /// Records `sources` as the current version, unless they already are.
  ///
  /// @param author unless another author was [announced][#announce] for them
  public Version record(List<ConfigSourceFile> sources, String author, String reason) {
    var hash = hash(sources);
    return database.write(handle -> {
      var change = announced(handle, hash).orElse(new Attribution(author, reason));
      handle.execute("DELETE FROM configuration_change");
      var last = versions(handle).stream().findFirst();
      if (last.isPresent() && last.get().hash().equals(hash)) {
        return last.get();
      }
      int number = last.map(Version::number).orElse(0) + 1;
      return insert(handle, number, hash, sources, change.author(), change.reason());
    });
  }

  /// Returns the files of the newest version, if there is one.
  public Optional<List<ConfigSourceFile>> latestSources() {
    return versions().stream().findFirst().flatMap(version -> sources(version.number()));
  }

  private static Optional<Attribution> announced(Handle handle, String hash) {
    return handle
        .select("SELECT author, reason FROM configuration_change WHERE hash = ?", hash)
        .map((row, context) -> new Attribution(row.getString("author"), row.getString("reason")))
        .findOne();
  }

  private Version insert(
      Handle handle,
      int number,
      String hash,
      List<ConfigSourceFile> sources,
      String author,
      String reason) {
    var version =
        new Version(
            number,
            clock.instant(),
            ConfigErrorText.sanitize(author),
            ConfigErrorText.sanitize(reason),
            hash);
    handle.execute(
        "INSERT INTO configuration_version VALUES (?, ?, ?, ?, ?)",
        number,
        version.time().toString(),
        version.author(),
        version.reason(),
        hash);
    for (int i = 0; i < sources.size(); i++) {
      handle.execute(
          "INSERT INTO configuration_file VALUES (?, ?, ?, ?)",
          number,
          i,
          sources.get(i).file(),
          sources.get(i).text());
    }
    return version;
  }

  /// All versions, the latest first.
  public List<Version> versions() {
    return database.read(ConfigurationHistory::versions);
  }

  private static List<Version> versions(Handle handle) {
    return handle
        .select("SELECT * FROM configuration_version ORDER BY number DESC")
        .map((row, context) ->
            new Version(
                row.getInt("number"),
                Instant.parse(row.getString("time")),
                row.getString("author"),
                row.getString("reason"),
                row.getString("hash")))
        .list();
  }

  /// The files of a version, unmasked; empty if there is no such version.
  public Optional<List<ConfigSourceFile>> sources(int number) {
    List<ConfigSourceFile> found =
        database.read(handle ->
            handle
                .select(
                    "SELECT file, text FROM configuration_file WHERE version = ? ORDER BY position",
                    number)
                .map((row, context) ->
                    new ConfigSourceFile(row.getString("file"), row.getString("text")))
                .list());
    return found.isEmpty() ? Optional.empty() : Optional.of(List.copyOf(found));
  }

  private static String hash(List<ConfigSourceFile> sources) {
    var all = new StringBuilder();
    // A zero ends each part, so that no two lists of files give the same bytes.
    sources.forEach(source -> all.append(source.file() + "\0" + source.text() + "\0"));
    return Sha256.hex(all.toString());
  }
}
