package io.lumeo.lvm.plan;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Refused;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.filesystem.FileSystemCommands;
import io.lumeo.lvm.LvmCommandBuilder;
import io.lumeo.lvm.inventory.LvmHostState.VolumeContent;
import io.lumeo.lvm.report.LogicalVolumeRow;
import io.lumeo.problem.Message;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.plan.Change.ExtendVolume;
import io.lumeo.storage.plan.Change.FileSystemResize;
import io.lumeo.storage.plan.Change.GrowFileSystem;
import io.lumeo.storage.plan.Change.Trim;
import io.lumeo.storage.plan.ExecutablePlan;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/// Plans that extend volumes and their file systems, and trim them.
///
/// Growth takes two steps, and a crash may come between them: a volume larger than its file system
/// is unfinished, not an error. An encrypted volume takes a third, for its dm-crypt mapping.
record VolumeGrowthPlanner(LvmPlanContext context, LvmPlanBuilder builder) {
  private static final Set<String> EXT = Set.of("ext2", "ext3", "ext4");

  ExecutablePlan<LvmPlanStep> extend(ExtendVolume change) throws StorageException {
    var volume = requireGrowable(change.volume());
    LvmChangeValidator.requireNoShrink(
        context, Message.verbatim(volume.fullName()), volume.sizeBytes(), change.sizeBytes());
    builder.affects(volume);
    boolean withFileSystem = growsFileSystem(volume, change.fileSystem());
    long now = context.extents(volume.sizeBytes());
    long wanted = context.extents(change.sizeBytes());
    if (wanted == now) {
      return finishGrowth(volume, withFileSystem);
    }
    LvmChangeValidator.checkOnlineExtension(context, volume);
    var stored = context.group().uncached(volume);
    var demand = LvmExtentRequirement.of(stored, wanted - now);
    demand.checkFreeSpace(context);
    LvmChangeValidator.checkContiguousSpace(context, stored, demand);
    checkPool(stored);
    if (withFileSystem) {
      contentGrowthSteps(volume, true); // validates before the volume is changed
    }
    extendTo(volume, now + demand.extents(), change.sizeBytes(), demand);
    if (withFileSystem) {
      contentGrowthSteps(volume, true).forEach(builder::step);
      builder.expect("the file system fills the volume");
    } else {
      builder.note("the volume's content is not resized");
    }
    return builder.build();
  }

  private boolean growsFileSystem(LogicalVolumeRow volume, FileSystemResize wanted) {
    return switch (wanted) {
      case GROW -> true;
      case LEAVE -> false;
      case GROW_IF_DETECTED ->
          volume.active()
              && context
                  .host()
                  .content(volume.uuid())
                  .filter(seen -> !seen.isLocked() && !seen.ambivalent() && isGrowable(seen.type()))
                  .isPresent();
    };
  }

  private LogicalVolumeRow requireGrowable(String uuid) throws StorageException {
    var volume = context.volume(uuid);
    LvmChangeValidator.requireVisible(volume);
    LvmChangeValidator.requireNotPool(volume);
    LvmChangeValidator.requireStable(volume);
    if (volume.isClassicSnapshot()) {
      throw new Refused(
          Message.of("%s is a classic snapshot; extend its store instead", volume.fullName()));
    }
    return volume;
  }

  private void checkPool(LogicalVolumeRow volume) throws StorageException {
    var pool = context.group().volume(volume.pool());
    if (volume.isThin() && pool.isPresent()) {
      LvmChangeValidator.requireHealthyPool(context.host(), pool.get());
      builder.note(
          "space in %s is allocated only on write; monitor the pool's usage",
          pool.get().fullName());
    }
  }

  private void extendTo(
      LogicalVolumeRow volume, long extents, long wantedBytes, LvmExtentRequirement demand) {
    var name = volume.fullName();
    var title = Message.of("extend %s to %s", name, context.formatSize(extents));
    builder
        .backUp()
        .step(extendStep(context, title, volume, extents))
        .expect(
            "%s: %s → %s",
            name, HumanFormat.bytes(volume.sizeBytes()), context.formatSize(extents));
    if (demand.physicalExtents() > 0) {
      builder.expect(
          "%s: %d extents (%s) will be allocated",
          context.groupName(),
          demand.physicalExtents(),
          context.formatSize(demand.physicalExtents()));
    }
    if (extents * context.extentBytes() != wantedBytes) {
      builder.note("rounded up to whole extents and stripes: %s", context.formatSize(extents));
    }
    builder.note("the volume cannot be shrunk afterwards");
  }

