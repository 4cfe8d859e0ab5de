package io.lumeo.lvm.plan;

import io.lumeo.lvm.LvmCommand;
import io.lumeo.lvm.report.ExtentMap;
import io.lumeo.lvm.report.GroupBackup;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageFailure.NotFound;
import io.lumeo.storage.StorageFailure.Refused;
import io.lumeo.storage.plan.Change.AddDevices;
import io.lumeo.storage.plan.Change.RestoreGroupMetadata;
import io.lumeo.storage.plan.Draft;
import java.util.ArrayList;
import java.util.TreeSet;

/// Plans for whole volume groups.
record GroupPlans(PlanContext context, LvmPlanBuilder builder) {
  Draft<Step> addDevices(AddDevices change) throws StorageFailure {
    if (!change.pool().equals(context.groupUuid())) {
      throw new Refused("devices are added to a volume group, not to a pool inside it");
    }
    var missing = new ArrayList<String>();
    for (var path : change.devices()) {
      Names.checkDevice(path);
      if (!new Condition.HasDevice(context.groupUuid(), path).holds(context.host())) {
        checkAddable(path);
        missing.add(path);
      }
    }
    if (missing.isEmpty()) {
      return builder.alreadySo("%s has these devices already".formatted(context.groupName()));
    }
    builder.backUp();
    for (var path : missing) {
      builder
          .step(
              Step.of(
                      "add %s to %s".formatted(path, context.groupName()),
                      LvmCommand.of("vgextend", context.groupName(), path),
                      new Condition.HasDevice(context.groupUuid(), path))
                  .undoneBy(LvmCommand.of("vgreduce", context.groupName(), path)))
          .expect("%s: %s more of it", context.groupName(), path);
    }
    return builder.build();
  }

  private void checkAddable(String path) throws StorageFailure {
    for (var group : context.host().report().groups()) {
      if (group.device(path).isPresent()) {
        throw new Refused("%s belongs to group %s already".formatted(path, group.group().name()));
      }
    }
    var unowned =
        context.host().report().freeDevices().stream().filter(d -> d.path().equals(path)).toList();
    if (unowned.stream().anyMatch(device -> !device.group().isEmpty())) {
      throw new Refused(
          "%s belongs to a group whose metadata are not found; bring back that group's other devices"
              .formatted(path));
    }
    Guards.hasNoDuplicates(context.host(), unowned);
    if (!unowned.isEmpty()) {
      return; // a physical volume that belongs to nobody
    }
    var content = context.inputs().devices().get(path);
    if (content == null) {
      throw new NotFound("there is no device %s on the host".formatted(path));
    }
    Guards.deviceIsBlank(path, content);
  }

  Draft<Step> restoreMetadata(RestoreGroupMetadata change) throws StorageFailure {
    Names.checkFile(change.backup());
    if (context.hasThinPools()) {
      throw new Refused(
          "%s has thin pools, whose own metadata a restore leaves as they are: LVM would say it succeeded and the pool would not start again; restore from the trash instead"
              .formatted(context.groupName()));
    }
    var text = context.inputs().backups().get(change.backup());
    if (text == null) {
      throw new NotFound("there is no backup %s in the store".formatted(change.backup()));
    }
    var backup = GroupBackup.parse(text);
    check(backup, change.backup());
    var file = context.rules().backupDirectory() + "/" + change.backup();
    var lost =
        backup.volumes().values().stream()
            .filter(volume -> context.group().volume(volume.name()).isEmpty())
            .map(GroupBackup.Volume::name)
            .sorted()
            .toList();
    return builder
        .require("no volume of %s is active", context.groupName())
        .require("nothing has been made or extended since the backup")
        .backUp()
        .step(
            Step.of(
                "restore the metadata of %s".formatted(context.groupName()),
                LvmCommand.of("vgcfgrestore", "-f", file, context.groupName()),
                new Condition.Holds(context.groupUuid(), new TreeSet<>(backup.volumes().keySet()))))
        .expect("%s: the volumes of sequence %d", context.groupName(), backup.sequence())
        .expect("back again, inactive: %s", lost.isEmpty() ? "none" : String.join(", ", lost))
        .note(
            "what was removed is whole only if nothing has been written to its space since, and LVM did not discard it (issue_discards in lvm.conf)")
        .build();
  }

  /// Checks that the restore loses nothing that exists now and allocates no extent twice.
  private void check(GroupBackup backup, String name) throws Refused {
    var group = context.groupName();
    if (!backup.groupUuid().equals(context.groupUuid())) {
      throw new Refused("%s is a backup of another group than %s".formatted(name, group));
    }
    if (backup.hasThinPools()) {
      throw new Refused(
          "%s had thin pools when %s was made; a restore would bring back pools that cannot start"
              .formatted(group, name));
    }
    for (var volume : context.group().volumes()) {
      if (volume.active()) {
        throw new Refused(
            "%s is active; deactivate all of %s first".formatted(volume.fullName(), group));
      }
      var then = backup.volumes().get(volume.uuid());
      if (then == null) {
        throw new Refused(
            "%s was made after the backup, perhaps where the restored volumes lay; restoring would forget it"
                .formatted(volume.fullName()));
      }
      if (then.extents() < context.extents(volume.sizeBytes())) {
        throw new Refused(
            "%s has been extended since the backup; restoring would cut it off"
                .formatted(volume.fullName()));
      }
      if (!then.places().equals(ExtentMap.of(volume, context.group().devices()))) {
        throw new Refused(
            "%s was moved since the backup, as by pvmove; restoring would show what lay there before and not what it holds"
                .formatted(volume.fullName()));
      }
    }
    var devices = new TreeSet<String>();
    context.group().devices().forEach(device -> devices.add(device.uuid()));
    if (!devices.equals(new TreeSet<>(backup.devices()))) {
      throw new Refused("%s has other devices now than when %s was made".formatted(group, name));
    }
  }
}
