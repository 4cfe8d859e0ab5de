package io.lumeo.lvm.plan;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.NotFound;
import io.lumeo.block.StorageException.Refused;
import io.lumeo.lvm.LvmCommandBuilder;
import io.lumeo.lvm.report.LvmSegmentLocationFormatter;
import io.lumeo.lvm.report.VolumeGroupBackup;
import io.lumeo.problem.Message;
import io.lumeo.storage.plan.Change.AddDevices;
import io.lumeo.storage.plan.Change.RestoreGroupMetadata;
import io.lumeo.storage.plan.ExecutablePlan;
import java.util.ArrayList;
import java.util.TreeSet;

/// Plans changes to volume groups.
record VolumeGroupPlanner(LvmPlanContext context, LvmPlanBuilder builder) {
  ExecutablePlan<LvmPlanStep> addDevices(AddDevices change) throws StorageException {
    if (!change.pool().equals(context.groupUuid())) {
      throw new Refused(
          Message.of("devices can only be added to a volume group, not to a thin pool"));
    }
    var missing = new ArrayList<String>();
    for (var path : change.devices()) {
      LvmNameValidator.checkDevice(path);
      if (!new PlanStepCondition.HasDevice(context.groupUuid(), path).holds(context.host())) {
        checkAddable(path);
        missing.add(path);
      }
    }
    if (missing.isEmpty()) {
      return builder.noChange(Message.of("%s already contains these devices", context.groupName()));
    }
    builder.backUp();
    for (var path : missing) {
      builder
          .step(
              LvmPlanStep.of(
                      Message.of("add %s to %s", path, context.groupName()),
                      LvmCommandBuilder.of("vgextend", context.groupName(), path),
                      new PlanStepCondition.HasDevice(context.groupUuid(), path))
                  .withUndo(LvmCommandBuilder.of("vgreduce", context.groupName(), path)))
          .expect("%s: extended with %s", context.groupName(), path);
    }
    return builder.build();
  }

  private void checkAddable(String path) throws StorageException {
    for (var group : context.host().report().groups()) {
      if (group.device(path).isPresent()) {
        throw new Refused(
            Message.of("%s already belongs to volume group %s", path, group.group().name()));
      }
    }
    var unowned =
        context.host().report().freeDevices().stream().filter(d -> d.path().equals(path)).toList();
    if (unowned.stream().anyMatch(device -> !device.group().isEmpty())) {
      throw new Refused(
          Message.of(
              "%s belongs to a volume group whose metadata is missing; reattach that group's"
                  + " other devices",
              path));
    }
    LvmChangeValidator.requireNoDuplicates(context.host(), unowned);
    if (!unowned.isEmpty()) {
      return; // an unassigned physical volume
    }
    var content = context.inputs().devices().get(path);
    if (content == null) {
      throw new NotFound(Message.of("device %s does not exist on the host", path));
    }
    LvmChangeValidator.requireBlankDevice(path, content);
  }

  ExecutablePlan<LvmPlanStep> restoreMetadata(RestoreGroupMetadata change) throws StorageException {
    LvmNameValidator.checkFile(change.backup());
    if (context.hasThinPools()) {
      throw new Refused(
          Message.of(
              "%s has thin pools, which would fail to start because a restore does not cover"
                  + " thin pool metadata; restore from the trash instead",
              context.groupName()));
    }
    var text = context.inputs().backups().get(change.backup());
    if (text == null) {
      throw new NotFound(Message.of("backup %s does not exist", change.backup()));
    }
    var backup = VolumeGroupBackup.parse(text);
    check(backup, change.backup());
    var file = context.rules().backupDirectory() + "/" + change.backup();
    var lost =
        backup.volumes().values().stream()
            .filter(volume -> context.group().volume(volume.name()).isEmpty())
            .map(VolumeGroupBackup.BackedUpVolume::name)
            .sorted()
            .toList();
    return builder
        .require("no volume of %s is active", context.groupName())
        .require("no volume has been created or extended since the backup")
        .backUp()
        .step(
            LvmPlanStep.of(
                Message.of("restore the metadata of %s", context.groupName()),
                LvmCommandBuilder.of("vgcfgrestore", "-f", file, context.groupName()),
                new PlanStepCondition.HasVolumes(
                    context.groupUuid(), new TreeSet<>(backup.volumes().keySet()))))
        .expect(
            "%s: the volumes of the backup (metadata sequence %d) will be restored",
            context.groupName(), backup.sequence())
        .expect(
            "restored as inactive: %s",
            lost.isEmpty() ? Message.of("none") : String.join(", ", lost))
        .note(
            "a removed volume is intact only if its space has not been overwritten or"
                + " discarded (issue_discards in lvm.conf)")
        .build();
  }

  /// Checks that the restore loses nothing that exists now and allocates no extent twice.
  private void check(VolumeGroupBackup backup, String name) throws Refused {
    var group = context.groupName();
    if (!backup.groupUuid().equals(context.groupUuid())) {
      throw new Refused(Message.of("%s is not a backup of volume group %s", name, group));
    }
    if (backup.hasThinPools()) {
      throw new Refused(
          Message.of(
              "volume group %s had thin pools when backup %s was created; the restored pools"
                  + " would fail to start",
              group, name));
    }
    for (var volume : context.group().volumes()) {
      if (volume.active()) {
        throw new Refused(
            Message.of(
                "%s is active; deactivate all volumes of %s first", volume.fullName(), group));
      }
      var backedUp = backup.volumes().get(volume.uuid());
      if (backedUp == null) {
        throw new Refused(
            Message.of(
                "%s was created after the backup and may overlap the restored volumes;"
                    + " restoring would remove it",
                volume.fullName()));
      }
      if (backedUp.extents() < context.extents(volume.sizeBytes())) {
        throw new Refused(
            Message.of(
                "%s has been extended since the backup; restoring would truncate it",
                volume.fullName()));
      }
      if (!backedUp
          .locations()
          .equals(LvmSegmentLocationFormatter.of(volume, context.group().devices()))) {
        throw new Refused(
            Message.of(
                "%s was moved since the backup, for example by pvmove; restoring would map it"
                    + " to stale data",
                volume.fullName()));
      }
    }
    var devices = new TreeSet<String>();
    context.group().devices().forEach(device -> devices.add(device.uuid()));
    if (!devices.equals(new TreeSet<>(backup.devices()))) {
      throw new Refused(
          Message.of("the devices of %s have changed since backup %s was created", group, name));
    }
  }
}
