package io.lumeo.lvm.plan;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Refused;
import io.lumeo.lvm.LvmCommandBuilder;
import io.lumeo.lvm.report.LogicalVolumeRow;
import io.lumeo.problem.Message;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change.RollBack;
import io.lumeo.storage.plan.ExecutablePlan;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/// Plans the rollback of a volume to a snapshot.
///
/// LVM's merge consumes the snapshot, and for thin volumes it works only once: afterwards LVM has
/// forgotten the origin of all other snapshots. So a thin volume is replaced by a new snapshot of
/// the snapshot, which takes over its name, tags and
/// [identity][io.lumeo.lvm.inventory.VolumeUuidResolver]. A merge is used where it is possible and
/// does more: it needs no free space, and can wait for a volume that is in use.
public record RollbackPlanner(LvmPlanContext context, LvmPlanBuilder builder) {
  private static final String MERGING_NAME = "lumeo-merge-";
  private static final String REPLACEMENT_NAME = "lumeo-rollback-";

  ExecutablePlan<LvmPlanStep> rollBack(RollBack change) throws StorageException {
    var volume = context.volume(change.volume());
    var snapshot = context.volume(change.snapshot());
    LvmChangeValidator.requireVisible(volume);
    LvmChangeValidator.requireVisible(snapshot);
    LvmChangeValidator.requireStable(volume);
    LvmChangeValidator.requireStable(snapshot);
    VolumeTags.checkNotInTrash(volume.tags());
    LvmChangeValidator.requireSnapshotOf(snapshot, volume);
    if (volume.isThinSnapshot() && volume.readOnly()) {
      throw new Refused(
          Message.of(
              "cannot roll back %s: it is a read-only snapshot; clone it instead",
              volume.fullName()));
    }
    checkNoLeftoverReplacement(volume);
    LvmChangeValidator.requireIntactStore(snapshot);
    LvmChangeValidator.checkPoolAllowsDeletion(context, volume);
    LvmChangeValidator.requireNotInUse(snapshot);
    if (!change.keepSnapshot()) {
      builder.checkNotHeld(snapshot.uuid());
    }
    builder.affects(volume).backUp();
    if (change.safetySnapshot() != null) {
      addSafetySnapshot(volume, snapshot, change.safetySnapshot());
    }
    if (snapshot.isThin()) {
      checkNoDependents(volume);
      recordOrigins(volume, change);
    }
    if (shouldMerge(volume, snapshot, change)) {
      checkNoDependents(snapshot);
      var merging = change.keepSnapshot() ? preserveSnapshot(snapshot) : snapshot.name();
      builder.rollBackInPlace(change, () -> merge(volume, snapshot, merging));
    } else {
      replace(volume, snapshot, builder.tagsAfterRollback(change));
      if (!change.keepSnapshot()) {
        checkNoDependents(snapshot);
        builder.step(LvmVolumePlanner.removeStep(snapshot));
      }
    }
    return builder
        .expect(
            "%s has the content of %s once the rollback is complete",
            volume.fullName(), snapshot.fullName())
        .build();
  }

  private static boolean shouldMerge(
      LogicalVolumeRow volume, LogicalVolumeRow snapshot, RollBack change) {
    return snapshot.origin().equals(volume.name())
        && (!snapshot.isThin() || !change.keepSnapshot() || volume.open().isYes());
  }

  /// The replacement of an interrupted rollback would take over the volume's identity.
  private void checkNoLeftoverReplacement(LogicalVolumeRow volume) throws Refused {
    for (var other : context.group().volumes()) {
      if (!other.uuid().equals(volume.uuid())
          && other.tags().contains(VolumeTags.identity(volume.uuid()))) {
        throw new Refused(
            Message.of(
                "%s is left from an interrupted rollback; undo that plan first, or remove the leftover with lvremove",
                other.fullName()));
      }
    }
  }

  private void checkNoDependents(LogicalVolumeRow removed) throws Refused {
    LvmChangeValidator.requireNoClassicSnapshots(context, removed);
    LvmChangeValidator.requireNotExternalOrigin(removed);
  }

