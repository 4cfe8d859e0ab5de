package io.lumeo.certificates;

import io.lumeo.block.StorageException;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import javax.security.auth.x500.X500Principal;

/// The certificate authority for the NBD servers and clients of one pool or cluster. Immutable.
public final class NbdCertificateAuthority {
  private static final String NAME = "CN=Lumeo NBD authority,O=";

  private static final Duration SERVER_VALIDITY = Duration.ofDays(365);

  private final X509Certificate certificate;
  private final PrivateKey key;

  private NbdCertificateAuthority(X509Certificate certificate, PrivateKey key) {
    this.certificate = certificate;
    this.key = key;
  }

  public static NbdCertificateAuthority of(String uuid, KeyPair keys) throws IOException {
    try {
      var signer = new CertificateSigner(new X500Principal(NAME + uuid), keys.getPrivate());
      return new NbdCertificateAuthority(signer.signCa(keys.getPublic()), keys.getPrivate());
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this JDK cannot sign with P-256", e);
    }
  }

  static NbdCertificateAuthority parse(String pem) throws GeneralSecurityException {
    var certificate = PemCodec.certificate(pem);
    certificate.verify(certificate.getPublicKey());
    return new NbdCertificateAuthority(
        certificate, CertificateChecks.requireMatchingKey(PemCodec.privateKey(pem), certificate));
  }

  /// The UUID of the Lumeo CA that a certificate names as its issuer; empty for any other CA.
  static Optional<String> issuerOf(X509Certificate issued) {
    return Optional.of(issued.getIssuerX500Principal().getName())
        .filter(name -> name.startsWith(NAME))
        .map(name -> name.substring(NAME.length()));
  }

  String uuid() {
    return issuerOf(certificate).orElseThrow();
  }

  /// The key and the certificate.
  String toPem() {
    return PemCodec.of(key) + PemCodec.of(certificate);
  }

  /// Returns the new certificate and the CA's, in PEM format.
  public String issueServerCertificate(String publicKey, List<String> names, Instant now)
      throws IOException {
    NbdServerNames.validate(names);
    if (names.isEmpty()) {
      throw new StorageException.InvalidArgument("an NBD server needs a host name");
    }
    return sign("Lumeo NBD server", names, publicKey, now.plus(SERVER_VALIDITY));
  }

  /// Returns the new certificate and the CA's, in PEM format.
  public String issueClientCertificate(
      String publicKey, String client, Duration validFor, Instant now) throws IOException {
    CertificateChecks.requireClockSet(now);
    return sign(client, List.of(), publicKey, now.plus(validFor));
  }

  private String sign(String name, List<String> hosts, String publicKey, Instant expires)
      throws IOException {
    try {
      var signer = new CertificateSigner(certificate.getSubjectX500Principal(), key);
      return PemCodec.of(signer.signNbd(name, hosts, PemCodec.publicKey(publicKey), expires))
          + PemCodec.of(certificate);
    } catch (GeneralSecurityException | IllegalArgumentException e) {
      throw new StorageException.InvalidArgument(
          "cannot issue an NBD certificate: " + e.getMessage());
    }
  }
}
