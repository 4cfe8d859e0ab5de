package io.lumeo.testing;

import io.lumeo.block.aio.Payload;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.RpcHandler;
import io.lumeo.cluster.protocol.RpcTransport;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;

/// A network between [SimulatedEventLoop]s that can cut links in one direction, limit their
/// bandwidth, and lose, delay, repeat and reorder messages. Not thread-safe.
///
/// It copies and releases payloads when the real transport may, so that a process that uses one too
/// long fails.
public final class SimulatedNetwork {
  private record Listener(SimulatedEventLoop loop, RpcHandler service) {}

  /// One direction of a connection.
  private record Connection(String from, String to, boolean bulk) {
    Connection reversed() {
      return new Connection(to, from, bulk);
    }
  }

  private final SimulatedClock clock;
  private final Random random;
  private final Map<String, Listener> listeners = new HashMap<>();
  private final Set<List<String>> cuts = new HashSet<>();
  private final Map<Connection, Long> lastArrival = new HashMap<>();
  private final Map<String, SimulatedPort> ports = new HashMap<>();
  private final SimulatedPort unlimited = SimulatedPort.withBandwidth(Long.MAX_VALUE);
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
    return transport(address, peer, loop, false);
  }

  /// Connects the processes of one machine through a port. Messages among them do not pass it.
  public void connect(Collection<String> addresses, SimulatedPort port) {
    addresses.forEach(address -> ports.put(address, port));
  }

  /// Removes the limits of all ports.
  public void removePorts() {
    ports.clear();
  }

  private RpcTransport transport(
      String address, PeerIdentity peer, SimulatedEventLoop loop, boolean bulk) {
    return new RpcTransport() {
      @Override
      public RpcTransport bulk() {
        return transport(address, peer, loop, true);
      }

      @Override
      public <R extends Record> CompletableFuture<R> call(
          String to, ClusterRequest<R> request, Duration timeout) {
        return send(new Connection(address, to, bulk), peer, loop, request, timeout);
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
      Connection connection,
      PeerIdentity peer,
      SimulatedEventLoop loop,
      ClusterRequest<R> request,
      Duration timeout) {
    var to = connection.to();
    var result = new CompletableFuture<R>();
    var sent = copy(request);
    Runnable checkOwner =
        () -> {
          if (!result.isDone()) {
            var _ = payload(request).segment(); // the caller must still own it
          }
        };
    var timer =
        loop.schedule(
            timeout,
            () -> {
              checkOwner.run();
              result.completeExceptionally(unreachable(to));
            });
    BiConsumer<Long, Runnable> reply =
        (bytes, completion) ->
            transmit(
                connection.reversed(),
                bytes,
                () ->
                    loop.execute(() -> {
                      timer.cancel();
                      checkOwner.run();
                      completion.run();
                    }));
    var listener = listeners.get(to);
    transmit(
        connection,
        payloadBytes(request),
        () -> {
          if (listener == null || listener.loop().isDead()) {
            reply.accept(0L, () -> result.completeExceptionally(unreachable(to)));
            return;
          }
          var received = copy(sent);
          listener
              .loop()
              .execute(() ->
                  listener
                      .loop()
                      .onComplete(
                          listener.service().handle(peer, received),
                          value -> {
                            payload(received).release();
                            var answer = (R) copy(value);
                            payload(value).release();
                            reply.accept(payloadBytes(answer), () -> result.complete(answer));
                          },
                          failure -> {
                            payload(received).release();
                            reply.accept(0L, () -> result.completeExceptionally(failure));
                          }));
        });
    return result;
  }

  /// Returns a message whose payload, if any, is a copy that the caller owns.
  @SuppressWarnings("unchecked") // each case keeps the type
  public static <T> T copy(T message) {
    return switch (message) {
      case DatanodeRequest.Write it ->
          (T)
              new DatanodeRequest.Write(
                  it.pid(),
                  it.generation(),
                  it.sequence(),
                  it.offset(),
                  Payload.copyOf(it.data().segment()),
                  it.flush());
      case DatanodeRequest.DataReply(var bytes) ->
          (T) new DatanodeRequest.DataReply(Payload.copyOf(bytes.segment()));
      default -> message;
    };
  }

  private static Payload payload(Object message) {
    return switch (message) {
      case DatanodeRequest.Write write -> write.data();
      case DatanodeRequest.DataReply(var bytes) -> bytes;
      case DatanodeRequest.Echo(var bytes) -> Payload.of(bytes);
      default -> Payload.EMPTY;
    };
  }

  private static long payloadBytes(Object message) {
    return payload(message).byteSize();
  }

  private void transmit(Connection connection, long bytes, Runnable arrival) {
    if (isCut(connection.from(), connection.to()) || faulty()) {
      return;
    }
    var source = ports.getOrDefault(connection.from(), unlimited);
    var target = ports.getOrDefault(connection.to(), unlimited);
    long passedNanos = clock.nanos();
    if (!source.equals(target)) {
      if (source.drops(bytes) || target.drops(bytes)) {
        return;
      }
      passedNanos =
          Math.max(
              source.send(clock.nanos(), bytes, connection.bulk()),
              target.receive(clock.nanos(), bytes, connection.bulk()));
    }
    if (faulty()) {
      clock.schedule(late(), arrival);
    }
    if (faulty()) {
      clock.schedule(late(), arrival);
    } else {
      long at =
          lastArrival.merge(connection, passedNanos + 20_000 + random.nextInt(500_000), Math::max);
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
