package io.lumeo.nbd.server;

import io.lumeo.block.TrustedDirectory;
import io.lumeo.block.linux.ChannelDescriptors;
import io.lumeo.block.linux.PeerProcess;
import io.lumeo.block.linux.PeerProcess.PeerCredentials;
import io.lumeo.block.linux.UserDatabase;
import io.lumeo.nbd.SocketAddressFormatter;
import io.lumeo.nbd.protocol.NbdChannel;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import jdk.net.ExtendedSocketOptions;
import org.jspecify.annotations.Nullable;

/// One client's connection to the server, from accept to close.
final class NbdConnection implements ConnectionWatchdog.MonitoredConnection {
  /// How a connection ended.
  enum Outcome {
    ENDED,
    FAILED_HANDSHAKE,
    STALLED
  }

  private static final int SOCKET_BUFFER_BYTES = 1 << 20;
  private static final System.Logger LOG = System.getLogger(NbdConnection.class.getName());

  private final SocketChannel channel;
  private final NbdChannel stream;
  private final @Nullable NbdTlsAcceptor tls;
  private final NbdConnectionLimiter<NbdConnection> limiter;
  private final NbdServer server;
  private final NbdClientExports exports;
  private final NbdServerContext resources;
  private final long handshakeDeadlineNanos;
  private volatile @Nullable NbdRequestProcessor processor;
  private volatile NbdServer.@Nullable ConnectedClient client;
  private volatile boolean draining;
  private volatile boolean dropRequests;
  private volatile boolean stalled;

  NbdConnection(
      SocketChannel channel,
      @Nullable NbdTlsAcceptor tls,
      NbdConnectionLimiter<NbdConnection> limiter,
      NbdServer server,
      @Nullable PeerCredentials otherUser,
      NbdServerContext resources) {
    this.channel = channel;
    this.stream = new NbdChannel(channel);
    this.tls = tls;
    this.limiter = limiter;
    this.server = server;
    this.exports = new NbdClientExports(server, channel, otherUser, this::closeChannel);
    this.resources = resources;
    this.handshakeDeadlineNanos = System.nanoTime() + resources.limits().handshake().toNanos();
  }

  /// Starts the handshake, which has a thread of its own.
  void start() {
    resources.threads().execute(this::run);
  }

  NbdClientExports exports() {
    return exports;
  }

  /// The connection limiter of the listener that accepted it.
  NbdConnectionLimiter<NbdConnection> limiter() {
    return limiter;
  }

  /// The client, once it has selected an export and until the connection ends.
  Optional<NbdServer.ConnectedClient> client() {
    return Optional.ofNullable(client);
  }

  @Override
  public void check(long nowNanos) {
    var serving = processor;
    if (serving == null) {
      if (nowNanos - handshakeDeadlineNanos > 0) {
        LOG.log(Level.DEBUG, "Handshake timed out");
        closeChannel();
      }
    } else if (serving.isStalled(nowNanos)) {
      stalled = true;
      closeChannel();
    } else {
      serving.failAbandonedWrites();
    }
  }

  /// Rejects all later requests.
  ///
  /// @param silently whether to drop them without a reply
  void rejectNewRequests(boolean silently) {
    if (silently && processor == null) {
      closeChannel(); // a client may take a refusal in the handshake as final
    }
    dropRequests = silently;
    draining = true;
    var serving = processor;
    if (serving != null) {
      serving.drain(silently);
    }
  }

  /// Waits up to `timeout` for in-flight requests to complete, then ends the connection.
  void drain(Duration timeout) {
    var serving = processor;
    try {
      if (serving != null) {
        serving.awaitDrained(timeout);
      }
      channel.shutdownInput(); // the loop sees EOF
    } catch (IOException | InterruptedException e) {
      LOG.log(Level.DEBUG, "Connection closed during shutdown", e);
    }
  }

  /// Closes the socket without waiting for in-flight requests.
  synchronized void closeChannel() {
    var serving = processor;
    if (serving == null) {
      closeSocket();
    } else {
      serving.abort();
    }
  }

  private void closeSocket() {
    try {
      channel.close();
    } catch (IOException e) {
      LOG.log(Level.DEBUG, "Closing a socket failed", e);
    }
  }

