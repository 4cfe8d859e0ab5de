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
import javax.net.ssl.SSLSocketFactory;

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

  /// The only way to detect a vanished peer. A live peer reconnects.
  private static final int IDLE_MILLIS = 10 * 60_000;

  private static final Duration ACCEPT_RETRY_DELAY = Duration.ofMillis(100);

  private final BufferedSocket.Acceptor listener;
  private final EventLoop loop;
  private final SSLSocketFactory tls;
  private final RevocationList revoked;
  private final RpcHandshake handshake;
  private final RpcHandler service;
  private final NodeHttpConnection.Server http;
  private final Set<BufferedSocket> sockets = ConcurrentHashMap.newKeySet();
  private final Deque<BufferedSocket> unauthenticated = new ConcurrentLinkedDeque<>();
  private final Map<BufferedSocket.Acceptor, Thread> acceptors = new ConcurrentHashMap<>();

  private TlsRpcServer(
      BufferedSocket.Acceptor listener,
      EventLoop loop,
      NodeCredentials credentials,
      RpcHandler service,
      NodeHttpConnection.Server http,
      SoftwareVersion software) {
    this.handshake = RpcHandshake.ofNewIncarnation(software);
    this.listener = listener;
    this.loop = loop;
    this.tls = FramedTlsConnection.tls(credentials.issuedTrustManager(), credentials.keyManager());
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
    var own = listener.getInetAddress();
    if (own.isAnyLocalAddress()) {
      return;
    }
    var bound = new ArrayList<BufferedSocket.Acceptor>();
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
    return listener.getLocalPort();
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
    sockets.forEach(BufferedSocket::abort);
  }

  private static BufferedSocket.Acceptor bind(InetSocketAddress address) throws IOException {
    var acceptor = new BufferedSocket.Acceptor();
    try {
      acceptor.setReuseAddress(true);
      acceptor.bind(address, BACKLOG);
      return acceptor;
    } catch (IOException e) {
      acceptor.close();
      throw new BindException(
          ("cannot listen on %s:%d: %s; choose another address or port, or stop the process"
                  + " that uses it")
              .formatted(address.getHostString(), address.getPort(), e.getMessage()));
    }
  }

  private void startAccepting(BufferedSocket.Acceptor acceptor) {
    acceptors.put(
        acceptor,
        Thread.ofPlatform().daemon().name("accept-" + port()).start(() -> accept(acceptor)));
  }

  private void accept(BufferedSocket.Acceptor acceptor) {
    boolean httpOnly = !acceptor.equals(listener);
    while (!acceptor.isClosed()) {
      try {
        var socket = acceptor.accept();
        sockets.add(socket);
        unauthenticated.add(socket);
        if (unauthenticated.size() > MAX_UNAUTHENTICATED) {
          Optional.ofNullable(unauthenticated.poll()).ifPresent(BufferedSocket::abort);
        }
        Thread.ofPlatform()
            .daemon()
            .name("from-" + socket.getRemoteSocketAddress())
            .start(() -> serve(socket, httpOnly));
      } catch (IOException e) {
        if (!acceptor.isClosed()) {
          LOG.log(System.Logger.Level.WARNING, "cannot accept a connection: " + e.getMessage());
          LockSupport.parkNanos(ACCEPT_RETRY_DELAY.toNanos());
        }
      }
    }
  }

  private void serve(BufferedSocket socket, boolean httpOnly) {
    try {
      socket.setSoTimeout(FramedTlsConnection.HANDSHAKE_MILLIS);
      int first = socket.peek();
      if (first == HANDSHAKE) {
        serveTls(socket, httpOnly);
      } else if (first >= 0) {
        http.serve(NodeHttpConnection.plain(socket));
      }
    } catch (SSLHandshakeException e) {
      LOG.log(
          System.Logger.Level.INFO,
          "TLS handshake with %s failed: %s"
              .formatted(socket.getRemoteSocketAddress(), e.getMessage()));
    } catch (IOException | InterruptedException e) {
      // The normal end of a connection. The peer's pending calls report the cause.
      LOG.log(System.Logger.Level.DEBUG, "a connection has ended", e);
    } finally {
      socket.abort();
      sockets.remove(socket);
      unauthenticated.remove(socket);
    }
  }

  private void serveTls(BufferedSocket socket, boolean httpOnly)
      throws IOException, InterruptedException {
    var connection = FramedTlsConnection.accept(socket, tls, handshake);
    if (connection.peer().role() != PeerIdentity.Role.ANONYMOUS
        && !revoked.isRevoked(connection.subject())) {
      unauthenticated.remove(socket);
      socket.setSoTimeout(IDLE_MILLIS);
    }
    var asHttp = connection.asHttp(revoked);
    if (asHttp.isPresent()) {
      http.serve(asHttp.get());
    } else if (!httpOnly) {
      new RpcServerConnection(loop, service, socket, connection, revoked).run();
    }
  }
}
