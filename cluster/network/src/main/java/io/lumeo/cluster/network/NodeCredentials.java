package io.lumeo.cluster.network;

import io.lumeo.certificates.CertificateChecks;
import io.lumeo.certificates.PemCodec;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.JoinRequest;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.status.EnrolledPeer;
import io.lumeo.problem.RemedyAction;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;

/// A node's key and certificate, and the CA that it trusts.
///
/// Thread-safe. Its key and trust managers reflect renewals.
public final class NodeCredentials {
  /// A certificate is renewed when this much of it is left: after a month.
  private static final Duration RENEW_BEFORE = CertificateAuthority.NODE_VALIDITY.minusDays(30);

  /// A certificate with more than this left was issued by a clock that was ahead.
  private static final Duration MAX_REMAINING = CertificateAuthority.NODE_VALIDITY.plusDays(2);

  /// With less than this left, a master no longer waits for a leader to renew its certificate.
  private static final Duration MIN_REMAINING = Duration.ofDays(30);

  private final InstantSource clock;
  private final CredentialsDirectory directory;
  private final X509Certificate caCertificate;
  private volatile CertificateSubject subject;
  private final NodeKeyManager keys;
  private final RevocationList revoked;
  private final RevocationList removed;

  private NodeCredentials(
      CredentialsDirectory directory,
      X509Certificate caCertificate,
      String node,
      InstantSource clock)
      throws GeneralSecurityException {
    var certificate = PemCodec.certificate(node);
    certificate.verify(caCertificate.getPublicKey());
    this.directory = directory;
    this.clock = clock;
    this.caCertificate = caCertificate;
    this.subject = CertificateSubject.of(certificate);
    this.keys =
        new NodeKeyManager(
            CertificateChecks.requireMatchingKey(PemCodec.privateKey(node), certificate),
            certificate,
            caCertificate);
    this.revoked = RevocationList.load(directory, CredentialsDirectory.REVOKED);
    this.removed = RevocationList.load(directory, CredentialsDirectory.REMOVED);
  }

  /// Whether `dir` holds credentials.
  public static boolean exist(Path dir) {
    return new CredentialsDirectory(dir).has(CredentialsDirectory.NODE);
  }

  /// Loads the credentials and verifies that key, certificate and CA match.
  ///
  /// @throws ClusterException `NOT_FOUND` or `DAMAGED`
  public static NodeCredentials load(Path dir) throws IOException {
    return load(dir, InstantSource.system());
  }

  /// Like [#load(Path)], with the clock by which certificates expire.
  ///
  /// @throws ClusterException `NOT_FOUND` or `DAMAGED`
  public static NodeCredentials load(Path dir, InstantSource clock) throws IOException {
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
        CredentialsDirectory.NODE,
        text -> new NodeCredentials(directory, caCertificate, text, clock));
  }

  /// The node's file comes last: with it the directory is complete.
  static NodeCredentials store(
      Path dir, X509Certificate caCertificate, PrivateKey key, JoinRequest.CertificateReply issued)
      throws IOException {
    var directory = new CredentialsDirectory(dir);
    var node = PemCodec.of(key) + issued.certificate();
    NodeCredentials credentials;
    try {
      credentials = new NodeCredentials(directory, caCertificate, node, InstantSource.system());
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

  /// The time until the certificate expires; negative afterwards.
  public Duration remainingValidity() {
    return Duration.between(now(), expires());
  }

  /// Returns an error that says how to replace the certificate, if it has expired.
  public Optional<ClusterException> expiryError() {
    if (!isExpired()) {
      return Optional.empty();
    }
    return Optional.of(
        new ClusterException(
            ClusterException.Code.DENIED,
            "the certificate of %s expired at %s, and this machine's date is %s"
                .formatted(peer().id(), expires(), LocalDate.ofInstant(now(), ZoneOffset.UTC)),
            peer().role() == PeerIdentity.Role.ADMIN
                ? RemedyAction.ISSUE_CREDENTIALS
                    .of()
                    .withInstruction("if the date is right, run '{command}' as root on a master")
                : RemedyAction.APPROVE_RENEWALS
                    .of()
                    .withInstruction("if the date is right, run '{command}'")));
  }

  /// Presents the node's certificate, as client and as server.
  public X509ExtendedKeyManager keyManager() {
    return keys;
  }

  /// Accepts certificates of this cluster with one of these roles, or with any if none is named,
  /// unless they are revoked.
  public X509ExtendedTrustManager trustManager(PeerIdentity.Role... roles) {
    return new ClusterTrustManager(fingerprint(), roles, revoked::isRevoked, clock, caCertificate);
  }

  /// Also accepts revoked certificates, so that a server can report the revocation to their
  /// holders.
  X509ExtendedTrustManager issuedTrustManager() {
    return new ClusterTrustManager(
        fingerprint(), new PeerIdentity.Role[0], _ -> false, clock, caCertificate);
  }

  /// The revocations that this node knows.
  public List<EnrolledPeer> revocations() {
    return revoked().all();
  }

  /// Returns the datanodes that this master has [recorded][#recordRemovals] as removed, each with
  /// its revocation count after its last removal.
  public List<EnrolledPeer> removals() {
    return removed.all();
  }

  /// Durably adds removed datanodes. The record is kept with the certificate, so that it outlives
  /// the masters' state. Blocks only if something is new.
  public void recordRemovals(List<EnrolledPeer> datanodes) throws IOException {
    removed.add(datanodes);
    removed.save();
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
    return now.plus(RENEW_BEFORE).isAfter(expires()) || now.plus(MAX_REMAINING).isBefore(expires());
  }

  boolean isExpiring() {
    return remainingValidity().compareTo(MIN_REMAINING) < 0;
  }

  boolean isExpired() {
    return remainingValidity().isNegative();
  }

  Instant now() {
    return clock.instant();
  }

  Path directory() {
    return directory.path();
  }

  /// Creates the request to replace this certificate, after it has expired, with one for `newKey`.
  JoinRequest.RenewExpiredCertificate expiredRenewalRequest(PublicKey newKey) {
    return ExpiredCertificateProof.sign(keys.certificate(), keys.key(), newKey);
  }

  /// Uses the certificate that is now in the directory for new connections.
  synchronized void reload() throws IOException {
    var stored =
        directory.read(
            CredentialsDirectory.NODE,
            text -> new NodeCredentials(directory, caCertificate, text, clock));
    if (!stored.keys.certificate().equals(keys.certificate())) {
      subject = stored.subject;
      keys.replace(stored.keys.key(), stored.keys.certificate());
    }
  }

  /// Stores a new key and certificate, and uses them for new connections.
  synchronized void renew(PrivateKey key, JoinRequest.CertificateReply issued) throws IOException {
    keys.replace(key, store(directory.path(), caCertificate, key, issued).keys.certificate());
  }
}
