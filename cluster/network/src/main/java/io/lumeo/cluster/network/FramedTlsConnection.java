package io.lumeo.cluster.network;

import io.lumeo.cluster.protocol.PeerIdentity;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.ProtocolException;
import java.security.GeneralSecurityException;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;

/// An established TLS 1.3 connection that transfers frames. One thread may read while another
/// writes.
final class FramedTlsConnection {
  /// The largest frame: twice the largest request of NBD.
  static final int MAX_FRAME_BYTES = 64 << 20;

  /// The name for ALPN. The versions follow in a [RpcHandshake].
  static final String PROTOCOL = "lumeofs";

  /// The ALPN name of the server's REST API.
  private static final String HTTP = "http/1.1";

  /// The largest frame from a peer without a certificate.
  private static final int MAX_ANONYMOUS_BYTES = 4 << 10;

  private static final int CONNECT_MILLIS = 2_000;
  private static final int TLS_RECORD_BYTES = 16 << 10;

  /// The read timeout until the peer has authenticated.
  static final int HANDSHAKE_MILLIS = 10_000;

  private final BufferedSocket socket;
  private final boolean http;
  private final List<Certificate> chain;
  private final CertificateSubject subject;
  private final DataInputStream input;
  private final OutputStream output;
  private final RpcHandshake handshake;
  private final Optional<String> versionConflict;
  private final WireSchema schema;

  private FramedTlsConnection(BufferedSocket socket, SSLSocket tls, RpcHandshake own)
      throws IOException {
    var parameters = tls.getSSLParameters();
    parameters.setProtocols(new String[] {"TLSv1.3"});
    parameters.setCipherSuites(new String[] {"TLS_AES_128_GCM_SHA256"});
    parameters.setApplicationProtocols(
        tls.getUseClientMode() ? new String[] {PROTOCOL} : new String[] {PROTOCOL, HTTP});
    // Not needed: a node that joins has no certificate yet.
    parameters.setWantClientAuth(true);
    tls.setSSLParameters(parameters);
    socket.setTcpNoDelay(true);
    socket.setSoTimeout(HANDSHAKE_MILLIS);
    tls.startHandshake();
    this.http = !PROTOCOL.equals(tls.getApplicationProtocol());
    if (http && tls.getUseClientMode()) {
      throw new ProtocolException("it does not support the protocol " + PROTOCOL);
    }
    this.socket = socket;
    this.chain = chain(tls);
    this.subject =
        chain.isEmpty() ? new CertificateSubject(anonymousPeer(socket), "", 0) : subject(chain);
    this.input = new DataInputStream(tls.getInputStream());
    this.output = new BufferedOutputStream(tls.getOutputStream(), TLS_RECORD_BYTES);
    this.handshake = http ? own : exchangeHandshake(own); // an HTTP client sends none
    var protocol = handshake.software().protocol();
    this.versionConflict = protocol.conflictWith(own.software().protocol());
    this.schema = versionConflict.isPresent() ? WireSchema.CURRENT : WireSchema.of(protocol);
  }

  /// Creates a node's socket factory. A joining node passes no keys.
  static SSLSocketFactory tls(TrustManager trust, KeyManager... keys) {
    return context(trust, keys).getSocketFactory();
  }

  static SSLContext context(TrustManager trust, KeyManager... keys) {
    try {
      var context = SSLContext.getInstance("TLSv1.3");
      context.init(keys, new TrustManager[] {trust}, null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this JDK has no TLS 1.3", e);
    }
  }

  /// Connects `socket`, which the caller aborts if this fails.
  ///
  /// @param address `host:port`
  static FramedTlsConnection connect(BufferedSocket socket, String address, SSLSocketFactory tls)
      throws IOException {
    var remote = NodeAddressResolver.resolve(address);
    socket.connect(remote, CONNECT_MILLIS);
    // No host name, so no session is resumed: each connection shows its certificate as it is now.
    var connection =
        new FramedTlsConnection(
            socket, (SSLSocket) tls.createSocket(socket, null, -1, true), RpcHandshake.CLIENT);
    socket.setSoTimeout(0);
    return connection;
  }

  static FramedTlsConnection accept(BufferedSocket socket, SSLSocketFactory tls, RpcHandshake own)
      throws IOException {
    return new FramedTlsConnection(socket, (SSLSocket) tls.createSocket(socket, null, true), own);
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
    return http
        ? Optional.of(new NodeHttpConnection(peer, socket, input, output))
        : Optional.empty();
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
    return RpcFrame.read(input, chain.isEmpty() ? MAX_ANONYMOUS_BYTES : MAX_FRAME_BYTES);
  }

  /// Whether the beginning of another frame has been received and decrypted.
  boolean hasBufferedInput() throws IOException {
    return input.available() > 0;
  }

  /// Writes a frame, which may stay in a buffer until [#flush].
  void write(RpcFrame frame) throws IOException {
    socket.cork();
    frame.write(output);
  }

  void flush() throws IOException {
    output.flush();
    socket.uncork();
  }

  private static PeerIdentity anonymousPeer(BufferedSocket socket) {
    return new PeerIdentity(PeerIdentity.Role.ANONYMOUS, socket.getInetAddress().getHostAddress());
  }

  private RpcHandshake exchangeHandshake(RpcHandshake own) throws IOException {
    write(own.frame());
    flush();
    return RpcHandshake.of(RpcFrame.read(input, RpcHandshake.MAX_BYTES));
  }

  private static List<Certificate> chain(SSLSocket tls) {
    try {
      return List.of(tls.getSession().getPeerCertificates());
    } catch (SSLPeerUnverifiedException _) {
      return List.of();
    }
  }

  private static CertificateSubject subject(List<Certificate> chain) throws SSLException {
    try {
      return CertificateSubject.of((X509Certificate) chain.getFirst());
    } catch (CertificateException e) {
      throw new SSLException(e);
    }
  }
}
