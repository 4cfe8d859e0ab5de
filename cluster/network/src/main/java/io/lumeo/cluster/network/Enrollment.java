package io.lumeo.cluster.network;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.JoinRequest;
import io.lumeo.cluster.protocol.Peer;
import io.lumeo.common.RetryWindow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.PrivateKey;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import javax.net.ssl.SSLSocketFactory;

/// Exchanges a [JoinToken] for the credentials of a new node.
public final class Enrollment {
  private static final Duration PATIENCE = Duration.ofSeconds(30);
  private static final Duration PAUSE = Duration.ofMillis(200);

  private Enrollment() {}

  /// Asks the masters in turn for half a minute, and stores the credentials in `dir`. If it is
  /// interrupted or fails, it can be repeated with the same token.
  ///
  /// @param masters their addresses, at least one
  /// @throws ClusterException if the token is refused or no leader is reached
  public static Credentials join(JoinToken token, Peer node, List<String> masters, Path dir)
      throws IOException {
    return join(token, node, masters, dir, PATIENCE);
  }

  static Credentials join(
      JoinToken token, Peer node, List<String> masters, Path dir, Duration patience)
      throws IOException {
    Subject.check(node);
    var tls =
        Connection.tls(
            new ClusterTrust(token.fingerprint(), new Peer.Role[] {Peer.Role.MASTER}, _ -> false));
    var retries = new RetryWindow(patience, PAUSE);
    var keys = keys(new CredentialsDirectory(dir));
    var request = new JoinRequest.Join(token.secret(), node, Pem.of(keys.getPublic()));
    var untried = new ArrayDeque<>(masters);
    while (true) {
      var address = untried.remove();
      untried.add(address);
      try {
        var credentials = ask(address, tls, request, keys.getPrivate(), dir);
        Files.delete(dir.resolve(CredentialsDirectory.JOINING));
        return credentials;
      } catch (ClusterException failure) {
        boolean passes =
            failure.code() == ClusterException.Code.UNREACHABLE
                || failure.code() == ClusterException.Code.NOT_LEADER
                || failure.code() == ClusterException.Code.BUSY;
        if (!passes || !retries.awaitNextAttempt()) {
          throw failure;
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
          text -> new KeyPair(Pem.publicKey(text), Pem.privateKey(text)));
    }
    var keys = Pem.newKeyPair();
    directory.write(
        CredentialsDirectory.JOINING, Pem.of(keys.getPrivate()) + Pem.of(keys.getPublic()));
    return keys;
  }

  private static Credentials ask(
      String address, SSLSocketFactory tls, JoinRequest request, PrivateKey key, Path dir)
      throws IOException {
    Connection connection;
    Frame reply;
    try (var socket = new BufferedSocket()) {
      connection = Connection.connect(socket, address, tls);
      socket.setSoTimeout(Connection.HANDSHAKE_MILLIS);
      connection.write(Codec.request(1, request, connection.dialect()));
      connection.flush();
      reply = connection.read();
    } catch (IOException e) {
      throw new ClusterException(
          ClusterException.Code.UNREACHABLE,
          "cannot join through %s: %s; check that it is a master of the cluster that the token is from"
              .formatted(address, Client.reason(e)));
    }
    return Credentials.store(
        dir, connection.authority(), key, (JoinRequest.Issued) Codec.reply(reply, request));
  }
}
