package io.lumeo.nbd.server;

import io.lumeo.nbd.NbdLimits;
import java.net.Inet6Address;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/// Limits the connections of one listener. Each listener has its own limiter, so a flood on a TCP
/// port does not affect the Unix socket.
///
/// At a limit, a new connection evicts the oldest one that is still in the handshake. An
/// established connection is never evicted, because a disk may be idle for hours. Thread-safe.
///
/// @param <C> the connection type
final class NbdConnectionLimiter<C> {
  /// An IPv6 host can use every address of its /64.
  private static final int IPV6_PREFIX_BYTES = 8;

  private final NbdLimits limits;
  private final Consumer<C> evict;
  private final Map<C, String> sources = new HashMap<>();
  private final Map<C, Object> grantees = new HashMap<>();
  private final Set<C> handshaking = new LinkedHashSet<>();

  /// Evicted connections that have not ended yet. Each still has a thread, so they are limited too.
  private final Set<C> evicted = new HashSet<>();

  /// @param evict closes a connection; must not block
  NbdConnectionLimiter(NbdLimits limits, Consumer<C> evict) {
    this.limits = limits;
    this.evict = evict;
  }

  /// Admits a connection, unless a limit is reached and none can be evicted.
  synchronized boolean admit(C connection, SocketAddress from) {
    // Unix socket clients have no address, and these belong to the socket's owner.
    return admit(connection, source(from), from instanceof InetSocketAddress);
  }

  /// Like [#admit], for another user on a shared Unix socket, who counts as one address.
  synchronized boolean admitUser(C connection, String user) {
    return admit(connection, user, true);
  }

  private boolean admit(C connection, String source, boolean isLimited) {
    boolean admitted;
    if (isLimited && countFrom(source) >= limits.connectionsPerAddress()) {
      admitted = evictOldest(source);
    } else {
      admitted =
          sources.size() < limits.connections()
              || busiestSource().map(this::evictOldest).orElse(false);
    }
    if (admitted) {
      sources.put(connection, source);
      handshaking.add(connection);
    }
    return admitted;
  }

  /// Records that the connection has selected an export.
  synchronized void markEstablished(C connection) {
    handshaking.remove(connection);
  }

  /// Counts a connection against its grantee too, who may have many addresses. Returns false if
  /// that has its share already.
  synchronized boolean admitGrantee(C connection, Object grantee) {
    grantees.put(connection, grantee);
    return Collections.frequency(grantees.values(), grantee) <= limits.connectionsPerAddress();
  }

  /// Removes a connection that has ended.
  synchronized void remove(C connection) {
    sources.remove(connection);
    grantees.remove(connection);
    handshaking.remove(connection);
    evicted.remove(connection);
  }

  private static String source(SocketAddress from) {
    if (!(from instanceof InetSocketAddress internet)) {
      return "";
    }
    return internet.getAddress() instanceof Inet6Address address
        ? HexFormat.of().formatHex(address.getAddress(), 0, IPV6_PREFIX_BYTES)
        : internet.getAddress().getHostAddress();
  }

  private long countFrom(String source) {
    return sources.values().stream().filter(source::equals).count();
  }

  /// The source with the most handshakes, so that a flood from several addresses evicts only
  /// itself.
  private Optional<String> busiestSource() {
    var counts = new LinkedHashMap<String, Integer>();
    handshaking.forEach(connection -> counts.merge(sources.get(connection), 1, Integer::sum));
    return counts.entrySet().stream().max(Map.Entry.comparingByValue()).map(Map.Entry::getKey);
  }

  private boolean evictOldest(String source) {
    var oldest =
        handshaking.stream().filter(other -> source.equals(sources.get(other))).findFirst();
    if (oldest.isEmpty() || evicted.size() >= limits.connections()) {
      return false;
    }
    remove(oldest.get());
    evicted.add(oldest.get());
    evict.accept(oldest.get());
    return true;
  }
}
