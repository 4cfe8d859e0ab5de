package io.lumeo.changes;

import io.lumeo.audit.AuditEntry;
import io.lumeo.audit.AuditLog;
import io.lumeo.audit.AuditQuery;
import io.lumeo.audit.AuditRecord;
import io.lumeo.audit.AuditResult;
import io.lumeo.common.process.ProcessIdentity;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ThreadLocalRandom;
import java.util.regex.Pattern;

/// A change without a plan whose intent is in the audit log. The intent's `decision` names this
/// process, so that others can tell a running change from an interrupted one.
///
/// Thread-safe.
public final class PendingAuditedChange {
  /// Process id, start ticks, and a random number.
  private static final Pattern DECISION = Pattern.compile("process-(\\d{1,18})-(\\d{1,18})-\\w+");

  private final AuditLog audit;
  private final AuditEntry intent;

  private PendingAuditedChange(AuditLog audit, AuditEntry intent) {
    this.audit = audit;
    this.intent = intent;
  }

  /// Records an intent.
  ///
  /// @param change who is about to do what, to what and why, under the verb of its outcome
  /// @throws IOException if that is not durable; then the change must not be made
  public static PendingAuditedChange begin(AuditLog audit, AuditEntry change) throws IOException {
    var self = ProcessIdentity.self();
    var decision =
        "process-%d-%d-%x"
            .formatted(self.id(), self.startTicks(), ThreadLocalRandom.current().nextLong());
    var intent =
        AuditEntry.of(
                change.actor(),
                change.source(),
                AuditEntry.BEGIN + change.verb(),
                AuditResult.DONE,
                change.reason())
            .withSystem(change.system())
            .withTargets(change.targets(), decision);
    audit.begin(intent);
    return new PendingAuditedChange(audit, intent);
  }

  /// Records the outcome.
  ///
  /// @param outcomes one for each thing that was changed; none if there was nothing to change
  /// @throws IOException if they are not durable
  public void end(List<AuditEntry> outcomes) throws IOException {
    audit.end(
        outcomes.isEmpty()
            ? List.of(intent.outcome(AuditResult.DONE, "there was nothing to do"))
            : outcomes.stream()
                .map(one -> one.withTargets(one.targets(), intent.decision()))
                .toList());
  }

  /// Records an unknown outcome for each intent whose process has ended. Intents of plans are left
  /// to [InterruptedPlanRecovery].
  ///
  /// @param intents that had no outcome when the record was checked
  /// @throws IOException if that is not durable
  public static void closeAbandoned(AuditLog audit, List<AuditRecord> intents) throws IOException {
    for (var open : intents) {
      if (isAbandoned(open.entry()) && !hasEndedSince(audit, open.entry())) {
        var reason =
            ("outcome unknown: the process that wrote audit record %d has exited; check"
                    + " whether the change was applied")
                .formatted(open.sequence());
        audit.append(open.entry().outcome(AuditResult.PARTIAL, reason));
      }
    }
  }

  private static boolean isAbandoned(AuditEntry intent) {
    var parts = DECISION.matcher(intent.decision());
    if (!parts.matches()) {
      return false;
    }
    var holder =
        new ProcessIdentity(Long.parseLong(parts.group(1)), Long.parseLong(parts.group(2)));
    return !holder.equals(ProcessIdentity.self()) && !holder.isOtherLiveProcess();
  }

  private static boolean hasEndedSince(AuditLog audit, AuditEntry intent) {
    var outcome =
        new AuditQuery(
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            List.of(intent.change()),
            Optional.empty(),
            Optional.empty(),
            OptionalLong.empty(),
            Optional.of(intent.decision()),
            1);
    return !audit.find(outcome).isEmpty();
  }
}
