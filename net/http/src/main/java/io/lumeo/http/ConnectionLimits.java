package io.lumeo.http;

import io.helidon.common.socket.SocketOptions;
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
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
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
public final class ConnectionLimits implements SocketOptions {
  /// Supplies all other socket options.
  private static final SocketOptions USUAL = SocketOptions.create();

  /// One IPv6 host can use every address of its /64.
  private static final int NETWORK_BYTES = 8;

  private static final Logger LOG = System.getLogger(ConnectionLimits.class.getName());

  private final HttpLimits limits;
  private final Set<InetAddress> proxies;
  private final SequencedMap<Ends, Connection> connections = new LinkedHashMap<>();

  private final ScheduledThreadPoolExecutor timer =
      new ScheduledThreadPoolExecutor(
          1, Thread.ofPlatform().daemon().name("transfer-deadline").factory());

  /// The identity of a connection.
  public record Ends(SocketAddress local, SocketAddress remote) {}

  /// An open connection, and the address or account that it counts against.
  private record Connection(Socket socket, String holder, boolean isAnonymous) {}

  /// @param proxies exempt from the per-address limit, because each represents many clients
  public ConnectionLimits(HttpLimits limits, Set<InetAddress> proxies) {
    this.limits = limits;
    this.proxies = proxies;
    timer.setRemoveOnCancelPolicy(true);
    // Once the server has stopped, no connection is left to close.
    timer.setRejectedExecutionHandler(new ThreadPoolExecutor.DiscardPolicy());
  }

  /// Called for each accepted connection.
  @Override
  public void configureSocket(SocketChannel channel) {
    USUAL.configureSocket(channel);
    enter(channel.socket());
  }

  /// Counts a new connection against its address.
  synchronized Ends enter(Socket socket) {
    var remote = (InetSocketAddress) socket.getRemoteSocketAddress();
    var ends = new Ends(socket.getLocalSocketAddress(), remote);
    var holder = network(remote.getAddress());
    connections.values().removeIf(known -> known.socket().isClosed());
    connections.putLast(ends, new Connection(socket, holder, true));
    if (!proxies.contains(remote.getAddress())) {
      keep(limits.perAddress(), known -> known.holder().equals(holder));
    }
    keep(limits.anonymous(), Connection::isAnonymous);
    return ends;
  }

  private static String network(InetAddress address) {
    var bytes = address.getAddress();
    return HexFormat.of().formatHex(bytes, 0, Math.min(bytes.length, NETWORK_BYTES));
  }

  /// Counts a connection as the newest of an account.
  synchronized void authenticated(Ends ends, String holder) {
    var before = connections.get(ends);
    if (before == null) {
      return; // closed meanwhile
    }
    connections.putLast(ends, new Connection(before.socket(), holder, false));
    if (!before.holder().equals(holder)) {
      keep(limits.perAccount(), known -> known.holder().equals(holder));
    }
  }

  /// Closes all but the newest `limit` connections of a group.
  private void keep(int most, Predicate<Connection> group) {
    connections.reversed().entrySet().stream()
        .filter(entry -> group.test(entry.getValue()))
        .skip(most)
        .map(Map.Entry::getKey)
        .toList()
        .forEach(this::close);
  }

  /// Closes a connection after the transfer timeout, unless the result is canceled first. Socket
  /// timeouts do not cover a client that stops reading, or a body that trickles in.
  Future<?> closeAfterTimeout(Ends ends) {
    return timer.schedule(
        () -> close(ends), limits.transferTimeout().toNanos(), TimeUnit.NANOSECONDS);
  }

  /// Closes a connection, which fails its pending reads and writes.
  synchronized void close(Ends ends) {
    var connection = connections.remove(ends);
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
    keep(0, _ -> true);
    timer.shutdownNow();
  }

  @Override
  public Map<SocketOption<?>, Object> socketOptions() {
    return USUAL.socketOptions();
  }

  @Override
  public Duration connectTimeout() {
    return USUAL.connectTimeout();
  }

  @Override
  public Duration readTimeout() {
    return USUAL.readTimeout();
  }

  @Override
  public Optional<Integer> socketReceiveBufferSize() {
    return USUAL.socketReceiveBufferSize();
  }

  @Override
  public Optional<Integer> socketSendBufferSize() {
    return USUAL.socketSendBufferSize();
  }

  @Override
  public boolean socketReuseAddress() {
    return USUAL.socketReuseAddress();
  }

  @Override
  public boolean socketKeepAlive() {
    return USUAL.socketKeepAlive();
  }

  @Override
  public boolean tcpNoDelay() {
    return USUAL.tcpNoDelay();
  }
}