  /// Tags the snapshots that other programs took, before LVM forgets their origin.
  private void recordOrigins(LogicalVolumeRow volume, RollBack change) {
    var tag = new TreeSet<>(List.of(VolumeTags.origin(volume.uuid())));
    for (var other : context.group().volumes()) {
      boolean stays = change.keepSnapshot() || !other.uuid().equals(change.snapshot());
      if (stays && other.originUuid().equals(volume.uuid()) && !other.tags().containsAll(tag)) {
        builder.step(LvmVolumePlanner.tagStep(other, other.name(), tag, new TreeSet<>()));
      }
    }
  }

  private void addSafetySnapshot(LogicalVolumeRow volume, LogicalVolumeRow snapshot, String name)
      throws StorageException {
    var naming = builder.newSnapshot(volume.uuid(), name, List.of());
    if (snapshot.isThin()) {
      LvmChangeValidator.checkPoolAcceptsSnapshot(context, volume);
      builder.frozenStep(
          LvmSnapshotPlanner.thinSnapshotStep(context, volume.name(), naming, false, true));
    } else {
      // The merge overwrites only the chunks that the snapshot holds, so a store of equal size
      // suffices.
      long extents = context.extents(snapshot.sizeBytes());
      context.checkFreeSpace(extents, List.of());
      LvmSnapshotPlanner.warnIfAmbiguousAtBoot(context, builder, volume);
      builder.frozenStep(
          LvmSnapshotPlanner.classicSnapshotStep(context, volume, naming, extents, false));
    }
    builder.expect(
        "%s will keep the content that %s had before the rollback",
        context.qualify(naming.storedName()), volume.fullName());
  }

  /// Renames the snapshot for the merge, and puts a snapshot of it in its place.
  private String preserveSnapshot(LogicalVolumeRow snapshot) throws StorageException {
    if (!snapshot.isThin()) {
      throw new Refused(
          Message.of(
              "cannot keep classic snapshot %s because the merge consumes it; roll back"
                  + " without keeping it, or copy it manually first",
              snapshot.fullName()));
    }
    var merging = MERGING_NAME + context.id().shortId();
    builder.reserveName(merging);
    LvmChangeValidator.checkPoolAcceptsSnapshot(context, snapshot);
    builder
        .step(
            LvmPlanStep.on(
                    snapshot,
                    Message.of(
                        "rename %s to %s, which will be merged", snapshot.fullName(), merging),
                    LvmCommandBuilder.of("lvrename", context.groupName(), snapshot.name(), merging),
                    new PlanStepCondition.Named(snapshot.uuid(), merging))
                .withUndo(
                    LvmCommandBuilder.of(
                        "lvrename", context.groupName(), merging, snapshot.name())))
        .step(
            replacementStep(snapshot, snapshot.tags(), merging, snapshot.name(), snapshot.active()))
        .expect("%s is kept as an identical new snapshot", snapshot.fullName());
    return merging;
  }

  private void merge(LogicalVolumeRow volume, LogicalVolumeRow snapshot, String merging) {
    builder.step(
        LvmPlanStep.of(
                Message.of("merge %s into %s", context.qualify(merging), volume.fullName()),
                LvmCommandBuilder.of("lvconvert", "--merge", "-i", "1", context.qualify(merging)),
                new PlanStepCondition.Merging(context.groupUuid(), merging))
            .withPreconditions(
                new PlanStepCondition.Named(snapshot.uuid(), merging),
                new PlanStepCondition.NotInUse(snapshot.uuid(), context.qualify(merging)),
                new PlanStepCondition.Restorable(snapshot.uuid(), context.qualify(merging)))
            .withTimeout(LvmPlanStep.LONG_TIMEOUT));
    if (volume.open().isYes()) {
      builder.note(
          "%s is in use, so the rollback is deferred: %s",
          volume.fullName(), pendingMergeMessage(volume.fullName()));
    }
    builder.note("a merge cannot be stopped or undone; other snapshots of the volume are kept");
  }

