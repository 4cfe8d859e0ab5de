package io.lumeo.agent.monitoring;

import io.lumeo.state.StateDatabase;
import io.lumeo.state.StateDatabaseException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jdbi.v3.core.Handle;

/// Persistent store of generated reports and their pending deliveries. Both are written in one
/// transaction, so after a crash a report is either regenerated under the same name or sent.
/// Thread-safe.
final class ReportStore {
  private static final List<String> SCRIPTS =
      List.of(
          """
          CREATE TABLE report_schedule (
            report TEXT PRIMARY KEY,
            handled_up_to INTEGER NOT NULL
          ) WITHOUT ROWID;
          CREATE TABLE report_made (
            report TEXT NOT NULL,
            scheduled INTEGER NOT NULL,
            file TEXT NOT NULL,
            PRIMARY KEY (report, scheduled)
          ) WITHOUT ROWID;
          CREATE TABLE report_post (
            id INTEGER PRIMARY KEY AUTOINCREMENT,
            channel TEXT NOT NULL,
            message TEXT NOT NULL,
            subject TEXT NOT NULL,
            file TEXT NOT NULL,
            markdown TEXT NOT NULL,
            html TEXT NOT NULL,
            attempts INTEGER NOT NULL,
            made INTEGER NOT NULL,
            due INTEGER NOT NULL,
            UNIQUE (channel, message)
          );
          """);

  private final StateDatabase database;

  /// A pending delivery of a report.
  ///
  /// @param message the same for each attempt and channel
  /// @param file where it lies
  record PendingDelivery(
      long id,
      String channel,
      String message,
      String subject,
      String file,
      String markdown,
      String html,
      int attempts,
      Instant generated,
      Instant due) {}

  private ReportStore(StateDatabase database) {
    this.database = database;
  }

  /// @throws StateDatabaseException if a newer version wrote the state file
  static ReportStore open(StateDatabase database) throws StateDatabaseException {
    database.migrate("reports", SCRIPTS);
    return new ReportStore(database);
  }

  /// The time up to which the schedule is handled. A new report starts at `now`.
  Instant handledUpTo(String report, Instant now) {
    return database
        .<Optional<Long>>read(handle ->
            handle
                .select("SELECT handled_up_to FROM report_schedule WHERE report = ?", report)
                .mapTo(Long.class)
                .findOne())
        .map(Instant::ofEpochMilli)
        .orElseGet(() -> {
          handled(report, now);
          return now;
        });
  }

  void handled(String report, Instant upTo) {
    database.write(handle -> handled(handle, report, upTo));
  }

  private static int handled(Handle handle, String report, Instant upTo) {
    return handle.execute(
        "INSERT INTO report_schedule VALUES (?, ?)"
            + " ON CONFLICT (report) DO UPDATE SET handled_up_to = excluded.handled_up_to",
        report,
        upTo.toEpochMilli());
  }

  boolean isGenerated(String report, Instant scheduled) {
    return database.read(handle ->
        handle
            .select(
                "SELECT 1 FROM report_made WHERE report = ? AND scheduled = ?",
                report,
                scheduled.toEpochMilli())
            .mapTo(Integer.class)
            .findOne()
            .isPresent());
  }

  /// When the latest report before `scheduled` was scheduled for, if there was one.
  Optional<Instant> previous(String report, Instant scheduled) {
    return database.read(handle ->
        handle
            .select(
                "SELECT scheduled FROM report_made WHERE report = ? AND scheduled < ?"
                    + " ORDER BY scheduled DESC LIMIT 1",
                report,
                scheduled.toEpochMilli())
            .mapTo(Long.class)
            .findOne()
            .map(Instant::ofEpochMilli));
  }

  /// Those that are kept, the latest first.
  ///
  /// @param first how far back the first of its name goes
  List<GeneratedReport> generated(Duration first) {
    return database.read(handle ->
        handle
            .select(
                "SELECT report, scheduled, file, lag(scheduled)"
                    + " OVER (PARTITION BY report ORDER BY scheduled) AS previous"
                    + " FROM report_made ORDER BY scheduled DESC, report")
            .map((row, context) -> {
              var at = Instant.ofEpochMilli(row.getLong("scheduled"));
              var previous = row.getLong("previous");
              return new GeneratedReport(
                  row.getString("report"),
                  previous == 0 ? at.minus(first) : Instant.ofEpochMilli(previous),
                  at,
                  Path.of(row.getString("file")));
            })
            .list());
  }

  /// Records a generated report and its pending deliveries, and advances the schedule to
  /// `handledUpTo`.
  void generated(
      String report,
      Instant scheduled,
      String file,
      Instant handledUpTo,
      List<PendingDelivery> posts) {
    database.write(handle -> {
      handled(handle, report, handledUpTo);
      handle.execute(
          "INSERT INTO report_made VALUES (?, ?, ?)"
              + " ON CONFLICT (report, scheduled) DO UPDATE SET file = excluded.file",
          report,
          scheduled.toEpochMilli(),
          file);
      for (var post : posts) {
        handle.execute(
            "INSERT INTO report_post"
                + " (channel, message, subject, file, markdown, html, attempts, made, due)"
                + " VALUES (?, ?, ?, ?, ?, ?, 0, ?, ?) ON CONFLICT DO NOTHING",
            post.channel(),
            post.message(),
            post.subject(),
            post.file(),
            post.markdown(),
            post.html(),
            post.generated().toEpochMilli(),
            post.due().toEpochMilli());
      }
      return posts.size();
    });
  }

  /// Forgets all but the newest `kept` files of a report, and returns them.
  List<String> prune(String report, int kept) {
    return database.write(handle -> {
      var old =
          handle
              .select(
                  "SELECT file FROM report_made WHERE report = ? ORDER BY scheduled DESC", report)
              .mapTo(String.class)
              .stream()
              .skip(kept)
              .toList();
      old.forEach(file -> handle.execute("DELETE FROM report_made WHERE file = ?", file));
      return old;
    });
  }

  /// Returns the pending deliveries, oldest first.
  List<PendingDelivery> posts() {
    return database.read(handle ->
        handle
            .select("SELECT * FROM report_post ORDER BY id")
            .map((row, context) ->
                new PendingDelivery(
                    row.getLong("id"),
                    row.getString("channel"),
                    row.getString("message"),
                    row.getString("subject"),
                    row.getString("file"),
                    row.getString("markdown"),
                    row.getString("html"),
                    row.getInt("attempts"),
                    Instant.ofEpochMilli(row.getLong("made")),
                    Instant.ofEpochMilli(row.getLong("due"))))
            .list());
  }

  void remove(PendingDelivery post) {
    database.write(handle -> handle.execute("DELETE FROM report_post WHERE id = ?", post.id()));
  }

  void delay(PendingDelivery post, Instant until) {
    database.write(handle ->
        handle.execute(
            "UPDATE report_post SET attempts = attempts + 1, due = ? WHERE id = ?",
            until.toEpochMilli(),
            post.id()));
  }
}
