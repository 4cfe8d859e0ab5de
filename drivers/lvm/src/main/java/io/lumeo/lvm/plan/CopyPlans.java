package io.lumeo.lvm.plan;

import io.lumeo.common.text.HumanFormat;
import io.lumeo.lvm.LvmCommand;
import io.lumeo.lvm.report.SegmentRow;
import io.lumeo.lvm.report.VolumeRow;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.StorageSystemException.Refused;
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
record CopyPlans(PlanContext context, LvmPlanBuilder builder) {
  ExecutablePlan<Step> begin(BeginCopy change) throws StorageSystemException {
    var pool = context.volume(change.pool());
    Guards.isAPool(pool);
    Guards.poolAdmits(context, pool);
    zeroesNewBlocks(pool);
    var copy = builder.newCopy(change);
    builder.backUp();
    var base = change.base();
    return base == null ? empty(change, copy, pool) : onBase(change, copy, base);
  }

  /// Only the snapshot's mapped ranges are written. Without zeroing, the rest of a new block would
  /// expose other volumes' old data.
  private static void zeroesNewBlocks(VolumeRow pool) throws Refused {
    if (!pool.segments().stream().allMatch(SegmentRow::zeroes)) {
      throw new Refused(
          ("%1$s does not zero new blocks, so a replicated snapshot could expose deleted"
              + " data; enable zeroing: lvchange --zero y %1$s")
              .formatted(pool.fullName()));
    }
  }

  private ExecutablePlan<Step> empty(BeginCopy change, NameAndTags copy, VolumeRow pool) {
    long bytes = context.extents(change.sizeBytes()) * context.extentBytes();
    var arguments = new ArrayList<>(List.of("-T", "-V", bytes + "b", "-n", copy.storedName()));
    arguments.addAll(SnapshotPlans.skippedAtBoot(true));
    arguments.addAll(SnapshotPlans.tagsOf(context, copy.tags()));
    arguments.add(pool.fullName());
    return builder
        .step(VolumePlans.creation(context, copy.storedName(), Condition.Kind.THIN, arguments))
        .expect("an empty thin volume %s of %s", context.in(copy.storedName()), HumanFormat.bytes(bytes))
        .build();
  }

  private ExecutablePlan<Step> onBase(BeginCopy change, NameAndTags copy, String uuid) throws StorageSystemException {
    var base = context.volume(uuid);
    Guards.visible(base);
    Guards.settled(base);
    var copied = VolumeTags.copySourceIn(base.tags());
    if ((copied.isEmpty() && !base.readOnly()) || !base.poolUuid().equals(change.pool())) {
      throw new Refused(
          "cannot use %s as a base: it is not a complete replicated snapshot in that pool"
              .formatted(base.fullName()));
    }
    return builder
        .touching(base)
        .step(SnapshotPlans.thinSnapshot(context, base.name(), copy, true, false))
        .expect(
            "a thin volume %s based on %s", context.in(copy.storedName()), base.fullName())
        .build();
  }

  /// Makes a copy read-only and, if `complete`, removes the tag that marks it as incomplete.
  ExecutablePlan<Step> seal(String uuid, boolean complete) throws StorageSystemException {
    var volume = context.volume(uuid);
    var name = volume.fullName();
    Guards.visible(volume);
    Guards.settled(volume);
    builder.touching(volume);
    if (!VolumeTags.isIncompleteCopy(volume.tags())) {
      return builder.alreadySo("%s is not an incoming replicated snapshot".formatted(name));
    }
    Guards.notInUse(volume);
    builder.backUp();
    if (volume.active()) {
      builder.step(VolumePlans.deactivation(volume, volume.name()));
    }
    if (!volume.readOnly()) {
      builder.step(
          Step.on(
                  volume,
                  "set %s read-only".formatted(name),
                  LvmCommand.of("lvchange", "--permission", "r", name),
                  new Condition.ReadOnly(volume.uuid(), name))
              .undoneBy(LvmCommand.of("lvchange", "--permission", "rw", name)));
    }
    if (complete) {
      var arriving = new TreeSet<>(volume.tags());
      arriving.removeIf(tag -> !VolumeTags.isIncompleteCopy(List.of(tag)));
      builder.step(VolumePlans.tagging(volume, volume.name(), new TreeSet<>(), arriving));
    }
    return builder.expect("%s is a read-only snapshot", name).build();
  }
}
