package io.lumeo.lvm.plan;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Refused;
import io.lumeo.lvm.LvmCommandBuilder;
import io.lumeo.lvm.report.LogicalVolumeRow;
import io.lumeo.problem.Message;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change.Activate;
import io.lumeo.storage.plan.Change.CreateVolume;
import io.lumeo.storage.plan.ExecutablePlan;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/// Plans that create and activate volumes, and the steps that other plans share.
record LvmVolumePlanner(LvmPlanContext context, LvmPlanBuilder builder) {
  ExecutablePlan<LvmPlanStep> create(CreateVolume change) throws StorageException {
    var tags = builder.newVolume(change.name(), change.tags()).tags();
    if (change.sizeBytes() <= 0) {
      throw new Refused(Message.of("the volume size must be positive"));
    }
    if (change.keyFile() != null) {
      EncryptionPlanner.check(context, change.sizeBytes(), change.keyFile());
      tags.add(VolumeTags.keyFile(change.keyFile()));
    }
    long extents = context.extents(change.sizeBytes());
    if (extents * context.extentBytes() != change.sizeBytes()) {
      builder.note("rounded up to whole extents: %s", context.formatSize(extents));
    }
    builder.backUp();
    return change.pool().equals(context.groupUuid())
        ? createThick(change, extents, tags)
        : createThin(change, extents, tags);
  }

  private ExecutablePlan<LvmPlanStep> createThick(
      CreateVolume change, long extents, Set<String> tags) throws StorageException {
    context.checkFreeSpace(extents, List.of());
    // -y wipes stale signatures in the allocated space without prompting.
    var arguments =
        new ArrayList<>(List.of("-y", "-Wy", "-l", Long.toString(extents), "-n", change.name()));
    arguments.addAll(LvmSnapshotPlanner.addTagOptions(context, tags));
    arguments.add(context.groupName());
    return addCreationSteps(change, PlanStepCondition.CreatedVolumeKind.THICK, arguments)
        .expect("a volume %s of %s", context.qualify(change.name()), context.formatSize(extents))
        .expect("%s: %d extents will be allocated", context.groupName(), extents)
        .build();
  }

  private ExecutablePlan<LvmPlanStep> createThin(
      CreateVolume change, long extents, Set<String> tags) throws StorageException {
    var pool = context.volume(change.pool());
    LvmChangeValidator.requireThinPool(pool);
    LvmChangeValidator.checkPoolAcceptsVolume(context, pool);
    var arguments =
        new ArrayList<>(
            List.of("-T", "-V", extents * context.extentBytes() + "b", "-n", change.name()));
    arguments.addAll(LvmSnapshotPlanner.addTagOptions(context, tags));
    arguments.add(pool.fullName());
    return addCreationSteps(change, PlanStepCondition.CreatedVolumeKind.THIN, arguments)
        .expect(
            "a thin volume %s of %s in %s",
            context.qualify(change.name()), context.formatSize(extents), pool.fullName())
        .note("space is allocated on write; monitor the pool's usage")
        .build();
  }

  private LvmPlanBuilder addCreationSteps(
      CreateVolume change, PlanStepCondition.CreatedVolumeKind kind, List<String> arguments) {
    builder.step(createStep(context, change.name(), kind, arguments));
    if (change.keyFile() != null) {
      new EncryptionPlanner(context, builder).encrypt(change.name(), kind, change.keyFile());
    }
    return builder;
  }

  /// The `lvcreate` step of any new volume, snapshot or pool.
  static LvmPlanStep createStep(
      LvmPlanContext context,
      Message title,
      String name,
      PlanStepCondition.CreatedVolumeKind kind,
      List<String> arguments) {
    return LvmPlanStep.of(
            title,
            LvmCommandBuilder.of("lvcreate", arguments),
            context.createdCondition(name, kind))
        .withPreconditions(new PlanStepCondition.NameFree(context.groupUuid(), name))
        .withUndo(LvmCommandBuilder.of("lvremove", "-y", context.qualify(name)));
  }

