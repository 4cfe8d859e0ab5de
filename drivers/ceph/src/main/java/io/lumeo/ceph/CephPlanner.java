package io.lumeo.ceph;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Refused;
import io.lumeo.problem.Message;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.DriverCapabilities;
import io.lumeo.storage.plan.TrashPlanner;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/// Plans one Ceph change. The same listing, change and plan id give the same steps, so a plan is
/// validated by replanning before it is applied.
record CephPlanner(CephPlanBuilder builder, RbdImageUsageProbe probe) {
  private static final DriverCapabilities CAPABILITIES =
      DriverCapabilities.of(
              Message.verbatim("Ceph"),
              Set.of(
                  StorageCapability.THIN_SNAPSHOT,
                  StorageCapability.ATOMIC_SNAPSHOTS,
                  StorageCapability.CLONE,
                  StorageCapability.ROLL_BACK,
                  StorageCapability.TRIM,
                  StorageCapability.TRASH,
                  StorageCapability.SHRINK,
                  StorageCapability.GROW_FILE_SYSTEM,
                  StorageCapability.EXTEND_DATA))
          .refusing(
              StorageCapability.CLASSIC_SNAPSHOT,
              Message.of(
                  "Ceph snapshots are thin and need no copy-on-write store; omit the store size"));

  /// Returns the uuids that a change affects. The first determines its namespace.
  static List<String> subjects(Change change) {
    return switch (change) {
      case Change.CreateSnapshots c ->
          c.snapshots().stream().map(Change.CreateSnapshot::volume).toList();
      case Change.BeginCopy c ->
          Stream.concat(Stream.of(c.pool()), Stream.ofNullable(c.base())).toList();
      case Change.RollBack c -> List.of(c.volume(), c.snapshot());
      default -> List.of(change.subject());
    };
  }

  void plan(Change change) throws StorageException {
    CAPABILITIES.check(change);
    builder.checkContent(change);
    var creation = new RbdCreationPlanner(builder, probe);
    var sizes = new RbdResizePlanner(builder, probe);
    var trash = new TrashPlanner<>(builder);
    switch (change) {
      case Change.CreateVolume c -> creation.createVolume(c);
      case Change.CreateSnapshot c -> creation.createSnapshots(List.of(c));
      case Change.CreateSnapshots c -> creation.createSnapshots(c.snapshots());
      case Change.CreateClone c -> creation.createClone(c);
      case Change.BeginCopy c -> creation.beginCopy(c);
      case Change.SealCopy c -> creation.sealCopy(c.volume(), false);
      case Change.CompleteCopy c -> creation.sealCopy(c.volume(), true);
      case Change.ExtendVolume c -> sizes.extend(c);
      case Change.GrowFileSystem c -> sizes.growFileSystem(c);
      case Change.ShrinkVolume c -> sizes.shrink(c);
      case Change.ExtendPoolData c -> sizes.raiseQuota(c);
      case Change.Trim c -> sizes.trim(c);
      case Change.RollBack c -> rollBack(c, creation, trash);
      case Change.Rename c -> builder.rename(c);
      case Change.SetTags c -> builder.setTags(c);
      case Change.Trash c -> trash.trash(c);
      case Change.RestoreFromTrash c -> trash.restore(c);
      case Change.Purge c -> trash.purge(c);
      case Change.Delete c -> trash.delete(c);
      case Change.Activate c when c.active() ->
          builder.note("'%s' is already active", builder.requireUsable(c.volume()).name());
      case Change.SetProperties c -> builder.setProperties(c);
      default -> throw CAPABILITIES.unsupported(change);
    }
  }

  private void rollBack(Change.RollBack change, RbdCreationPlanner creation, TrashPlanner<?> trash)
      throws StorageException {
    var volume = builder.requireWritable(change.volume());
    var snapshot = builder.requireUsable(change.snapshot());
    if (!snapshot.isSnapshot() || !snapshot.image().equals(volume.image())) {
      throw new Refused(
          Message.of(
              "'%s' is not a snapshot of '%s'; clone it instead", snapshot.name(), volume.name()));
    }
    probe.checkNotInUse(volume);
    var safety = change.safetySnapshot();
    if (safety != null) {
      creation.createSnapshots(
          List.of(
              new Change.CreateSnapshot(volume.uuid(), safety, null, true, true, new TreeSet<>())));
    }
    builder.rollBackInPlace(
        change,
        () ->
            builder.step(
                builder.describeRollback(change, volume.sizeBytes(), snapshot.sizeBytes()),
                CephPlanStep.Action.ROLL_BACK,
                volume,
                snapshot.key(),
                builder.client().rbd("snap", "rollback", "--no-progress", snapshot.spec())));
    builder.note(
        "Ceph rewrites the entire image, which is slow for large images; cloning is immediate");

    if (!change.keepSnapshot()) {
      trash.delete(new Change.Delete(snapshot.uuid()));
    }
  }
}
