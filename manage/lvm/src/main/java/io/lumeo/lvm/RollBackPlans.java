package io.lumeo.lvm;

import io.lumeo.storage.Change.RollBack;
import io.lumeo.storage.Draft;
import io.lumeo.storage.OwnTags;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageFailure.Refused;
import java.util.List;
import java.util.TreeSet;

/// Plans the rollback of a volume to a snapshot, by LVM's merge.
///
/// A merge consumes the snapshot. To keep it, it is renamed, a snapshot of it takes its name and
/// tags, and the renamed one is merged.
record RollBackPlans(PlanContext context, PlanBuilder builder) {
  private static final String MERGING_NAME = "lumeo-merge-";

  Draft<Step> rollBack(RollBack change) throws StorageFailure {
    var volume = context.volume(change.volume());
    var snapshot = context.volume(change.snapshot());
    Guards.visible(volume);
    Guards.visible(snapshot);
    Guards.settled(volume);
    Guards.settled(snapshot);
    OwnTags.checkNotInTrash(volume.tags());
    Guards.isSnapshotOf(snapshot, volume);
    Guards.lvmKnowsOrigin(snapshot, volume);
    Guards.snapshotIsValid(snapshot);
    Guards.notInUse(snapshot);
    if (!change.keepSnapshot()) {
      OwnTags.checkNotHeld(snapshot.fullName(), snapshot.tags());
    }
    builder.touching(volume).backUp();
    if (change.safetySnapshot() != null) {
      safety(volume, snapshot, change.safetySnapshot());
    }
    var merging = snapshot.name();
    if (change.keepSnapshot()) {
      merging = keep(volume, snapshot);
    }
    merge(volume, snapshot, merging);
    return builder.build();
  }

  private void safety(VolumeRow volume, VolumeRow snapshot, String name) throws StorageFailure {
    Guards.snapshotNameIsFree(context, name);
    if (snapshot.isThin()) {
      Guards.poolAdmitsSnapshotOf(context, volume);
      builder.step(
          SnapshotPlans.thinSnapshot(
              context, volume.name(), volume.uuid(), name, false, false, List.of()));
    } else {
      // What the merge overwrites is what the merging snapshot holds, so as much room is enough.
      long extents = context.extents(snapshot.sizeBytes());
      context.checkRoom(extents, List.of());
      SnapshotPlans.warnOfBoot(context, builder, volume);
      builder.step(SnapshotPlans.classicSnapshot(context, volume, name, extents, false, List.of()));
    }
    builder.expect("%s keeps what %s holds now", context.in(name), volume.fullName());
  }

  private String keep(VolumeRow volume, VolumeRow snapshot) throws StorageFailure {
    if (!snapshot.isThin()) {
      throw new Refused(
          "a classic snapshot such as %s is used up by the merge and LVM cannot copy it first; roll back without keeping it, or copy it yourself"
              .formatted(snapshot.fullName()));
    }
    var merging = MERGING_NAME + context.id().brief();
    Guards.snapshotNameIsFree(context, merging);
    var tags = new TreeSet<>(OwnTags.without(snapshot.tags()));
    var createdAt = snapshot.createdAt();
    if (createdAt != null) {
      tags.add(OwnTags.created(createdAt));
    }
    builder
        .step(
            Step.on(
                    snapshot,
                    "rename %s to %s, which will be merged".formatted(snapshot.fullName(), merging),
                    LvmCommand.of("lvrename", context.groupName(), snapshot.name(), merging),
                    new Condition.Named(snapshot.uuid(), merging))
                .undoneBy(LvmCommand.of("lvrename", context.groupName(), merging, snapshot.name())))
        .step(
            SnapshotPlans.thinSnapshot(
                context,
                merging,
                volume.uuid(),
                snapshot.name(),
                snapshot.active(),
                snapshot.readOnly(),
                tags))
        .expect("%s is kept, as a snapshot of itself", snapshot.fullName());
    return merging;
  }

  private void merge(VolumeRow volume, VolumeRow snapshot, String merging) {
    builder
        .step(
            Step.of(
                    "merge %s into %s".formatted(context.in(merging), volume.fullName()),
                    LvmCommand.of("lvconvert", "--merge", "-i", "1", context.in(merging)),
                    new Condition.Merging(context.groupUuid(), merging))
                .requiring(
                    new Condition.Named(snapshot.uuid(), merging),
                    new Condition.NotInUse(snapshot.uuid(), context.in(merging)))
                .within(Step.LONG))
        .expect("%s is what %s is now", volume.fullName(), snapshot.fullName());
    if (volume.open().isYes()) {
      builder.note(
          "%s is in use, so nothing changes in it yet: %s",
          volume.fullName(), completion(volume.fullName()));
    }
    builder.note("a merge cannot be stopped or taken back; other snapshots of the volume stay");
  }

  /// How to complete a deferred merge.
  static String completion(String volume) {
    return "the merge into %1$s waits until %1$s is not in use: unmount it, then run: lumeo lvm volume activate %1$s"
        .formatted(volume);
  }
}