  private void run() {
    var session = handshake();
    if (session == null) {
      return;
    }
    var volumeId = session.volumeId();
    var counters = server.counters().open(volumeId);
    client = new NbdServer.ConnectedClient(session.export(), address());
    var device = Objects.requireNonNullElse(exports.connection(), session.export().device());
    try {
      beginTransmission(
          new NbdRequestProcessor.Target(session, device, exports.trimZeroes()), counters);
    } catch (IOException | RuntimeException | Error e) {
      LOG.log(channel.isOpen() ? Level.ERROR : Level.DEBUG, "Cannot serve a connection", e);
      end(session, volumeId);
    }
  }

  /// The socket must not be closed while a loop takes it over.
  private synchronized void beginTransmission(
      NbdRequestProcessor.Target target, NbdExportCounters counters) throws IOException {
    var session = target.session();
    var next =
        new NbdRequestProcessor(
            stream,
            target,
            resources,
            counters,
            server::isRestarting,
            () -> end(session, session.volumeId()));
    processor = next;
    if (draining) {
      next.drain(dropRequests);
    }
    next.start();
  }

  /// Returns null, after closing the connection, if no export was selected.
  private @Nullable NbdHandshakeResult handshake() {
    var outcome = Outcome.FAILED_HANDSHAKE;
    try {
      configure();

      var session =
          NbdServerHandshake.run(
              stream, tls, exports, resources.limits(), () -> draining, this::onExportSelected);
      if (session != null) {
        return session;
      }
      outcome = Outcome.ENDED;
    } catch (IOException e) {
      LOG.log(Level.DEBUG, "Handshake failed: {0}", e.toString());
    } catch (RuntimeException | Error e) {
      LOG.log(Level.ERROR, "Handshake failed", e);
    }
    closeChannel();
    exports.leave(false);
    server.onConnectionClosed(this, outcome);
    return null;
  }

  private void onExportSelected() {
    limiter.markEstablished(this);
    if (exports.grant().filter(grant -> !limiter.admitGrantee(this, grant.grantee())).isPresent()) {
      closeChannel();
    }
  }

  private void configure() throws IOException {
    channel.setOption(StandardSocketOptions.SO_SNDBUF, SOCKET_BUFFER_BYTES);
    channel.setOption(StandardSocketOptions.SO_RCVBUF, SOCKET_BUFFER_BYTES);
    if (channel.getLocalAddress() instanceof InetSocketAddress) {
      channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
      channel.setOption(StandardSocketOptions.SO_KEEPALIVE, true);
      // A dead client loses its connection after three minutes.
      channel.setOption(ExtendedSocketOptions.TCP_KEEPIDLE, 30);
      channel.setOption(ExtendedSocketOptions.TCP_KEEPINTERVAL, 15);
      channel.setOption(ExtendedSocketOptions.TCP_KEEPCOUNT, 10);
    }
  }

  /// Describes the client: its address, or its user for a Unix socket.
  private String address() {
    try {
      if (channel.getRemoteAddress() instanceof InetSocketAddress remote) {
        return SocketAddressFormatter.format(remote);
      }
      return userName(PeerProcess.credentialsOf(ChannelDescriptors.of(channel)).uid())
          + " over the Unix socket";
    } catch (IOException e) {
      LOG.log(Level.DEBUG, "Cannot identify a client", e);
      return "an unknown client";
    }
  }

  /// Root and the owner never wait for the user database.
  private static String userName(int uid) {
    if (uid == 0) {
      return "root";
    }
    return TrustedDirectory.isCallerOrRoot(uid)
        ? System.getProperty("user.name", "the owner")
        : UserDatabase.userName(uid);
  }

  private void end(NbdHandshakeResult session, String volumeId) {
    closeSocket();
    client = null;
    var served = processor;
    exports.leave(served != null && served.hasDisconnectRequest());
    try {
      session.export().close();
    } catch (IOException e) {
      LOG.log(Level.WARNING, "Closing export \"" + session.exportName() + "\" failed", e);
    }
    server.counters().close(volumeId);
    server.onConnectionClosed(this, stalled ? Outcome.STALLED : Outcome.ENDED);
  }
}
