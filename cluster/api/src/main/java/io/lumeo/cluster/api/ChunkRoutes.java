package io.lumeo.cluster.api;

import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.http.ApiRoute;
import io.lumeo.http.RequestContext;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Master REST routes for individual extents, which this API calls chunks.
public record ChunkRoutes(BlockingClusterClient calls) {
  private static final int PAGE_SIZE = 1000;

  /// A page of chunks.
  ///
  /// @param nextAfter the `after` value for the next page; null on the last page
  record ChunkPage(List<ClusterAdminRequest.ChunkInfo> chunks, @Nullable Long nextAfter) {}

  /// The result of verifying each current replica of a chunk.
  ///
  /// @param repairing whether a replica is missing, damaged or unreachable; the leader repairs or
  ///   replaces it from the others
  record ChunkRepairResult(long chunkId, boolean repairing, List<ReplicaCheckResult> replicas) {}

  /// One replica.
  ///
  /// @param failure why it could not be checked, or null
  record ReplicaCheckResult(
      String nodeId, long checkedBytes, long damagedBlocks, @Nullable String failure) {}

  public List<ApiRoute> routes() {
    return List.of(
        SnakeCaseJson.route(
                "GET",
                "/api/v1/chunks",
                "List the chunks of a datanode in ascending ID order.",
                ChunkPage.class,
                this::list)
            .withQuery("node", "The datanode; required.")
            .withQuery("after", "The next_after value of the previous page.")
            .withQuery("limit", "Page size, 1 to 1000 (default: 1000)."),
        SnakeCaseJson.route(
            "POST",
            "/api/v1/chunks/{id}/repair",
            "Verify all replicas of a chunk and repair damaged ones.",
            ChunkRepairResult.class,
            request ->
                repair(
                    RequestContext.parseNumber("id", request.pathParam("id"), 1, Long.MAX_VALUE))));
  }

  private ChunkPage list(RequestContext request) throws IOException {
    var node =
        request
            .query("node")
            .orElseThrow(() ->
                new ClusterException(
                    Code.INVALID,
                    "the 'node' parameter is required, for example ?node=datanode-1"));
    int limit = (int) request.number("limit", 1, PAGE_SIZE, PAGE_SIZE);
    long after = request.number("after", 0, Long.MAX_VALUE, 0);
    var chunks = calls.callLeader(new ClusterAdminRequest.ListChunks(node, after, limit)).chunks();
    return new ChunkPage(chunks, chunks.size() < limit ? null : chunks.getLast().id());
  }

  private ChunkRepairResult repair(long id) throws IOException {
    var chunk = calls.callLeader(new ClusterAdminRequest.GetChunk(id));
    if (chunk.generation() == 0) {
      return new ChunkRepairResult(id, false, List.of()); // never written, so no datanode has it
    }
    var status = calls.status();
    var replicas = new ArrayList<ReplicaCheckResult>();
    for (var node : chunk.current()) {
      try {
        var address = NodeRoutes.datanode(status, node).status().address();
        var found = calls.callNode(address, new DatanodeRequest.VerifyReplica(id));
        replicas.add(
            new ReplicaCheckResult(node, found.checkedBytes(), found.damagedBlocks(), null));
      } catch (ClusterException e) {
        replicas.add(new ReplicaCheckResult(node, 0, 0, e.getMessage()));
      }
    }
    if (replicas.stream().allMatch(replica -> replica.failure() != null)) {
      throw new ClusterException(
          Code.UNREACHABLE,
          "cannot repair chunk %d: no replica is readable; start one of %s"
              .formatted(id, chunk.current()));
    }
    boolean healthy =
        replicas.size() >= chunk.replicas()
            && replicas.stream().allMatch(it -> it.failure() == null && it.damagedBlocks() == 0);
    return new ChunkRepairResult(id, !healthy, replicas);
  }
}
