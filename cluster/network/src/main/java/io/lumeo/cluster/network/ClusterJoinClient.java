package io.lumeo.cluster.network;

import io.lumeo.certificates.PemCodec;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.JoinRequest;
import io.lumeo.cluster.protocol.MasterFailureSelector;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.common.RetryWindow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.List;

/// Exchanges a [JoinToken] for the credentials of a new node.
public final class ClusterJoinClient {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final Duration RETRY_DELAY = Duration.ofMillis(200);

  private ClusterJoinClient() {}

  /// Asks the masters in turn for half a minute, and stores the credentials in `dir`. If it is
  /// interrupted or fails, it can be repeated with the same token.
  ///
  /// @param masters their addresses, at least one
  /// @throws ClusterException if the token is refused or no leader is reached
  public static NodeCredentials join(
      JoinToken token, PeerIdentity node, List<String> masters, Path dir) throws IOException {
    return join(token, node, masters, dir, TIMEOUT);
  }

  static NodeCredentials join(
      JoinToken token, PeerIdentity node, List<String> masters, Path dir, Duration timeout)
      throws IOException {
    CertificateSubject.validate(node);
    var tls =
        TlsEngineFactory.client(
            new ClusterTrustManager(
                token.fingerprint(),
                new PeerIdentity.Role[] {PeerIdentity.Role.MASTER},
                _ -> false,
                InstantSource.system()),
            null);
    var retries = new RetryWindow(timeout, RETRY_DELAY);
    var keys = keys(new CredentialsDirectory(dir));
    var request = new JoinRequest.Join(token.secret(), node, PemCodec.of(keys.getPublic()));
    var untried = new ArrayDeque<>(masters);
    var failures = new MasterFailureSelector();
    while (true) {
      var address = untried.remove();
      untried.add(address);
      try {
        var credentials = requestCredentials(address, tls, request, keys.getPrivate(), dir);
        Files.delete(dir.resolve(CredentialsDirectory.JOINING));
        return credentials;
      } catch (ClusterException failure) {
        boolean retriable =
            failure.code() == ClusterException.Code.UNREACHABLE
                || failure.code() == ClusterException.Code.NOT_LEADER
                || failure.code() == ClusterException.Code.BUSY;
        if (!retriable) {
          throw failure;
        }
        failures.add(address, failure);
        if (!retries.awaitNextAttempt()) {
          throw failure.code() == ClusterException.Code.BUSY
              ? failure
              : failures.select(failure, masters);
        }
        if (failure.leader() != null && !untried.contains(failure.leader())) {
          untried.addFirst(failure.leader());
        }
      }
    }
  }

  /// Saves the key before sending it, because a redeemed token is valid again only for the same
  /// key.
  private static KeyPair keys(CredentialsDirectory directory) throws IOException {
    if (directory.has(CredentialsDirectory.JOINING)) {
      return directory.read(
          CredentialsDirectory.JOINING,
          text -> new KeyPair(PemCodec.publicKey(text), PemCodec.privateKey(text)));
    }
    var keys = PemCodec.newKeyPair();
    directory.write(
        CredentialsDirectory.JOINING,
        PemCodec.of(keys.getPrivate()) + PemCodec.of(keys.getPublic()));
    return keys;
  }

  private static NodeCredentials requestCredentials(
      String address, TlsEngineFactory tls, JoinRequest request, PrivateKey key, Path dir)
      throws IOException {
    X509Certificate caCertificate;
    RpcFrame reply;
    try (var socket = NodeSocket.open();
        var connection = FramedTlsConnection.connect(socket, address, tls)) {
      caCertificate = connection.caCertificate();
      socket.setReadTimeout(FramedTlsConnection.HANDSHAKE_MILLIS);
      connection.write(RpcMessageCodec.request(1, request, connection.schema()));
      connection.flush();
      reply = connection.read();
    } catch (IOException e) {
      throw new ClusterException(
          ClusterException.Code.UNREACHABLE,
          ("cannot join through %s: %s; check that the address is a master of the cluster"
                  + " that issued the token")
              .formatted(address, RpcClientConnection.reason(e)));
    }
    return NodeCredentials.store(
        dir,
        caCertificate,
        key,
        (JoinRequest.CertificateReply) RpcMessageCodec.reply(reply, request));
  }
}
