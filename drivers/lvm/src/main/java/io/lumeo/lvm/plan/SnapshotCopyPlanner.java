package io.lumeo.lvm.plan;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Refused;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.lvm.LvmCommandBuilder;
import io.lumeo.lvm.report.LogicalVolumeRow;
import io.lumeo.lvm.report.LvmSegmentRow;
import io.lumeo.problem.Message;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change.BeginCopy;
import io.lumeo.storage.plan.ExecutablePlan;
import io.lumeo.storage.plan.PlanBuilder.NameAndTags;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;

/// Plans copies of snapshots from other systems. Each copy is its own thin volume that starts as a
/// snapshot of the previous copy, so complete copies are never rewritten and an interrupted one
/// damages no other.
record SnapshotCopyPlanner(LvmPlanContext context, LvmPlanBuilder builder) {
  ExecutablePlan<LvmPlanStep> begin(BeginCopy change) throws StorageException {
    var pool = context.volume(change.pool());
    LvmChangeValidator.requireThinPool(pool);
    LvmChangeValidator.checkPoolAcceptsVolume(context, pool);
    requireZeroing(pool);
    var copy = builder.newCopy(change);
    builder.backUp();
    var base = change.base();
    return base == null ? beginFull(change, copy, pool) : beginIncremental(change, copy, base);
  }

  /// Only the snapshot's mapped ranges are written. Without zeroing, the rest of a new block would
  /// expose other volumes' old data.
  private static void requireZeroing(LogicalVolumeRow pool) throws Refused {
    if (!pool.segments().stream().allMatch(LvmSegmentRow::zeroes)) {
      throw new Refused(
          Message.of(
              "%1$s does not zero new blocks, so a replicated snapshot could expose deleted"
                  + " data; enable zeroing: lvchange --zero y %1$s",
              pool.fullName()));
    }
  }

  private ExecutablePlan<LvmPlanStep> beginFull(
      BeginCopy change, NameAndTags copy, LogicalVolumeRow pool) {
    long bytes = context.extents(change.sizeBytes()) * context.extentBytes();
    var arguments = new ArrayList<>(List.of("-T", "-V", bytes + "b", "-n", copy.storedName()));
    arguments.addAll(LvmSnapshotPlanner.activationSkipOptions(true));
    arguments.addAll(LvmSnapshotPlanner.addTagOptions(context, copy.tags()));
    arguments.add(pool.fullName());
    return builder
        .step(
            LvmVolumePlanner.createStep(
                context, copy.storedName(), PlanStepCondition.CreatedVolumeKind.THIN, arguments))
        .expect(
            "an empty thin volume %s of %s",
            context.qualify(copy.storedName()), HumanFormat.bytes(bytes))
        .build();
  }

  private ExecutablePlan<LvmPlanStep> beginIncremental(
      BeginCopy change, NameAndTags copy, String uuid) throws StorageException {
    var base = context.volume(uuid);
    LvmChangeValidator.requireVisible(base);
    LvmChangeValidator.requireStable(base);
    var copied = VolumeTags.copySourceIn(base.tags());
    if ((copied.isEmpty() && !base.readOnly()) || !base.poolUuid().equals(change.pool())) {
      throw new Refused(
          Message.of(
              "cannot use %s as a base: it is not a complete replicated snapshot in that pool",
              base.fullName()));
    }
    return builder
        .affects(base)
        .step(LvmSnapshotPlanner.thinSnapshotStep(context, base.name(), copy, true, false))
        .expect("a thin volume %s based on %s", context.qualify(copy.storedName()), base.fullName())
        .build();
  }

  /// Makes a copy read-only and, if `complete`, removes the tag that marks it as incomplete.
  ExecutablePlan<LvmPlanStep> seal(String uuid, boolean complete) throws StorageException {
    var volume = context.volume(uuid);
    var name = volume.fullName();
    LvmChangeValidator.requireVisible(volume);
    LvmChangeValidator.requireStable(volume);
    builder.affects(volume);
    if (!VolumeTags.isIncompleteCopy(volume.tags())) {
      return builder.noChange(Message.of("%s is not an incoming replicated snapshot", name));
    }
    LvmChangeValidator.requireNotInUse(volume);
    builder.backUp();
    if (volume.active()) {
      builder.step(LvmVolumePlanner.deactivateStep(volume, volume.name()));
    }
    if (!volume.readOnly()) {
      builder.step(
          LvmPlanStep.on(
                  volume,
                  Message.of("set %s read-only", name),
                  LvmCommandBuilder.of("lvchange", "--permission", "r", name),
                  new PlanStepCondition.ReadOnly(volume.uuid(), name))
              .withUndo(LvmCommandBuilder.of("lvchange", "--permission", "rw", name)));
    }
    if (complete) {
      var arriving = new TreeSet<>(volume.tags());
      arriving.removeIf(tag -> !VolumeTags.isIncompleteCopy(List.of(tag)));
      builder.step(LvmVolumePlanner.tagStep(volume, volume.name(), new TreeSet<>(), arriving));
    }
    return builder.expect("%s is a read-only snapshot", name).build();
  }
}
