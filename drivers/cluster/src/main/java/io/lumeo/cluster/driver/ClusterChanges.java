package io.lumeo.cluster.driver;

import io.lumeo.cluster.protocol.AdminRequest;
import io.lumeo.cluster.protocol.status.Explanation;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Difference;
import io.lumeo.storage.plan.Outcome;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Plans and applies changes to a cluster's volumes. Each change is one atomic metadata command, so
/// no journal or lock is needed. Thread-safe.
///
/// @param system the system name
record ClusterChanges(String system, Masters masters, VolumeContent content) {
  /// Plans the change and asks the masters to validate it and estimate its effect on space.
  Plan plan(Change change, PlanId id) throws StorageFailure {
    // Read first, so that concurrent changes are ordered after the plan.
    long sequence = masters.get().sequence();
    var draft = draft(change, id, sequence);
    var batch = draft.batch();
    if (batch.isPresent()) {
      describe(masters.call(draft.what(), new AdminRequest.Preview(batch.get())), draft);
    }
    return draft.plan(system, change, masters.uuid());
  }

  private ClusterPlanBuilder draft(Change change, PlanId id, long sequence) throws StorageFailure {
    return new ClusterPlanner(masters.uuid(), new ClusterPlanBuilder(id, sequence, masters::find))
        .plan(change);
  }

  private static void describe(Explanation.Effect effect, ClusterPlanBuilder draft)
      throws StorageFailure {
    if (effect.refusal() != null) {
      throw new StorageFailure.Refused(
          "could not %s: %s".formatted(draft.what(), effect.refusal()));
    }
    if (effect.settledBytes() > 0) {
      draft.expect(
          "uses %s of cluster space, including all replicas", HumanFormat.bytes(effect.settledBytes()));
    } else if (effect.settledBytes() < 0) {
      draft.expect(
          "frees %s of cluster space at the next scan", HumanFormat.bytes(-effect.settledBytes()));
    }
    if (effect.firstWriteBytes() > 0) {
      draft.note(
          "the first write to each shared extent uses more space, up to %s in total",
          HumanFormat.bytes(effect.firstWriteBytes()));
    }
  }

  /// Rebuilds the plan and applies it only if it is unchanged. Changes to other volumes do not
  /// invalidate it, so concurrent clients do not conflict.
  Outcome apply(Plan plan, ProgressMonitor progress) throws StorageFailure {
    if (!plan.system().equals(system)
        || !PlanId.isOne(plan.id())
        || !plan.pool().equals(masters.uuid())) {
      throw new StorageFailure.NotFound(
          "plan %s does not belong to %s".formatted(HumanFormat.sanitize(plan.id()), system));
    }
    if (plan.isEmpty()) {
      return new Outcome(plan.id(), Outcome.Result.UNCHANGED, List.of(), List.of(), List.of());
    }
    var draft = draft(plan.change(), new PlanId(plan.id()), plan.sequence());
    plan.checkSameAs(draft.plan(system, plan.change(), plan.pool()));
    progress.report(draft.what(), 0, 1);
    if (progress.isCancelled()) {
      throw new StorageFailure.Cancelled(
          "plan %s was stopped before it could %s".formatted(plan.id(), draft.what()));
    }
    var effects = new ArrayList<>(plan.expected());
    if (plan.change() instanceof Change.Trim(var uuid)) {
      var volume = ((Catalog) masters::find).get(uuid);
      effects.add(
          "%s reclaimed from '%s'"
              .formatted(HumanFormat.bytes(content.trim(volume, progress)), volume.name()));
    } else {
      submit(draft);
    }
    progress.report("done", 1, 1);
    return new Outcome(
        plan.id(),
        Outcome.Result.DONE,
        draft.volumes(),
        effects,
        List.of(),
        null,
        difference(plan, draft));
  }

  private void submit(ClusterPlanBuilder draft) throws StorageFailure {
    try {
      masters.call(
          draft.what(), new AdminRequest.Submit(draft.id().text(), draft.batch().orElseThrow()));
    } catch (StorageFailure.Unreachable unanswered) {
      throw new StorageFailure.TimedOut(
          "%s; the change may still have been applied, so check before you retry"
              .formatted(unanswered.getMessage()));
    }
  }

  private Difference difference(Plan plan, ClusterPlanBuilder draft) {
    try {
      var now = masters.get(draft.volumes().toArray(String[]::new));
      var after = new TreeMap<>(Map.of(Difference.SEQUENCE, now.sequence()));
      now.volumes().forEach(volume -> after.put(volume.uuid(), volume.sizeBytes()));
      var before = draft.sizesBefore();
      before.put(Difference.SEQUENCE, plan.sequence());
      return Difference.between(before, after);
    } catch (StorageFailure _) {
      // The change succeeded; missing sizes in the audit record must not turn it into a failure.
      return Difference.NONE;
    }
  }
}
