package io.lumeo.cluster.network;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.JoinRequest;
import io.lumeo.cluster.protocol.Peer;
import io.lumeo.cluster.protocol.status.Enrolled;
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

  private static final Duration OWN_VALIDITY = Duration.ofDays(50 * 365);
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
    if (directory.has(CredentialsDirectory.AUTHORITY)) {
      throw new ClusterException(
          ClusterException.Code.ALREADY_EXISTS,
          "%s already belongs to a cluster; specify an empty directory for a new one".formatted(dir));
    }
    try {
      var keys = Pem.newKeyPair();
      var signer =
          new CertificateSigner(new X500Principal(NAME + UUID.randomUUID()), keys.getPrivate());
      var certificate = signer.authority(keys.getPublic(), Instant.now(), OWN_VALIDITY);
      directory.write(CredentialsDirectory.AUTHORITY_KEY, Pem.of(keys.getPrivate()));
      directory.write(CredentialsDirectory.AUTHORITY, Pem.of(certificate));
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
    var certificate = directory.read(CredentialsDirectory.AUTHORITY, Pem::certificate);
    var key =
        directory.read(
            CredentialsDirectory.AUTHORITY_KEY,
            text -> Credentials.matching(Pem.privateKey(text), certificate));
    return new CertificateAuthority(certificate, key);
  }

  /// The uuid of its cluster.
  public String clusterUuid() {
    return certificate.getSubjectX500Principal().getName().substring(NAME.length());
  }

  /// Writes new credentials for `node` to `dir`, replacing existing ones.
  ///
  /// @throws IOException if the node id is invalid or the files cannot be written
  public Credentials enroll(Peer node, Path dir) throws IOException {
    return enroll(node, dir, Instant.now());
  }

  Credentials enroll(Peer node, Path dir, Instant now) throws IOException {
    try {
      var keys = Pem.newKeyPair();
      return Credentials.store(
          dir, certificate, keys.getPrivate(), issue(new Enrolled(node, 0), keys.getPublic(), now));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this JDK cannot sign with P-256", e);
    }
  }

  JoinRequest.Issued issue(Enrolled holder, PublicKey publicKey, Instant now)
      throws IOException, GeneralSecurityException {
    var node = holder.peer();
    Subject.check(node);
    var signer = new CertificateSigner(certificate.getSubjectX500Principal(), key);
    var issued =
        signer.node(
            new Subject(node, clusterUuid(), holder.revocations()), publicKey, now, NODE_VALIDITY);
    return new JoinRequest.Issued(
        Pem.of(issued), node.role() == Peer.Role.MASTER ? Pem.of(key) : null);
  }
}
