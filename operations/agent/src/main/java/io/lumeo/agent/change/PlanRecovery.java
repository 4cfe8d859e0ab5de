package io.lumeo.agent.change;

import io.lumeo.agent.AgentState;
import io.lumeo.agent.HostSetup;
import io.lumeo.audit.AuditResult;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.problem.ProblemCode;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.UnfinishedPlan;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Crash recovery of one host's unfinished changes, left by a crashed agent, a killed command, or
/// an unknown outcome. Finishes or undoes plans, and writes the missing outcome lines.
public final class PlanRecovery {
  private final HostSetup host;
  private final AgentState state;
  private final ChangeRecorder recorder;

  /// How much was recovered.
  public enum Settled {
    /// There was nothing to do.
    NOTHING,
    ALL,
    /// Something is left.
    IN_PART
  }

  public PlanRecovery(HostSetup host, AgentState state) {
    this.host = host;
    this.state = state;
    this.recorder = state.recorder();
  }

  /// Recovers what it can. The rest is reported as a problem and retried next time.
  ///
  /// @return whether nothing is left
  /// @throws StorageSystemException if the host cannot be looked at
  /// @throws IOException if it cannot be recorded
  public boolean settle() throws StorageSystemException, IOException {
    return settle(null) != Settled.IN_PART;
  }

  /// Recovers using a fresh inventory, if one is given.
  ///
  /// @throws StorageSystemException if the host cannot be queried
  /// @throws IOException if the audit log cannot be written
  public Settled settle(@Nullable Inventory seen) throws StorageSystemException, IOException {
    return settleAll(
        () -> seen == null ? host.system().unfinishedPlans() : host.system().unfinishedPlans(seen));
  }

  /// Recovers plans on a host that another installation manages. Inspection clones are skipped,
  /// because the locks that distinguish live from abandoned ones are not in this state.
  ///
  /// @throws StorageSystemException if the host cannot be queried
  /// @throws IOException if the audit log cannot be written
  public void settleAsGuest() throws StorageSystemException, IOException {
    var _ = settleAll(this::unfinishedButInspections);
  }

  private List<UnfinishedPlan> unfinishedButInspections() throws StorageSystemException {
    var all = host.system().unfinishedPlans();
    if (all.isEmpty()) {
      return all;
    }
    var removals =
        host.system().basicInventory().volumes().stream()
            .filter(volume -> volume.tags().contains(VolumeTags.VERIFY))
            .<Change>map(clone -> new Change.Purge(clone.uuid()))
            .toList();
    return all.stream().filter(half -> !removals.contains(half.plan().change())).toList();
  }

  private interface Search {
    List<UnfinishedPlan> find() throws StorageSystemException;
  }

  private Settled settleAll(Search search) throws StorageSystemException, IOException {
    // Checked before and after the search: a plan that began or ended meanwhile is not ours.
    var alive = recorder.underWay();
    var unfinished = search.find();
    alive.addAll(recorder.underWay());
    var left = new HashSet<String>();
    for (var half : unfinished) {
      if (!alive.contains(half.plan().id()) && !finish(half)) {
        left.add(half.plan().id());
      }
    }
    state.problems().forgetGone(host.name(), Set.of(ProblemCode.PLAN_UNFINISHED), left);
    if (!left.isEmpty()) {
      return Settled.IN_PART;
    }
    var abandoned = abandoned(alive);
    if (!abandoned.isEmpty()) {
      close(abandoned);
    }
    return unfinished.isEmpty() && abandoned.isEmpty() ? Settled.NOTHING : Settled.ALL;
  }

  /// Whether an open change was abandoned by its process.
  public boolean isNeeded() {
    return !recorder.open(host.name()).isEmpty() && !abandoned(recorder.underWay()).isEmpty();
  }

  /// @param before the plans that were under way before
  private List<ChangeRecorder.Open> abandoned(Set<String> before) {
    var open = recorder.open(host.name());
    var alive = recorder.underWay();
    return open.stream()
        .filter(change -> !before.contains(change.plan()) && !alive.contains(change.plan()))
        .toList();
  }

  /// Returns whether the plan has ended; otherwise it is a problem.
  private boolean finish(UnfinishedPlan half) throws IOException {
    var plan = half.plan();
    var system = host.system();
    var intent = new Intent("agent", "local", "plan.finish", host.name(), List.of(plan.pool()));
    var open = openOf(plan, intent);
    var execution =
        state.changes().execute(system, plan, false, () -> system.resume(half, ProgressMonitor.none()));
    var words = execution.result().words();
    var isDone = execution.thrown() == null;
    state.changes().announce(plan, !isDone);
    if (isDone) {
      var reason =
          "recovered the plan started at %s: %s".formatted(half.begunAt(), words);
      recorder.end(open, reason, execution, null);
    } else {
      var steps = String.join(", ", plan.steps().stream().map(Plan.Step::title).toList());
      var reason =
          "cannot resume or roll back plan %s, started at %s to %s: %s"
              .formatted(plan.id(), half.begunAt(), steps, words);
      recorder.note(intent, reason, execution);
      state
          .problems()
          .report(host.name(), ProblemCode.PLAN_UNFINISHED, plan.id(), reason, half.begunAt());
    }
    return isDone;
  }

  /// The intent line of a plan; written now if another program began it.
  private ChangeRecorder.Open openOf(Plan plan, Intent intent) throws IOException {
    for (var open : recorder.open(host.name())) {
      if (open.plan().equals(plan.id())) {
        return open;
      }
    }
    return recorder.begin(intent, plan, "the plan was interrupted");
  }

  /// Closes changes that the system finished but the agent died before recording.
  private void close(List<ChangeRecorder.Open> open) throws StorageSystemException, IOException {
    var inventory = host.system().inventory();
    for (var change : open) {
      long sequence = inventory.pool(change.pool()).map(Pool::sequence).orElse(-1L);
      if (change.isRead()) {
        recorder.endRead(change, AuditResult.FAILED, "outcome unknown; run it again");
      } else if (sequence == change.sequence()) {
        recorder.end(
            change, AuditResult.FAILED, "interrupted before anything was changed");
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