  static LvmPlanStep createStep(
      LvmPlanContext context,
      String name,
      PlanStepCondition.CreatedVolumeKind kind,
      List<String> arguments) {
    return createStep(
        context, Message.of("create volume %s", context.qualify(name)), name, kind, arguments);
  }

  ExecutablePlan<LvmPlanStep> activate(Activate change) throws StorageException {
    var volume = context.volume(change.volume());
    LvmChangeValidator.requireVisible(volume);
    builder.affects(volume);
    if (change.active() && LvmChangeValidator.hasMerge(volume)) {
      return completeMerge(volume);
    }
    if (volume.active() == change.active()) {
      return builder.noChange(
          Message.of(
              change.active() ? "%s is already active" : "%s is already inactive",
              volume.fullName()));
    }
    if (LvmChangeValidator.hasMerge(volume)) {
      builder.backUp(); // deactivation can complete the merge
    }
    return change.active()
        ? builder.step(activateStep(volume, volume.name())).build()
        : deactivate(volume);
  }

  private ExecutablePlan<LvmPlanStep> completeMerge(LogicalVolumeRow volume)
      throws StorageException {
    LvmChangeValidator.requireNotInUse(volume);
    var snapshot =
        context.group().volumes().stream()
            .filter(other -> other.hidden() && other.origin().equals(volume.name()))
            .findFirst()
            .orElseThrow(() ->
                new Refused(
                    Message.of(
                        "a merge into %s is in progress; wait for it to finish",
                        volume.fullName())));
    LvmChangeValidator.checkPoolAllowsDeletion(context, volume);
    if (!snapshot.mergeFailed()) {
      LvmChangeValidator.requireValidSnapshot(snapshot);
    }
    builder
        .backUp()
        .expect(
            "%s has the content of %s once the merge is complete",
            volume.fullName(), snapshot.fullName());
    if (volume.active()) {
      builder.step(snapshot.isThin() ? thinMerge(volume, snapshot) : beginMerge(volume));
    } else {
      // Activation starts the merge, which deactivation does not undo.
      builder.step(activateStep(volume, volume.name()).withUndo(List.of()));
    }
    return snapshot.isThin() ? builder.build() : builder.step(awaitMerge(volume, snapshot)).build();
  }

  private static LvmPlanStep thinMerge(LogicalVolumeRow volume, LogicalVolumeRow snapshot) {
    return LvmPlanStep.of(
            Message.of("complete the merge into %s", volume.fullName()),
            refresh(volume),
            new PlanStepCondition.Absent(snapshot.uuid(), snapshot.fullName()))
        .withPreconditions(new PlanStepCondition.NotInUse(volume.uuid(), volume.fullName()))
        .withTimeout(LvmPlanStep.LONG_TIMEOUT);
  }

  private static List<String> refresh(LogicalVolumeRow volume) {
    return LvmCommandBuilder.of("lvchange", "--refresh", volume.fullName());
  }

  /// Starts merging a classic snapshot. The merge continues after the command exits.
  private static LvmPlanStep beginMerge(LogicalVolumeRow volume) {
    return LvmPlanStep.of(
            Message.of("begin the merge into %s", volume.fullName()),
            refresh(volume),
            new PlanStepCondition.CommandSucceeded())
        .withPreconditions(new PlanStepCondition.NotInUse(volume.uuid(), volume.fullName()))
        .withTimeout(LvmPlanStep.LONG_TIMEOUT);
  }

  /// Runs lvmpolld's merge polling in the foreground. Concurrent pollers are harmless: the first to
  /// see the merge end removes the snapshot.
  private static LvmPlanStep awaitMerge(LogicalVolumeRow volume, LogicalVolumeRow snapshot) {
    return LvmPlanStep.of(
            Message.of("wait until %s is merged", snapshot.fullName()),
            LvmCommandBuilder.of(
                "lvpoll", "--polloperation", "merge", "-i", "1", volume.fullName()),
            new PlanStepCondition.Absent(snapshot.uuid(), snapshot.fullName()))
        .withTimeout(LvmPlanStep.LONG_TIMEOUT);
  }

