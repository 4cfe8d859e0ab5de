package io.lumeo.alerts;

import io.lumeo.alerts.channel.AlertJson;
import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.common.json.Json;
import io.lumeo.state.StateDatabase;
import io.lumeo.state.StateDatabaseException;
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jdbi.v3.core.Handle;

/// Stores alerts, silences and pending deliveries in the state file. An evaluation's changes and
/// its messages are one transaction: after a crash either both exist and the messages are
/// delivered, or neither does and the next evaluation finds the same again.
public final class AlertStore {
  private static final System.Logger LOG = System.getLogger(AlertStore.class.getName());

  private static final List<String> SCRIPTS =
      List.of(
          """
          CREATE TABLE alert (
            fingerprint TEXT PRIMARY KEY,
            rule TEXT NOT NULL,
            phase TEXT NOT NULL,
            body TEXT NOT NULL);
          CREATE TABLE alert_messaged (
            id INTEGER PRIMARY KEY CHECK (id = 1),
            at INTEGER NOT NULL);
          CREATE TABLE alert_silence (
            id TEXT PRIMARY KEY,
            matchers TEXT NOT NULL,
            begins INTEGER NOT NULL,
            ends INTEGER NOT NULL,
            author TEXT NOT NULL,
            reason TEXT NOT NULL);
          CREATE TABLE alert_outbox (
            number INTEGER PRIMARY KEY AUTOINCREMENT,
            receiver TEXT NOT NULL,
            message TEXT NOT NULL,
            body TEXT NOT NULL,
            attempts INTEGER NOT NULL,
            made INTEGER NOT NULL,
            due INTEGER NOT NULL,
            UNIQUE (receiver, message));
          CREATE TABLE alert_channel_failing (
            receiver TEXT PRIMARY KEY);
          """);

  private final StateDatabase database;

  private AlertStore(StateDatabase database) {
    this.database = database;
  }

  /// The store in a state file that is open for writing.
  ///
  /// @throws StateDatabaseException if a newer version wrote the state file
  public static AlertStore open(StateDatabase database) throws StateDatabaseException {
    database.migrate("alerts", SCRIPTS);
    return new AlertStore(database);
  }

  /// Opens the store in a possibly read-only state file that another process may be writing.
  public static AlertStore view(StateDatabase database) {
    return new AlertStore(database);
  }

  /// The firing, unsilenced alerts, most severe first.
  public List<AlertNotification> firing(AlertSettings settings, Instant now) {
    return AlertEvaluator.firing(state(), withSilences(settings), now);
  }

  /// The firing, pending and recently resolved alerts, firing ones first.
  public List<AlertDetails> details(AlertSettings settings, Instant now) {
    return AlertEvaluator.known(state(), withSilences(settings), now);
  }

  /// The status of everything, by the alerts that fire.
  public HealthOverview statuses(AlertSettings settings, Instant now) {
    return new HealthOverview(settings.rules(), AlertEvaluator.known(state(), settings, now));
  }

  /// The settings with the stored silences added.
  AlertSettings withSilences(AlertSettings settings) {
    return settings.plusSilences(silences());
  }

  /// A queued message.
  ///
  /// @param receiver the channel or ping target
  /// @param attempts the number of delivery attempts so far
  record OutboxEntry(
      long number,
      String receiver,
      String message,
      String body,
      int attempts,
      Instant queuedAt,
      Instant due) {

    /// Returns a copy with an updated body.
    OutboxEntry with(String newBody, Instant now) {
      return new OutboxEntry(number, receiver, message, newBody, attempts, now, due);
    }

    /// Returns this entry rescheduled after a failed attempt.
    OutboxEntry delayed(Instant until) {
      return new OutboxEntry(number, receiver, message, body, attempts + 1, queuedAt, until);
    }
  }

  /// A delivery before it is in the outbox.
  record OutgoingMessage(String receiver, String message, String body) {}

  AlertState state() {
    return database.read(handle -> new AlertState(alerts(handle), messagedAt(handle).orElse(null)));
  }

  private static List<Alert> alerts(Handle handle) {
    var alerts = new ArrayList<Alert>();
    for (var body :
        handle.select("SELECT body FROM alert ORDER BY fingerprint").mapTo(String.class).list()) {
      try {
        alerts.add(AlertJson.parseStored(body, Alert.class));
      } catch (InvalidJsonException e) {
        // Another version wrote it. If the problem lasts, the next evaluation raises it again.
        LOG.log(Level.WARNING, "dropping an unreadable stored alert: " + e.getMessage());
      }
    }
    return alerts;
  }

  private static Optional<Instant> messagedAt(Handle handle) {
    return handle
        .select("SELECT at FROM alert_messaged")
        .mapTo(Long.class)
        .findOne()
        .map(Instant::ofEpochMilli);
  }

