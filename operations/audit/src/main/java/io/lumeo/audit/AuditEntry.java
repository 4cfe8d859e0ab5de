package io.lumeo.audit;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/// The content of an audit record: the actor, the action and the result.
///
/// @param actor the requester: `uid:0`, `token:ci`, `policy:databases`, `agent`
/// @param source the request's origin: an address, `local`, `schedule`
/// @param verb the action: `snapshot.create`, `grow.volume`
/// @param system the name of the affected storage system, or empty
/// @param targets the uuids of the affected objects
/// @param decision the hash of the decision or plan, or empty
/// @param executed the commands that were run, in order
/// @param duration the total duration
/// @param before values before the change: sizes in bytes, sequence numbers
/// @param after values after the change
/// @param backup the location of the volume group's metadata backup, or empty
/// @param reason one sentence, or empty
@RecordBuilder
public record AuditEntry(
    String actor,
    String source,
    String verb,
    String system,
    List<String> targets,
    String decision,
    List<ExecutedCommand> executed,
    Duration duration,
    SortedMap<String, String> before,
    SortedMap<String, String> after,
    Optional<String> backup,
    AuditResult result,
    String reason)
    implements AuditEntryRecordBuilder.With {

  /// The prefix of an intent's verb: `begin.snapshot.create` for `snapshot.create`.
  public static final String BEGIN = "begin.";

  /// The key in [#before] for the name of a snapshot's volume.
  public static final String ORIGIN_NAME = "volumeName";

  /// The key in [#after] for the problem code of a failure, or [#CANCELLED].
  public static final String PROBLEM = "problem";

  /// The [#PROBLEM] of work that was stopped on purpose.
  public static final String CANCELLED = "cancelled";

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

  /// The system and the reason, for display: `db1: hourly run`. It omits `local`, which is the
  /// default name of both a pool and this host's LVM.
  public String message() {
    return system.isEmpty() || system.equals("local") ? reason : system + ": " + reason;
  }

  /// The name of the object that was changed or created, with its volume if it is a snapshot:
  /// `db@monday`. Empty if the entry has no name.
  public Optional<String> objectName() {

    var volume =
        before.get(
            verb.equals("snapshot.create") && after.containsKey("name") ? "name" : ORIGIN_NAME);
    return Optional.ofNullable(after.getOrDefault("name", before.get("name")))
        .map(name -> volume == null || verb.endsWith(".clone") ? name : volume + "@" + name);
  }

  /// Returns a copy with these targets and decision hash.
  public AuditEntry withTargets(List<String> uuids, String decisionHash) {
    return with().targets(List.copyOf(uuids)).decision(decisionHash).build();
  }

  /// Returns a copy with the executed commands.
  public AuditEntry withCommands(
      List<ExecutedCommand> commands, Duration elapsed, Optional<String> backupFile) {
    return with().executed(List.copyOf(commands)).duration(elapsed).backup(backupFile).build();
  }

  /// Returns a copy with the values before and after the change.
  public AuditEntry withChanges(SortedMap<String, String> from, SortedMap<String, String> to) {
    return with().before(from).after(to).build();
  }

  /// Returns whether this entry records the start of a change.
  public boolean isIntent() {
    return verb.startsWith(BEGIN);
  }

  /// The verb of the change, which is the same for its intent and its outcome.
  public String change() {
    return changeOf(verb);
  }

  /// Strips the intent prefix from a verb.
  public static String changeOf(String verb) {
    return verb.startsWith(BEGIN) ? verb.substring(BEGIN.length()) : verb;
  }

  /// The outcome of this intent.
  public AuditEntry outcome(AuditResult outcomeResult, String outcomeReason) {
    return of(actor, source, change(), outcomeResult, outcomeReason)
        .withSystem(system)
        .withTargets(targets, decision);
  }
}
