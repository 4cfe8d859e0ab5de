package io.lumeo.certificates;

import io.lumeo.block.StorageException;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.PKIXBuilderParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import java.util.stream.Collectors;
import javax.net.ssl.CertPathTrustManagerParameters;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;

/// Accepts the client certificates of the given CAs, even expired ones, unless they are revoked.
///
/// The grant, which names the key, has the expiry of the latest certificate. A running QEMU cannot
/// reload its certificate, and must be able to reconnect with the one from before a renewal.
///
/// @param revocationLists apply also after their next update is due
public record NbdClientTrustManager(
    List<X509Certificate> authorities, List<X509CRL> revocationLists, InstantSource clock)
    implements X509TrustManager {
  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
    var now = clock.instant();
    var expires = chain[0].getNotAfter().toInstant();
    try {
      CertificateChecks.requireClockSet(now);
      var anchors =
          authorities.stream().map(ca -> new TrustAnchor(ca, null)).collect(Collectors.toSet());
      var parameters = new PKIXBuilderParameters(anchors, null);
      parameters.setRevocationEnabled(false);
      parameters.setDate(Date.from(now.isAfter(expires) ? expires : now));
      var factory = TrustManagerFactory.getInstance("PKIX");
      factory.init(new CertPathTrustManagerParameters(parameters));
      ((X509TrustManager) factory.getTrustManagers()[0]).checkClientTrusted(chain, type);
    } catch (GeneralSecurityException | StorageException e) {
      throw new CertificateException(e.getMessage(), e);
    }
    // An intermediate CA that is installed here need not be in the client's chain.
    for (var issued : withIssuers(chain)) {
      if (revocationLists.stream().anyMatch(list -> list.isRevoked(issued))) {
        throw new CertificateException(
            "the certificate of %s is revoked".formatted(issued.getSubjectX500Principal()));
      }
    }
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
    throw new CertificateException("only clients are trusted");
  }

  /// Names only Lumeo's CA, so that a client of another gets an NBD error instead of a TLS alert.
  /// If the JDK names any CA under TLS 1.3, GnuTLS 3.7 withholds an RSA certificate.
  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return authorities.stream()
        .filter(ca -> NbdCertificateAuthority.issuerOf(ca).isPresent())
        .toArray(X509Certificate[]::new);
  }

  private List<X509Certificate> withIssuers(X509Certificate[] chain) {
    var all = new ArrayList<>(List.of(chain));
    for (int i = 0; i < all.size(); i++) {
      var issuer = all.get(i).getIssuerX500Principal();
      for (var ca : authorities) {
        if (ca.getSubjectX500Principal().equals(issuer) && !all.contains(ca)) {
          all.add(ca);
        }
      }
    }
    return all;
  }
}
