package io.lumeo.ceph;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Unsupported;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.filesystem.FileSystemCommands;
import io.lumeo.problem.Message;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.PlanBuilder;
import java.util.ArrayList;
import java.util.List;

/// Plans resizing and trimming of images, file system growth and pool quota increases.
record RbdResizePlanner(CephPlanBuilder builder, RbdImageUsageProbe probe) {
  void extend(Change.ExtendVolume change) throws StorageException {
    var volume = builder.requireWritable(change.volume());
    var title = builder.describeExtension(change, volume.sizeBytes());
    if (title.isEmpty()) {
      return;
    }
    builder.step(
        title.get(),
        CephPlanStep.Action.EXTEND,
        volume,
        change.sizeBytes(),
        builder
            .client()
            .rbd("resize", "--no-progress", "--size", change.sizeBytes() + "B", volume.spec()));

    boolean grows =
        switch (change.fileSystem()) {
          case GROW -> true;
          case GROW_IF_DETECTED -> !growCommand(volume).isEmpty();
          case LEAVE -> false;
        };
    if (grows) {
      grow(volume, change.sizeBytes());
    } else {
      builder.note("the file system of '%s' is not resized", volume.name());
    }
  }

  void growFileSystem(Change.GrowFileSystem change) throws StorageException {
    var volume = builder.requireWritable(change.volume());
    grow(volume, volume.sizeBytes());
  }

  private void grow(RbdVolume volume, long sizeBytes) throws StorageException {
    var growCommand = growCommand(volume);
    if (growCommand.isEmpty()) {
      throw new Unsupported(
          Message.of(
              "no ext4, XFS or Btrfs file system of '%s' is mounted on %s; extend only the"
                  + " volume, then grow the file system where it is mounted",
              volume.name(), builder.client().commands().host()));
    }
    var line =
        new ArrayList<>(
            ShellWrapperScripts.afterResize(
                probe.mapping(volume).orElseThrow().device(), sizeBytes));
    line.addAll(growCommand);
    builder.step(
        Message.of("grow the file system of '%s'", volume.name()),
        CephPlanStep.Action.REPEATABLE,
        volume,
        "",
        line);
    builder.expect("the file system fills '%s'", volume.name());
  }

  /// The command that grows its file system; empty if none is mounted here.
  private List<String> growCommand(RbdVolume volume) {
    var mapping = probe.mapping(volume).orElse(null);
    var mounted = mapping == null ? null : mapping.fileSystem();
    if (mapping == null || mounted == null) {
      return List.of();
    }
    var mountPoint = mapping.mountPoint().orElseThrow();
    return FileSystemCommands.grow(mounted.type(), mapping.device(), mountPoint);
  }

  void shrink(Change.ShrinkVolume change) throws StorageException {
    var volume = builder.requireWritable(change.volume());
    PlanBuilder.checkSize(change.sizeBytes());
    if (change.sizeBytes() >= volume.sizeBytes()) {
      builder.note("'%s' is already at or below this size", volume.name());
      return;
    }
    probe.checkNotInUse(volume);
    shrink(volume, change.sizeBytes());
    builder.expect(
        "'%s' will have a size of %s instead of %s",
        volume.name(),
        HumanFormat.bytes(change.sizeBytes()),
        HumanFormat.bytes(volume.sizeBytes()));
  }

  void shrink(RbdVolume image, long sizeBytes) throws StorageException {
    builder.step(
        Message.of("shrink '%s' to %s", image.name(), HumanFormat.bytes(sizeBytes)),
        CephPlanStep.Action.SHRINK,
        image,
        sizeBytes,
        builder
            .client()
            .rbd(
                "resize",
                "--no-progress",
                "--allow-shrink",
                "--size",
                sizeBytes + "B",
                image.spec()));
  }

  void raiseQuota(Change.ExtendPoolData change) throws StorageException {
    var namespace = builder.listing().namespace();
    var pool = namespace.pool();
    if (pool.quotaBytes() == 0 || !namespace.name().isEmpty()) {
      throw new Unsupported(
          Message.of(
              "%s has no quota to raise; its capacity depends on its pool and the OSDs",
              namespace.spec()));
    }
    var to = HumanFormat.bytes(change.sizeBytes());
    if (change.sizeBytes() <= pool.quotaBytes()) {
      builder.note(
          "the quota of %s is already %s", pool.name(), HumanFormat.bytes(pool.quotaBytes()));
      return;
    }
    builder.step(
        Message.of(
            "raise the quota of %s from %s to %s",
            pool.name(), HumanFormat.bytes(pool.quotaBytes()), to),
        new CephPlanStep(
            CephPlanStep.Action.REPEATABLE,
            List.of(builder.target("")),
            "",
            "",
            builder
                .client()
                .ceph(
                    "osd",
                    "pool",
                    "set-quota",
                    pool.name(),
                    "max_bytes",
                    Long.toString(change.sizeBytes())),
            List.of()));
    builder.expect("%s can store %s, if the OSDs have enough free space", pool.name(), to);
  }

  void trim(Change.Trim change) throws StorageException {
    var volume = builder.requireWritable(change.volume());
    var mountPoint = probe.mountPoint(volume);
    if (mountPoint.isPresent()) {
      builder.step(
          Message.of("trim the file system at %s", mountPoint.get()),
          CephPlanStep.Action.REPEATABLE,
          volume,
          "",
          FileSystemCommands.trim(mountPoint.get()));
    } else {
      probe.checkNotInUse(volume);
      builder.step(
          Message.of("deallocate the zeroed blocks of '%s'", volume.name()),
          CephPlanStep.Action.REPEATABLE,
          volume,
          "",
          builder.client().rbd("sparsify", "--no-progress", volume.spec()));
      builder.note(
          "to reclaim free blocks that are not zeroed, run fstrim where the file system is"
              + " mounted");
    }
    builder.expect("'%s' releases the unused space that no snapshot references", volume.name());
  }
}
