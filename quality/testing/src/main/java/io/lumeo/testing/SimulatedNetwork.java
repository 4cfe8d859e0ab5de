package io.lumeo.testing;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.RpcHandler;
import io.lumeo.cluster.protocol.RpcTransport;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/// A network between [SimulatedEventLoop]s that can cut links in one direction, and lose, delay,
/// repeat and reorder messages. Not thread-safe.
public final class SimulatedNetwork {
  private record Listener(SimulatedEventLoop loop, RpcHandler service) {}

  private final SimulatedClock clock;
  private final Random random;
  private final Map<String, Listener> listeners = new HashMap<>();
  private final Set<List<String>> cuts = new HashSet<>();
  private final Map<List<String>, Long> lastArrival = new HashMap<>();
  private double faultRate;

  public SimulatedNetwork(SimulatedClock clock, Random random) {
    this.clock = clock;
    this.random = random;
  }

  /// Serves `service` at `address` until its loop is killed.
  public void listen(String address, SimulatedEventLoop loop, RpcHandler service) {
    listeners.put(address, new Listener(loop, service));
  }

  /// The network as the process at `address` sees it.
  public RpcTransport from(String address, PeerIdentity peer, SimulatedEventLoop loop) {
    return new RpcTransport() {
      @Override
      public <R extends Record> CompletableFuture<R> call(
          String to, ClusterRequest<R> request, Duration timeout) {
        return send(address, peer, loop, to, request, timeout);
      }
    };
  }

  /// Drops all messages in this direction.
  public void cut(String from, String to) {
    cuts.add(List.of(from, to));
  }

  public boolean isCut(String from, String to) {
    return !cuts.isEmpty() && cuts.contains(List.of(from, to));
  }

  /// Restores all links.
  public void heal() {
    cuts.clear();
  }

  /// Sets the fraction of messages that are lost. Equal fractions are delayed by seconds and
  /// duplicated.
  public void setFaultRate(double rate) {
    faultRate = rate;
  }

  @SuppressWarnings("unchecked") // a service answers a request with its type of reply
  private <R extends Record> CompletableFuture<R> send(
      String from,
      PeerIdentity peer,
      SimulatedEventLoop loop,
      String to,
      ClusterRequest<R> request,
      Duration timeout) {
    var result = new CompletableFuture<R>();
    var timer = loop.schedule(timeout, () -> result.completeExceptionally(unreachable(to)));
    Consumer<Runnable> reply =
        completion ->
            transmit(
                to,
                from,
                () ->
                    loop.execute(() -> {
                      timer.cancel();
                      completion.run();
                    }));
    var listener = listeners.get(to);
    transmit(
        from,
        to,
        () -> {
          if (listener == null || listener.loop().isDead()) {
            reply.accept(() -> result.completeExceptionally(unreachable(to)));
            return;
          }
          listener
              .loop()
              .execute(() ->
                  listener
                      .loop()
                      .onComplete(
                          listener.service().handle(peer, request),
                          value -> reply.accept(() -> result.complete((R) value)),
                          failure -> reply.accept(() -> result.completeExceptionally(failure))));
        });
    return result;
  }

  private void transmit(String from, String to, Runnable arrival) {
    if (isCut(from, to) || faulty()) {
      return;
    }
    if (faulty()) {
      clock.schedule(late(), arrival);
    }
    if (faulty()) {
      clock.schedule(late(), arrival);
    } else {
      long at =
          lastArrival.merge(
              List.of(from, to), clock.nanos() + 20_000 + random.nextInt(500_000), Math::max);
      clock.schedule(Duration.ofNanos(at - clock.nanos()), arrival);
    }
  }

  private boolean faulty() {
    return faultRate > 0 && random.nextDouble() < faultRate;
  }

  private Duration late() {
    return Duration.ofMillis(random.nextInt(random.nextBoolean() ? 50 : 15_000));
  }

  private static ClusterException unreachable(String address) {
    return new ClusterException(ClusterException.Code.UNREACHABLE, address + " does not answer");
  }
}
