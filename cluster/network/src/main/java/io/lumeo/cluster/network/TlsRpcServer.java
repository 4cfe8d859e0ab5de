package io.lumeo.cluster.network;

import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.RpcHandler;
import io.lumeo.cluster.protocol.SoftwareVersion;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.nio.channels.ServerSocketChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.locks.LockSupport;
import javax.net.ssl.SSLHandshakeException;

/// The server of the cluster protocol. It authenticates peers by certificate and passes authorized
/// requests to a [RpcHandler].
///
/// Thread-safe.
public final class TlsRpcServer implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(TlsRpcServer.class.getName());

  /// The first byte of a TLS handshake.
  private static final int HANDSHAKE = 22;

  /// The limit on unauthenticated connections. A new one closes the oldest, so idle clients cannot
  /// lock out a node.
  static final int MAX_UNAUTHENTICATED = 64;

  private static final int BACKLOG = 256;

  /// Literals, because a resolver may map the name to another address.
  private static final List<InetAddress> LOCALHOST =
      List.of(InetAddress.ofLiteral("127.0.0.1"), InetAddress.ofLiteral("::1"));

  /// After this long without a packet, TCP probes whether the peer has vanished.
  private static final Duration KEEPALIVE_TIME = Duration.ofMinutes(5);

  private static final Duration ACCEPT_RETRY_DELAY = Duration.ofMillis(100);
  private static final Duration REFUSAL_LOG_INTERVAL = Duration.ofMinutes(1);

  private final ServerSocketChannel listener;
  private final EventLoop loop;
  private final TlsEngineFactory tls;
  private final RevocationList revoked;
  private final RpcHandshake handshake;
  private final RpcHandler service;
  private final NodeHttpConnection.Server http;
  private final Set<NodeSocket> sockets = ConcurrentHashMap.newKeySet();
  private final Deque<NodeSocket> unauthenticated = new ConcurrentLinkedDeque<>();
  private final Map<ServerSocketChannel, Thread> acceptors = new ConcurrentHashMap<>();

  // Guarded by this.
  private String lastRefusal = "";
  private long lastRefusalNanos;

  private TlsRpcServer(
      ServerSocketChannel listener,
      EventLoop loop,
      NodeCredentials credentials,
      RpcHandler service,
      NodeHttpConnection.Server http,
      SoftwareVersion software) {
    this.handshake = RpcHandshake.ofNewIncarnation(software);
    this.listener = listener;
    this.loop = loop;
    this.tls = TlsEngineFactory.server(credentials.issuedTrustManager(), credentials.keyManager());
    this.revoked = credentials.revoked();
    this.service = service;
    this.http = http;
  }

  /// Starts to listen.
  ///
  /// @param http serves the connections that do not speak the cluster's protocol, with or without
  ///   TLS
  /// @throws BindException if the address is taken or not this machine's
  public static TlsRpcServer listen(
      InetSocketAddress address,
      EventLoop loop,
      NodeCredentials credentials,
      RpcHandler service,
      NodeHttpConnection.Server http)
      throws IOException {
    return listen(address, loop, credentials, service, http, SoftwareVersion.CURRENT);
  }

  /// Starts listening and advertises the given version.
  static TlsRpcServer listen(
      InetSocketAddress address,
      EventLoop loop,
      NodeCredentials credentials,
      RpcHandler service,
      NodeHttpConnection.Server http,
      SoftwareVersion software)
      throws IOException {
    var server = new TlsRpcServer(bind(address), loop, credentials, service, http, software);
    server.startAccepting(server.listener);
    return server;
  }

  /// Also serves HTTP and HTTPS on the same port of 127.0.0.1 and, if the machine has it, of `::1`.
  /// It takes both or neither, because `localhost` must not lead to two programs. The cluster
  /// protocol is not served there, so that this node never answers for another. Call at most once.
  ///
  /// @throws BindException if another program has one of them; the server keeps running
  public void serveHttpOnLocalhost() throws IOException {
    var own = listener.socket().getInetAddress();
    if (own.isAnyLocalAddress()) {
      return;
    }
    var bound = new ArrayList<ServerSocketChannel>();
    try {
      for (var address : LOCALHOST) {
        if (!address.equals(own) && NetworkInterface.getByInetAddress(address) != null) {
          bound.add(bind(new InetSocketAddress(address, port())));
        }
      }
    } catch (IOException e) {
      for (var each : bound) {
        each.close();
      }
      throw e;
    }
    bound.forEach(this::startAccepting);
  }

  /// The port that it listens on.
  public int port() {
    return listener.socket().getLocalPort();
  }

  /// Stops listening and ends all connections. Afterwards the port is free.
  @Override
  public void close() throws IOException {
    for (var each : acceptors.keySet()) {
      each.close();
    }
    try {
      for (var thread : acceptors.values()) {
        thread.join();
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
    sockets.forEach(NodeSocket::close);
  }

  private static ServerSocketChannel bind(InetSocketAddress address) throws IOException {
    var acceptor = ServerSocketChannel.open();
    try {
      acceptor.socket().setReuseAddress(true);
      acceptor.socket().bind(address, BACKLOG);
      return acceptor;
    } catch (IOException e) {
      acceptor.close();
      throw new BindException(
          ("cannot listen on %s:%d: %s; choose another address or port, or stop the process"
                  + " that uses it")
              .formatted(address.getHostString(), address.getPort(), e.getMessage()));
    }
  }

  private void startAccepting(ServerSocketChannel acceptor) {
    acceptors.put(
        acceptor,
        Thread.ofPlatform().daemon().name("accept-" + port()).start(() -> accept(acceptor)));
  }

  private void accept(ServerSocketChannel acceptor) {
    boolean httpOnly = !acceptor.equals(listener);
    while (acceptor.isOpen()) {
      try {
        var socket = new NodeSocket(acceptor.accept());
        sockets.add(socket);
        unauthenticated.add(socket);
        if (unauthenticated.size() > MAX_UNAUTHENTICATED) {
          Optional.ofNullable(unauthenticated.poll()).ifPresent(NodeSocket::close);
        }
        Thread.ofPlatform()
            .daemon()
            .name("from-" + socket.socket().getRemoteSocketAddress())
            .start(() -> serve(socket, httpOnly));
      } catch (IOException e) {
        if (acceptor.isOpen()) {
          LOG.log(System.Logger.Level.WARNING, "cannot accept a connection: " + e.getMessage());
          LockSupport.parkNanos(ACCEPT_RETRY_DELAY.toNanos());
        }
      }
    }
  }

  private void serve(NodeSocket socket, boolean httpOnly) {
    try {
      socket.setReadTimeout(FramedTlsConnection.HANDSHAKE_MILLIS);
      if (socket.peek() == HANDSHAKE) {
        serveTls(socket, httpOnly);
      } else {
        http.serve(NodeHttpConnection.plain(socket));
      }
    } catch (SSLHandshakeException e) {
      logRefusal(socket, e);
    } catch (IOException | InterruptedException e) {
      // The normal end of a connection. The peer's pending calls report the cause.
      LOG.log(System.Logger.Level.DEBUG, "a connection has ended", e);
    } finally {
      socket.close();
      sockets.remove(socket);
      unauthenticated.remove(socket);
    }
  }

  /// A client retries many times a second, so the same failure is logged once a minute.
  private synchronized void logRefusal(NodeSocket socket, SSLHandshakeException failure) {
    var message =
        "TLS handshake with %s failed: %s"
            .formatted(socket.socket().getInetAddress().getHostAddress(), failure.getMessage());
    if (!message.equals(lastRefusal)
        || loop.nanos() - lastRefusalNanos > REFUSAL_LOG_INTERVAL.toNanos()) {
      lastRefusal = message;
      lastRefusalNanos = loop.nanos();
      LOG.log(System.Logger.Level.INFO, message);
    }
  }

  private void serveTls(NodeSocket socket, boolean httpOnly)
      throws IOException, InterruptedException {
    try (var connection = FramedTlsConnection.establish(socket, tls, handshake)) {
      if (connection.peer().role() != PeerIdentity.Role.ANONYMOUS
          && !revoked.isRevoked(connection.subject())) {
        unauthenticated.remove(socket);
        socket.waitWhileAlive(KEEPALIVE_TIME);
      }
      var asHttp = connection.asHttp(revoked);
      if (asHttp.isPresent()) {
        http.serve(asHttp.get());
      } else if (!httpOnly) {
        new RpcServerConnection(loop, service, socket, connection, revoked).run();
      }
    }
  }
}
