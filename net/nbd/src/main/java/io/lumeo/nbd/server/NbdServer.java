package io.lumeo.nbd.server;

import io.lumeo.block.StorageException;
import io.lumeo.block.aio.NativeBuffer;
import io.lumeo.block.linux.PeerProcess.PeerCredentials;
import io.lumeo.nbd.ExportBindings;
import io.lumeo.nbd.NbdExport;
import io.lumeo.nbd.NbdExportProvider;
import io.lumeo.nbd.NbdExportStatistics;
import io.lumeo.nbd.NbdLimits;
import io.lumeo.nbd.NbdServerStatistics;
import io.lumeo.nbd.SocketAddressFormatter;
import io.lumeo.nbd.writer.HolderRegistry;
import java.io.Closeable;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.IntFunction;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/// Serves block devices to NBD clients, over TCP and Unix sockets.
///
/// ```java
/// var server = NbdServer.builder(exports).listen(new InetSocketAddress("127.0.0.1", 10809)).start();
/// ```
///
/// Supports fixed newstyle negotiation, TLS, structured replies, `base:allocation` and
/// `lumeo:space`, multiple connections per export, and all commands except RESIZE. Replies are sent
/// in completion order. Thread-safe.
public final class NbdServer implements Closeable {
  /// The port that is registered for NBD.
  public static final int DEFAULT_PORT = 10809;

  private static final System.Logger LOG = System.getLogger(NbdServer.class.getName());

  private final NbdExportProvider exports;
  private final NbdServerContext resources;
  private final @Nullable HolderRegistry holders;
  private final List<NbdListener> listeners = new CopyOnWriteArrayList<>();
  private final NbdExportCounterTable counters = new NbdExportCounterTable();
  private final Set<NbdConnection> connections = ConcurrentHashMap.newKeySet();
  private final LongAdder accepted = new LongAdder();
  private final LongAdder refused = new LongAdder();
  private final LongAdder evicted = new LongAdder();
  private final LongAdder failedHandshakes = new LongAdder();
  private final LongAdder stalled = new LongAdder();
  private final ExportBindings bindings = new ExportBindings(ExportBindings.SHARED_MEMORY);
  private final GrantEnforcer grantEnforcer;
  private volatile boolean isRestarting;
  private boolean closed; // guarded by connections

  private NbdServer(NbdExportProvider exports, NbdServerContext resources, Duration writerGrace) {
    var store = exports.holderStore();
    this.holders = store == null ? null : new HolderRegistry(store, writerGrace);
    this.exports = exports;
    this.resources = resources;
    this.grantEnforcer = new GrantEnforcer(exports, connections);
  }

  /// Returns a builder for a server of `exports`.
  public static Builder builder(NbdExportProvider exports) {
    return new Builder(exports);
  }

  /// Configures a server's addresses and limits.
  public static final class Builder {
    private final NbdExportProvider exports;
    private final List<SocketAddress> addresses = new ArrayList<>();
    private final Set<SocketAddress> shared = new HashSet<>();
    private NbdLimits limits = NbdLimits.DEFAULT;
    private IntFunction<NativeBuffer> allocator = NativeBuffer::new;
    private ElasticThreadPool threads = NbdServerContext.unlimitedThreads();
    private LongSupplier clock = System::nanoTime;
    private Duration writerGrace = Duration.ofSeconds(5);

    private @Nullable Supplier<SSLContext> tls;

    private Builder(NbdExportProvider exports) {
      this.exports = exports;
    }

    /// Listens on a TCP port; 0 selects a free port. May be called several times. Any address but
    /// loopback needs [#tls].
    public Builder listen(InetSocketAddress address) {
      addresses.add(address);
      return this;
    }

    /// Listens on a Unix socket that only its owner can access, and removes it on close. A stale
    /// socket of a dead server is replaced. May be called several times.
    public Builder listen(UnixDomainSocketAddress address) {
      addresses.add(address);
      return this;
    }

    /// Like [#listen(UnixDomainSocketAddress)], but other users can connect too, and open what
    /// [NbdExportProvider#grants] gives them. In a user namespace, which hides who they are, they
    /// cannot connect.
    public Builder listenShared(UnixDomainSocketAddress address) {
      shared.add(address);
      return listen(address);
    }

    /// Enables TLS with client certificates on the TCP ports. It is optional on a loopback address,
    /// and required of every client on any other.
    ///
    /// @param contexts called for each handshake, so that certificates can be replaced
    public Builder tls(Supplier<SSLContext> contexts) {
      tls = contexts;
      return this;
    }

    /// Sets the limits; the default is [NbdLimits#DEFAULT].
    public Builder limits(NbdLimits newLimits) {
      limits = newLimits;
      return this;
    }

    /// Sets how long a second writer waits for the first to leave; the default is five seconds.
    public Builder writerGrace(Duration grace) {
      writerGrace = grace;
      return this;
    }