  /// The removal of the old volume is the commit point. Until then the replacement is inactive, so
  /// that undoing the plan loses no write.
  private void replace(LogicalVolumeRow volume, LogicalVolumeRow snapshot, Set<String> tags)
      throws StorageException {
    var name = volume.fullName();
    var temporary = REPLACEMENT_NAME + context.id().shortId();
    LvmChangeValidator.requireNotInUse(volume);
    LvmChangeValidator.checkPoolAcceptsSnapshot(context, snapshot);
    builder.reserveName(temporary);
    var named = new PlanStepCondition.Named(volume.uuid(), volume.name());
    var replaced = new PlanStepCondition.Named(volume.uuid(), temporary);
    builder
        .step(
            replacementStep(volume, tags, snapshot.name(), temporary, false)
                .withPreconditions(new PlanStepCondition.Named(snapshot.uuid(), snapshot.name())))
        .step(
            LvmPlanStep.of(
                    Message.of("discard the current content of %s", name),
                    LvmCommandBuilder.of("lvremove", "-y", name),
                    new PlanStepCondition.Removed(volume.lvmUuid(), name))
                .withPreconditions(
                    named,
                    context.createdCondition(temporary, PlanStepCondition.CreatedVolumeKind.THIN),
                    new PlanStepCondition.NotInUse(volume.uuid(), name),
                    new PlanStepCondition.Restorable(snapshot.uuid(), snapshot.fullName()))
                .withTimeout(LvmPlanStep.LONG_TIMEOUT))
        .step(
            LvmPlanStep.of(
                    Message.of("rename %s to %s", context.qualify(temporary), volume.name()),
                    LvmCommandBuilder.of("lvrename", context.groupName(), temporary, volume.name()),
                    named)
                .withPreconditions(replaced))
        .note(
            "%s gets a new LV UUID; its read-ahead, device number and autoactivation are"
                + " reset to LVM's defaults",
            name);
    if (!volume.skipsActivation()) {
      builder.step(
          LvmPlanStep.on(
              volume,
              Message.of("clear the activation skip flag of %s", name),
              LvmCommandBuilder.of("lvchange", "-kn", name),
              new PlanStepCondition.CommandSucceeded()));
    }
    if (volume.active()) {
      builder.step(LvmVolumePlanner.activateStep(volume, volume.name()));
    }
  }

  /// The step that creates a snapshot of `source` with the identity and permission of
  /// `predecessor`.
  private LvmPlanStep replacementStep(
      LogicalVolumeRow predecessor,
      Collection<String> tags,
      String source,
      String name,
      boolean active) {
    var arguments = new ArrayList<>(List.of("-s"));
    arguments.addAll(LvmSnapshotPlanner.activationSkipOptions(active));
    if (predecessor.readOnly()) {
      arguments.add("-pr");
    }
    arguments.addAll(List.of("-n", name));
    arguments.addAll(
        LvmVolumePlanner.tagOptions(
            withIdentity(tags, predecessor), List.of(), context.qualify(source)));
    return LvmVolumePlanner.createStep(
        context,
        Message.of("take the thin snapshot %s", context.qualify(name)),
        name,
        PlanStepCondition.CreatedVolumeKind.THIN,
        arguments);
  }

  private SortedSet<String> withIdentity(Collection<String> given, LogicalVolumeRow predecessor) {
    var tags = new TreeSet<>(given);
    tags.removeIf(tag -> VolumeTags.planIdIn(List.of(tag)).isPresent());
    tags.add(VolumeTags.planTag(context.id()));
    tags.add(VolumeTags.identity(predecessor.uuid()));
    if (!predecessor.originUuid().isEmpty()) {
      tags.add(VolumeTags.origin(predecessor.originUuid()));
    }
    predecessor.sequence().map(VolumeTags::sequence).ifPresent(tags::add);
    var createdAt = predecessor.createdAt();
    if (createdAt != null) {
      tags.add(VolumeTags.created(createdAt));
    }
    return tags;
  }

  /// Returns instructions for completing a deferred merge.
  public static Message pendingMergeMessage(String volume) {
    return Message.of(
        "the merge into %s waits until %s is not in use: unmount it, then run: %s",
        volume, volume, RemedyAction.ACTIVATE_VOLUME.of(volume).command());
  }
}
