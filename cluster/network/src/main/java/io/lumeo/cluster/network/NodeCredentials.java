package io.lumeo.cluster.network;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.JoinRequest;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.status.EnrolledPeer;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyException;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;

/// A node's key and certificate, and the CA that it trusts.
///
/// Thread-safe. Its key and trust managers reflect renewals.
public final class NodeCredentials {
  /// A certificate is renewed when this much of it is left: after a month.
  private static final Duration RENEW_BEFORE = CertificateAuthority.NODE_VALIDITY.minusDays(30);

  private final CredentialsDirectory directory;
  private final X509Certificate caCertificate;
  private final CertificateSubject subject;
  private final NodeKeyManager keys;
  private final RevocationList revoked;

  private NodeCredentials(
      CredentialsDirectory directory, X509Certificate caCertificate, String node)
      throws GeneralSecurityException {
    var certificate = PemCodec.certificate(node);
    certificate.verify(caCertificate.getPublicKey());
    this.directory = directory;
    this.caCertificate = caCertificate;
    this.subject = CertificateSubject.of(certificate);
    this.keys =
        new NodeKeyManager(
            requireMatchingKey(PemCodec.privateKey(node), certificate), certificate, caCertificate);
    this.revoked = RevocationList.load(directory);
  }

  /// Whether `dir` holds credentials.
  public static boolean exist(Path dir) {
    return new CredentialsDirectory(dir).has(CredentialsDirectory.NODE);
  }

  /// Loads the credentials and verifies that key, certificate and CA match.
  ///
  /// @throws ClusterException `NOT_FOUND` or `DAMAGED`
  public static NodeCredentials load(Path dir) throws IOException {
    var directory = new CredentialsDirectory(dir);
    var caCertificate =
        directory.read(
            CredentialsDirectory.CA_CERTIFICATE,
            text -> {
              var certificate = PemCodec.certificate(text);
              certificate.verify(certificate.getPublicKey());
              return certificate;
            });
    return directory.read(
        CredentialsDirectory.NODE, text -> new NodeCredentials(directory, caCertificate, text));
  }

  /// The node's file comes last: with it the directory is complete.
  static NodeCredentials store(
      Path dir, X509Certificate caCertificate, PrivateKey key, JoinRequest.CertificateReply issued)
      throws IOException {
    var directory = new CredentialsDirectory(dir);
    var node = PemCodec.of(key) + issued.certificate();
    NodeCredentials credentials;
    try {
      credentials = new NodeCredentials(directory, caCertificate, node);
    } catch (GeneralSecurityException e) {
      throw new ClusterException(
          ClusterException.Code.INVALID,
          "the certificate issued by the master is unusable: " + e.getMessage());
    }
    if (issued.caKey() != null) {
      directory.write(CredentialsDirectory.CA_KEY, issued.caKey());
    }
    directory.write(CredentialsDirectory.CA_CERTIFICATE, PemCodec.of(caCertificate));
    directory.write(CredentialsDirectory.NODE, node);
    return credentials;
  }

  /// The identity of this node.
  public PeerIdentity peer() {
    return subject.peer();
  }

  public String clusterUuid() {
    return subject.cluster();
  }

  /// The expiry time of the current certificate.
  public Instant expires() {
    return keys.certificate().getNotAfter().toInstant();
  }

  /// Presents the node's certificate, as client and as server.
  public X509ExtendedKeyManager keyManager() {
    return keys;
  }

  /// Accepts certificates of this cluster with one of these roles, or with any if none is named,
  /// unless they are revoked.
  public X509ExtendedTrustManager trustManager(PeerIdentity.Role... roles) {
    return new ClusterTrustManager(fingerprint(), roles, revoked::isRevoked, caCertificate);
  }

  /// Also accepts revoked certificates, so that a server can report the revocation to their
  /// holders.
  X509ExtendedTrustManager issuedTrustManager() {
    return new ClusterTrustManager(
        fingerprint(), new PeerIdentity.Role[0], _ -> false, caCertificate);
  }

  /// The revocations that this node has learnt of.
  public List<EnrolledPeer> revocations() {
    return revoked().all();
  }

  RevocationList revoked() {
    return revoked;
  }

  CertificateSubject subject() {
    return subject;
  }

  /// The SHA-256 of the CA certificate, in hex.
  String fingerprint() {
    return ClusterTrustManager.fingerprint(caCertificate);
  }

  boolean isRenewalDue(Instant now) {
    return now.plus(RENEW_BEFORE).isAfter(expires());
  }

  /// Stores a new key and certificate, and uses them for new connections.
  synchronized void renew(PrivateKey key, JoinRequest.CertificateReply issued) throws IOException {
    keys.replace(key, store(directory.path(), caCertificate, key, issued).keys.certificate());
  }

  /// Returns `key` if it is that of `certificate`. A flipped bit in a key shows in no other way.
  static PrivateKey requireMatchingKey(PrivateKey key, X509Certificate certificate)
      throws GeneralSecurityException {
    var signature = Signature.getInstance("SHA256withECDSA");
    signature.initSign(key);
    var signed = signature.sign();
    signature.initVerify(certificate.getPublicKey());
    if (!signature.verify(signed)) {
      throw new KeyException("the key does not match the certificate");
    }
    return key;
  }
}