    /// Sets the buffer allocator.
    Builder allocator(IntFunction<NativeBuffer> source) {
      allocator = source;
      return this;
    }

    /// Sets the pool of threads for handshakes and loops.
    Builder threads(ElasticThreadPool source) {
      threads = source;
      return this;
    }

    /// Sets the clock for deadlines, which may be ahead of [System#nanoTime].
    Builder clock(LongSupplier nanos) {
      clock = nanos;
      return this;
    }

    /// Starts the server.
    ///
    /// @throws IOException if it cannot listen on one of the addresses
    public NbdServer start() throws IOException {
      var server =
          new NbdServer(
              exports, NbdServerContext.create(limits, allocator, threads, clock), writerGrace);
      try {
        for (var address : addresses) {
          requireTlsIfRemote(address, tls);
          server.listeners.add(NbdListener.open(address, shared.contains(address)));
        }
      } catch (IOException | RuntimeException e) {
        server.close();
        throw e;
      }
      if (server.holders != null) {
        server.holders.start();
      }
      server.listeners.forEach(listener -> server.serve(listener, tlsFor(listener.address(), tls)));
      return server;
    }
  }

  /// Listens on one more TCP port, and returns its address.
  ///
  /// @param tls see [Builder#tls]; may be null only for a loopback address
  /// @throws IOException if the address cannot be bound, or the server is closed
  public InetSocketAddress listen(InetSocketAddress address, @Nullable Supplier<SSLContext> tls)
      throws IOException {
    requireTlsIfRemote(address, tls);
    var listener = NbdListener.open(address, false);
    add(listener, tlsFor(address, tls));
    return (InetSocketAddress) listener.address();
  }

  private void add(NbdListener listener, @Nullable NbdTlsAcceptor tls) throws IOException {
    synchronized (connections) {
      if (!closed) {
        listeners.add(listener);
        serve(listener, tls);
        return;
      }
    }
    listener.close();
    throw new IOException("the NBD server has stopped");
  }

  /// Returns the bound addresses with their actual ports, in the configured order.
  public List<SocketAddress> addresses() {
    return listeners.stream().map(NbdListener::address).toList();
  }

  /// Listens on another [shared][Builder#listenShared] socket instead of one. Clients stay
  /// connected.
  ///
  /// @throws IOException if the new socket cannot be created; the old one then stays
  public void moveSocket(UnixDomainSocketAddress from, UnixDomainSocketAddress to)
      throws IOException {
    var old = listeners.stream().filter(listener -> listener.address().equals(from)).toList();
    var fresh = NbdListener.open(to, true);
    listeners.add(fresh);
    serve(fresh, null);
    listeners.removeAll(old);
    old.forEach(NbdListener::close);
  }

  /// Creates each [shared][Builder#listenShared] socket again whose file has been deleted, as by a
  /// cleaner of temporary files. Clients stay connected. Do not call it during [#moveSocket].
  public void restoreSockets() throws IOException {
    for (var lost : List.copyOf(listeners)) {
      if (lost.hasLostFile()) {
        add(NbdListener.open(lost.address(), true), null);
        listeners.remove(lost);
        lost.abandon();
        LOG.log(
            Level.WARNING,
            "the socket {0} was deleted, and has been created again",
            lost.address());
      }
    }
  }

  /// Returns the counters since the start.
  public NbdServerStatistics statistics() {
    return new NbdServerStatistics(
        connections.size(),
        accepted.sum(),
        refused.sum(),
        evicted.sum(),
        failedHandshakes.sum(),
        stalled.sum(),
        resources.budget().usedBytes(),
        resources.pool().heldBytes(),
        counters.statistics());
  }

  /// Returns the counters of one export, if it has had clients.
  public Optional<NbdExportStatistics> statistics(String volumeId) {
    return counters.find(volumeId).map(NbdExportCounters::statistics);
  }

  /// Closes the connections that their grants no longer permit now, instead of within a second.
  public void enforceGrants() {
    grantEnforcer.enforce();
  }

  /// Returns the clients that have an export open, sorted by address. Clients in the handshake are
  /// excluded.
  public List<ConnectedClient> clients() {
    return connections.stream()
        .map(NbdConnection::client)
        .flatMap(Optional::stream)
        .sorted(Comparator.comparing(ConnectedClient::address))
        .toList();
  }

  /// One client connection.
  ///
  /// @param export the result of [NbdExportProvider#open] for it
  /// @param address a display string: `127.0.0.1:40312`, or `root over the Unix socket`
  public record ConnectedClient(NbdExport export, String address) {}

  /// Stops gracefully: accepts no new connections, completes in-flight requests, fails new ones
  /// with ESHUTDOWN and then closes the connections. Connections still busy after
  /// [NbdLimits#shutdown] are closed forcibly. Returns when all are closed.
  @Override
  public void close() {
    stop(false);
  }

