package io.lumeo.cluster.driver;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Unsupported;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.status.VolumeInfo;
import io.lumeo.problem.Message;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.DriverCapabilities;
import io.lumeo.storage.plan.TrashPlanner;
import io.lumeo.storage.property.PropertyValues;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/// Plans one change to a cluster's volumes. Planning is deterministic for the same volumes, change
/// and plan ID, so a plan is validated by rebuilding it.
///
/// Free space and volume use are checked by the masters, atomically with the change.
///
/// @param pool the cluster UUID
record ClusterPlanner(String pool, VolumeLookup volumes, ClusterPlanBuilder builder) {
  private static final Message NOT_MOUNTED =
      Message.of(
          "the volume is not mounted on this host; mount it, or extend only the volume and grow"
              + " the file system where it is mounted");
  private static final Message NOT_EXTENSIBLE =
      Message.of("a cluster's pool cannot be extended directly; add a disk or a datanode");
  private static final DriverCapabilities CAPABILITIES =
      DriverCapabilities.of(
              Message.of("a cluster"),
              Set.of(
                  StorageCapability.THIN_SNAPSHOT,
                  StorageCapability.ATOMIC_SNAPSHOTS,
                  StorageCapability.CLONE,
                  StorageCapability.ROLL_BACK,
                  StorageCapability.TRIM,
                  StorageCapability.TRASH,
                  StorageCapability.GRANTS,
                  StorageCapability.HOLDERS))
          .refusing(StorageCapability.GROW_FILE_SYSTEM, NOT_MOUNTED)
          .refusing(StorageCapability.EXTEND_DATA, NOT_EXTENSIBLE)
          .refusing(StorageCapability.ADD_DEVICES, NOT_EXTENSIBLE)
          .refusing(
              StorageCapability.CLASSIC_SNAPSHOT,
              Message.of(
                  "cluster snapshots are thin and need no copy-on-write store; omit the store size"));

  ClusterPlanner(String pool, ClusterPlanBuilder builder) {
    this(pool, builder.catalog(), builder);
  }

  ClusterPlanBuilder plan(Change change) throws StorageException {
    CAPABILITIES.check(change);
    builder.checkContent(change);
    builder.checkNotAttached(change);
    var creation = new ClusterVolumeCreationPlanner(pool, volumes, builder);
    var trash = new TrashPlanner<>(builder);
    return switch (change) {
      case Change.CreateVolume c -> creation.volume(c);
      case Change.CreateSnapshot c -> creation.snapshots(List.of(c));
      case Change.CreateSnapshots c -> creation.snapshots(c.snapshots());
      case Change.CreateClone c -> creation.cloneOf(c);
      case Change.BeginCopy c -> creation.beginCopy(c);
      case Change.SealCopy c -> creation.sealCopy(c.volume(), false);
      case Change.CompleteCopy c -> creation.sealCopy(c.volume(), true);
      case Change.ExtendVolume c -> extend(c);
      case Change.RollBack c -> rollBack(c, creation);
      case Change.SetProperties c -> setProperties(c);
      case Change.UpdateHolders c -> updateHolders(c);
      case Change.Trim c -> trim(c);
      case Change.Rename c -> builder.rename(c);
      case Change.SetTags c -> builder.setTags(c);
      case Change.SetGrants c -> builder.setGrants(c);
      case Change.Trash c -> trash.trash(c);
      case Change.RestoreFromTrash c -> trash.restore(c);
      case Change.Purge c -> trash.purge(c);
      case Change.Delete c -> trash.delete(c);
      case Change.Activate c when c.active() ->
          builder.note("'%s' is already active", volumes.get(c.volume()).name());
      case Change.Activate c -> fenceGateways(c.volume(), creation);
      default -> throw CAPABILITIES.unsupported(change);
    };
  }

  private ClusterPlanBuilder extend(Change.ExtendVolume change) throws StorageException {
    var volume = writable(change.volume());

    if (change.fileSystem() == Change.FileSystemResize.GROW) {
      throw new Unsupported(NOT_MOUNTED);
    }
    builder.requireVolume(volume);
    var grow = new ClusterVolumeChange.Grow(volume.uuid(), change.sizeBytes());
    var title = builder.describeExtension(change, volume.sizeBytes());
    return title.isEmpty()
        ? builder
        : builder
            .step(title.get(), grow)
            .note("clients see the new size when they reconnect; the file system is not resized");
  }

  private ClusterPlanBuilder setProperties(Change.SetProperties change) throws StorageException {
    var counts = change.properties().replicaCounts();
    if (!counts.isEmpty()) {
      setReplicas(volumes.get(change.target()), counts);
    }
    return builder.setProperties(change);
  }

