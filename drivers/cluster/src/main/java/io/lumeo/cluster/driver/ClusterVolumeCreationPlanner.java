package io.lumeo.cluster.driver;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.status.VolumeInfo;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.problem.Message;
import io.lumeo.storage.content.CloneBasedInspector;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.PlanBuilder;
import io.lumeo.storage.property.PropertyValues;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/// Plans the creation of volumes, snapshots, clones and replicated snapshots in a cluster.
///
/// @param pool the cluster UUID
record ClusterVolumeCreationPlanner(String pool, VolumeLookup volumes, ClusterPlanBuilder builder) {
  ClusterPlanBuilder volume(Change.CreateVolume change) throws StorageException {
    if (change.keyFile() != null || change.externalOrigin() != null) {
      throw new StorageException.Unsupported(
          Message.of("cluster volumes do not support key files or external origins"));
    }
    checkPool(change.pool());

    return create(
        change.name(),
        change.sizeBytes(),
        ClusterVolumeOptions.of(change.properties()),
        builder.newVolume(change.name(), change.settings().encode(change.tags())).tags());
  }

  private ClusterPlanBuilder create(
      String name, long sizeBytes, ClusterVolumeChange.Options options, SortedSet<String> tags)
      throws StorageException {
    PlanBuilder.checkSize(sizeBytes);
    var size = HumanFormat.bytes(sizeBytes);
    return builder
        .step(
            Message.of(
                "create volume '%s' of %s (%s)", name, size, ClusterVolumeOptions.format(options)),
            new ClusterVolumeChange.Create(
                builder.newVolumeUuid(name), name, sizeBytes, options, tags))
        .expect("an empty volume '%s' of %s", name, size);
  }

  ClusterPlanBuilder snapshots(List<Change.CreateSnapshot> changes) throws StorageException {
    var snapshots = new ArrayList<ClusterVolumeChange.SnapshotSpec>();
    var title = Message.of("take %d snapshots at one point in time", changes.size());
    for (var change : changes) {
      var origin = volumes.get(change.volume());
      var name = change.name();
      var naming = builder.newSnapshot(origin.uuid(), name, change.tags());
      naming.tags().add(VolumeTags.sequence(builder.sequence()));
      snapshots.add(
          new ClusterVolumeChange.SnapshotSpec(
              origin.uuid(),
              builder.newVolumeUuid(naming.storedName()),
              naming.storedName(),
              naming.tags()));
      builder.requireVolume(origin).expect("a snapshot '%s' of '%s'", name, origin.name());
      if (changes.size() == 1) {
        title = Message.of("take snapshot '%s' of '%s'", name, origin.name());
      }
    }
    return builder.step(title, new ClusterVolumeChange.Snapshot(snapshots));
  }

  ClusterPlanBuilder cloneOf(Change.CreateClone change) throws StorageException {
    var isTemporary = CloneBasedInspector.isInspectionClone(change);

    var source = volumes.get(change.source());
    var tags = builder.newClone(change).tags();
    var options = ClusterVolumeOptions.ofClone(source.options(), change.properties());
    boolean inherits =
        options.thick() == source.options().thick()
            && options.pinned() == source.options().pinned();
    addCloneStep(
        source,
        change.name(),
        isTemporary ? Boolean.FALSE : inherits ? null : Boolean.valueOf(options.thick()),
        tags);
    if (!options.counts().equals(source.options().counts())) {
      builder.step(
          Message.of(
              "set %s for '%s'", ClusterVolumeOptions.format(options.counts()), change.name()),
          new ClusterVolumeChange.SetReplicas(
              builder.newVolumeUuid(change.name()), options.counts()));
    }
    return builder.expect("a writable clone '%s' of '%s'", change.name(), source.name());
  }

  private ClusterPlanBuilder addCloneStep(
      VolumeInfo source, String name, @Nullable Boolean thick, SortedSet<String> tags)
      throws StorageException {
    return builder
        .requireVolume(source)
        .step(
            Message.of("clone '%s' as '%s'", source.name(), name),
            new ClusterVolumeChange.Clone(
                source.uuid(), builder.newVolumeUuid(name), name, thick, tags));
  }

  /// A replicated snapshot starts as a clone of the previous one and is tagged as incomplete until
  /// it is sealed.
  ClusterPlanBuilder beginCopy(Change.BeginCopy change) throws StorageException {
    checkPool(change.pool());

    var copy = builder.newCopy(change);
    if (change.base() == null) {
      return create(
          copy.storedName(),
          change.sizeBytes(),
          ClusterVolumeOptions.of(PropertyValues.NONE),
          copy.tags());
    }
    var base = volumes.get(change.base());
    return addCloneStep(base, copy.storedName(), false, copy.tags())
        .expect("a volume '%s', based on '%s', to receive the copy", change.name(), base.name());
  }

  /// Makes a copy read-only and, if `complete`, removes the tag that marks it as incomplete.
  ClusterPlanBuilder sealCopy(String uuid, boolean complete) throws StorageException {
    var volume = volumes.get(uuid);
    var incomingTags =
        volume.tags().stream().filter(tag -> VolumeTags.isIncompleteCopy(List.of(tag))).toList();
    builder.requireVolume(volume);
    if (incomingTags.isEmpty()) {
      return builder.note("'%s' is not an incoming replicated snapshot", volume.name());
    }
    return builder
        .step(
            volume.snapshot()
                ? Message.of("change the tags of '%s'", volume.name())
                : Message.of("convert '%s' to a snapshot", volume.name()),
            new ClusterVolumeChange.Update(
                volume.uuid(),
                null,
                List.of(),
                complete ? incomingTags : List.of(),
                null,
                volume.snapshot() ? null : true))
        .expect("'%s' is a read-only snapshot", volume.name());
  }

  private void checkPool(String uuid) throws StorageException.NotFound {
    if (!pool.equals(uuid)) {
      throw new StorageException.NotFound(
          Message.of("pool %s does not exist", HumanFormat.sanitize(uuid)));
    }
  }
}
