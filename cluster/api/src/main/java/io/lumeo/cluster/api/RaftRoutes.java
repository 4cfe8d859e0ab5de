package io.lumeo.cluster.api;

import io.lumeo.cluster.network.Consensus;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.ReplicatedLog;
import io.lumeo.http.ApiRoute;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// REST routes for a master's own Raft log. Requests are not forwarded to the leader.
public record RaftRoutes(EventLoop loop, Consensus.Log log) {
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  /// One master's view of the Raft group.
  ///
  /// @param silent the members that do not respond; known only to the leader
  record Status(
      String nodeId,
      @Nullable String leaderId,
      boolean isLeader,
      long term,
      long appliedIndex,
      List<ReplicatedLog.Member> members,
      List<String> silent) {}

  /// The result of a log compaction.
  ///
  /// @param snapshotIndex the last entry that the snapshot covers
  record Compacted(long snapshotIndex) {}

  public List<ApiRoute> routes() {
    return List.of(
        ApiJson.route(
                "GET",
                "/api/v1/raft/status",
                "Get this master's view of the Raft group.",
                Status.class,
                _ -> status())
            .permitAll(),
        ApiJson.route(
            "POST",
            "/api/v1/raft/compact",
            "Take a Raft snapshot on this master and truncate its log.",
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
