package io.lumeo.lvm.plan;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.NotFound;
import io.lumeo.block.StorageException.Refused;
import io.lumeo.lvm.LvmCommandBuilder;
import io.lumeo.lvm.report.LvmSegmentLocationFormatter;
import io.lumeo.lvm.report.VolumeGroupBackup;
import io.lumeo.storage.plan.Change.AddDevices;
import io.lumeo.storage.plan.Change.RestoreGroupMetadata;
import io.lumeo.storage.plan.ExecutablePlan;
import java.util.ArrayList;
import java.util.TreeSet;

/// Plans changes to volume groups.
record VolumeGroupPlanner(LvmPlanContext context, LvmPlanBuilder builder) {
  ExecutablePlan<LvmPlanStep> addDevices(AddDevices change) throws StorageException {
    if (!change.pool().equals(context.groupUuid())) {
      throw new Refused("devices can only be added to a volume group, not to a thin pool");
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
      return builder.noChange("%s already contains these devices".formatted(context.groupName()));
    }
    builder.backUp();
    for (var path : missing) {
      builder
          .step(
              LvmPlanStep.of(
                      "add %s to %s".formatted(path, context.groupName()),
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
            "%s already belongs to volume group %s".formatted(path, group.group().name()));
      }
    }
    var unowned =
        context.host().report().freeDevices().stream().filter(d -> d.path().equals(path)).toList();
    if (unowned.stream().anyMatch(device -> !device.group().isEmpty())) {
      throw new Refused(
          ("%s belongs to a volume group whose metadata is missing; reattach that group's"
                  + " other devices")
              .formatted(path));
    }
    LvmChangeValidator.requireNoDuplicates(context.host(), unowned);
    if (!unowned.isEmpty()) {
      return; // an unassigned physical volume
    }
    var content = context.inputs().devices().get(path);
    if (content == null) {
      throw new NotFound("device %s does not exist on the host".formatted(path));
    }
    LvmChangeValidator.requireBlankDevice(path, content);
  }

  ExecutablePlan<LvmPlanStep> restoreMetadata(RestoreGroupMetadata change) throws StorageException {
    LvmNameValidator.checkFile(change.backup());
    if (context.hasThinPools()) {
      throw new Refused(
          ("%s has thin pools, which would fail to start because a restore does not cover"
                  + " thin pool metadata; restore from the trash instead")
              .formatted(context.groupName()));
    }
    var text = context.inputs().backups().get(change.backup());
    if (text == null) {
      throw new NotFound("backup %s does not exist".formatted(change.backup()));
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
                "restore the metadata of %s".formatted(context.groupName()),
                LvmCommandBuilder.of("vgcfgrestore", "-f", file, context.groupName()),
                new PlanStepCondition.HasVolumes(
                    context.groupUuid(), new TreeSet<>(backup.volumes().keySet()))))
        .expect(
            "%s: the volumes of the backup (metadata sequence %d) will be restored",
            context.groupName(), backup.sequence())
        .expect("restored as inactive: %s", lost.isEmpty() ? "none" : String.join(", ", lost))
        .note(
            "a removed volume is intact only if its space has not been overwritten or"
                + " discarded (issue_discards in lvm.conf)")
        .build();
  }

  /// Checks that the restore loses nothing that exists now and allocates no extent twice.
  private void check(VolumeGroupBackup backup, String name) throws Refused {
    var group = context.groupName();
    if (!backup.groupUuid().equals(context.groupUuid())) {
      throw new Refused("%s is not a backup of volume group %s".formatted(name, group));
    }
    if (backup.hasThinPools()) {
      throw new Refused(
          ("volume group %s had thin pools when backup %s was created; the restored pools"
                  + " would fail to start")
              .formatted(group, name));
    }
    for (var volume : context.group().volumes()) {
      if (volume.active()) {
        throw new Refused(
            "%s is active; deactivate all volumes of %s first".formatted(volume.fullName(), group));
      }
      var backedUp = backup.volumes().get(volume.uuid());
      if (backedUp == null) {
        throw new Refused(
            ("%s was created after the backup and may overlap the restored volumes;"
                    + " restoring would remove it")
                .formatted(volume.fullName()));
      }
      if (backedUp.extents() < context.extents(volume.sizeBytes())) {
        throw new Refused(
            "%s has been extended since the backup; restoring would truncate it"
                .formatted(volume.fullName()));
      }
      if (!backedUp
          .locations()
          .equals(LvmSegmentLocationFormatter.of(volume, context.group().devices()))) {
        throw new Refused(
            ("%s was moved since the backup, for example by pvmove; restoring would map it"
                    + " to stale data")
                .formatted(volume.fullName()));
      }
    }
    var devices = new TreeSet<String>();
    context.group().devices().forEach(device -> devices.add(device.uuid()));
    if (!devices.equals(new TreeSet<>(backup.devices()))) {
      throw new Refused(
          "the devices of %s have changed since backup %s was created".formatted(group, name));
    }
  }
}
