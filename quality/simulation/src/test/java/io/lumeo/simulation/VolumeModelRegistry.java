package io.lumeo.simulation;

import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.metadata.ClusterMetadataCommandResult;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/// The models of all volumes and snapshots, which follow the masters' decisions at the instant that
/// each is committed.
final class VolumeModelRegistry {
  private final Map<String, VolumeModel> models = new HashMap<>();
  private final Set<String> changes = new HashSet<>();

  /// The volumes whose writer must flush for a snapshot. For the others, whose lease has ended or
  /// whose extents the masters had to take from their gateway, a snapshot is as a crash.
  private final Set<String> served = new HashSet<>();

  /// Also of one that has been deleted.
  VolumeModel of(String uuid) {
    return models.computeIfAbsent(uuid, VolumeModel::new);
  }

  void follow(
      ClusterMetadataCommand command, ClusterMetadataCommandResult outcome, ClusterState after) {
    if (command instanceof ClusterMetadataCommand.Batch batch
        && outcome instanceof ClusterMetadataCommandResult.Batch each) {
      for (int i = 0; i < batch.commands().size(); i++) {
        follow(batch.commands().get(i), each.outcomes().get(i), after);
      }
    } else if (outcome instanceof ClusterMetadataCommandResult.Applied applied) {
      switch (command) {
        case ClusterMetadataCommand.GrantLease grant -> grant(grant, applied.commandIndex());
        case ClusterMetadataCommand.EndLease end -> served.remove(end.volume());
        case ClusterMetadataCommand.AbortOpen abandon ->
            after
                .extent(abandon.pid())
                .filter(extent -> extent.phase().needsRecovery())
                .ifPresent(extent -> served.remove(extent.writer()));
        case ClusterMetadataCommand.ChangeVolumes change when changes.add(change.id()) ->
            apply(change.change());
        default -> {} // the others move replicas, not content
      }
    }
  }

  private void grant(ClusterMetadataCommand.GrantLease grant, long epoch) {
    // An attachment that resumes its lease is the same writer, and has lost nothing.
    if (grant.resumeEpoch() == 0 || !of(grant.volume()).holds(grant.resumeEpoch())) {
      of(grant.volume()).grant(epoch);
      served.add(grant.volume());
    }
  }

  private void apply(ClusterVolumeChange change) {
    switch (change) {
      case ClusterVolumeChange.Create create -> of(create.uuid()).grow(create.sizeBytes());
      case ClusterVolumeChange.Grow grow -> of(grow.volume()).grow(grow.sizeBytes());
      case ClusterVolumeChange.Snapshot group ->
          group.snapshots().forEach(snapshot -> copy(snapshot.volume(), snapshot.uuid()));
      case ClusterVolumeChange.Clone clone -> copy(clone.source(), clone.uuid());
      case ClusterVolumeChange.Rollback rollback -> copy(rollback.snapshot(), rollback.volume());
      default -> {} // the others change no content
    }
  }

  private void copy(String source, String target) {
    of(target).copy(of(source), served.contains(source));
  }
}
