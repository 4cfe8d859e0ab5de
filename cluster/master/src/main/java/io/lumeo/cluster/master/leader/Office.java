package io.lumeo.cluster.master.leader;

import io.lumeo.cluster.protocol.Peer;
import io.lumeo.cluster.protocol.Request;
import java.util.concurrent.CompletableFuture;

/// What a master does during one [Term]: it leads, or first restores the state from a backup.
public interface Office {
  Term term();

  CompletableFuture<? extends Record> handle(Peer from, Request<?> request);

  /// See [io.lumeo.cluster.master.Master.Metrics].
  double heartbeatFailureRatio();
}
