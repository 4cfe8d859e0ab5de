package io.lumeo.audit;

import io.lumeo.state.StateDatabase;
import io.lumeo.state.StateDatabaseException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.StringJoiner;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jdbi.v3.core.Handle;

/// The audit log's search index in the state file, and a second witness of every hash. Old records
/// are pruned here and stay in the files: the oldest indexed record's hash covers all earlier ones.
///
/// Thread-safe.
public final class AuditIndex {
  private static final String COMPONENT = "audit";
  private static final List<String> SCRIPTS =
      List.of(
          """
          CREATE TABLE audit_record (
            sequence INTEGER PRIMARY KEY,
            time_millis INTEGER NOT NULL,
            actor TEXT NOT NULL,
            verb TEXT NOT NULL,
            result TEXT NOT NULL,
            hash TEXT NOT NULL,
            line TEXT NOT NULL
          );
          CREATE INDEX audit_record_time ON audit_record (time_millis);
          CREATE INDEX audit_record_verb ON audit_record (verb);
          CREATE TABLE audit_target (
            target TEXT NOT NULL,
            sequence INTEGER NOT NULL REFERENCES audit_record (sequence),
            PRIMARY KEY (target, sequence)
          ) WITHOUT ROWID;
          """);

  private static final String HAS_TARGET =
      "sequence IN (SELECT sequence FROM audit_target WHERE target = ?)";

  private final StateDatabase database;

  /// The latest known record.
  record Head(long sequence, String hash) {
    /// The predecessor of the first record.
    static final Head NONE = new Head(0, "0".repeat(64));
  }

  private AuditIndex(StateDatabase database) {
    this.database = database;
  }

  /// The index in a state file that is open for writing.
  ///
  /// @throws StateDatabaseException if a newer version wrote it
  static AuditIndex open(StateDatabase database) throws StateDatabaseException {
    database.migrate(COMPONENT, SCRIPTS);
    return new AuditIndex(database);
  }

  /// The index in a state file that may be open for reading only.
  public static AuditIndex view(StateDatabase database) {
    return new AuditIndex(database);
  }

  /// The matching records.
  public List<AuditRecord> find(AuditQuery query) {
    var conditions = new LinkedHashMap<String, Object>();
    query.from().ifPresent(from -> conditions.put("time_millis >= ?", from.toEpochMilli()));
    query.until().ifPresent(until -> conditions.put("time_millis < ?", until.toEpochMilli()));
    query.actor().ifPresent(actor -> conditions.put("actor = ?", actor));
    query.result().ifPresent(result -> conditions.put("result = ?", result.label()));
    query.target().ifPresent(target -> conditions.put(HAS_TARGET, target));
    query.before().ifPresent(before -> conditions.put("sequence < ?", before));
    var values = new ArrayList<>(conditions.values());
    var clauses = new ArrayList<>(conditions.keySet());
    if (!query.verbs().isEmpty()) {
      clauses.add(hasVerb(query.verbs(), values));
    }
    query.searchTerms().forEach(any -> clauses.add(hasAny(any, values)));
    values.add(query.limit());
    var where = clauses.isEmpty() ? "" : " WHERE " + String.join(" AND ", clauses);
    return database.read(handle ->
        handle
            .select(
                "SELECT line FROM audit_record" + where + " ORDER BY sequence DESC LIMIT ?",
                values.toArray())
            .mapTo(String.class)
            .map(AuditLineCodec::read)
            .list());
  }

  /// The condition for any of these verbs; adds its values. As a subquery it reads the index of
  /// verbs alone, and none of the lines that do not match.
  private static String hasVerb(List<String> verbs, List<Object> values) {
    var any =
        new StringJoiner(" OR ", "sequence IN (SELECT sequence FROM audit_record WHERE ", ")");
    for (var verb : verbs) {
      if (verb.endsWith(".")) { // a range, since SQLite seeks in no index for LIKE
        any.add("(verb >= ? AND verb < ?)");
        values.addAll(List.of(verb, verb.substring(0, verb.length() - 1) + (char) ('.' + 1)));
      } else {
        any.add("verb = ?");
        values.add(verb);
      }
    }
    return any.toString();
  }

  /// The number of the oldest record that is known here; 0 when there is none.
  long first() {
    return database.read(handle -> number(handle, "SELECT min(sequence) FROM audit_record"));
  }

  /// Prunes records older than `before` and all but the latest `maxRecords`; never the last one,
  /// which the chain continues from.
  void prune(Instant before, long maxRecords) {
    database.write(handle -> {
      var last = number(handle, "SELECT max(sequence) FROM audit_record");
      var young =
          number(
              handle,
              "SELECT min(sequence) FROM audit_record WHERE time_millis >= ?",
              before.toEpochMilli());
      var kept = Math.max(young == 0 ? last : young, last - maxRecords + 1);
      handle.execute("DELETE FROM audit_target WHERE sequence < ?", kept);
      return handle.execute("DELETE FROM audit_record WHERE sequence < ?", kept);
    });
  }

  /// The number that a query gives; 0 when it gives none.
  private static long number(Handle handle, String query, Object... values) {
    return handle.select(query, values).map((row, context) -> row.getLong(1)).one();
  }

  /// SQLite folds only ASCII, so a term is tried as it was typed and in lower case.
  private static String hasAny(List<String> terms, List<Object> values) {
    var patterns =
        terms.stream()
            .flatMap(term -> Stream.of(term, term.toLowerCase(Locale.ROOT)))
            .distinct()
            .map(term -> "%" + escapeLike(term) + "%")
            .toList();
    values.addAll(patterns);
    return patterns.stream()
        .map(_ -> "lower(line) LIKE lower(?) ESCAPE '!'")
        .collect(Collectors.joining(" OR ", "(", ")"));
  }

  /// Escapes a text for `LIKE`.
  private static String escapeLike(String text) {
    return text.replace("!", "!!").replace("%", "!%").replace("_", "!_");
  }

  Head head() {
    return database.read(handle ->
        handle
            .select("SELECT sequence, hash FROM audit_record ORDER BY sequence DESC LIMIT 1")
            .map((row, context) -> new Head(row.getLong("sequence"), row.getString("hash")))
            .findOne()
            .orElse(Head.NONE));
  }

  /// Sequence → hash, of at most `count` records from `first` on.
  Map<Long, String> hashes(long first, int count) {
    return database.read(handle ->
        handle
            .select(
                "SELECT sequence, hash FROM audit_record WHERE sequence >= ? AND sequence < ?",
                first,
                first + count)
            .map((row, context) -> new Head(row.getLong("sequence"), row.getString("hash")))
            .collectToMap(Head::sequence, Head::hash));
  }

  /// Adds the records of some lines, all or none.
  void add(List<String> lines) {
    database.write(handle -> {
      lines.forEach(line -> insert(handle, line));
      return lines.size();
    });
  }

  private static void insert(Handle handle, String line) {
    var added = AuditLineCodec.read(line);
    handle.execute(
        "INSERT INTO audit_record VALUES (?, ?, ?, ?, ?, ?, ?)",
        added.sequence(),
        added.time().toEpochMilli(),
        added.entry().actor(),
        added.entry().verb(),
        added.entry().result().label(),
        added.hash(),
        line);
    for (var target : added.entry().targets()) {
      handle.execute(
          "INSERT INTO audit_target VALUES (?, ?) ON CONFLICT DO NOTHING",
          target,
          added.sequence());
    }
  }
}
