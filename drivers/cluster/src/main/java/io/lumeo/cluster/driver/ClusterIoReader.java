package io.lumeo.cluster.driver;

import io.lumeo.cluster.network.NodeCredentials;
import io.lumeo.cluster.network.NodeRestClient;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.storage.iostat.IoSample;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;

/// Reads the I/O counters of a cluster from its gateways and datanodes. The masters do not have
/// them. A node that does not answer becomes a note, and delays the result by at most [#TIMEOUT].
record ClusterIoReader(NodeCredentials credentials) {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final int PARALLELISM = 64;

  IoSample read(List<NodeView> nodes) {
    try (var threads =
        Executors.newFixedThreadPool(
            PARALLELISM, Thread.ofPlatform().daemon().name("io-counters").factory())) {
      var answers =
          nodes.stream()
              .filter(node -> node.role() != PeerIdentity.Role.MASTER)
              .map(node -> CompletableFuture.supplyAsync(() -> ask(node), threads))
              .toList();
      return answers.stream().map(CompletableFuture::join).reduce(IoSample.EMPTY, IoSample::plus);
    }
  }

  private IoSample ask(NodeView node) {
    if (node.state() == NodeView.State.DOWN) {
      return missing(node, "it is down");
    }
    try {
      return new NodeRestClient(credentials, node.role(), node.address(), TIMEOUT)
          .get("/api/v1/stats/io", IoSample.class);
    } catch (IOException e) {
      return missing(
          node,
          ClusterException.of(e).code() == ClusterException.Code.NOT_FOUND
              ? "its release is too old"
              : String.valueOf(e.getMessage()));
    }
  }

  private static IoSample missing(NodeView node, String reason) {
    return IoSample.missing("the I/O of %s is not included: %s".formatted(node.name(), reason));
  }
}
