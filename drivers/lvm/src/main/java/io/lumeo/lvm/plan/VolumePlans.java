package io.lumeo.lvm.plan;

import io.lumeo.lvm.LvmCommand;
import io.lumeo.lvm.report.VolumeRow;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.StorageSystemException.Refused;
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
record VolumePlans(PlanContext context, LvmPlanBuilder builder) {
  ExecutablePlan<Step> create(CreateVolume change) throws StorageSystemException {
    var tags = builder.newVolume(change.name(), change.tags()).tags();
    if (change.sizeBytes() <= 0) {
      throw new Refused("the volume size must be positive");
    }
    if (change.keyFile() != null) {
      EncryptionPlans.check(context, change.sizeBytes(), change.keyFile());
      tags.add(VolumeTags.keyFile(change.keyFile()));
    }
    long extents = context.extents(change.sizeBytes());
    if (extents * context.extentBytes() != change.sizeBytes()) {
      builder.note("rounded up to whole extents: %s", context.size(extents));
    }
    builder.backUp();
    return change.pool().equals(context.groupUuid())
        ? thick(change, extents, tags)
        : thin(change, extents, tags);
  }

  private ExecutablePlan<Step> thick(CreateVolume change, long extents, Set<String> tags)
      throws StorageSystemException {
    context.checkRoom(extents, List.of());
    // -y wipes stale signatures in the allocated space without prompting.
    var arguments =
        new ArrayList<>(List.of("-y", "-Wy", "-l", Long.toString(extents), "-n", change.name()));
    arguments.addAll(SnapshotPlans.tagsOf(context, tags));
    arguments.add(context.groupName());
    return made(change, Condition.Kind.THICK, arguments)
        .expect("a volume %s of %s", context.in(change.name()), context.size(extents))
        .expect("%s: %d extents taken", context.groupName(), extents)
        .build();
  }

  private ExecutablePlan<Step> thin(CreateVolume change, long extents, Set<String> tags)
      throws StorageSystemException {
    var pool = context.volume(change.pool());
    Guards.isAPool(pool);
    Guards.poolAdmits(context, pool);
    var arguments =
        new ArrayList<>(
            List.of("-T", "-V", extents * context.extentBytes() + "b", "-n", change.name()));
    arguments.addAll(SnapshotPlans.tagsOf(context, tags));
    arguments.add(pool.fullName());
    return made(change, Condition.Kind.THIN, arguments)
        .expect(
            "a thin volume %s of %s in %s",
            context.in(change.name()), context.size(extents), pool.fullName())
        .note("space is allocated on write; monitor the pool's usage")
        .build();
  }

  private LvmPlanBuilder made(CreateVolume change, Condition.Kind kind, List<String> arguments) {
    builder.step(creation(context, change.name(), kind, arguments));
    if (change.keyFile() != null) {
      new EncryptionPlans(context, builder).encrypt(change.name(), kind, change.keyFile());
    }
    return builder;
  }

  /// The `lvcreate` step of any new volume, snapshot or pool.
  static Step creation(
      PlanContext context, String title, String name, Condition.Kind kind, List<String> arguments) {
    return Step.of(title, LvmCommand.of("lvcreate", arguments), context.made(name, kind))
        .requiring(new Condition.NameFree(context.groupUuid(), name))
        .undoneBy(LvmCommand.of("lvremove", "-y", context.in(name)));
  }

  static Step creation(
      PlanContext context, String name, Condition.Kind kind, List<String> arguments) {
    return creation(
        context, "create volume %s".formatted(context.in(name)), name, kind, arguments);
  }

  ExecutablePlan<Step> activate(Activate change) throws StorageSystemException {
    var volume = context.volume(change.volume());
    Guards.visible(volume);
    builder.touching(volume);
    if (change.active() && Guards.hasMerge(volume)) {
      return completeMerge(volume);
    }
    if (volume.active() == change.active()) {
      return builder.alreadySo(
          "%s is already %s".formatted(volume.fullName(), change.active() ? "active" : "inactive"));
    }
    if (Guards.hasMerge(volume)) {
      builder.backUp(); // deactivation can complete the merge
    }
    return change.active()
        ? builder.step(activation(volume, volume.name())).build()
        : deactivate(volume);
  }

  private ExecutablePlan<Step> completeMerge(VolumeRow volume) throws StorageSystemException {
    Guards.notInUse(volume);
    var snapshot =
        context.group().volumes().stream()
            .filter(other -> other.hidden() && other.origin().equals(volume.name()))
            .findFirst()
            .orElseThrow(() ->
                new Refused(
                    "a merge into %s is in progress; wait for it to finish"
                        .formatted(volume.fullName())));
    Guards.poolAllowsDeletionOf(context, volume);
    if (!snapshot.mergeFailed()) {
      Guards.snapshotIsValid(snapshot);
    }
    builder.backUp().expect("%s has the content of %s", volume.fullName(), snapshot.fullName());
    if (volume.active()) {
      builder.step(snapshot.isThin() ? thinMerge(volume, snapshot) : beginMerge(volume));
    } else {
      // Activation starts the merge, which deactivation does not undo.
      builder.step(activation(volume, volume.name()).undoneBy(List.of()));
    }
    return snapshot.isThin() ? builder.build() : builder.step(awaitMerge(volume, snapshot)).build();
  }

