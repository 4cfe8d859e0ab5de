package io.lumeo.cluster.gateway;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.ReplicaLocation;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// A hedged read: tries replicas in order until one replies, moving on early if one is slow.
final class HedgedReplicaRead<R extends Record> {
  private final GatewayContext context;
  private final ClusterRequest<R> request;
  private final List<ReplicaLocation> replicas;
  private final Duration hedgeDelay;
  private final Runnable onFailure;
  private final CompletableFuture<R> result = new CompletableFuture<>();
  private EventLoop.@Nullable Timer hedgeTimer;
  private @Nullable ClusterException failure;
  private int sent;
  private int failed;

  private HedgedReplicaRead(
      GatewayContext context,
      ClusterRequest<R> request,
      List<ReplicaLocation> replicas,
      Duration hedgeDelay,
      Runnable onFailure) {
    this.context = context;
    this.request = request;
    this.replicas = replicas;
    this.hedgeDelay = hedgeDelay;
    this.onFailure = onFailure;
  }

  /// Returns the first reply. Fails if all replicas fail, and with `DAMAGED` only if all report
  /// damage.
  ///
  /// @param hedgeDelay how long to wait for one replica before also asking the next
  /// @param onFailure called for each replica that fails
  static <R extends Record> CompletableFuture<R> run(
      GatewayContext context,
      ClusterRequest<R> request,
      List<ReplicaLocation> replicas,
      Duration hedgeDelay,
      Runnable onFailure) {
    if (replicas.isEmpty()) {
      return ClusterException.failure(Code.NOT_FOUND, "no datanode holds a current replica");
    }
    var race = new HedgedReplicaRead<>(context, request, replicas, hedgeDelay, onFailure);
    race.sendNext();
    return race.result;
  }

  private void sendNext() {
    cancelHedgeTimer();
    if (result.isDone() || sent == replicas.size()) {
      return;
    }
    var replica = replicas.get(sent++);
    if (sent < replicas.size()) {
      hedgeTimer = context.loop().schedule(hedgeDelay, this::sendNext);
    }
    context
        .loop()
        .onComplete(
            context.callReplica(replica, request),
            reply -> onReply(replica, reply),
            cause -> onReplicaFailed(replica, cause));
  }

  private void onReply(ReplicaLocation replica, R reply) {
    cancelHedgeTimer();
    if (!result.isDone()) {
      replicas.subList(0, replicas.indexOf(replica)).forEach(context.datanodes()::avoid);
      result.complete(reply);
    } else if (reply instanceof DatanodeRequest.DataReply(var late)) {
      late.release();
    }
  }

  private void onReplicaFailed(ReplicaLocation replica, ClusterException cause) {
    if (cause.code() == Code.UNREACHABLE) {
      context.datanodes().avoid(replica);
    }
    if (failure == null || failure.code() == Code.DAMAGED) {
      failure = cause;
    }
    onFailure.run();
    if (++failed == replicas.size()) {
      result.completeExceptionally(failure);
    }
    sendNext();
  }

  private void cancelHedgeTimer() {
    if (hedgeTimer != null) {
      hedgeTimer.cancel();
      hedgeTimer = null;
    }
  }
}
