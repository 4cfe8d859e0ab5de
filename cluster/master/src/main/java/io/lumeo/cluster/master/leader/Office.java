package io.lumeo.cluster.master.leader;

import io.lumeo.cluster.protocol.Peer;
import io.lumeo.cluster.protocol.Request;
import java.util.concurrent.CompletableFuture;

/// The role of an elected master during one [Term]: serving requests, or first restoring the state
/// from a backup.
public interface Office {
  Term term();

  CompletableFuture<? extends Record> handle(Peer from, Request<?> request);

  /// See [io.lumeo.cluster.master.Master.Metrics].
  double heartbeatFailureRatio();
}
