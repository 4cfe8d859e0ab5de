package io.lumeo.cluster.master.term;

import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.status.VolumeInfo;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// The role of an elected master during one [LeaderTermContext]: serving requests, or first
/// restoring the state from a backup.
public interface LeaderRole {

  CompletableFuture<? extends Record> handle(PeerIdentity from, ClusterRequest<?> request);

  /// Returns the moving average fraction of missed heartbeats from datanodes that are up.
  double heartbeatFailureRatio();

  /// Returns the volumes with data in a performance tier, without snapshots and the trash.
  default List<VolumeInfo> volumesInPerformanceTier() {
    return List.of();
  }
}
