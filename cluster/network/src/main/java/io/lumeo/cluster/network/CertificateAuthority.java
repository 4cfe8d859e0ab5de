package io.lumeo.cluster.network;

import io.lumeo.certificates.CertificateChecks;
import io.lumeo.certificates.CertificateSigner;
import io.lumeo.certificates.NbdCertificateAuthority;
import io.lumeo.certificates.PemCodec;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.JoinRequest;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.status.ClusterProblemFactory;
import io.lumeo.cluster.protocol.status.EnrolledPeer;
import io.lumeo.problem.Problem;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.UUID;
import javax.security.auth.x500.X500Principal;

/// The cluster's own certificate authority. Every master has its key, so any can issue.
///
/// Immutable.
public final class CertificateAuthority {
  private static final System.Logger LOG = System.getLogger(CertificateAuthority.class.getName());

  /// Long enough for a cluster that was switched off for months to start again.
  static final Duration NODE_VALIDITY = Duration.ofDays(365);

  private static final Duration CA_WARN_BEFORE = Duration.ofDays(365);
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
    ClusterTrustManager.requireClockSet(Instant.now());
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
      var certificate = signer.signCa(keys.getPublic());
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
            text -> CertificateChecks.requireMatchingKey(PemCodec.privateKey(text), certificate));
    return new CertificateAuthority(certificate, key);
  }

  /// The uuid of its cluster.
  public String clusterUuid() {
    return certificate.getSubjectX500Principal().getName().substring(NAME.length());
  }

  /// Writes new credentials for `node` to `dir`, replacing existing ones.
  public NodeCredentials enroll(PeerIdentity node, Path dir) throws IOException {
    return enroll(node, dir, Instant.now());
  }

  NodeCredentials enroll(PeerIdentity node, Path dir, Instant now) throws IOException {
    return enroll(new EnrolledPeer(node, 0), dir, now);
  }

  /// Writes administrator credentials to `dir` without contacting the cluster. They keep the name
  /// of those that they replace, or else get that of the first administrator, so the masters know
  /// the name and can revoke it.
  ///
  /// @param master the credentials of a master, which include the revocations
  /// @throws ClusterException `ALREADY_EXISTS` if `dir` belongs to a node or to another cluster
  public NodeCredentials enrollAdministrator(NodeCredentials master, Path dir) throws IOException {
    var admin = PeerIdentity.FIRST_ADMIN;
    if (NodeCredentials.exist(dir)) {
      var old = NodeCredentials.load(dir);
      admin = old.peer();
      if (admin.role() != PeerIdentity.Role.ADMIN || !hasIssued(old)) {
        throw new ClusterException(
            ClusterException.Code.ALREADY_EXISTS,
            "%s holds the credentials of a node or of another cluster; specify another directory"
                .formatted(dir));
      }
    }
    var issued = enroll(new EnrolledPeer(admin, master.revoked().count(admin)), dir, master.now());
    if (validityProblem(master.now()).isPresent()) {
      try {
        new CredentialsDirectory(dir)
            .write(
                CredentialsDirectory.RENEWED_CA_CERTIFICATE,
                PemCodec.of(signer().signCa(certificate.getPublicKey())));
      } catch (GeneralSecurityException e) {
        throw new IllegalStateException("this JDK cannot sign with P-256", e);
      }
    }
    return issued;
  }

  /// Replaces a certificate of this CA that has expired or is about to, without the leader. The new
  /// one has the same revocation count, so a revoked holder stays revoked.
  public void renewIfExpiring(NodeCredentials credentials) throws IOException {
    if (credentials.isExpiring() && hasIssued(credentials)) {
      enroll(credentials.subject().holder(), credentials.directory(), credentials.now());
      credentials.reload();
      LOG.log(
          System.Logger.Level.INFO,
          "renewed the certificate of %s with the CA key; it expires at %s"
              .formatted(credentials.peer().id(), credentials.expires()));
    }
  }

  /// The dates matter only to other programs, and those of a newly created CA never do.
  Optional<Problem> validityProblem(Instant now) {
    var from = certificate.getNotBefore().toInstant();
    var to = certificate.getNotAfter().toInstant();
    return now.isBefore(from) || now.plus(CA_WARN_BEFORE).isAfter(to)
        ? Optional.of(ClusterProblemFactory.caCertificateExpiring(from, to))
        : Optional.empty();
  }

  /// The CA for NBD. It shares this CA's key, so every master has it, but has another name, so no
  /// certificate of one is valid under the other.
  NbdCertificateAuthority forNbd() throws IOException {
    return NbdCertificateAuthority.of(clusterUuid(), new KeyPair(certificate.getPublicKey(), key));
  }

  X509Certificate certificate() {
    return certificate;
  }

  JoinRequest.CertificateReply issue(EnrolledPeer holder, PublicKey publicKey, Instant now)
      throws IOException, GeneralSecurityException {
    var node = holder.peer();
    CertificateSubject.validate(node);
    ClusterTrustManager.requireClockSet(now);
    var issued =
        signer()
            .signNode(
                new CertificateSubject(node, clusterUuid(), holder.revocations()).principal(),
                holder.revocations(),
                publicKey,
                now.plus(NODE_VALIDITY));
    return new JoinRequest.CertificateReply(
        PemCodec.of(issued), node.role() == PeerIdentity.Role.MASTER ? PemCodec.of(key) : null);
  }

  private NodeCredentials enroll(EnrolledPeer holder, Path dir, Instant now) throws IOException {
    try {
      var keys = PemCodec.newKeyPair();
      return NodeCredentials.store(
          dir, certificate, keys.getPrivate(), issue(holder, keys.getPublic(), now));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this JDK cannot sign with P-256", e);
    }
  }

  private boolean hasIssued(NodeCredentials credentials) {
    return credentials.fingerprint().equals(ClusterTrustManager.fingerprint(certificate));
  }

  private CertificateSigner signer() {
    return new CertificateSigner(certificate.getSubjectX500Principal(), key);
  }
}