  /// Replaces the stored state and outbox.
  void save(AlertState state, Collection<OutboxEntry> outbox) {
    database.write(handle -> {
      handle.execute("DELETE FROM alert");
      for (var alert : state.alerts()) {
        handle.execute(
            "INSERT INTO alert VALUES (?, ?, ?, ?)",
            alert.fingerprint(),
            alert.rule(),
            alert.phase().name(),
            Json.writeString(alert));
      }
      var messagedAt = state.messagedAt();
      if (messagedAt != null) {
        handle.execute(
            "INSERT INTO alert_messaged VALUES (1, ?)"
                + " ON CONFLICT (id) DO UPDATE SET at = excluded.at",
            messagedAt.toEpochMilli());
      }
      return replace(handle, outbox);
    });
  }

  /// Replaces the stored outbox.
  void save(Collection<OutboxEntry> outbox) {
    database.write(handle -> replace(handle, outbox));
  }

  private static int replace(Handle handle, Collection<OutboxEntry> outbox) {
    handle.execute("DELETE FROM alert_outbox");
    for (var entry : outbox) {
      handle.execute(
          "INSERT INTO alert_outbox VALUES (?, ?, ?, ?, ?, ?, ?)",
          entry.number(),
          entry.receiver(),
          entry.message(),
          entry.body(),
          entry.attempts(),
          entry.queuedAt().toEpochMilli(),
          entry.due().toEpochMilli());
    }
    return outbox.size();
  }

  /// The queued messages, in order.
  List<OutboxEntry> outbox() {
    return database.read(handle ->
        handle
            .select("SELECT * FROM alert_outbox ORDER BY number")
            .map((row, context) ->
                new OutboxEntry(
                    row.getLong("number"),
                    row.getString("receiver"),
                    row.getString("message"),
                    row.getString("body"),
                    row.getInt("attempts"),
                    Instant.ofEpochMilli(row.getLong("made")),
                    Instant.ofEpochMilli(row.getLong("due"))))
            .list());
  }

  /// Keeps whether the last attempt to reach a receiver failed.
  void recordFailing(String receiver, boolean isFailing) {
    database.write(handle ->
        handle.execute(
            isFailing
                ? "INSERT INTO alert_channel_failing VALUES (?) ON CONFLICT DO NOTHING"
                : "DELETE FROM alert_channel_failing WHERE receiver = ?",
            receiver));
  }

  /// Returns the receivers whose last delivery failed.
  List<String> failing() {
    return database.read(handle ->
        handle.select("SELECT receiver FROM alert_channel_failing").mapTo(String.class).list());
  }

  /// Adds a silence, in place of one with the same ID. An agent sees it at its next evaluation.
  public void add(Silence silence) {
    database.write(handle ->
        handle.execute(
            "INSERT INTO alert_silence VALUES (?, ?, ?, ?, ?, ?)"
                + " ON CONFLICT (id) DO UPDATE SET matchers = excluded.matchers,"
                + " begins = excluded.begins, ends = excluded.ends, author = excluded.author,"
                + " reason = excluded.reason",
            silence.id(),
            matchers(silence),
            silence.from().toEpochMilli(),
            silence.until().toEpochMilli(),
            silence.author(),
            silence.reason()));
  }

  private static String matchers(Silence silence) {
    return Json.writeString(silence.matchers().stream().map(LabelMatcher::toString).toList());
  }

  /// Removes a silence and returns whether it existed.
  public boolean removeSilence(String id) {
    return database.write(handle -> handle.execute("DELETE FROM alert_silence WHERE id = ?", id))
        > 0;
  }

  /// Deletes the silences that ended before `end`.
  public void deleteSilencesBefore(Instant end) {
    database.write(
        handle -> handle.execute("DELETE FROM alert_silence WHERE ends < ?", end.toEpochMilli()));
  }

  /// The stored silences, expired ones included.
  public List<Silence> silences() {
    return database.read(handle ->
        handle
            .select("SELECT * FROM alert_silence ORDER BY begins, id")
            .map((row, context) ->
                new Silence(
                    row.getString("id"),
                    matchers(row.getString("matchers")),
                    Instant.ofEpochMilli(row.getLong("begins")),
                    Instant.ofEpochMilli(row.getLong("ends")),
                    row.getString("author"),
                    row.getString("reason")))
            .list());
  }

  private static List<LabelMatcher> matchers(String json) {
    try {
      var texts = (List<?>) Json.read("the row", json.getBytes(StandardCharsets.UTF_8));
      return Objects.requireNonNull(texts).stream()
          .map(text -> LabelMatcher.parse((String) text))
          .toList();
    } catch (InvalidJsonException e) {
      throw new IllegalStateException(
          "the state file contains an alert silence that cannot be parsed", e);
    }
  }
}
