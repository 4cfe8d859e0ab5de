package io.lumeo.cluster.network;

import io.lumeo.block.StorageException;
import io.lumeo.certificates.CertificateChecks;
import io.lumeo.certificates.PemCodec;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.common.Sha256;
import io.lumeo.common.json.JsonRecordMapper;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.cert.CertPathValidator;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateFactory;
import java.security.cert.CertificateNotYetValidException;
import java.security.cert.PKIXParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;

/// A trust manager that accepts certificates issued by one CA for given roles. The CA is identified
/// by its fingerprint, which is all that a joining node has. Host names are ignored, so a node may
/// change its address.
///
/// Of all dates, only the expiry of the peer's certificate is checked; see `docs/design/trust.md`.
final class ClusterTrustManager extends X509ExtendedTrustManager {
  static final String REVOKED = "its certificate is revoked";

  private final InstantSource clock;
  private final String fingerprint;
  private final List<PeerIdentity.Role> roles;
  private final Predicate<CertificateSubject> revoked;
  private final X509Certificate[] issuers;

  /// @param roles the accepted roles; empty for all
  /// @param issuers the issuers to advertise to clients
  ClusterTrustManager(
      String fingerprint,
      PeerIdentity.Role[] roles,
      Predicate<CertificateSubject> revoked,
      InstantSource clock,
      X509Certificate... issuers) {
    this.clock = clock;
    this.fingerprint = fingerprint;
    this.roles = List.of(roles);
    this.revoked = revoked;
    this.issuers = issuers;
  }

  static String fingerprint(X509Certificate certificate) {
    return Sha256.hex(PemCodec.bytes(certificate));
  }

  /// Returns the subject of a certificate that `ca` has signed, regardless of dates and
  /// revocations.
  static CertificateSubject verifySignature(X509Certificate certificate, X509Certificate ca)
      throws CertificateException {
    try {
      var parameters = new PKIXParameters(Set.of(new TrustAnchor(ca, null)));
      parameters.setRevocationEnabled(false);
      parameters.setDate(certificate.getNotAfter());
      var path = CertificateFactory.getInstance("X.509").generateCertPath(List.of(certificate));
      CertPathValidator.getInstance("PKIX").validate(path, parameters);
    } catch (GeneralSecurityException e) {
      throw new CertificateException("its certificate is not signed by this cluster", e);
    }
    return CertificateSubject.of(certificate);
  }

  /// As [CertificateChecks#requireClockSet], with the cluster's exception.
  static void requireClockSet(Instant now) throws ClusterException {
    try {
      CertificateChecks.requireClockSet(now);
    } catch (StorageException.Refused e) {
      throw new ClusterException(ClusterException.Code.REFUSED, String.valueOf(e.getMessage()));
    }
  }

  private void requireUnexpired(X509Certificate certificate) throws CertificateException {
    var now = clock.instant();
    try {
      requireClockSet(now);
    } catch (ClusterException e) {
      throw new CertificateNotYetValidException(e.getMessage());
    }
    var expires = certificate.getNotAfter().toInstant();
    if (now.isAfter(expires)) {
      throw new CertificateExpiredException(
          "its certificate expired at %s; compare the clocks of both machines".formatted(expires));
    }
  }

  private void check(X509Certificate[] chain) throws CertificateException {
    if (chain.length != 2 || !fingerprint(chain[1]).equals(fingerprint)) {
      throw new CertificateException("its certificate does not belong to this cluster");
    }
    var subject = verifySignature(chain[0], chain[1]);
    requireUnexpired(chain[0]);
    if (revoked.test(subject)) {
      throw new CertificateException(REVOKED);
    }
    var role = subject.peer().role();
    if (!roles.isEmpty() && !roles.contains(role)) {
      throw new CertificateException(
          "its certificate has the role " + JsonRecordMapper.enumName(role));
    }
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return issuers.clone();
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
    check(chain);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket)
      throws CertificateException {
    check(chain);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine)
      throws CertificateException {
    check(chain);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
    check(chain);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket)
      throws CertificateException {
    check(chain);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine)
      throws CertificateException {
    check(chain);
  }
}
