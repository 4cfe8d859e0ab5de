package io.lumeo.cluster.network;

import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.common.Sha256;
import io.lumeo.common.json.JsonRecordMapper;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.cert.CertPathValidator;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.PKIXParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;

/// A trust manager that accepts certificates issued by one CA for given roles. The CA is identified
/// by its fingerprint, which is all that a joining node has. Host names are ignored, so a node may
/// change its address.
final class ClusterTrustManager extends X509ExtendedTrustManager {
  static final String REVOKED = "its certificate is revoked";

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
      X509Certificate... issuers) {
    this.fingerprint = fingerprint;
    this.roles = List.of(roles);
    this.revoked = revoked;
    this.issuers = issuers;
  }

  static String fingerprint(X509Certificate certificate) {
    return Sha256.hex(PemCodec.bytes(certificate));
  }

  private void check(X509Certificate[] chain) throws CertificateException {
    if (chain.length != 2 || !fingerprint(chain[1]).equals(fingerprint)) {
      throw new CertificateException("its certificate does not belong to this cluster");
    }
    try {
      chain[0].checkValidity();
    } catch (CertificateException e) {
      throw new CertificateException(
          "its certificate is valid only from %s to %s; compare the clocks of both machines"
              .formatted(chain[0].getNotBefore().toInstant(), chain[0].getNotAfter().toInstant()),
          e);
    }
    try {
      var parameters = new PKIXParameters(Set.of(new TrustAnchor(chain[1], null)));
      parameters.setRevocationEnabled(false);
      var path = CertificateFactory.getInstance("X.509").generateCertPath(List.of(chain[0]));
      CertPathValidator.getInstance("PKIX").validate(path, parameters);
    } catch (GeneralSecurityException e) {
      throw new CertificateException("its certificate is not signed by this cluster", e);
    }
    var subject = CertificateSubject.of(chain[0]);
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