  /// The `lvextend` step of a volume, a snapshot's store or a pool's data.
  static LvmPlanStep extendStep(
      LvmPlanContext context, Message title, LogicalVolumeRow volume, long extents) {
    return LvmPlanStep.on(
        volume,
        title,
        LvmCommandBuilder.of("lvextend", "-l", Long.toString(extents), volume.fullName()),
        new PlanStepCondition.SizeAtLeast(
            volume.uuid(), volume.fullName(), extents * context.extentBytes()));
  }

  /// The volume has the wanted size; its file system may not.
  private ExecutablePlan<LvmPlanStep> finishGrowth(LogicalVolumeRow volume, boolean withFileSystem)
      throws StorageException {
    if (withFileSystem && !fileSystemFillsVolume(volume)) {
      contentGrowthSteps(volume, false).forEach(builder::step);
      return builder
          .expect("the file system fills %s", volume.fullName())
          .note("%s already has this size, but its file system does not", volume.fullName())
          .build();
    }
    return builder.noChange(Message.of("%s already has this size", volume.fullName()));
  }

  ExecutablePlan<LvmPlanStep> growFileSystem(GrowFileSystem change) throws StorageException {
    var volume = requireGrowable(change.volume());
    builder.affects(volume);
    var steps = contentGrowthSteps(volume, false);
    if (fileSystemFillsVolume(volume)) {
      return builder.noChange(Message.of("the file system already fills %s", volume.fullName()));
    }
    steps.forEach(builder::step);
    return builder.expect("the file system fills %s", volume.fullName()).build();
  }

  private boolean fileSystemFillsVolume(LogicalVolumeRow volume) {
    return new PlanStepCondition.FileSystemFills(volume.uuid(), volume.fullName())
        .holds(context.host());
  }

  /// The steps that grow the dm-crypt mapping, if any, and then the file system.
  ///
  /// @param larger whether the volume is extended right before
  /// @throws Refused if it is of a type, or in a state, in which it cannot be grown safely
  private List<LvmPlanStep> contentGrowthSteps(LogicalVolumeRow volume, boolean larger)
      throws StorageException {
    if (!volume.active()) {
      throw new Refused(
          Message.of(
              "%s is inactive, so its content cannot be probed; activate it, or grow the volume only",
              volume.fullName()));
    }
    var content = context.content(volume);
    if (content.isLocked()) {
      throw new Refused(
          Message.of(
              "%s is encrypted and locked, so its content cannot be probed", volume.fullName()),
          RemedyAction.UNLOCK_VOLUME
              .of(volume.fullName())
              .withInstruction("unlock it ({command}), or grow the volume only"));
    }
    if (content.ambivalent() || !isGrowable(content.type())) {
      throw new Refused(
          Message.of(
              "%s contains %s, which Lumeo cannot grow; extend the volume only, and grow its"
                  + " content manually",
              volume.fullName(), describe(content)));
    }
    if (volume.readOnly() || content.mountedReadOnly()) {
      throw new Refused(
          Message.of(
              "the file system on %s is read-only; make it writable first", volume.fullName()));
    }
    var steps = new ArrayList<LvmPlanStep>();
    var unlocked = content.unlocked();
    if (unlocked != null && (larger || !mappingFillsVolume(volume))) {
      LvmChangeValidator.requireTool(
          context.inputs(), EncryptionPlanner.TOOL, EncryptionPlanner.TOOL);
      steps.add(EncryptionPlanner.resizeStep(volume, unlocked));
    }
    steps.addAll(
        content.type().equals("xfs") ? xfsSteps(volume, content) : extSteps(volume, content));
    return steps;
  }

  private boolean mappingFillsVolume(LogicalVolumeRow volume) {
    return new PlanStepCondition.MappingFillsVolume(volume.uuid(), volume.fullName())
        .holds(context.host());
  }

  private static boolean isGrowable(String type) {
    return EXT.contains(type) || type.equals("xfs");
  }

