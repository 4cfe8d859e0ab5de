package io.lumeo.changes;

import io.lumeo.storage.Inventory;
import io.lumeo.storage.plan.Change;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// The actor, verb and targets of an action, for the audit log.
///
/// @param actor `policy:databases`, `growth:thin-pools`, `uid:0`
/// @param source the trigger: `schedule`, `poll`, `local`, an address or a user
/// @param verb the action: `snapshot.create`, `grow.pool-data`
/// @param system the host name
/// @param targets the UUIDs of the affected objects
/// @param name the display name of the first target, such as `db@monday`; empty if unknown
@RecordBuilder
public record AuditIntent(
    String actor, String source, String verb, String system, List<String> targets, String name)
    implements AuditIntentRecordBuilder.With {
  private static final Set<String> TIMERS = Set.of("schedule", "poll");

  public AuditIntent {
    targets = List.copyOf(targets);
  }

  public AuditIntent(
      String actor, String source, String verb, String system, List<String> targets) {
    this(actor, source, verb, system, targets, "");
  }

  /// The intent of a change, under the verb that it carries.
  ///
  /// @param seen tells snapshots from volumes; without it, what may be either is a volume
  public static AuditIntent of(
      ChangeAuthor author, String system, Change change, Optional<Inventory> seen) {
    var descriptor = change.descriptor();
    return new AuditIntent(
        author.actor(), author.source(), descriptor.auditVerb(seen), system, descriptor.targets());
  }

  /// The intent of a scheduled run.
  public static AuditIntent scheduled(String actor, String verb, String system, String target) {
    return new AuditIntent(actor, "schedule", verb, system, List.of(target));
  }

  /// Returns a copy with the name of its first target, and of that target's volume if it is a
  /// snapshot.
  public AuditIntent withName(String targetName, Inventory inventory) {
    var volume = inventory.volume(targets.getFirst()).flatMap(inventory::originNameOf);
    return withName(volume.map(it -> it + "@").orElse("") + targetName);
  }

  /// Returns a copy triggered by a user instead of the schedule.
  AuditIntent requestedBy(String user) {
    return TIMERS.contains(source) ? withSource(user) : this;
  }
}