  private static Step thinMerge(VolumeRow volume, VolumeRow snapshot) {
    return Step.of(
            "complete the merge into %s".formatted(volume.fullName()),
            refresh(volume),
            new Condition.Gone(snapshot.uuid(), snapshot.fullName()))
        .requiring(new Condition.NotInUse(volume.uuid(), volume.fullName()))
        .within(Step.LONG);
  }

  private static List<String> refresh(VolumeRow volume) {
    return LvmCommand.of("lvchange", "--refresh", volume.fullName());
  }

  /// Starts merging a classic snapshot. The merge continues after the command exits.
  private static Step beginMerge(VolumeRow volume) {
    return Step.of(
            "begin the merge into %s".formatted(volume.fullName()),
            refresh(volume),
            new Condition.Repeated())
        .requiring(new Condition.NotInUse(volume.uuid(), volume.fullName()))
        .within(Step.LONG);
  }

  /// Runs lvmpolld's merge polling in the foreground. Concurrent pollers are harmless: the first to
  /// see the merge end removes the snapshot.
  private static Step awaitMerge(VolumeRow volume, VolumeRow snapshot) {
    return Step.of(
            "wait until %s is merged".formatted(snapshot.fullName()),
            LvmCommand.of("lvpoll", "--polloperation", "merge", "-i", "1", volume.fullName()),
            new Condition.Gone(snapshot.uuid(), snapshot.fullName()))
        .within(Step.LONG);
  }

  /// Without `-K`, LVM reports success but leaves a volume with the skip flag inactive.
  static Step activation(VolumeRow volume, String name) {
    var full = volume.group() + "/" + name;
    return Step.of(
            "activate %s".formatted(full),
            LvmCommand.of("lvchange", "-ay", "-K", full),
            new Condition.Active(volume.uuid(), full, true))
        .requiring(new Condition.Named(volume.uuid(), name))
        .undoneBy(LvmCommand.of("lvchange", "-an", full));
  }

  static Step deactivation(VolumeRow volume, String name) {
    var full = volume.group() + "/" + name;
    return Step.of(
            "deactivate %s".formatted(full),
            LvmCommand.of("lvchange", "-an", full),
            new Condition.Active(volume.uuid(), full, false))
        .requiring(
            new Condition.Named(volume.uuid(), name), new Condition.NotInUse(volume.uuid(), full))
        .undoneBy(LvmCommand.of("lvchange", "-ay", "-K", full));
  }

  private ExecutablePlan<Step> deactivate(VolumeRow volume) throws StorageSystemException {
    if (volume.isClassicSnapshot()) {
      throw new Refused(
          "%s is a classic snapshot, and deactivating it would also deactivate its origin"
              .formatted(volume.fullName()));
    }
    Guards.isNotAPool(volume);
    Guards.notInUse(volume);
    for (var snapshot : context.classicSnapshotsOf(volume)) {
      Guards.notInUse(snapshot);
      builder.note("its snapshot %s is also deactivated", snapshot.fullName());
    }
    return builder.step(deactivation(volume, volume.name())).build();
  }

  static Step renaming(PlanContext context, VolumeRow volume, String newName) {
    return Step.of(
            "rename %s to %s".formatted(volume.fullName(), newName),
            LvmCommand.of("lvrename", context.groupName(), volume.name(), newName),
            new Condition.Named(volume.uuid(), newName))
        .requiring(
            new Condition.Named(volume.uuid(), volume.name()),
            new Condition.NameFree(context.groupUuid(), newName))
        .undoneBy(LvmCommand.of("lvrename", context.groupName(), newName, volume.name()));
  }

  /// The step that changes tags. `name` is the volume's name when the step runs.
  static Step tagging(
      VolumeRow volume, String name, SortedSet<String> add, SortedSet<String> remove) {
    var full = volume.group() + "/" + name;
    return Step.of(
            "change the tags of %s".formatted(full),
            LvmCommand.of("lvchange", tagOptions(add, remove, full)),
            new Condition.Tagged(volume.uuid(), full, add, remove))
        .requiring(new Condition.Named(volume.uuid(), name))
        .undoneBy(LvmCommand.of("lvchange", tagOptions(remove, add, full)));
  }

  static List<String> tagOptions(
      Collection<String> add, Collection<String> remove, String fullName) {
    var arguments = new ArrayList<String>();
    remove.forEach(tag -> arguments.addAll(List.of("--deltag", tag)));
    add.forEach(tag -> arguments.addAll(List.of("--addtag", tag)));
    arguments.add(fullName);
    return arguments;
  }

  static Step removing(VolumeRow volume) {
    return Step.of(
            "permanently remove %s".formatted(volume.fullName()),
            LvmCommand.of("lvremove", "-y", volume.fullName()),
            new Condition.Gone(volume.uuid(), volume.fullName()))
        .requiring(
            new Condition.Named(volume.uuid(), volume.name()),
            new Condition.TaggedOnly(
                volume.uuid(), volume.fullName(), new TreeSet<>(volume.tags())),
            new Condition.NotInUse(volume.uuid(), volume.fullName()));
  }
}
