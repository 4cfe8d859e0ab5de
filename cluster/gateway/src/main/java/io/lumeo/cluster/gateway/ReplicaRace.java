package io.lumeo.cluster.gateway;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.Replica;
import io.lumeo.cluster.protocol.Request;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// A hedged read: tries replicas in order until one replies, moving on early if one is slow.
final class ReplicaRace<R extends Record> {
  private final Surroundings around;
  private final Request<R> request;
  private final List<Replica> replicas;
  private final Runnable onFailure;
  private final CompletableFuture<R> result = new CompletableFuture<>();
  private EventLoop.@Nullable Timer patience;
  private @Nullable ClusterException failure;
  private int asked;
  private int failed;

  private ReplicaRace(
      Surroundings around, Request<R> request, List<Replica> replicas, Runnable onFailure) {
    this.around = around;
    this.request = request;
    this.replicas = replicas;
    this.onFailure = onFailure;
  }

  /// Returns the first reply. Fails if all replicas fail, and with `DAMAGED` only if all report
  /// damage.
  ///
  /// @param onFailure called for each replica that fails
  static <R extends Record> CompletableFuture<R> run(
      Surroundings around, Request<R> request, List<Replica> replicas, Runnable onFailure) {
    if (replicas.isEmpty()) {
      return ClusterException.failure(Code.NOT_FOUND, "no datanode holds a current replica");
    }
    var race = new ReplicaRace<>(around, request, replicas, onFailure);
    race.askNext();
    return race.result;
  }

  private void askNext() {
    stopWaiting();
    if (result.isDone() || asked == replicas.size()) {
      return;
    }
    var replica = replicas.get(asked++);
    if (asked < replicas.size()) {
      patience = around.loop().schedule(around.timings().replica().dividedBy(20), this::askNext);
    }
    around
        .loop()
        .when(
            around.ask(replica, request),
            answer -> answered(replica, answer),
            why -> failed(replica, why));
  }

  private void answered(Replica replica, R answer) {
    stopWaiting();
    if (!result.isDone()) {
      replicas.subList(0, replicas.indexOf(replica)).forEach(around.datanodes()::avoid);
      result.complete(answer);
    }
  }

  private void failed(Replica replica, ClusterException why) {
    if (why.code() == Code.UNREACHABLE) {
      around.datanodes().avoid(replica);
    }
    if (failure == null || failure.code() == Code.DAMAGED) {
      failure = why;
    }
    onFailure.run();
    if (++failed == replicas.size()) {
      result.completeExceptionally(failure);
    }
    askNext();
  }

  private void stopWaiting() {
    if (patience != null) {
      patience.cancel();
      patience = null;
    }
  }
}
