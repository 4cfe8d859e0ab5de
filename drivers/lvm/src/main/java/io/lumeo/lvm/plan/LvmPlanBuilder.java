package io.lumeo.lvm.plan;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Refused;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.filesystem.FileSystemFreeze;
import io.lumeo.lvm.LvmCommandBuilder;
import io.lumeo.lvm.execution.LvmMetadataBackupName;
import io.lumeo.lvm.report.LogicalVolumeRow;
import io.lumeo.problem.Message;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.naming.VolumeRef;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.ExecutablePlan;
import io.lumeo.storage.plan.PlanBuilder;
import io.lumeo.storage.plan.VolumeNameAndTagUpdate;
import io.lumeo.storage.property.Property;
import io.lumeo.storage.property.PropertyTable;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Builds a plan of LVM steps for one volume group.
public final class LvmPlanBuilder extends PlanBuilder<LvmPlanStep, LvmPlanBuilder> {
  private final String system;
  private final LvmPlanContext context;
  private final Change change;
  private boolean isBackedUp;

  public LvmPlanBuilder(String system, LvmPlanContext context, Change change) {
    super(context.id());
    this.system = system;
    this.context = context;
    this.change = change;
  }

  @Override
  protected VolumeRef volume(String uuid) throws StorageException {
    return ref(context.volume(uuid));
  }

  @Override
  protected Optional<VolumeRef> findByName(String storedName, @Nullable String owner) {
    return context.group().volume(storedName).map(LvmPlanBuilder::ref);
  }

  private static VolumeRef ref(LogicalVolumeRow row) {
    return new VolumeRef(
        row.uuid(),
        row.name(),
        row.isThinSnapshot() || row.isClassicSnapshot(),
        row.originUuid().isEmpty() ? null : row.originUuid(),
        row.tags());
  }

  @Override
  protected List<Property<?>> supportedProperties() {
    return PropertyTable.supportedBy(Property.SystemKind.LVM);
  }

  @Override
  protected String displayName(String name) {
    return context.qualify(name);
  }

  /// The name of a volume that may get hidden sub-volumes must allow for their suffixes.
  @Override
  protected void checkName(String name, @Nullable String renamed) throws StorageException {
    var volume = renamed == null ? null : context.volume(renamed);
    boolean mayHaveParts =
        volume == null
            ? (change instanceof Change.CreateVolume || change instanceof Change.CreateThinPool)
            : !volume.isThin() && !volume.isClassicSnapshot();
    LvmNameValidator.checkVolume(
        context.groupName(),
        name,
        mayHaveParts
            ? LvmNameRules.MAX_DEVICE_NAME_LENGTH
            : LvmNameRules.MAX_SNAPSHOT_DEVICE_NAME_LENGTH);
  }

  @Override
  protected void checkTag(String tag) throws Refused {
    LvmNameValidator.checkTag(tag);
  }

  @Override
  protected void checkRemovable(String uuid) throws StorageException {
    var volume = context.volume(uuid);
    LvmChangeValidator.requireVisible(volume);
    LvmChangeValidator.requireNotPool(volume);
    LvmChangeValidator.requireManaged(volume);
    LvmChangeValidator.requireStable(volume);
    LvmChangeValidator.requireNotInUse(volume);
    LvmChangeValidator.requireNoClassicSnapshots(context, volume);
    LvmChangeValidator.requireNotExternalOrigin(volume);
  }

  /// Renaming and tagging are two commands. They are ordered so that a volume with a trash name
  /// always has the tag with its former name.
  @Override
  protected void update(VolumeNameAndTagUpdate update) throws StorageException {
    var volume = context.volume(update.uuid());
    var name = update.storedName();
    LvmChangeValidator.requireVisible(volume);
    if (update.renames() || update.leavesTrash()) {
      LvmChangeValidator.requireStable(volume);
    }
    affects(volume).backUp();
    if (update.entersTrash()) {
      moveToTrash(volume, update);
      return;
    }
    if (update.renames()) {
      step(LvmVolumePlanner.renameStep(context, volume, name));
    }
    if (!update.tags().equals(volume.tags())) {
      step(LvmVolumePlanner.tagStep(volume, name, update.addedTags(), update.removedTags()));
    }
    if (update.leavesTrash() && !volume.active()) {
      step(LvmVolumePlanner.activateStep(volume, name));
    }
    if (change instanceof Change.Rename) {
      note("references to %s, such as in fstab, must be updated", context.device(volume.name()));
    }
  }

