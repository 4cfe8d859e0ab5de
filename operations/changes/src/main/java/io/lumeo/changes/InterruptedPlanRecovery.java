package io.lumeo.changes;

import io.lumeo.audit.AuditResult;
import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.UnfinishedPlan;
import java.io.IOException;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Crash recovery of one host's unfinished changes, left by a crashed agent, a killed command, or
/// an unknown outcome. Finishes or undoes plans, and writes the missing outcome lines.
public final class InterruptedPlanRecovery {
  private final String host;
  private final StorageSystem system;
  private final ChangeService changes;
  private final ChangeRecorder recorder;
  private final FailureListener failures;

  /// Learns of the plans that can be neither finished nor undone.
  public interface FailureListener {
    /// Reports the ID of such a plan.
    void report(String plan, String reason, Instant begunAt);

    /// Reports that no other plans than these are left.
    void retain(Set<String> plans);
  }

  /// How much was recovered.
  public enum RecoveryResult {
    /// There was nothing to do.
    NOTHING,
    ALL,
    /// Something is left.
    PARTIAL
  }

  /// @param host the system's name in the audit log
  public InterruptedPlanRecovery(
      String host,
      StorageSystem system,
      ChangeService changes,
      ChangeRecorder recorder,
      FailureListener failures) {
    this.host = host;
    this.system = system;
    this.changes = changes;
    this.recorder = recorder;
    this.failures = failures;
  }

  /// Recovers as many interrupted plans as possible. The rest is reported as a problem and retried
  /// next time.
  ///
  /// @return whether nothing is left
  public boolean recover() throws IOException {
    return recover(null) != RecoveryResult.PARTIAL;
  }

  /// Recovers using a fresh inventory, if one is given.
  public RecoveryResult recover(@Nullable Inventory seen) throws IOException {
    return recoverAll(() ->
        seen == null
            ? system.recovery().unfinishedPlans()
            : system.recovery().unfinishedPlans(seen));
  }

  /// Recovers plans on a host that another installation manages. Inspection clones are skipped,
  /// because the locks that distinguish live from abandoned ones are not in this state.
  public void recoverAsGuest() throws IOException {
    var _ = recoverAll(this::unfinishedButInspections);
  }

  private List<UnfinishedPlan> unfinishedButInspections() throws StorageException {
    var all = system.recovery().unfinishedPlans();
    if (all.isEmpty()) {
      return all;
    }
    var removals =
        system.basicInventory().volumes().stream()
            .filter(volume -> volume.tags().contains(VolumeTags.VERIFY))
            .<Change>map(clone -> new Change.Purge(clone.uuid()))
            .toList();
    return all.stream()
        .filter(interrupted -> !removals.contains(interrupted.plan().change()))
        .toList();
  }

  private interface PlanFinder {
    List<UnfinishedPlan> find() throws StorageException;
  }

  private RecoveryResult recoverAll(PlanFinder search) throws IOException {
    // Checked before and after the search: a plan that began or ended meanwhile is not ours.
    var alive = recorder.inProgress();
    var unfinished = search.find();
    alive.addAll(recorder.inProgress());
    var left = new HashSet<String>();
    for (var interrupted : unfinished) {
      if (!alive.contains(interrupted.plan().id()) && !finish(interrupted)) {
        left.add(interrupted.plan().id());
      }
    }
    failures.retain(left);
    if (!left.isEmpty()) {
      return RecoveryResult.PARTIAL;
    }
    var abandoned = abandoned(alive);
    if (!abandoned.isEmpty()) {
      close(abandoned);
    }
    return unfinished.isEmpty() && abandoned.isEmpty()
        ? RecoveryResult.NOTHING
        : RecoveryResult.ALL;
  }

  /// Whether an open change was abandoned by its process.
  public boolean isNeeded() {
    return !recorder.open(host).isEmpty() && !abandoned(recorder.inProgress()).isEmpty();
  }

  /// @param before the plans that were under way before
  private List<ChangeRecorder.OpenChange> abandoned(Set<String> before) {
    var open = recorder.open(host);
    var alive = recorder.inProgress();
    return open.stream()
        .filter(change -> !before.contains(change.plan()) && !alive.contains(change.plan()))
        .toList();
  }

  /// Returns whether the plan has ended; otherwise it is a problem.
  private boolean finish(UnfinishedPlan interrupted) throws IOException {
    var plan = interrupted.plan();
    var intent = new AuditIntent("agent", "local", "plan.finish", host, List.of(plan.pool()));
    var open = openOf(plan, intent);
    var execution =
        changes.execute(
            system,
            plan,
            false,
            () -> system.recovery().resume(interrupted, ProgressMonitor.none()));
    var message = execution.result().message();
    var isDone = execution.thrown() == null;
    changes.notifyListeners(plan, !isDone);
    if (isDone) {
      var reason = "recovered the plan started at %s: %s".formatted(interrupted.begunAt(), message);
      recorder.end(open, reason, execution, null);
    } else {
      var steps = String.join(", ", plan.steps().stream().map(Plan.Step::title).toList());
      var reason =
          "cannot resume or roll back plan %s (started at %s to %s): %s"
              .formatted(plan.id(), interrupted.begunAt(), steps, message);
      recorder.recordEvent(intent, reason, execution);
      failures.report(plan.id(), reason, interrupted.begunAt());
    }
    return isDone;
  }

  /// The intent line of a plan; written now if another program began it.
  private ChangeRecorder.OpenChange openOf(Plan plan, AuditIntent intent) throws IOException {
    for (var open : recorder.open(host)) {
      if (open.plan().equals(plan.id())) {
        return open;
      }
    }
    return recorder.begin(intent, plan, "the plan was interrupted");
  }

  /// Closes changes that the system finished but the agent died before recording.
  private void close(List<ChangeRecorder.OpenChange> open) throws IOException {
    var inventory = system.inventory();
    for (var change : open) {
      long sequence = inventory.pool(change.pool()).map(Pool::sequence).orElse(-1L);
      if (change.isRead()) {
        recorder.endRead(change, AuditResult.FAILED, "outcome unknown; run it again");
      } else if (sequence == change.sequence()) {
        recorder.end(change, AuditResult.FAILED, "interrupted before anything was changed");
      } else {
        recorder.end(
            change,
            AuditResult.PARTIAL,
            "outcome unknown; no steps remain to be resumed, and the pool is at sequence %d"
                .formatted(sequence));
      }
    }
  }
}