  private void setReplicas(VolumeInfo volume, PropertyValues wanted) throws StorageException {
    var old = volume.options().counts();
    var counts = ClusterVolumeOptions.counts(old, wanted);
    var text = ClusterVolumeOptions.format(counts);
    builder
        .requireVolume(volume)
        .step(
            Message.of("set %s for '%s' and its snapshots", text, volume.name()),
            new ClusterVolumeChange.SetReplicas(volume.uuid(), counts))
        .expect("'%s' has %s", volume.name(), text);
    if (!counts.equals(old)) {
      builder.note("the previous options are %s", ClusterVolumeOptions.format(old));
    }
    if (counts.replicas() > old.replicas()) {
      builder.note(
          "replicas are added in the background; a write waits until its extent has the minimum");
    } else if (counts.replicas() < old.replicas()) {
      builder.note(
          "surplus replicas are deleted, except those of extents that another volume needs");
    }
    if (counts.isBelowDefault()) {
      builder.warn(
          Message.of(
              "writes may now reach only one disk; set min-replicas=%d again as soon as possible",
              counts.defaultMinReplicas()));
    } else if (counts.replicas() == 1 && old.replicas() > 1) {
      builder.warn(
          Message.of("with one replica, one disk failure destroys the volume and its snapshots"));
    } else if (counts.minReplicas() == 1 && old.minReplicas() > 1) {
      builder.warn(
          Message.of(
              "while a datanode is down, writes may now reach only one disk; set min-replicas=2 to make them wait instead"));
    }
  }

  private ClusterPlanBuilder rollBack(Change.RollBack change, ClusterVolumeCreationPlanner creation)
      throws StorageException {
    var volume = writable(change.volume());
    var snapshot = volumes.get(change.snapshot());
    builder.requireVolume(volume).require("'%s' has UUID %s", snapshot.name(), snapshot.uuid());
    var safety = change.safetySnapshot();
    if (safety != null) {
      creation.snapshots(
          List.of(
              new Change.CreateSnapshot(volume.uuid(), safety, null, true, true, new TreeSet<>())));
    }
    builder.rollBackInPlace(
        change,
        () ->
            builder.step(
                builder.describeRollback(change, volume.sizeBytes(), snapshot.sizeBytes()),
                new ClusterVolumeChange.Rollback(volume.uuid(), snapshot.uuid())));
    if (!change.keepSnapshot()) {
      new TrashPlanner<>(builder).delete(new Change.Delete(snapshot.uuid()));
    }
    return builder;
  }

  /// A partitioned gateway keeps its clients and would resume its lease on return. A rollback
  /// prevents that and is rejected while a lease is held, so this rolls back to the current
  /// content.
  private ClusterPlanBuilder fenceGateways(String uuid, ClusterVolumeCreationPlanner creation)
      throws StorageException {
    var volume = writable(uuid);
    var name = "lumeo-fence-" + volume.uuid();
    creation.snapshots(
        List.of(new Change.CreateSnapshot(uuid, name, null, true, true, new TreeSet<>())));
    var present = builder.newVolumeUuid(name);
    return builder
        .step(
            Message.of("roll '%s' back to '%s'", volume.name(), name),
            new ClusterVolumeChange.Rollback(volume.uuid(), present))
        .step(Message.of("permanently remove '%s'", name), new ClusterVolumeChange.Delete(present))
        .note("clients that are connected now lose access to the volume; new clients can connect");
  }

  private ClusterPlanBuilder trim(Change.Trim change) throws StorageException {
    var volume = writable(change.volume());
    return builder
        .requireVolume(volume)
        .step(Message.of("deallocate the zeroed blocks of '%s'", volume.name()))
        .note("the volume is unavailable to clients during the trim")
        .note(
            "to reclaim the space of deleted files, trim the volume on the host where it is mounted");
  }

  private ClusterPlanBuilder updateHolders(Change.UpdateHolders change) throws StorageException {
    var volume = volumes.get(change.volume());
    return builder
        .updateHolders(change)
        .map(update ->
            builder
                .requireVolume(volume)
                .step(
                    update.title(),
                    new ClusterVolumeChange.SetHolders(
                        volume.uuid(),
                        volume.holdersOrNone(),
                        update.next(),
                        change.action() == Change.HolderAction.DETACH)))
        .orElse(builder);
  }

  private VolumeInfo writable(String uuid) throws StorageException {
    builder.checkWritable(uuid);
    return volumes.get(uuid);
  }
}
