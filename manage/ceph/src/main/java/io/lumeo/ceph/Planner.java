package io.lumeo.ceph;

import io.lumeo.storage.Change;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageFailure.Refused;
import io.lumeo.storage.StorageFailure.Unsupported;
import io.lumeo.storage.TrashPlanner;
import io.lumeo.storage.VolumeOption;
import io.lumeo.storage.Words;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.Stream;

/// Plans one change. The same listing, change and plan id give the same steps, so a plan is checked
/// before it is applied by making it again.
record Planner(CephPlanBuilder draft, Witness witness) {
  /// The uuids of all that a change is about. The first says in which namespace it is made.
  ///
  /// @throws Unsupported if Ceph has no such change
  static List<String> subjects(Change change) throws Unsupported {
    return switch (change) {
      case Change.CreateSnapshots c ->
          c.snapshots().stream().map(Change.CreateSnapshot::volume).toList();
      case Change.BeginCopy c ->
          Stream.concat(Stream.of(c.pool()), Stream.ofNullable(c.base())).toList();
      case Change.RollBack c -> List.of(c.volume(), c.snapshot());
      default -> List.of(subject(change));
    };
  }

  private static String subject(Change change) throws Unsupported {
    return switch (change) {
      case Change.CreateVolume c -> c.pool();
      case Change.CreateSnapshot c -> c.volume();
      case Change.CreateClone c -> c.source();
      case Change.SealCopy c -> c.volume();
      case Change.CompleteCopy c -> c.volume();
      case Change.ExtendVolume c -> c.volume();
      case Change.GrowFileSystem c -> c.volume();
      case Change.ShrinkVolume c -> c.volume();
      case Change.ExtendPoolData c -> c.pool();
      case Change.Trim c -> c.volume();
      case Change.Rename c -> c.volume();
      case Change.SetTags c -> c.volume();
      case Change.Trash c -> c.volume();
      case Change.RestoreFromTrash c -> c.volume();
      case Change.Purge c -> c.volume();
      case Change.Delete c -> c.volume();
      case Change.Activate c when c.active() -> c.volume();
      default -> throw unsupported(change);
    };
  }

  private static Unsupported unsupported(Change change) {
    return new Unsupported(
        "Lumeo makes no change of the kind '%s' on Ceph".formatted(change.kind()));
  }

  void plan(Change change) throws StorageFailure {
    VolumeOption.checkNone(change);
    draft.checkNoIncompleteCopy(change);
    var creation = new CreationPlans(draft, witness);
    var sizes = new SizePlans(draft, witness);
    var trash = new TrashPlanner<>(draft);
    switch (change) {
      case Change.CreateVolume c -> creation.volume(c);
      case Change.CreateSnapshot c -> creation.snapshots(List.of(c));
      case Change.CreateSnapshots c -> creation.snapshots(c.snapshots());
      case Change.CreateClone c -> creation.cloneOf(c);
      case Change.BeginCopy c -> creation.beginCopy(c);
      case Change.SealCopy c -> creation.sealCopy(c.volume(), false);
      case Change.CompleteCopy c -> creation.sealCopy(c.volume(), true);
      case Change.ExtendVolume c -> sizes.extend(c);
      case Change.GrowFileSystem c -> sizes.growFileSystem(c);
      case Change.ShrinkVolume c -> sizes.shrink(c);
      case Change.ExtendPoolData c -> sizes.raiseQuota(c);
      case Change.Trim c -> sizes.trim(c);
      case Change.RollBack c -> rollBack(c, creation, trash);
      case Change.Rename c -> draft.rename(c);
      case Change.SetTags c -> draft.setTags(c);
      case Change.Trash c -> trash.trash(c);
      case Change.RestoreFromTrash c -> trash.restore(c);
      case Change.Purge c -> trash.purge(c);
      case Change.Delete c -> trash.delete(c);
      case Change.Activate c ->
          draft.note("'%s' can be used already", draft.usable(c.volume()).name());
      default -> throw unsupported(change);
    }
  }

  private void rollBack(Change.RollBack change, CreationPlans creation, TrashPlanner<?> trash)
      throws StorageFailure {
    var volume = draft.writable(change.volume());
    var snapshot = draft.usable(change.snapshot());
    if (!snapshot.isSnapshot() || !snapshot.image().equals(volume.image())) {
      throw new Refused(
          "'%s' is no snapshot of '%s'; make a clone of it"
              .formatted(snapshot.name(), volume.name()));
    }
    witness.checkIdle(volume);
    var safety = change.safetySnapshot();
    if (safety == null) {
      draft.note("what '%s' holds now is lost; a safety snapshot would keep it", volume.name());
    } else {
      creation.snapshots(
          List.of(
              new Change.CreateSnapshot(volume.uuid(), safety, null, true, true, new TreeSet<>())));
    }
    draft.step(
        "roll '%s' back to '%s'".formatted(volume.name(), snapshot.name()),
        Step.Action.ROLL_BACK,
        volume,
        snapshot.key(),
        draft.client().rbd("snap", "rollback", "--no-progress", snapshot.spec()));
    draft.expect("'%s' is what '%s' is", volume.name(), snapshot.name());
    draft.note(
        "Ceph rewrites the whole image, which takes long for a large one; a clone is there at once");
    if (snapshot.sizeBytes() != volume.sizeBytes()) {
      draft.note("'%s' has %s then", volume.name(), Words.bytes(snapshot.sizeBytes()));
    }
    if (!change.keepSnapshot()) {
      trash.delete(new Change.Delete(snapshot.uuid()));
    }
  }
}
