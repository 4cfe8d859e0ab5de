package io.lumeo.http;

import io.helidon.common.socket.SocketOptions;
import io.lumeo.block.linux.ChannelDescriptors;
import io.lumeo.block.linux.LinuxSyscalls;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.SocketOption;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/// Limits open HTTP connections: per address until a client authenticates, then per account. It
/// also enforces transfer timeouts.
///
/// Each connection uses memory in the process that also serves the volumes. A client over its limit
/// loses its own oldest connection, so idle clients cannot lock others out.
///
/// Helidon has no such feature, so this class hooks into the socket options that it applies to each
/// accepted connection. Thread-safe.
public final class HttpConnectionLimiter implements SocketOptions {
  /// Supplies all other socket options. With Nagle's algorithm, the end of a response can wait 40
  /// ms for a delayed acknowledgment.
  private static final SocketOptions DEFAULTS = SocketOptions.builder().tcpNoDelay(true).build();

  /// One IPv6 host can use every address of its /64.
  private static final int NETWORK_BYTES = 8;

  private static final Logger LOG = System.getLogger(HttpConnectionLimiter.class.getName());

  private static final int CHECKS_PER_TIMEOUT = 20;
  private static final int IPPROTO_TCP = 6;

  /// Unlike a small send buffer, it does not limit the bytes in flight, and so not the throughput.
  private static final int TCP_NOTSENT_LOWAT = 25;

  private final HttpLimits limits;
  private final Set<InetAddress> proxies;
  private final SequencedMap<Endpoints, Connection> connections = new LinkedHashMap<>();

  private final ScheduledThreadPoolExecutor timer =
      new ScheduledThreadPoolExecutor(
          1, Thread.ofPlatform().daemon().name("transfer-deadline").factory());

  private final Set<Deadline> deadlines = ConcurrentHashMap.newKeySet();

  /// The time at which a connection is closed unless its transfer has ended.
  final class Deadline {
    private final Endpoints endpoints;
    private final long dueNanos = System.nanoTime() + limits.transferTimeout().toNanos();

    private Deadline(Endpoints endpoints) {
      this.endpoints = endpoints;
    }

    void cancel() {
      deadlines.remove(this);
    }
  }

  /// The identity of a connection.
  public record Endpoints(SocketAddress local, SocketAddress remote) {}

  /// An open connection, and the address or account that it counts against.
  private record Connection(Socket socket, String holder, boolean isAnonymous) {}

  /// @param proxies exempt from the per-address limit, because each represents many clients
  public HttpConnectionLimiter(HttpLimits limits, Set<InetAddress> proxies) {
    this.limits = limits;
    this.proxies = proxies;
    // A timer for each transfer would wake the timer thread several times per request.
    long periodNanos = limits.transferTimeout().toNanos() / CHECKS_PER_TIMEOUT;
    var _ =
        timer.scheduleWithFixedDelay(
            this::closeOverdue, periodNanos, periodNanos, TimeUnit.NANOSECONDS);
  }

  /// Sets the socket options of an accepted connection, and registers it.
  @Override
  public void configureSocket(SocketChannel channel) {
    DEFAULTS.configureSocket(channel);
    if (limits.unsentBytes() > 0
        && LinuxSyscalls.setsockopt(
                ChannelDescriptors.of(channel),
                IPPROTO_TCP,
                TCP_NOTSENT_LOWAT,
                limits.unsentBytes())
            < 0) {
      LOG.log(Level.DEBUG, "cannot limit the unsent bytes of a connection");
    }
    register(channel.socket());
  }

  /// Counts a new connection against its address.
  synchronized Endpoints register(Socket socket) {
    var remote = (InetSocketAddress) socket.getRemoteSocketAddress();
    var endpoints = new Endpoints(socket.getLocalSocketAddress(), remote);
    var holder = network(remote.getAddress());
    connections.values().removeIf(known -> known.socket().isClosed());
    connections.putLast(endpoints, new Connection(socket, holder, true));
    if (!proxies.contains(remote.getAddress())) {
      closeExcess(limits.perAddress(), known -> known.holder().equals(holder));
    }
    closeExcess(limits.anonymous(), Connection::isAnonymous);
    return endpoints;
  }

  /// Returns the socket of a connection, unless it was closed.
  synchronized Optional<Socket> socket(Endpoints endpoints) {
    return Optional.ofNullable(connections.get(endpoints)).map(Connection::socket);
  }

  private static String network(InetAddress address) {
    var bytes = address.getAddress();
    return HexFormat.of().formatHex(bytes, 0, Math.min(bytes.length, NETWORK_BYTES));
  }

  /// Counts a connection as the newest of an account.
  synchronized void onAuthenticated(Endpoints endpoints, String holder) {
    var before = connections.get(endpoints);
    if (before == null) {
      return; // closed meanwhile
    }
    connections.putLast(endpoints, new Connection(before.socket(), holder, false));
    if (!before.holder().equals(holder)) {
      closeExcess(limits.perAccount(), known -> known.holder().equals(holder));
    }
  }

  /// Closes all but the newest `limit` connections of a group.
  private void closeExcess(int limit, Predicate<Connection> group) {
    connections.reversed().entrySet().stream()
        .filter(entry -> group.test(entry.getValue()))
        .skip(limit)
        .map(Map.Entry::getKey)
        .toList()
        .forEach(this::close);
  }

  /// Closes a connection after the transfer timeout, unless the result is canceled first. Socket
  /// timeouts do not cover a client that stops reading, or a body that trickles in.
  Deadline closeAfterTimeout(Endpoints endpoints) {
    var deadline = new Deadline(endpoints);
    deadlines.add(deadline);
    return deadline;
  }

  private void closeOverdue() {
    long now = System.nanoTime();
    for (var deadline : List.copyOf(deadlines)) {
      if (now - deadline.dueNanos >= 0 && deadlines.remove(deadline)) {
        close(deadline.endpoints);
      }
    }
  }

  /// Closes a connection, which fails its pending reads and writes.
  synchronized void close(Endpoints endpoints) {
    var connection = connections.remove(endpoints);
    if (connection != null) {
      try {
        connection.socket().close();
      } catch (IOException e) {
        LOG.log(Level.DEBUG, "cannot close a connection", e);
      }
    }
  }

  /// Closes all remaining connections.
  public synchronized void closeAll() {
    closeExcess(0, _ -> true);
    timer.shutdownNow();
  }

  @Override
  public Map<SocketOption<?>, Object> socketOptions() {
    return DEFAULTS.socketOptions();
  }

  @Override
  public Duration connectTimeout() {
    return DEFAULTS.connectTimeout();
  }

  @Override
  public Duration readTimeout() {
    return DEFAULTS.readTimeout();
  }

  @Override
  public Optional<Integer> socketReceiveBufferSize() {
    return DEFAULTS.socketReceiveBufferSize();
  }

  @Override
  public Optional<Integer> socketSendBufferSize() {
    return DEFAULTS.socketSendBufferSize();
  }

  @Override
  public boolean socketReuseAddress() {
    return DEFAULTS.socketReuseAddress();
  }

  @Override
  public boolean socketKeepAlive() {
    return DEFAULTS.socketKeepAlive();
  }

  @Override
  public boolean tcpNoDelay() {
    return DEFAULTS.tcpNoDelay();
  }
}
