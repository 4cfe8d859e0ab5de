package io.lumeo.audit;

import io.lumeo.common.json.Records;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/// The content of an audit record: who did what, and the result.
///
/// @param actor who wanted it: `uid:0`, `token:ci`, `policy:databases`, `agent`
/// @param source where that came from: an address, `local`, `schedule`
/// @param verb what: `snapshot.create`, `grow.volume`
/// @param system the name of the storage system that it was about, or empty
/// @param targets the uuids of what it was about
/// @param decision the hash of the decision or plan, or empty
/// @param executed the commands that were run, in order
/// @param duration how long all of it took
/// @param before what was measured before: sizes in bytes, sequence numbers
/// @param after the same afterwards
/// @param backup where the group's metadata was kept first, or empty
/// @param reason why, in a sentence, or empty
public record AuditEntry(
    String actor,
    String source,
    String verb,
    String system,
    List<String> targets,
    String decision,
    List<Executed> executed,
    Duration duration,
    SortedMap<String, String> before,
    SortedMap<String, String> after,
    Optional<String> backup,
    AuditResult result,
    String reason) {

  /// The prefix of an intent's verb: `begin.snapshot.create` for `snapshot.create`.
  public static final String BEGIN = "begin.";

  /// An entry with only the required fields.
  public static AuditEntry of(
      String actor, String source, String verb, AuditResult result, String reason) {
    return new AuditEntry(
        actor,
        source,
        verb,
        "",
        List.of(),
        "",
        List.of(),
        Duration.ZERO,
        new TreeMap<>(),
        new TreeMap<>(),
        Optional.empty(),
        result,
        reason);
  }

  /// The same, on the storage system with this name.
  public AuditEntry onSystem(String name) {
    return Records.with(this, "system", name);
  }

  /// The system and the reason, for display: `db1: hourly run`.
  public String message() {
    return system.isEmpty() ? reason : system + ": " + reason;
  }

  /// The same, about `uuids`, by a decision with this hash.
  public AuditEntry about(List<String> uuids, String decisionHash) {
    return Records.with(this, Map.of("targets", List.copyOf(uuids), "decision", decisionHash));
  }

  /// The same, with what was run for it.
  public AuditEntry ran(List<Executed> commands, Duration took, Optional<String> backupFile) {
    return Records.with(
        this, Map.of("executed", List.copyOf(commands), "duration", took, "backup", backupFile));
  }

  /// The same, with what it changed.
  public AuditEntry changed(SortedMap<String, String> from, SortedMap<String, String> to) {
    return Records.with(this, Map.of("before", from, "after", to));
  }

  /// Whether it says that a change is about to be made.
  public boolean isIntent() {
    return verb.startsWith(BEGIN);
  }

  /// The verb of the change, which is the same for its intent and its outcome.
  public String change() {
    return changeOf(verb);
  }

  /// The same for the verb of a record.
  public static String changeOf(String verb) {
    return verb.startsWith(BEGIN) ? verb.substring(BEGIN.length()) : verb;
  }

  /// The outcome of this intent.
  public AuditEntry outcome(AuditResult how, String why) {
    return of(actor, source, change(), how, why).onSystem(system).about(targets, decision);
  }
}
