package io.lumeo.nbd.server;

import io.lumeo.nbd.Limits;
import java.net.Inet6Address;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;

/// Decides which connections one listener keeps. Each listener has its own door, so a crowd on a
/// TCP port takes nothing from the Unix socket.
///
/// A connection is *silent* until it has chosen an export. At a limit, the oldest silent one is
/// evicted for the newcomer. One that has chosen an export never is: an idle disk says nothing for
/// hours. Safe for use by many threads.
///
/// @param <C> a connection
final class Door<C> {
  /// A host with IPv6 has all the addresses of a /64 to choose from.
  private static final int IPV6_PREFIX_BYTES = 8;

  private final Limits limits;
  private final Consumer<C> evict;
  private final Map<C, String> sources = new HashMap<>();
  private final Set<C> silent = new LinkedHashSet<>();

  /// Those that have not ended yet. Each still has a thread, so they are bounded too.
  private final Set<C> evicted = new HashSet<>();

  /// @param evict closes a connection; must not wait
  Door(Limits limits, Consumer<C> evict) {
    this.limits = limits;
    this.evict = evict;
  }

  /// Lets a connection in, unless there is no room and none can be made.
  synchronized boolean admit(C connection, SocketAddress from) {
    var source = source(from);
    boolean room;
    // Clients of a Unix socket have no address, and are all its owner's.
    if (from instanceof InetSocketAddress && countFrom(source) >= limits.connectionsPerAddress()) {
      room = evictOldest(other -> source.equals(sources.get(other)));
    } else {
      room = sources.size() < limits.connections() || evictOldest(_ -> true);
    }
    if (room) {
      sources.put(connection, source);
      silent.add(connection);
    }
    return room;
  }

  /// The connection has chosen an export.
  synchronized void established(C connection) {
    silent.remove(connection);
  }

  /// The connection has ended.
  synchronized void leave(C connection) {
    sources.remove(connection);
    silent.remove(connection);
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

  private boolean evictOldest(Predicate<C> among) {
    var oldest = silent.stream().filter(among).findFirst();
    if (oldest.isEmpty() || evicted.size() >= limits.connections()) {
      return false;
    }
    leave(oldest.get());
    evicted.add(oldest.get());
    evict.accept(oldest.get());
    return true;
  }
}
