package io.lumeo.cluster.api;

import io.lumeo.cluster.network.ConsensusProvider;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.ReplicatedLog;
import io.lumeo.http.ApiRoute;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// REST routes for a master's own Raft log. Requests are not forwarded to the leader.
public record RaftRoutes(EventLoop loop, ConsensusProvider.Log log) {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  /// One master's view of the Raft group.
  ///
  /// @param unreachable the members that do not respond; known only to the leader
  record RaftStatus(
      String nodeId,
      @Nullable String leaderId,
      boolean isLeader,
      long term,
      long appliedIndex,
      List<ReplicatedLog.RaftMember> members,
      List<String> unreachable) {}

  /// The result of a log compaction.
  ///
  /// @param snapshotIndex the last entry that the snapshot covers
  record CompactionResult(long snapshotIndex) {}

  public List<ApiRoute> routes() {
    return List.of(
        SnakeCaseJson.route(
                "GET",
                "/api/v1/raft/status",
                "Get this master's view of the Raft group.",
                RaftStatus.class,
                _ -> status())
            .permitAll(),
        SnakeCaseJson.route(
            "POST",
            "/api/v1/raft/compact",
            "Take a Raft snapshot on this master and truncate its log.",
            CompactionResult.class,
            _ -> new CompactionResult(BlockingClusterClient.await(loop, TIMEOUT, log::compact))));
  }

  private RaftStatus status() throws IOException {
    return BlockingClusterClient.await(
        loop,
        TIMEOUT,
        () -> {
          var own = log.status();
          return CompletableFuture.completedFuture(
              new RaftStatus(
                  own.self(),
                  own.leader(),
                  log.leaderTerm() > 0,
                  own.term(),
                  own.appliedIndex(),
                  own.members(),
                  own.silent()));
        });
  }
}
