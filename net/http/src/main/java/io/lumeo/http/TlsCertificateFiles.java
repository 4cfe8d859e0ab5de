package io.lumeo.http;

import io.helidon.common.tls.Tls;
import io.lumeo.block.StorageException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/// The PEM files with the server's TLS certificate chain and private key.
public record TlsCertificateFiles(Path chain, Path key) {
  private static final Pattern KEY =
      Pattern.compile("-----BEGIN PRIVATE KEY-----([^-]+)-----END PRIVATE KEY-----");

  /// Reads both files.
  ///
  /// @throws StorageException.InvalidArgument if either is invalid, or the key does not match the
  ///   certificate
  public Tls read() throws IOException {
    var entry = readEntry();
    return Tls.builder()
        .privateKey(entry.getPrivateKey())
        .privateKeyCertChain(
            Stream.of(entry.getCertificateChain()).map(X509Certificate.class::cast).toList())
        .enabledProtocols(List.of("TLSv1.3", "TLSv1.2"))
        .build();
  }

  /// Reads both files for a key store.
  ///
  /// @throws StorageException.InvalidArgument as for [#read]
  public KeyStore.PrivateKeyEntry readEntry() throws IOException {
    try {
      var certificates = certificates();
      var privateKey = privateKey(certificates.getFirst());
      requireMatchingKey(privateKey, certificates.getFirst());
      return new KeyStore.PrivateKeyEntry(privateKey, certificates.toArray(X509Certificate[]::new));
    } catch (GeneralSecurityException | IllegalArgumentException e) {
      throw new StorageException.InvalidArgument(
          "%s and %s are not a valid certificate and key: %s"
              .formatted(chain, key, e.getMessage()));
    }
  }

  /// Returns a client's context that trusts only the authorities in a PEM file.
  public static SSLContext trusting(Path authorities) throws IOException {
    try (var in = Files.newInputStream(authorities)) {
      var known = KeyStore.getInstance(KeyStore.getDefaultType());
      known.load(null);
      for (var one : CertificateFactory.getInstance("X.509").generateCertificates(in)) {
        known.setCertificateEntry("authority-" + known.size(), one);
      }
      var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      trust.init(known);
      var context = SSLContext.getInstance("TLS");
      context.init(null, trust.getTrustManagers(), null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new StorageException.InvalidArgument(
          "%s is not a valid certificate: %s".formatted(authorities, e.getMessage()));
    }
  }

  private List<X509Certificate> certificates() throws IOException, GeneralSecurityException {
    var certificates = new ArrayList<X509Certificate>();
    var all =
        CertificateFactory.getInstance("X.509")
            .generateCertificates(new ByteArrayInputStream(Files.readAllBytes(chain)));
    for (var certificate : all) {
      certificates.add((X509Certificate) certificate);
    }
    if (certificates.isEmpty()) {
      throw new StorageException.InvalidArgument(chain + " contains no PEM certificate");
    }
    return certificates;
  }

  private PrivateKey privateKey(X509Certificate certificate)
      throws IOException, GeneralSecurityException {
    var text = KEY.matcher(Files.readString(key, StandardCharsets.ISO_8859_1));
    if (!text.find()) {
      throw new StorageException.InvalidArgument(
          ("%s contains no unencrypted 'PRIVATE KEY'; convert the key with 'openssl pkcs8"
                  + " -topk8 -nocrypt'")
              .formatted(key));
    }
    var bytes = Base64.getMimeDecoder().decode(text.group(1));
    return KeyFactory.getInstance(certificate.getPublicKey().getAlgorithm())
        .generatePrivate(new PKCS8EncodedKeySpec(bytes));
  }

  /// Detects a mismatched key early; it would otherwise fail every TLS handshake without
  /// explanation.
  private void requireMatchingKey(PrivateKey privateKey, X509Certificate certificate)
      throws GeneralSecurityException, StorageException {
    var algorithm =
        switch (certificate.getPublicKey().getAlgorithm()) {
          case "RSA" -> "SHA256withRSA";
          case "EC" -> "SHA256withECDSA";
          default -> certificate.getPublicKey().getAlgorithm();
        };
    var text = "key pair check".getBytes(StandardCharsets.US_ASCII);
    var signing = Signature.getInstance(algorithm);
    signing.initSign(privateKey);
    signing.update(text);
    var signature = signing.sign();
    signing.initVerify(certificate.getPublicKey());
    signing.update(text);
    if (!signing.verify(signature)) {
      throw new StorageException.InvalidArgument(
          "%s is not the key of the first certificate in %s".formatted(key, chain));
    }
  }

  /// Returns the files' modification times. A change triggers a reload.
  List<FileTime> modificationTimes() throws IOException {
    return List.of(Files.getLastModifiedTime(chain), Files.getLastModifiedTime(key));
  }
}
