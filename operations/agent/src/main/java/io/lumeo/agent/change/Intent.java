package io.lumeo.agent.change;

import java.util.List;
import java.util.Set;

/// The actor, verb and targets of an action, for the audit log.
///
/// @param actor `policy:databases`, `growth:thin-pools`, `uid:0`
/// @param source where that came from: `schedule`, `poll`, `local`, an address; or who wanted it
///   now
/// @param verb what: `snapshot.create`, `grow.pool-data`
/// @param system the name of the host
/// @param targets the uuids of what it is about
/// @param name of the first target, for people who read the log; empty if it is not known
public record Intent(
    String actor, String source, String verb, String system, List<String> targets, String name) {
  private static final Set<String> TIMERS = Set.of("schedule", "poll");

  public Intent {
    targets = List.copyOf(targets);
  }

  public Intent(String actor, String source, String verb, String system, List<String> targets) {
    this(actor, source, verb, system, targets, "");
  }

  /// The intent of a scheduled run.
  public static Intent scheduled(String actor, String verb, String system, String target) {
    return new Intent(actor, "schedule", verb, system, List.of(target));
  }

  /// The same with the name of its first target.
  public Intent called(String targetName) {
    return new Intent(actor, source, verb, system, targets, targetName);
  }

  /// The same under another verb.
  Intent as(String other) {
    return new Intent(actor, source, other, system, targets, name);
  }

  /// The same intent, requested by a person instead of the schedule.
  Intent by(String person) {
    return TIMERS.contains(source) ? new Intent(actor, person, verb, system, targets, name) : this;
  }
}
