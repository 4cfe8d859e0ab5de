package io.lumeo.cluster.master.term;

import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.metadata.DatanodeMetadata;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.ClusterTimeouts;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.RpcTransport;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// A term for components that read the metadata and call other nodes, but propose no changes.
public class TermContext extends TermScheduler {
  private final RpcTransport network;
  private final ClusterState state;
  private final long leaderEpoch;

  TermContext(
      EventLoop loop,
      ClusterTimeouts timings,
      RpcTransport network,
      ClusterState state,
      long leaderEpoch) {
    super(loop, timings);
    this.network = network;
    this.state = state;
    this.leaderEpoch = leaderEpoch;
  }

  public ClusterState state() {
    return state;
  }

  /// Returns the leader epoch; see [io.lumeo.cluster.master.MasterStateMachine].
  public long leaderEpoch() {
    return leaderEpoch;
  }

  public <R extends Record> CompletableFuture<R> call(
      String address, ClusterRequest<R> request, Duration timeout) {
    return bindToTerm(network.call(address, request, timeout));
  }

  /// Like [#call], through [RpcTransport#bulk].
  public <R extends Record> CompletableFuture<R> callBulk(
      String address, ClusterRequest<R> request, Duration timeout) {
    return bindToTerm(network.bulk().call(address, request, timeout));
  }

  /// Calls a datanode by its id.
  public <R extends Record> CompletableFuture<R> callDatanode(
      String node, DatanodeRequest<R> request, Duration timeout) {
    return state
        .node(node)
        .map(found -> call(found.address(), request, timeout))
        .orElseGet(
            () -> ClusterException.failure(Code.NOT_FOUND, "datanode " + node + " does not exist"));
  }

  public List<String> addresses(List<String> nodes) {
    return nodes.stream()
        .flatMap(node -> state.node(node).stream())
        .map(DatanodeMetadata::address)
        .toList();
  }
}
