package io.lumeo.cluster.network;

import io.lumeo.cluster.protocol.PeerIdentity;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.net.ProtocolException;
import java.nio.channels.Channels;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLException;

/// An established TLS 1.3 connection that transfers frames. One thread may read while another
/// writes.
final class FramedTlsConnection implements AutoCloseable {
  /// The largest frame: twice the largest request of NBD.
  static final int MAX_FRAME_BYTES = 64 << 20;

  /// The largest frame from a peer without a certificate.
  private static final int MAX_ANONYMOUS_BYTES = 4 << 10;

  private static final int CONNECT_MILLIS = 2_000;

  /// The read timeout until the peer has authenticated.
  static final int HANDSHAKE_MILLIS = 10_000;

  private final NodeSocket socket;
  private final TlsChannel channel;
  private final boolean http;
  private final List<Certificate> chain;
  private final CertificateSubject subject;
  private final RpcHandshake handshake;
  private final Optional<String> versionConflict;
  private final WireSchema schema;

  private FramedTlsConnection(NodeSocket socket, TlsChannel channel, RpcHandshake own)
      throws IOException {
    socket.socket().setTcpNoDelay(true);
    socket.setReadTimeout(HANDSHAKE_MILLIS);
    channel.handshake();
    this.http = !TlsEngineFactory.PROTOCOL.equals(channel.applicationProtocol());
    if (http && own.equals(RpcHandshake.CLIENT)) {
      throw new ProtocolException("it does not support the protocol " + TlsEngineFactory.PROTOCOL);
    }
    this.socket = socket;
    this.channel = channel;
    this.chain = channel.peerCertificates();
    this.subject =
        chain.isEmpty() ? new CertificateSubject(anonymousPeer(socket), "", 0) : subject(chain);
    this.handshake = http ? own : exchangeHandshake(own); // an HTTP client sends none
    var protocol = handshake.software().protocol();
    this.versionConflict = protocol.conflictWith(own.software().protocol());
    this.schema = versionConflict.isPresent() ? WireSchema.CURRENT : WireSchema.of(protocol);
  }

  /// Connects `socket`, which the caller closes if this fails.
  ///
  /// @param address `host:port`
  static FramedTlsConnection connect(NodeSocket socket, String address, TlsEngineFactory tls)
      throws IOException {
    socket.connect(NodeAddressResolver.resolve(address), CONNECT_MILLIS);
    var connection = establish(socket, tls, RpcHandshake.CLIENT);
    socket.setReadTimeout(0);
    return connection;
  }

  /// Exchanges the handshakes of TLS and of the protocol on a connected socket.
  static FramedTlsConnection establish(NodeSocket socket, TlsEngineFactory tls, RpcHandshake own)
      throws IOException {
    var channel = new TlsChannel(socket, tls.newEngine());
    try {
      return new FramedTlsConnection(socket, channel, own);
    } catch (IOException e) {
      channel.close();
      throw e;
    }
  }

  PeerIdentity peer() {
    return subject.peer();
  }

  CertificateSubject subject() {
    return subject;
  }

  /// Returns an HTTP connection if the client negotiated HTTP or no protocol. A client with a
  /// revoked certificate is anonymous.
  Optional<NodeHttpConnection> asHttp(RevocationList revoked) {
    var peer = revoked.isRevoked(subject) ? anonymousPeer(socket) : peer();
    if (!http) {
      return Optional.empty();
    }
    var output =
        new BufferedOutputStream(Channels.newOutputStream(channel)) {
          @Override
          public synchronized void flush() throws IOException {
            super.flush();
            channel.flush();
          }
        };
    return Optional.of(
        new NodeHttpConnection(peer, socket.socket(), Channels.newInputStream(channel), output));
  }

  /// The peer's handshake.
  RpcHandshake handshake() {
    return handshake;
  }

  /// The reason why the two versions are incompatible, if they are. No request may then be
  /// executed.
  Optional<String> versionConflict() {
    return versionConflict;
  }

  WireSchema schema() {
    return schema;
  }

  /// The certificate of the peer's CA.
  X509Certificate caCertificate() {
    return (X509Certificate) chain.getLast();
  }

  RpcFrame read() throws IOException {
    return RpcFrame.read(channel, chain.isEmpty() ? MAX_ANONYMOUS_BYTES : MAX_FRAME_BYTES);
  }

  /// Whether the beginning of another frame has been received and decrypted.
  boolean hasBufferedInput() {
    return channel.hasBufferedInput();
  }

  /// Writes a frame, which may stay in a buffer until [#flush].
  void write(RpcFrame frame) throws IOException {
    frame.write(channel);
  }

  void flush() throws IOException {
    channel.flush();
  }

  /// The encrypted bytes in both directions so far.
  long transferredBytes() {
    return channel.transferredBytes();
  }

  /// Closes the socket, and drops unsent frames.
  @Override
  public void close() {
    channel.close();
  }

  private static PeerIdentity anonymousPeer(NodeSocket socket) {
    return NodeHttpConnection.anonymousPeer(socket.socket());
  }

  private RpcHandshake exchangeHandshake(RpcHandshake own) throws IOException {
    write(own.frame());
    flush();
    return RpcHandshake.of(RpcFrame.read(channel, RpcHandshake.MAX_BYTES));
  }

  private static CertificateSubject subject(List<Certificate> chain) throws SSLException {
    try {
      return CertificateSubject.of((X509Certificate) chain.getFirst());
    } catch (CertificateException e) {
      throw new SSLException(e);
    }
  }
}