  /// Like [#close], for a restart: new requests get no reply, so a reconnecting client resends
  /// them. QEMU would pass ESHUTDOWN to its guest as an I/O error.
  public void closeForRestart() {
    prepareForRestart();
    stop(true);
  }

  /// Stops replying to requests that fail for lack of space, so that the devices can end their
  /// waits. A reconnecting client resends them after [#closeForRestart]. All others are still
  /// served.
  public void prepareForRestart() {
    isRestarting = true;
  }

  boolean isRestarting() {
    return isRestarting;
  }

  private void stop(boolean dropRequests) {
    synchronized (connections) {
      closed = true;
    }
    grantEnforcer.close();
    if (holders != null) {
      holders.close();
    }
    listeners.forEach(NbdListener::close);
    connections.forEach(connection -> connection.rejectNewRequests(dropRequests));
    var timeout = resources.limits().shutdown();
    for (var connection : connections) {
      Thread.ofPlatform().daemon().name("nbd-drain").start(() -> connection.drain(timeout));
    }
    if (!awaitNoConnections(timeout)) {
      LOG.log(Level.WARNING, "Forcibly closing {0} connections", connections.size());
      connections.forEach(NbdConnection::closeChannel);
    }
    resources.close();
  }

  GrantEnforcer grantEnforcer() {
    return grantEnforcer;
  }

  ExportBindings bindings() {
    return bindings;
  }

  @Nullable HolderRegistry holders() {
    return holders;
  }

  NbdExportProvider exports() {
    return exports;
  }

  NbdExportCounterTable counters() {
    return counters;
  }

  private static void requireTlsIfRemote(SocketAddress address, @Nullable Supplier<SSLContext> tls)
      throws StorageException {
    if (tls == null && isRemote(address)) {
      throw new StorageException.InvalidArgument(
          "cannot serve NBD on %s without TLS; listen on 127.0.0.1"
              .formatted(SocketAddressFormatter.format(address)));
    }
  }

  private static @Nullable NbdTlsAcceptor tlsFor(
      SocketAddress address, @Nullable Supplier<SSLContext> tls) {
    return tls != null && address instanceof InetSocketAddress
        ? new NbdTlsAcceptor(tls, isRemote(address))
        : null;
  }

  private static boolean isRemote(SocketAddress address) {
    return address instanceof InetSocketAddress internet
        && !internet.isUnresolved()
        && !internet.getAddress().isLoopbackAddress();
  }

  private void serve(NbdListener listener, @Nullable NbdTlsAcceptor tls) {
    var limiter = new NbdConnectionLimiter<NbdConnection>(resources.limits(), this::evict);
    listener.start((channel, from, otherUser) -> accept(limiter, tls, channel, from, otherUser));
  }

  private void accept(
      NbdConnectionLimiter<NbdConnection> limiter,
      @Nullable NbdTlsAcceptor tls,
      SocketChannel channel,
      SocketAddress from,
      @Nullable PeerCredentials otherUser) {
    accepted.increment();
    var connection = new NbdConnection(channel, tls, limiter, this, otherUser, resources);
    synchronized (connections) {
      if (closed
          || !(otherUser == null
              ? limiter.admit(connection, from)
              : limiter.admitUser(connection, "uid " + otherUser.uid()))) {
        refused.increment();
        connection.closeChannel();
        return;
      }
      connections.add(connection);
    }
    resources.watchdog().add(connection);
    try {
      connection.start();
    } catch (RuntimeException | Error e) { // no memory for a thread
      connection.closeChannel();
      onConnectionClosed(connection, NbdConnection.Outcome.FAILED_HANDSHAKE);
      throw e;
    }
  }

  private void evict(NbdConnection connection) {
    evicted.increment();
    connection.closeChannel();
  }

  /// Called by a connection when it is closed.
  void onConnectionClosed(NbdConnection connection, NbdConnection.Outcome outcome) {
    switch (outcome) {
      case ENDED -> {}
      case FAILED_HANDSHAKE -> failedHandshakes.increment();
      case STALLED -> stalled.increment();
    }
    resources.watchdog().remove(connection);
    connection.limiter().remove(connection);
    synchronized (connections) {
      connections.remove(connection);
      connections.notifyAll();
    }
  }

  private boolean awaitNoConnections(Duration timeout) {
    long deadline = System.nanoTime() + timeout.toNanos();
    synchronized (connections) {
      while (!connections.isEmpty()) {
        long millis = Math.ceilDiv(deadline - System.nanoTime(), 1_000_000L);
        if (millis <= 0) {
          return false;
        }
        try {
          connections.wait(millis);
        } catch (InterruptedException _) {
          Thread.currentThread().interrupt();
          return false; // an interrupt ends the grace period
        }
      }
      return true;
    }
  }
}