  /// Without `-K`, LVM reports success but leaves a volume with the skip flag inactive.
  static LvmPlanStep activateStep(LogicalVolumeRow volume, String name) {
    var full = volume.group() + "/" + name;
    return LvmPlanStep.of(
            Message.of("activate %s", full),
            LvmCommandBuilder.of("lvchange", "-ay", "-K", full),
            new PlanStepCondition.Active(volume.uuid(), full, true))
        .withPreconditions(new PlanStepCondition.Named(volume.uuid(), name))
        .withUndo(LvmCommandBuilder.of("lvchange", "-an", full));
  }

  static LvmPlanStep deactivateStep(LogicalVolumeRow volume, String name) {
    var full = volume.group() + "/" + name;
    return LvmPlanStep.of(
            Message.of("deactivate %s", full),
            LvmCommandBuilder.of("lvchange", "-an", full),
            new PlanStepCondition.Active(volume.uuid(), full, false))
        .withPreconditions(
            new PlanStepCondition.Named(volume.uuid(), name),
            new PlanStepCondition.NotInUse(volume.uuid(), full))
        .withUndo(LvmCommandBuilder.of("lvchange", "-ay", "-K", full));
  }

  private ExecutablePlan<LvmPlanStep> deactivate(LogicalVolumeRow volume) throws StorageException {
    if (volume.isClassicSnapshot()) {
      throw new Refused(
          Message.of(
              "%s is a classic snapshot, and deactivating it would also deactivate its origin",
              volume.fullName()));
    }
    LvmChangeValidator.requireNotPool(volume);
    LvmChangeValidator.requireNotInUse(volume);
    for (var snapshot : context.classicSnapshotsOf(volume)) {
      LvmChangeValidator.requireNotInUse(snapshot);
      builder.note("its snapshot %s is also deactivated", snapshot.fullName());
    }
    return builder.step(deactivateStep(volume, volume.name())).build();
  }

  static LvmPlanStep renameStep(LvmPlanContext context, LogicalVolumeRow volume, String newName) {
    return LvmPlanStep.of(
            Message.of("rename %s to %s", volume.fullName(), newName),
            LvmCommandBuilder.of("lvrename", context.groupName(), volume.name(), newName),
            new PlanStepCondition.Named(volume.uuid(), newName))
        .withPreconditions(
            new PlanStepCondition.Named(volume.uuid(), volume.name()),
            new PlanStepCondition.NameFree(context.groupUuid(), newName))
        .withUndo(LvmCommandBuilder.of("lvrename", context.groupName(), newName, volume.name()));
  }

  /// The step that changes tags. `name` is the volume's name when the step runs.
  static LvmPlanStep tagStep(
      LogicalVolumeRow volume, String name, SortedSet<String> add, SortedSet<String> remove) {
    var full = volume.group() + "/" + name;
    return LvmPlanStep.of(
            Message.of("change the tags of %s", full),
            LvmCommandBuilder.of("lvchange", tagOptions(add, remove, full)),
            new PlanStepCondition.Tagged(volume.uuid(), full, add, remove))
        .withPreconditions(new PlanStepCondition.Named(volume.uuid(), name))
        .withUndo(LvmCommandBuilder.of("lvchange", tagOptions(remove, add, full)));
  }

  static List<String> tagOptions(
      Collection<String> add, Collection<String> remove, String fullName) {
    var arguments = new ArrayList<String>();
    remove.forEach(tag -> arguments.addAll(List.of("--deltag", tag)));
    add.forEach(tag -> arguments.addAll(List.of("--addtag", tag)));
    arguments.add(fullName);
    return arguments;
  }

  static LvmPlanStep removeStep(LogicalVolumeRow volume) {
    return LvmPlanStep.of(
            Message.of("permanently remove %s", volume.fullName()),
            LvmCommandBuilder.of("lvremove", "-y", volume.fullName()),
            new PlanStepCondition.Absent(volume.uuid(), volume.fullName()))
        .withPreconditions(
            new PlanStepCondition.Named(volume.uuid(), volume.name()),
            new PlanStepCondition.TaggedOnly(
                volume.uuid(), volume.fullName(), new TreeSet<>(volume.tags())),
            new PlanStepCondition.NotInUse(volume.uuid(), volume.fullName()));
  }
}
