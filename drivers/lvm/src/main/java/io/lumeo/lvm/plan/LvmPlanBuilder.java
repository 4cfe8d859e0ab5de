package io.lumeo.lvm.plan;

import io.lumeo.commands.FileSystemFreeze;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.lvm.LvmCommand;
import io.lumeo.lvm.execution.BackupName;
import io.lumeo.lvm.report.VolumeRow;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.StorageSystemException.Refused;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.naming.VolumeRef;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.ExecutablePlan;
import io.lumeo.storage.plan.PlanBuilder;
import io.lumeo.storage.plan.VolumeUpdate;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Builds a plan of LVM steps for one volume group.
public final class LvmPlanBuilder extends PlanBuilder<Step, LvmPlanBuilder> {
  private final String system;
  private final PlanContext context;
  private final Change change;

  public LvmPlanBuilder(String system, PlanContext context, Change change) {
    super(context.id());
    this.system = system;
    this.context = context;
    this.change = change;
  }

  @Override
  protected VolumeRef volume(String uuid) throws StorageSystemException {
    return ref(context.volume(uuid));
  }

  @Override
  protected Optional<VolumeRef> findByName(String storedName, @Nullable String owner) {
    return context.group().volume(storedName).map(LvmPlanBuilder::ref);
  }

  private static VolumeRef ref(VolumeRow row) {
    return new VolumeRef(
        row.uuid(),
        row.name(),
        row.isThinSnapshot() || row.isClassicSnapshot(),
        row.originUuid().isEmpty() ? null : row.originUuid(),
        row.tags());
  }

  @Override
  protected String displayName(String name) {
    return context.in(name);
  }

  /// The name of a volume that may get hidden sub-volumes must allow for their suffixes.
  @Override
  protected void checkName(String name, @Nullable String renamed) throws StorageSystemException {
    var volume = renamed == null ? null : context.volume(renamed);
    boolean mayHaveParts =
        volume == null
            ? (change instanceof Change.CreateVolume || change instanceof Change.CreateThinPool)
            : !volume.isThin() && !volume.isClassicSnapshot();
    Names.checkVolume(
        context.groupName(),
        name,
        mayHaveParts
            ? LvmNameRules.LONGEST_DEVICE_NAME
            : LvmNameRules.LONGEST_SNAPSHOT_DEVICE_NAME);
  }

  @Override
  protected void checkTag(String tag) throws Refused {
    Names.checkTag(tag);
  }

  @Override
  protected void checkRemovable(String uuid) throws StorageSystemException {
    var volume = context.volume(uuid);
    Guards.visible(volume);
    Guards.isNotAPool(volume);
    Guards.madeByLumeo(volume);
    Guards.settled(volume);
    Guards.notInUse(volume);
    Guards.hasNoClassicSnapshots(context, volume);
    Guards.isNoExternalOrigin(volume);
  }

  /// Renaming and tagging are two commands. They are ordered so that a volume with a trash name
  /// always has the tag with its former name.
  @Override
  protected void update(VolumeUpdate update) throws StorageSystemException {
    var volume = context.volume(update.uuid());
    var name = update.storedName();
    Guards.visible(volume);
    if (update.renames() || update.leavesTrash()) {
      Guards.settled(volume);
    }
    touching(volume).backUp();
    if (update.entersTrash()) {
      moveToTrash(volume, update);
      return;
    }
    if (update.renames()) {
      step(VolumePlans.renaming(context, volume, name));
    }
    if (!update.tags().equals(volume.tags())) {
      step(VolumePlans.tagging(volume, name, update.addedTags(), update.removedTags()));
    }
    if (update.leavesTrash() && !volume.active()) {
      step(VolumePlans.activation(volume, name));
    }
    if (change instanceof Change.Rename) {
      note("references to %s, such as in fstab, must be updated", context.device(volume.name()));
    }
  }

  private void moveToTrash(VolumeRow volume, VolumeUpdate update) {
    var added = update.addedTags();
    if (volume.readOnly()) {
      added.add(VolumeTags.TRASH_READ_ONLY);
    }
    step(VolumePlans.tagging(volume, volume.name(), added, update.removedTags()));
    step(VolumePlans.renaming(context, volume, update.storedName()));
    if (volume.isClassicSnapshot()) {
      note("a classic snapshot keeps filling as its origin changes, and can overflow");
    } else if (volume.active()) {
      step(VolumePlans.deactivation(volume, update.storedName()));
    }
  }

  @Override
  protected LvmPlanBuilder remove(String uuid) throws StorageSystemException {
    var volume = context.volume(uuid);
    if (volume.tags().contains(VolumeTags.TRASH_READ_ONLY) && !volume.readOnly()) {
      throw new Refused(
          "%s was made writable in the trash and may hold new data".formatted(volume.fullName()),
          RemedyAction.RESTORE_FROM_TRASH
              .of(volume.fullName())
              .withInstruction("restore it: {command}"));
    }
    Guards.poolAllowsDeletionOf(context, volume);
    return removal(volume);
  }

  /// Removes a volume that has passed the guards.
  public LvmPlanBuilder removal(VolumeRow volume) {
    return touching(volume)
        .backUp()
        .step(VolumePlans.removing(volume))
        .expect("%s (%s) is removed", volume.fullName(), HumanFormat.bytes(volume.sizeBytes()))
        .note(
            volume.isThin()
                ? "a removed thin volume cannot be recovered"
                : "the volume can be recovered from a metadata backup until its space is"
                    + " reused, unless LVM discards it (issue_discards in lvm.conf)");
  }

  LvmPlanBuilder touching(VolumeRow volume) {
    return addVolume(volume.uuid());
  }

  LvmPlanBuilder step(Step step) {
    step.requires().forEach(condition -> require("%s", condition.words()));
    return addStep(step, step.shown());
  }

  /// Adds an `lvcreate` step that runs while the file systems of
  /// [io.lumeo.lvm.inventory.LayeredMounts] are frozen.
  LvmPlanBuilder frozenStep(Step creation) {
    var mounts = context.inputs().layeredMounts();
    var arguments = new ArrayList<>(creation.arguments());
    // LVM would block while it writes its own backup to a frozen /etc/lvm.
    boolean defersBackup = mounts.stream().anyMatch(Path.of("/etc/lvm")::startsWith);
    if (defersBackup) {
      arguments.add(arguments.indexOf("-s"), "-An");
    }
    mounts.forEach(
        mount -> note("%s is frozen while the snapshot is taken", HumanFormat.sanitize(mount)));
    step(creation.running(FileSystemFreeze.wrap(mounts, arguments)));
    return defersBackup
        ? step(
            Step.harmless(
                "update LVM's backup of " + context.groupName(),
                LvmCommand.of("vgcfgbackup", context.groupName())))
        : this;
  }

  /// Adds steps that back up the group's metadata to Lumeo's backup directory, under a
  /// [BackupName].
  LvmPlanBuilder backUp() {
    var directory = context.rules().backupDirectory().toString();
    var file = directory + "/" + backupName().fileName();
    return step(Step.harmless(
            "create the backup directory", List.of("mkdir", "-p", "-m", "700", directory)))
        .step(Step.backUp(context.groupName(), file));
  }

  BackupName backupName() {
    return new BackupName(
        context.groupName(), context.group().group().sequence(), change.kind(), context.id());
  }

  /// Returns an empty plan, for a state that already matches the request.
  ExecutablePlan<Step> alreadySo(String why) {
    return new LvmPlanBuilder(system, context, change).note("%s", why).build();
  }

  public ExecutablePlan<Step> build() {
    return build(system, change, context.groupUuid(), context.group().group().sequence());
  }
}
