package io.lumeo.cluster.master.leader;

import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.PeerIdentity;
import java.util.concurrent.CompletableFuture;

/// The role of an elected master during one [LeaderTermContext]: serving requests, or first
/// restoring the state from a backup.
public interface LeaderRole {
  LeaderTermContext term();

  CompletableFuture<? extends Record> handle(PeerIdentity from, ClusterRequest<?> request);

  /// See [io.lumeo.cluster.master.Master.Metrics].
  double heartbeatFailureRatio();
}
