package io.lumeo.cluster.api;

import io.lumeo.cluster.network.Consensus;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.ReplicatedLog;
import io.lumeo.http.Route;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// The routes of a master about its own Raft log. These are not passed on to the leader.
public record RaftRoutes(EventLoop loop, Consensus.Log log) {
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  /// The group as one master sees it.
  ///
  /// @param silent the members that do not answer; only the leader knows
  record Status(
      String nodeId,
      @Nullable String leaderId,
      boolean isLeader,
      long term,
      long appliedIndex,
      List<ReplicatedLog.Member> members,
      List<String> silent) {}

  /// What a compaction has done.
  ///
  /// @param snapshotIndex the last entry that the snapshot covers
  record Compacted(long snapshotIndex) {}

  public List<Route> routes() {
    return List.of(
        ApiJson.route(
                "GET",
                "/api/v1/raft/status",
                "The masters as this one sees them.",
                Status.class,
                _ -> status())
            .open(),
        ApiJson.route(
            "POST",
            "/api/v1/raft/compact",
            "Has this master take a snapshot now, and drop the segments of its log that it covers.",
            Compacted.class,
            _ -> new Compacted(ClusterCalls.await(loop, PATIENCE, log::compact))));
  }

  private Status status() throws IOException {
    return ClusterCalls.await(
        loop,
        PATIENCE,
        () -> {
          var own = log.status();
          return CompletableFuture.completedFuture(
              new Status(
                  own.self(),
                  own.leader(),
                  log.leadingTerm() > 0,
                  own.term(),
                  own.appliedIndex(),
                  own.members(),
                  own.silent()));
        });
  }
}
