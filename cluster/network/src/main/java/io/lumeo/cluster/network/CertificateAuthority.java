package io.lumeo.cluster.network;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.JoinRequest;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.status.EnrolledPeer;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.UUID;
import javax.security.auth.x500.X500Principal;

/// The cluster's own certificate authority. Every master has its key, so any can issue.
///
/// Immutable.
public final class CertificateAuthority {
  /// Long enough for a cluster that was switched off for months to start again.
  static final Duration NODE_VALIDITY = Duration.ofDays(365);

  private static final Duration CA_VALIDITY = Duration.ofDays(50 * 365);
  private static final String NAME = "CN=LumeoFS authority,O=";

  private final X509Certificate certificate;
  private final PrivateKey key;

  private CertificateAuthority(X509Certificate certificate, PrivateKey key) {
    this.certificate = certificate;
    this.key = key;
  }

  /// Creates the CA of a new cluster in `dir`.
  ///
  /// @throws ClusterException `ALREADY_EXISTS` if the directory has one
  public static CertificateAuthority create(Path dir) throws IOException {
    var directory = new CredentialsDirectory(dir);
    if (directory.has(CredentialsDirectory.CA_CERTIFICATE)) {
      throw new ClusterException(
          ClusterException.Code.ALREADY_EXISTS,
          ("directory %s already belongs to a cluster; specify an empty directory for a new"
                  + " cluster")
              .formatted(dir));
    }
    try {
      var keys = PemCodec.newKeyPair();
      var signer =
          new CertificateSigner(new X500Principal(NAME + UUID.randomUUID()), keys.getPrivate());
      var certificate = signer.signCa(keys.getPublic(), Instant.now(), CA_VALIDITY);
      directory.write(CredentialsDirectory.CA_KEY, PemCodec.of(keys.getPrivate()));
      directory.write(CredentialsDirectory.CA_CERTIFICATE, PemCodec.of(certificate));
      return new CertificateAuthority(certificate, keys.getPrivate());
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this JDK cannot sign with P-256", e);
    }
  }

  /// Loads the CA from its original directory or a master's.
  ///
  /// @throws IOException if its certificate or key is missing or damaged
  public static CertificateAuthority load(Path dir) throws IOException {
    var directory = new CredentialsDirectory(dir);
    var certificate = directory.read(CredentialsDirectory.CA_CERTIFICATE, PemCodec::certificate);
    var key =
        directory.read(
            CredentialsDirectory.CA_KEY,
            text -> NodeCredentials.requireMatchingKey(PemCodec.privateKey(text), certificate));
    return new CertificateAuthority(certificate, key);
  }

  /// The uuid of its cluster.
  public String clusterUuid() {
    return certificate.getSubjectX500Principal().getName().substring(NAME.length());
  }

  /// Writes new credentials for `node` to `dir`, replacing existing ones.
  ///
  /// @throws IOException if the node id is invalid or the files cannot be written
  public NodeCredentials enroll(PeerIdentity node, Path dir) throws IOException {
    return enroll(node, dir, Instant.now());
  }

  NodeCredentials enroll(PeerIdentity node, Path dir, Instant now) throws IOException {
    try {
      var keys = PemCodec.newKeyPair();
      return NodeCredentials.store(
          dir,
          certificate,
          keys.getPrivate(),
          issue(new EnrolledPeer(node, 0), keys.getPublic(), now));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this JDK cannot sign with P-256", e);
    }
  }

  JoinRequest.CertificateReply issue(EnrolledPeer holder, PublicKey publicKey, Instant now)
      throws IOException, GeneralSecurityException {
    var node = holder.peer();
    CertificateSubject.validate(node);
    var signer = new CertificateSigner(certificate.getSubjectX500Principal(), key);
    var issued =
        signer.signNode(
            new CertificateSubject(node, clusterUuid(), holder.revocations()),
            publicKey,
            now,
            NODE_VALIDITY);
    return new JoinRequest.CertificateReply(
        PemCodec.of(issued), node.role() == PeerIdentity.Role.MASTER ? PemCodec.of(key) : null);
  }
}
