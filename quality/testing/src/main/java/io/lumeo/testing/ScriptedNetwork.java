package io.lumeo.testing;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.RpcTransport;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// A network on which the test answers each request, in any order. Requests never time out. Not
/// thread-safe.
public final class ScriptedNetwork implements RpcTransport {
  /// A request that was sent, and its pending reply.
  public record Call(
      String address, boolean bulk, ClusterRequest<?> request, CompletableFuture<Record> reply) {
    public void answer(Record value) {
      reply.complete(value);
    }

    public void fail(Code code) {
      reply.completeExceptionally(new ClusterException(code, "scripted failure"));
    }
  }

  private final ArrayDeque<Call> calls;
  private final boolean bulk;

  public ScriptedNetwork() {
    this(new ArrayDeque<>(), false);
  }

  private ScriptedNetwork(ArrayDeque<Call> calls, boolean bulk) {
    this.calls = calls;
    this.bulk = bulk;
  }

  @Override
  public RpcTransport bulk() {
    return new ScriptedNetwork(calls, true);
  }

  @Override
  @SuppressWarnings("unchecked") // the test answers with the request's type of reply
  public <R extends Record> CompletableFuture<R> call(
      String address, ClusterRequest<R> request, Duration timeout) {
    var reply = new CompletableFuture<Record>();
    calls.add(new Call(address, bulk, request, reply));
    return (CompletableFuture<R>) reply;
  }

  /// Takes the oldest request; throws if there is none.
  public Call next() {
    return calls.remove();
  }

  /// The destinations of the requests that were not taken yet, oldest first.
  public List<String> pending() {
    return calls.stream().map(Call::address).toList();
  }

  /// The error code of a failed future; throws if it has not failed.
  public static Code errorOf(CompletableFuture<?> future) {
    return ClusterException.of(future.exceptionNow()).code();
  }
}