  private static Message describe(VolumeContent content) {
    if (content.ambivalent()) {
      return Message.of("multiple signatures");
    }
    return content.type().isEmpty()
        ? Message.of("unrecognized data")
        : Message.of("a %s", content.type());
  }

  private List<LvmPlanStep> xfsSteps(LogicalVolumeRow volume, VolumeContent content)
      throws StorageException {
    LvmChangeValidator.requireTool(context.inputs(), "xfs_growfs", "xfsprogs");
    if (!content.mounted()) {
      throw new Refused(
          Message.of(
              "the XFS on %s can only grow while mounted; mount it first", volume.fullName()));
    }
    return List.of(
        fileSystemStep(volume, FileSystemCommands.growXfs(content.mountPoints().getFirst())));
  }

  private List<LvmPlanStep> extSteps(LogicalVolumeRow volume, VolumeContent content)
      throws StorageException {
    LvmChangeValidator.requireTool(context.inputs(), "resize2fs", "e2fsprogs");
    var unlocked = content.unlocked();
    var device = unlocked == null ? context.device(volume.name()) : unlocked.path();
    var growth = fileSystemStep(volume, FileSystemCommands.growExt(device));
    if (content.mounted()) {
      return List.of(growth);
    }
    LvmChangeValidator.requireTool(context.inputs(), "e2fsck", "e2fsprogs");
    // e2fsck exits with 1 after safe automatic repairs.
    var check =
        LvmPlanStep.harmless(
                Message.of("check the file system on %s", volume.fullName()),
                FileSystemCommands.repairExt(device, true))
            .withSuccessCodes(0, 1)
            .withTimeout(LvmPlanStep.LONG_TIMEOUT);
    if (unlocked != null) {
      return List.of(
          check, growth); // the mapping keeps the volume open; e2fsck checks the mapped device
    }
    LvmChangeValidator.requireNotInUse(volume);
    return List.of(
        check.withPreconditions(new PlanStepCondition.NotInUse(volume.uuid(), volume.fullName())),
        growth);
  }

  private static LvmPlanStep fileSystemStep(LogicalVolumeRow volume, List<String> arguments) {
    return LvmPlanStep.on(
            volume,
            Message.of("grow the file system on %s", volume.fullName()),
            arguments,
            new PlanStepCondition.FileSystemFills(volume.uuid(), volume.fullName()))
        .withTimeout(LvmPlanStep.LONG_TIMEOUT);
  }

  ExecutablePlan<LvmPlanStep> trim(Trim change) throws StorageException {
    var volume = context.volume(change.volume());
    LvmChangeValidator.requireVisible(volume);
    LvmChangeValidator.requireStable(volume);
    LvmChangeValidator.requireTool(context.inputs(), "fstrim", "util-linux");
    var content = context.content(volume);
    if (!content.mounted()) {
      throw new Refused(Message.of("cannot trim %s: it is not mounted", volume.fullName()));
    }
    if (content.mountedReadOnly()) {
      throw new Refused(Message.of("cannot trim %s: it is mounted read-only", volume.fullName()));
    }
    var unlocked = content.unlocked();
    if (unlocked != null && !unlocked.discards()) {
      throw new Refused(
          Message.of(
              "%s was unlocked without discards, so a trim would free nothing; enable them:"
                  + " cryptsetup refresh --allow-discards %s",
              volume.fullName(), unlocked.name()));
    }
    var pool = context.group().volume(volume.pool());
    if (pool.isPresent()) {
      requireDiscards(pool.get());
      builder
          .expect("%s: the space of deleted files is reclaimed", pool.get().fullName())
          .note("only full chunks that no snapshot references are reclaimed");
    }
    var point = content.mountPoints().getFirst();
    return builder
        .affects(volume)
        .step(
            LvmPlanStep.of(
                    Message.of("trim %s", HumanFormat.sanitize(point)),
                    FileSystemCommands.trim(point),
                    new PlanStepCondition.CommandSucceeded())
                .withTimeout(LvmPlanStep.LONG_TIMEOUT))
        .build();
  }

  private static void requireDiscards(LogicalVolumeRow pool) throws Refused {
    if (pool.discards().equals("ignore")) {
      throw new Refused(
          Message.of(
              "%s ignores discards, so a trim would free nothing; set its discards to passdown first",
              pool.fullName()));
    }
  }
}
