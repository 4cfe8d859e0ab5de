package io.lumeo.certificates;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.CRLException;
import java.security.cert.Certificate;
import java.security.cert.CertificateEncodingException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.X509EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Locale;

/// Keys and certificates as text (RFC 7468). All keys are on the curve P-256.
public final class PemCodec {
  public static final String ALGORITHM = "EC";

  private static final String CERTIFICATE = "CERTIFICATE";
  private static final String PRIVATE_KEY = "PRIVATE KEY";
  private static final String PUBLIC_KEY = "PUBLIC KEY";

  private PemCodec() {}

  public static KeyPair newKeyPair() {
    try {
      var generator = KeyPairGenerator.getInstance(ALGORITHM);
      generator.initialize(new ECGenParameterSpec("secp256r1"));
      return generator.generateKeyPair();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this JDK has no P-256", e);
    }
  }

  public static String of(Certificate certificate) {
    return encode(CERTIFICATE, bytes(certificate));
  }

  public static byte[] bytes(Certificate certificate) {
    try {
      return certificate.getEncoded();
    } catch (CertificateEncodingException e) {
      throw new IllegalStateException("a certificate that was parsed has no encoding", e);
    }
  }

  public static String of(PrivateKey key) {
    return encode(PRIVATE_KEY, key.getEncoded());
  }

  /// The private key in a form that other TLS libraries read.
  public static String of(KeyPair keys) throws IOException {
    return encode(PRIVATE_KEY, CertificateSigner.encode(keys));
  }

  public static String of(PublicKey key) {
    return encode(PUBLIC_KEY, key.getEncoded());
  }

  public static X509Certificate certificate(String text) throws GeneralSecurityException {
    var bytes = new ByteArrayInputStream(decode(CERTIFICATE, text));
    return (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(bytes);
  }

  /// All certificates in `text`; at least one.
  public static List<X509Certificate> certificates(String text) throws GeneralSecurityException {
    var all = new ArrayList<>(List.of(certificate(text)));
    var begin = "-----BEGIN " + CERTIFICATE;
    for (int at = text.indexOf(begin, text.indexOf(begin) + 1);
        at >= 0;
        at = text.indexOf(begin, at + 1)) {
      all.add(certificate(text.substring(at)));
    }
    return all;
  }

  public static PrivateKey privateKey(String text) throws GeneralSecurityException {
    return KeyFactory.getInstance(ALGORITHM)
        .generatePrivate(new PKCS8EncodedKeySpec(decode(PRIVATE_KEY, text)));
  }

  public static PublicKey publicKey(String text) throws GeneralSecurityException {
    return KeyFactory.getInstance(ALGORITHM)
        .generatePublic(new X509EncodedKeySpec(decode(PUBLIC_KEY, text)));
  }

  /// Returns all certificate revocation lists in `text`; at least one.
  static List<X509CRL> revocationLists(String text) throws GeneralSecurityException {
    var bytes = new ByteArrayInputStream(text.getBytes(StandardCharsets.ISO_8859_1));
    var all = CertificateFactory.getInstance("X.509").generateCRLs(bytes);
    if (all.isEmpty()) {
      throw new CRLException("it contains no revocation list");
    }
    return all.stream().map(X509CRL.class::cast).toList();
  }

  private static String encode(String label, byte[] bytes) {
    var lines = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(bytes);
    return "-----BEGIN " + label + "-----\n" + lines + "\n-----END " + label + "-----\n";
  }

  private static byte[] decode(String label, String text) throws GeneralSecurityException {
    var begin = "-----BEGIN " + label + "-----";
    int start = text.indexOf(begin);
    int end = start < 0 ? -1 : text.indexOf("-----END " + label, start + begin.length());
    if (end < 0) {
      throw new GeneralSecurityException("it has no " + label.toLowerCase(Locale.ROOT));
    }
    try {
      return Base64.getMimeDecoder().decode(text.substring(start + begin.length(), end));
    } catch (IllegalArgumentException e) {
      throw new GeneralSecurityException("it is not in Base64", e);
    }
  }
}
