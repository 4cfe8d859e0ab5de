package io.lumeo.cluster.network;

import io.lumeo.certificates.PemCodec;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.JoinRequest;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.SignatureException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Base64;

/// Proof that the holder of an expired certificate asks for a certificate for a new key. It grants
/// nothing by itself. A replay is useless without the new private key.
record ExpiredCertificateProof(CertificateSubject subject, Instant expiredAt, PublicKey newKey) {
  private static final String ALGORITHM = "SHA256withECDSA";

  static JoinRequest.RenewExpiredCertificate sign(
      X509Certificate certificate, PrivateKey key, PublicKey newKey) {
    try {
      var signature = Signature.getInstance(ALGORITHM);
      signature.initSign(key);
      signature.update(message(newKey));
      return new JoinRequest.RenewExpiredCertificate(
          PemCodec.of(certificate),
          PemCodec.of(newKey),
          Base64.getEncoder().encodeToString(signature.sign()));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this JDK cannot sign with P-256", e);
    }
  }

  /// Verifies the request of an unauthenticated client.
  ///
  /// @throws ClusterException `DENIED` unless `ca` signed the certificate, and its key signed the
  ///   new key
  static ExpiredCertificateProof verify(
      JoinRequest.RenewExpiredCertificate request, X509Certificate ca) throws ClusterException {
    try {
      var certificate = PemCodec.certificate(request.certificate());
      var subject = ClusterTrustManager.verifySignature(certificate, ca);
      var newKey = PemCodec.publicKey(request.publicKey());
      var signature = Signature.getInstance(ALGORITHM);
      signature.initVerify(certificate.getPublicKey());
      signature.update(message(newKey));
      if (!signature.verify(Base64.getDecoder().decode(request.signature()))) {
        throw new SignatureException("it is not signed with the key of its certificate");
      }
      return new ExpiredCertificateProof(subject, certificate.getNotAfter().toInstant(), newKey);
    } catch (GeneralSecurityException | RuntimeException e) {
      // Parsers may throw unchecked exceptions on malformed input, which must not stop a master.
      throw new ClusterException(
          ClusterException.Code.DENIED, "invalid renewal request: " + e.getMessage());
    }
  }

  /// The prefix keeps the signature apart from those that the same key makes for TLS.
  private static byte[] message(PublicKey newKey) {
    return ("LumeoFS renewal of an expired certificate\n" + PemCodec.of(newKey))
        .getBytes(StandardCharsets.US_ASCII);
  }
}
