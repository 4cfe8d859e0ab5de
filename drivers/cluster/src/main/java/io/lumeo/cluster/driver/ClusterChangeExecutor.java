package io.lumeo.cluster.driver;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.status.VolumeSpaceBreakdown;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.problem.Message;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanId;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.storage.plan.SizeDiff;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Plans and applies changes to a cluster's volumes. Each change is one atomic metadata command, so
/// no journal or lock is needed. Thread-safe.
///
/// @param system the system name
record ClusterChangeExecutor(
    String system, MasterConnection masters, ClusterVolumeDataAccessor content) {
  /// Plans the change and asks the masters to validate it and estimate its effect on space.
  Plan plan(Change change, PlanId id) throws StorageException {
    // Read first, so that concurrent changes are ordered after the plan.
    long sequence = masters.get().sequence();
    var builder = buildPlan(change, id, sequence);
    var batch = builder.batch();
    if (batch.isPresent()) {
      describe(
          masters.call(
              builder.description().text(), new ClusterAdminRequest.PreviewChange(batch.get())),
          builder);
    }
    return builder.plan(system, change, masters.uuid());
  }

  private ClusterPlanBuilder buildPlan(Change change, PlanId id, long sequence)
      throws StorageException {
    return new ClusterPlanner(masters.uuid(), new ClusterPlanBuilder(id, sequence, masters::find))
        .plan(change);
  }

  private static void describe(VolumeSpaceBreakdown.SpaceEffect effect, ClusterPlanBuilder builder)
      throws StorageException {
    if (effect.refusal() != null) {
      throw new StorageException.Refused(
          Message.of("could not %s: %s", builder.description(), effect.refusal()));
    }
    if (effect.eventualBytes() > 0) {
      builder.expect(
          "uses %s of cluster space, including all replicas",
          HumanFormat.bytes(effect.eventualBytes()));
    } else if (effect.eventualBytes() < 0) {
      builder.expect(
          "frees %s of cluster space at the next scan", HumanFormat.bytes(-effect.eventualBytes()));
    }
    if (effect.firstWriteBytes() > 0) {
      builder.note(
          "the first write to each shared extent uses more space, up to %s in total",
          HumanFormat.bytes(effect.firstWriteBytes()));
    }
  }

  /// Rebuilds the plan and applies it only if it is unchanged. Changes to other volumes do not
  /// invalidate it, so concurrent clients do not conflict.
  PlanOutcome apply(Plan plan, ProgressMonitor progress) throws StorageException {
    if (!plan.system().equals(system)
        || !PlanId.isValid(plan.id())
        || !plan.pool().equals(masters.uuid())) {
      throw new StorageException.NotFound(
          "plan %s does not belong to %s".formatted(HumanFormat.sanitize(plan.id()), system));
    }
    if (plan.isEmpty()) {
      return new PlanOutcome(
          plan.id(), PlanOutcome.Result.UNCHANGED, List.of(), List.of(), List.of());
    }
    var builder = buildPlan(plan.change(), new PlanId(plan.id()), plan.sequence());
    plan.checkSameAs(builder.plan(system, plan.change(), plan.pool()));
    progress.report(builder.description().text(), 0, 1);
    if (progress.isCancelled()) {
      throw new StorageException.Cancelled(
          "plan %s was stopped before it could %s".formatted(plan.id(), builder.description()));
    }
    var effects = new ArrayList<>(plan.expected());
    if (plan.change() instanceof Change.Trim(var uuid)) {
      var volume = ((VolumeLookup) masters::find).get(uuid);
      effects.add(
          "%s reclaimed from '%s'"
              .formatted(HumanFormat.bytes(content.trim(volume, progress)), volume.name()));
    } else {
      submit(builder);
    }
    progress.report("done", 1, 1);
    return new PlanOutcome(
        plan.id(),
        PlanOutcome.Result.DONE,
        builder.volumes(),
        effects,
        List.of(),
        null,
        difference(plan, builder));
  }

  private void submit(ClusterPlanBuilder builder) throws StorageException {
    try {
      masters.call(
          builder.description().text(),
          new ClusterAdminRequest.Submit(builder.id().text(), builder.batch().orElseThrow()));
    } catch (StorageException.Unavailable unreachable) {
      throw new StorageException.TimedOut(
          "%s; the change may still have been applied, so check before you retry"
              .formatted(unreachable.getMessage()));
    }
  }

  private SizeDiff difference(Plan plan, ClusterPlanBuilder builder) {
    try {
      var now = masters.get(builder.volumes().toArray(String[]::new));
      var after = new TreeMap<>(Map.of(SizeDiff.SEQUENCE, now.sequence()));
      now.volumes().forEach(volume -> after.put(volume.uuid(), volume.sizeBytes()));
      var before = builder.sizesBefore();
      before.put(SizeDiff.SEQUENCE, plan.sequence());
      return SizeDiff.between(before, after);
    } catch (StorageException _) {
      // The change succeeded; missing sizes in the audit record must not turn it into a failure.
      return SizeDiff.NONE;
    }
  }
}
