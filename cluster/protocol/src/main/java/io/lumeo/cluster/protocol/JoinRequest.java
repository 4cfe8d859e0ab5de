package io.lumeo.cluster.protocol;

import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A node's request to a master for a certificate. Keys are PEM-encoded.
public sealed interface JoinRequest extends ClusterRequest<JoinRequest.CertificateReply> {
  /// Redeems a join token. A retry with the same node and key succeeds.
  record Join(String secret, PeerIdentity node, String publicKey) implements JoinRequest {}

  /// Requests a new certificate for the sender.
  ///
  /// @param revocations the revocation count in its current certificate; see
  ///   [io.lumeo.cluster.protocol.status.EnrolledPeer]
  record RenewCertificate(String publicKey, int revocations) implements JoinRequest {}

  /// Requests a certificate in place of an expired one, on an unauthenticated connection. Fails
  /// with `BUSY` until an administrator has approved it.
  ///
  /// @param certificate the expired certificate
  /// @param signature the Base64 signature of `publicKey` by the key of the expired certificate
  record RenewExpiredCertificate(String certificate, String publicKey, String signature)
      implements JoinRequest {}

  /// Requests the certificate of a gateway's NBD server. In the reply, the CA's follows it.
  ///
  /// @param names the host names and IP addresses that clients dial
  record IssueNbdServerCertificate(String publicKey, List<String> names) implements JoinRequest {}

  /// Requests the certificate of an NBD client. In the reply, the CA's follows it.
  record IssueNbdClientCertificate(String publicKey, String client, Duration validFor)
      implements JoinRequest {}

  /// A newly issued certificate.
  ///
  /// @param certificate PEM-encoded
  /// @param caKey the PEM-encoded CA key; only for masters, which also issue certificates
  record CertificateReply(String certificate, @Nullable String caKey) {}
}
