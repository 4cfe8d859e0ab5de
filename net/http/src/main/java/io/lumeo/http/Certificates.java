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
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Pattern;

/// The server's TLS certificate chain and private key, from PEM files.
public record Certificates(Path chain, Path key) {
  private static final Pattern KEY =
      Pattern.compile("-----BEGIN PRIVATE KEY-----([^-]+)-----END PRIVATE KEY-----");

  /// Reads both files.
  ///
  /// @throws StorageException.InvalidArgument if they do not hold that, or do not belong together
  public Tls read() throws IOException {
    try {
      var certificates = certificates();
      var privateKey = privateKey(certificates.getFirst());
      requireFit(privateKey, certificates.getFirst());
      return Tls.builder()
          .privateKey(privateKey)
          .privateKeyCertChain(certificates)
          .enabledProtocols(List.of("TLSv1.3", "TLSv1.2"))
          .build();
    } catch (GeneralSecurityException | IllegalArgumentException e) {
      throw new StorageException.InvalidArgument(
          "%s and %s are no certificate with its key: %s".formatted(chain, key, e.getMessage()));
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
      throw new StorageException.InvalidArgument(chain + " holds no certificate in PEM");
    }
    return certificates;
  }

  private PrivateKey privateKey(X509Certificate certificate)
      throws IOException, GeneralSecurityException {
    var text = KEY.matcher(Files.readString(key, StandardCharsets.ISO_8859_1));
    if (!text.find()) {
      throw new StorageException.InvalidArgument(
          "%s holds no 'PRIVATE KEY' without a password; make one with 'openssl pkcs8 -topk8 -nocrypt'"
              .formatted(key));
    }
    var bytes = Base64.getMimeDecoder().decode(text.group(1));
    return KeyFactory.getInstance(certificate.getPublicKey().getAlgorithm())
        .generatePrivate(new PKCS8EncodedKeySpec(bytes));
  }

  /// Else every browser would be turned away, and nobody would know why.
  private void requireFit(PrivateKey privateKey, X509Certificate certificate)
      throws GeneralSecurityException, StorageException {
    var algorithm =
        switch (certificate.getPublicKey().getAlgorithm()) {
          case "RSA" -> "SHA256withRSA";
          case "EC" -> "SHA256withECDSA";
          default -> certificate.getPublicKey().getAlgorithm();
        };
    var text = "whoever has the key".getBytes(StandardCharsets.US_ASCII);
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

  /// When the files were last changed: other times mean that they are to be read again.
  List<FileTime> changedAt() throws IOException {
    return List.of(Files.getLastModifiedTime(chain), Files.getLastModifiedTime(key));
  }
}