  private void moveToTrash(LogicalVolumeRow volume, VolumeNameAndTagUpdate update) {
    var added = update.addedTags();
    if (volume.readOnly()) {
      added.add(VolumeTags.TRASH_READ_ONLY);
    }
    step(LvmVolumePlanner.tagStep(volume, volume.name(), added, update.removedTags()));
    step(LvmVolumePlanner.renameStep(context, volume, update.storedName()));
    if (volume.isClassicSnapshot()) {
      note("a classic snapshot keeps filling as its origin changes, and can overflow");
    } else if (volume.active()) {
      step(LvmVolumePlanner.deactivateStep(volume, update.storedName()));
    }
  }

  @Override
  protected LvmPlanBuilder remove(String uuid) throws StorageException {
    var volume = context.volume(uuid);
    if (volume.tags().contains(VolumeTags.TRASH_READ_ONLY) && !volume.readOnly()) {
      throw new Refused(
          Message.of("%s was made writable in the trash and may hold new data", volume.fullName()),
          RemedyAction.RESTORE_FROM_TRASH
              .of(volume.fullName())
              .withInstruction("restore it: {command}"));
    }
    LvmChangeValidator.checkPoolAllowsDeletion(context, volume);
    return addRemoval(volume);
  }

  /// Removes a volume that has passed the guards.
  public LvmPlanBuilder addRemoval(LogicalVolumeRow volume) {
    return affects(volume)
        .backUp()
        .step(LvmVolumePlanner.removeStep(volume))
        .expect("%s (%s) is removed", volume.fullName(), HumanFormat.bytes(volume.sizeBytes()))
        .note(
            volume.isThin()
                ? "a removed thin volume cannot be recovered"
                : "the volume can be recovered from a metadata backup until its space is"
                    + " reused, unless LVM discards it (issue_discards in lvm.conf)");
  }

  LvmPlanBuilder affects(LogicalVolumeRow volume) {
    return addVolume(volume.uuid());
  }

  LvmPlanBuilder step(LvmPlanStep step) {
    step.preconditions().forEach(condition -> require("%s", condition.description()));
    return addStep(
        step.withMessage(null),
        Objects.requireNonNull(step.message()),
        step.arguments(),
        step.undo());
  }

  /// Adds an `lvcreate` step that runs while the file systems of
  /// [io.lumeo.lvm.inventory.LayeredMountFinder] are frozen.
  LvmPlanBuilder frozenStep(LvmPlanStep creation) {
    var mounts = context.inputs().layeredMounts();
    var arguments = new ArrayList<>(creation.arguments());
    // LVM would block while it writes its own backup to a frozen /etc/lvm.
    boolean defersBackup = mounts.stream().anyMatch(Path.of("/etc/lvm")::startsWith);
    if (defersBackup) {
      arguments.add(arguments.indexOf("-s"), "-An");
    }
    mounts.forEach(
        mount -> note("%s is frozen while the snapshot is taken", HumanFormat.sanitize(mount)));
    step(creation.withArguments(FileSystemFreeze.wrapIfSupported(mounts, arguments)));
    return defersBackup
        ? step(
            LvmPlanStep.harmless(
                Message.of("update LVM's backup of %s", context.groupName()),
                LvmCommandBuilder.of("vgcfgbackup", context.groupName())))
        : this;
  }

  /// Adds steps that back up the group's metadata to Lumeo's backup directory, under a
  /// [LvmMetadataBackupName].
  LvmPlanBuilder backUp() {
    if (isBackedUp) {
      return this;
    }
    isBackedUp = true;
    var directory = context.rules().backupDirectory().toString();
    var file = directory + "/" + backupName().fileName();
    return step(LvmPlanStep.harmless(
            Message.of("create the backup directory"),
            List.of("mkdir", "-p", "-m", "700", directory)))
        .step(LvmPlanStep.backUp(context.groupName(), file));
  }

  LvmMetadataBackupName backupName() {
    return new LvmMetadataBackupName(
        context.groupName(), context.group().group().sequence(), change.kind(), context.id());
  }

  /// Returns an empty plan, for a state that already matches the request.
  ExecutablePlan<LvmPlanStep> noChange(Message reason) {
    return new LvmPlanBuilder(system, context, change).note(reason).build();
  }

  public ExecutablePlan<LvmPlanStep> build() {
    return build(system, change, context.groupUuid(), context.group().group().sequence());
  }
}
