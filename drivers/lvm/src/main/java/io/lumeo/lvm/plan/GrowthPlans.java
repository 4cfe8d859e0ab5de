package io.lumeo.lvm.plan;

import io.lumeo.common.text.HumanFormat;
import io.lumeo.lvm.LvmCommand;
import io.lumeo.lvm.inventory.HostState.Content;
import io.lumeo.lvm.report.VolumeRow;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.StorageSystemException.Refused;
import io.lumeo.storage.plan.Change.ExtendVolume;
import io.lumeo.storage.plan.Change.GrowFileSystem;
import io.lumeo.storage.plan.Change.Trim;
import io.lumeo.storage.plan.Change.FileSystemResize;
import io.lumeo.storage.plan.ExecutablePlan;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/// Plans that extend volumes and their file systems, and trim them.
///
/// Growth takes two steps, and a crash may come between them: a volume larger than its file system
/// is unfinished, not an error. An encrypted volume takes a third, for its dm-crypt mapping.
record GrowthPlans(PlanContext context, LvmPlanBuilder builder) {
  private static final Set<String> EXT = Set.of("ext2", "ext3", "ext4");

  ExecutablePlan<Step> extend(ExtendVolume change) throws StorageSystemException {
    var volume = growable(change.volume());
    Guards.isGrowth(context, volume.fullName(), volume.sizeBytes(), change.sizeBytes());
    builder.touching(volume);
    boolean withFileSystem = growsFileSystem(volume, change.fileSystem());
    long now = context.extents(volume.sizeBytes());
    long wanted = context.extents(change.sizeBytes());
    if (wanted == now) {
      return finishGrowth(volume, withFileSystem);
    }
    Guards.canGrowWhileActive(context, volume);
    var stored = context.group().behindCache(volume);
    var demand = SpaceDemand.of(stored, wanted - now);
    demand.checkRoom(context);
    Guards.staysInOnePiece(context, stored, demand);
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

  private boolean growsFileSystem(VolumeRow volume, FileSystemResize wanted) {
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

  private VolumeRow growable(String uuid) throws StorageSystemException {
    var volume = context.volume(uuid);
    Guards.visible(volume);
    Guards.isNotAPool(volume);
    Guards.settled(volume);
    if (volume.isClassicSnapshot()) {
      throw new Refused(
          "%s is a classic snapshot; extend its store instead"
              .formatted(volume.fullName()));
    }
    return volume;
  }

  private void checkPool(VolumeRow volume) throws StorageSystemException {
    var pool = context.group().volume(volume.pool());
    if (volume.isThin() && pool.isPresent()) {
      Guards.poolIsHealthy(context.host(), pool.get());
      builder.note(
          "space in %s is allocated only on write; monitor the pool's usage",
          pool.get().fullName());
    }
  }

  private void extendTo(VolumeRow volume, long extents, long wantedBytes, SpaceDemand demand) {
    var name = volume.fullName();
    var title = "extend %s to %s".formatted(name, context.size(extents));
    builder
        .backUp()
        .step(extension(context, title, volume, extents))
        .expect("%s: %s → %s", name, HumanFormat.bytes(volume.sizeBytes()), context.size(extents));
    if (demand.taken() > 0) {
      builder.expect(
          "%s: %d extents (%s) taken",
          context.groupName(), demand.taken(), context.size(demand.taken()));
    }
    if (extents * context.extentBytes() != wantedBytes) {
      builder.note("rounded up to whole extents and stripes: %s", context.size(extents));
    }
    builder.note("the volume cannot be shrunk afterwards");
  }

  /// The `lvextend` step of a volume, a snapshot's store or a pool's data.
  static Step extension(PlanContext context, String title, VolumeRow volume, long extents) {
    return Step.on(
        volume,
        title,
        LvmCommand.of("lvextend", "-l", Long.toString(extents), volume.fullName()),
        new Condition.Sized(volume.uuid(), volume.fullName(), extents * context.extentBytes()));
  }

  /// The volume has the wanted size; its file system may not.
  private ExecutablePlan<Step> finishGrowth(VolumeRow volume, boolean withFileSystem) throws StorageSystemException {
    if (withFileSystem && !fillsIt(volume)) {
      contentGrowthSteps(volume, false).forEach(builder::step);
      return builder
          .expect("the file system fills %s", volume.fullName())
          .note("%s already has this size, but its file system does not", volume.fullName())
          .build();
    }
    return builder.alreadySo("%s already has this size".formatted(volume.fullName()));
  }

  ExecutablePlan<Step> growFileSystem(GrowFileSystem change) throws StorageSystemException {
    var volume = growable(change.volume());
    builder.touching(volume);
    var steps = contentGrowthSteps(volume, false);
    if (fillsIt(volume)) {
      return builder.alreadySo("the file system already fills %s".formatted(volume.fullName()));
    }
    steps.forEach(builder::step);
    return builder.expect("the file system fills %s", volume.fullName()).build();
  }

  private boolean fillsIt(VolumeRow volume) {
    return new Condition.FileSystemFills(volume.uuid(), volume.fullName()).holds(context.host());
  }

  /// The steps that grow the dm-crypt mapping, if any, and then the file system.
  ///
  /// @param larger whether the volume is extended right before
  /// @throws Refused if it is of a type, or in a state, in which it cannot be grown safely
  private List<Step> contentGrowthSteps(VolumeRow volume, boolean larger) throws StorageSystemException {
    if (!volume.active()) {
      throw new Refused(
          "%s is inactive, so its content cannot be probed; activate it, or grow the volume only"
              .formatted(volume.fullName()));
    }
    var content = context.content(volume);
    if (content.isLocked()) {
      throw new Refused(
          "%s is encrypted and locked, so its content cannot be probed"
              .formatted(volume.fullName()),
          RemedyAction.UNLOCK_VOLUME
              .of(volume.fullName())
              .withInstruction("unlock it ({command}), or grow the volume only"));
    }
    if (content.ambivalent() || !isGrowable(content.type())) {
      throw new Refused(
          ("%s contains %s, which Lumeo cannot grow; extend the volume only, and grow its"
              + " content manually")
              .formatted(volume.fullName(), describe(content)));
    }
    if (volume.readOnly() || content.mountedReadOnly()) {
      throw new Refused(
          "the file system on %s is read-only; make it writable first"
              .formatted(volume.fullName()));
    }
    var steps = new ArrayList<Step>();
    var unlocked = content.unlocked();
    if (unlocked != null && (larger || !showsAll(volume))) {
      Guards.hasTool(context.inputs(), EncryptionPlans.TOOL, EncryptionPlans.TOOL);
      steps.add(EncryptionPlans.growth(volume, unlocked));
    }
    steps.addAll(content.type().equals("xfs") ? xfs(volume, content) : ext(volume, content));
    return steps;
  }

  private boolean showsAll(VolumeRow volume) {
    return new Condition.ShowsAll(volume.uuid(), volume.fullName()).holds(context.host());
  }

  private static boolean isGrowable(String type) {
    return EXT.contains(type) || type.equals("xfs");
  }

  private static String describe(Content content) {
    if (content.ambivalent()) {
      return "multiple signatures";
    }
    return content.type().isEmpty() ? "unrecognized data" : "a " + content.type();
  }

  /// XFS grows only while mounted, and is named by its mount point: by its device, newer versions
  /// of xfs_growfs do not find it from inside another mount namespace.
  private List<Step> xfs(VolumeRow volume, Content content) throws StorageSystemException {
    Guards.hasTool(context.inputs(), "xfs_growfs", "xfsprogs");
    if (!content.mounted()) {
      throw new Refused(
          "the XFS on %s can only grow while mounted; mount it first"
              .formatted(volume.fullName()));
    }
    return List.of(fileSystemStep(volume, List.of("xfs_growfs", content.mountPoints().getFirst())));
  }

  private List<Step> ext(VolumeRow volume, Content content) throws StorageSystemException {
    Guards.hasTool(context.inputs(), "resize2fs", "e2fsprogs");
    var unlocked = content.unlocked();
    var device = unlocked == null ? context.device(volume.name()) : unlocked.path();
    var growth = fileSystemStep(volume, List.of("resize2fs", device));
    if (content.mounted()) {
      return List.of(growth);
    }
    Guards.hasTool(context.inputs(), "e2fsck", "e2fsprogs");
    // e2fsck exits with 1 after safe automatic repairs.
    var check =
        Step.harmless(
                "check the file system on %s".formatted(volume.fullName()),
                List.of("e2fsck", "-f", "-p", device))
            .acceptingExits(0, 1)
            .within(Step.LONG);
    if (unlocked != null) {
      return List.of(check, growth); // the mapping keeps the volume open; e2fsck checks the mapped device
    }
    Guards.notInUse(volume);
    return List.of(
        check.requiring(new Condition.NotInUse(volume.uuid(), volume.fullName())), growth);
  }

  private static Step fileSystemStep(VolumeRow volume, List<String> arguments) {
    return Step.on(
            volume,
            "grow the file system on %s".formatted(volume.fullName()),
            arguments,
            new Condition.FileSystemFills(volume.uuid(), volume.fullName()))
        .within(Step.LONG);
  }

  ExecutablePlan<Step> trim(Trim change) throws StorageSystemException {
    var volume = context.volume(change.volume());
    Guards.visible(volume);
    Guards.settled(volume);
    Guards.hasTool(context.inputs(), "fstrim", "util-linux");
    var content = context.content(volume);
    if (!content.mounted()) {
      throw new Refused(
          "cannot trim %s: it is not mounted"
              .formatted(volume.fullName()));
    }
    if (content.mountedReadOnly()) {
      throw new Refused(
          "cannot trim %s: it is mounted read-only"
              .formatted(volume.fullName()));
    }
    var unlocked = content.unlocked();
    if (unlocked != null && !unlocked.discards()) {
      throw new Refused(
          ("%s was unlocked without discards, so a trim would free nothing; enable them:"
              + " cryptsetup refresh --allow-discards %s")
              .formatted(volume.fullName(), unlocked.name()));
    }
    var pool = context.group().volume(volume.pool());
    if (pool.isPresent()) {
      takesDiscards(pool.get());
      builder
          .expect("%s: the space of deleted files is reclaimed", pool.get().fullName())
          .note("only full chunks that no snapshot references are reclaimed");
    }
    var point = content.mountPoints().getFirst();
    return builder
        .touching(volume)
        .step(
            Step.of(
                    "trim %s".formatted(HumanFormat.sanitize(point)),
                    List.of("fstrim", "-v", point),
                    new Condition.Repeated())
                .within(Step.LONG))
        .build();
  }

  private static void takesDiscards(VolumeRow pool) throws Refused {
    if (pool.discards().equals("ignore")) {
      throw new Refused(
          "%s ignores discards, so a trim would free nothing; set its discards to passdown first"
              .formatted(pool.fullName()));
    }
  }
}
