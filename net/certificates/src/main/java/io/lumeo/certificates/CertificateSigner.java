package io.lumeo.certificates;

import java.io.IOException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.sec.ECPrivateKey;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.util.IPAddress;

/// Builds and signs X.509 certificates, for which the JDK has no API. The only class that uses
/// Bouncy Castle, so that it is loaded only when a certificate is issued.
public record CertificateSigner(X500Principal issuer, PrivateKey key) {
  /// The date that means "no expiry" (RFC 5280, section 4.1.2.5).
  private static final Instant NEVER = Instant.parse("9999-12-31T23:59:59Z");

  /// Encodes a private key in PKCS #8 with its public key, which the JDK omits and GnuTLS requires.
  static byte[] encode(KeyPair keys) throws IOException {
    var info = SubjectPublicKeyInfo.getInstance(keys.getPublic().getEncoded());
    var secret =
        ECPrivateKey.getInstance(
                PrivateKeyInfo.getInstance(keys.getPrivate().getEncoded()).parsePrivateKey())
            .getKey();
    return new PrivateKeyInfo(
            info.getAlgorithm(), new ECPrivateKey(256, secret, info.getPublicKeyData(), null))
        .getEncoded();
  }

  public X509Certificate signCa(PublicKey publicKey) throws GeneralSecurityException, IOException {
    return sign(
        builder(issuer, CertificateSerial.create(0), publicKey, NEVER)
            .addExtension(Extension.basicConstraints, true, new BasicConstraints(0))
            .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign)));
  }

  public X509Certificate signNode(
      X500Principal subject, int revocations, PublicKey publicKey, Instant expires)
      throws GeneralSecurityException, IOException {
    // A node is known by its subject, not by its address. The names are for libraries that want
    // one.
    GeneralName[] names = {
      new GeneralName(GeneralName.dNSName, "lumeo"),
      new GeneralName(GeneralName.dNSName, "localhost")
    };
    KeyPurposeId[] purposes = {KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth};
    return sign(
        builder(subject, CertificateSerial.create(revocations), publicKey, expires)
            .addExtension(Extension.basicConstraints, true, new BasicConstraints(false))
            .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature))
            .addExtension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(purposes))
            .addExtension(Extension.subjectAlternativeName, false, new GeneralNames(names)));
  }

  /// Signs the certificate of an NBD server with these host names and addresses, or of an NBD
  /// client if there are none. QEMU rejects a critical key usage without encipherment, which an EC
  /// key must not claim.
  X509Certificate signNbd(
      String commonName, List<String> hosts, PublicKey publicKey, Instant expires)
      throws GeneralSecurityException, IOException {
    var purpose = hosts.isEmpty() ? KeyPurposeId.id_kp_clientAuth : KeyPurposeId.id_kp_serverAuth;
    var builder =
        builder(
                new X500Principal("CN=" + commonName),
                CertificateSerial.create(0),
                publicKey,
                expires)
            .addExtension(Extension.basicConstraints, true, new BasicConstraints(false))
            .addExtension(Extension.keyUsage, false, new KeyUsage(KeyUsage.digitalSignature))
            .addExtension(Extension.extendedKeyUsage, true, new ExtendedKeyUsage(purpose));
    if (!hosts.isEmpty()) {
      var names =
          hosts.stream()
              .map(host ->
                  new GeneralName(
                      IPAddress.isValid(host) ? GeneralName.iPAddress : GeneralName.dNSName, host))
              .toArray(GeneralName[]::new);
      builder.addExtension(Extension.subjectAlternativeName, false, new GeneralNames(names));
    }
    return sign(builder);
  }

  /// Every certificate is valid from 1970, so that one issued under a wrong date is usable.
  private X509v3CertificateBuilder builder(
      X500Principal subject, BigInteger serial, PublicKey publicKey, Instant expires) {
    return new JcaX509v3CertificateBuilder(
        issuer, serial, Date.from(Instant.EPOCH), Date.from(expires), subject, publicKey);
  }

  private X509Certificate sign(X509v3CertificateBuilder builder) throws GeneralSecurityException {
    try {
      var signer = new JcaContentSignerBuilder("SHA256withECDSA").build(key);
      return new JcaX509CertificateConverter().getCertificate(builder.build(signer));
    } catch (OperatorCreationException e) {
      throw new GeneralSecurityException(e.getMessage(), e);
    }
  }
}
