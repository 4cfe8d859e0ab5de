package io.lumeo.lvm.plan;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Refused;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.lvm.LvmCommandBuilder;
import io.lumeo.lvm.report.LogicalVolumeRow;
import io.lumeo.lvm.report.LvmWarning;
import io.lumeo.problem.Message;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.ExecutablePlan;

/// Plans for routine maintenance. Each step may be repeated, and none touches data.
record LvmMaintenancePlanner(LvmPlanContext context, LvmPlanBuilder builder) {
  ExecutablePlan<LvmPlanStep> plan(Change.Maintain change) throws StorageException {
    return switch (change.task()) {
      case BACKUP -> backUp();
      case METADATA -> updateMetadata();
      case RESIZE -> resize();
      case MONITOR -> monitor(context.volume(change.target()));
      case AUTOACTIVATE -> autoactivate(context.volume(change.target()));
      case SKIP -> skipActivation(context.volume(change.target()));
    };
  }

  private ExecutablePlan<LvmPlanStep> backUp() {
    var group = context.groupName();
    return builder
        .step(step(Message.of("update LVM's backup of %s", group), "vgcfgbackup", group))
        .expect(
            "LVM's backup of %s is at sequence %d, the current metadata version",
            group, context.group().group().sequence())
        .build();
  }

  private ExecutablePlan<LvmPlanStep> updateMetadata() throws Refused {
    var group = context.groupName();
    for (var warning : LvmWarning.parseAll(context.host().report().messages())) {
      if (warning.kind() == LvmWarning.Kind.OUTDATED) {
        throw new Refused(
            Message.of(
                "%s was removed from its volume group while missing, and rewriting metadata"
                    + " may wipe its label; copy any needed data from it, then detach it",
                warning.subject()));
      }
    }
    return builder
        .backUp()
        .step(
            step(
                Message.of("rewrite the metadata of %s", group), "vgck", "--updatemetadata", group))
        .expect("all devices of %s have its newest metadata", group)
        .build();
  }

  /// Resizes only devices that have grown: `pvresize` would also accept an accidental shrink.
  private ExecutablePlan<LvmPlanStep> resize() {
    var grown =
        context.group().devices().stream()
            .filter(device -> device.unusedBytes() >= context.extentBytes())
            .toList();
    if (grown.isEmpty()) {
      return builder.noChange(
          Message.of("%s already uses the full size of its devices", context.groupName()));
    }
    builder.backUp();
    for (var device : grown) {
      // The exit status covers every volume group of the host, so success is judged by the size.
      var larger =
          new PlanStepCondition.DeviceLarger(
              context.groupUuid(), device.path(), device.sizeBytes());
      builder
          .step(
              LvmPlanStep.of(
                  Message.of("resize physical volume %s", device.path()),
                  LvmCommandBuilder.of("pvresize", device.path()),
                  larger))
          .expect(
              "%s: gains up to %s of space on device %s",
              context.groupName(), HumanFormat.bytes(device.unusedBytes()), device.path());
    }
    return builder.build();
  }

  private ExecutablePlan<LvmPlanStep> monitor(LogicalVolumeRow volume) throws Refused {
    var name = volume.fullName();
    if (!volume.active() || !(volume.isThinPool() || volume.isClassicSnapshot())) {
      throw new Refused(
          Message.of("cannot monitor %s: it is not an active thin pool or classic snapshot", name));
    }
    LvmChangeValidator.requireValidSnapshot(volume);
    if (!context.host().settings().monitoring()) {
      throw new Refused(
          Message.of(
              "LVM monitoring is disabled on this host; set activation/monitoring to 1 in"
                  + " lvm.conf first"));
    }
    var monitored = new PlanStepCondition.Monitored(volume.uuid(), name);
    builder.affects(volume);
    if (monitored.holds(context.host())) {
      return builder.noChange(Message.of("dmeventd monitors %s already", name));
    }
    return builder
        .step(
            LvmPlanStep.of(
                Message.of("enable dmeventd monitoring of %s", name),
                LvmCommandBuilder.of("lvchange", "--monitor", "y", name),
                monitored))
        .expect("dmeventd monitors %s", name)
        .build();
  }

  private ExecutablePlan<LvmPlanStep> autoactivate(LogicalVolumeRow volume) throws Refused {
    var name = volume.fullName();
    LvmChangeValidator.requireVisible(volume);
    LvmChangeValidator.requireStable(volume);
    builder.affects(volume);
    if (!volume.skipsActivation()) {
      return builder.noChange(Message.of("%s does not have the activation skip flag", name));
    }
    if (!volume.originUuid().isEmpty()) {
      builder.note(
          "the volume is a clone: unless its file system has a unique UUID, it may be"
              + " mounted instead of its origin at boot");
    }
    return builder
        .backUp()
        .step(
            step(Message.of("clear the activation skip flag of %s", name), "lvchange", "-kn", name)
                .withPreconditions(new PlanStepCondition.Named(volume.uuid(), volume.name())))
        .expect("%s is activated with its volume group from now on", name)
        .build();
  }

  private ExecutablePlan<LvmPlanStep> skipActivation(LogicalVolumeRow volume) throws Refused {
    var name = volume.fullName();
    LvmChangeValidator.requireVisible(volume);
    return builder
        .affects(volume)
        .backUp()
        .step(
            step(Message.of("set the activation skip flag of %s", name), "lvchange", "-ky", name)
                .withPreconditions(new PlanStepCondition.Named(volume.uuid(), volume.name())))
        .expect("%s is no longer activated with its volume group", name)
        .build();
  }

  private static LvmPlanStep step(Message title, String command, String... arguments) {
    return LvmPlanStep.of(
        title, LvmCommandBuilder.of(command, arguments), new PlanStepCondition.CommandSucceeded());
  }
}
