package io.lumeo.certificates;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.common.DurableFiles;
import io.lumeo.common.Sha256;
import io.lumeo.http.TlsCertificateFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/// The directory `nbd-tls` of a pool or gateway. It holds a pool's CA, which is created on first
/// use, or the certificates from an external CA under QEMU's file names.
public record NbdServerDirectory(Path path) {
  private static final String AUTHORITY = "authority.key";
  private static final String REVOCATION_LISTS = "ca-crl.pem";
  private static final int MAX_BYTES = 1 << 16;

  /// The directory in that of a pool or gateway.
  public static NbdServerDirectory in(Path parent) {
    return new NbdServerDirectory(parent.resolve("nbd-tls"));
  }

  /// Whether an administrator has installed a server certificate.
  public boolean usesExternalCa() {
    return Files.exists(serverFiles().chain(), LinkOption.NOFOLLOW_LINKS);
  }

  /// The earliest expiry in the installed certificate chain; empty if there is none.
  public Optional<Instant> externalCertificateExpiry() throws IOException {
    return usesExternalCa()
        ? read(serverFiles().chain()).stream()
            .map(it -> it.getNotAfter().toInstant())
            .min(Comparator.naturalOrder())
        : Optional.empty();
  }

  /// The UUID of the pool's CA; empty if it has none yet.
  public Optional<String> authorityUuid() throws IOException {
    return load().map(NbdCertificateAuthority::uuid);
  }

  /// Returns a new certificate and that of the pool's CA, in PEM format.
  public String issueServerCertificate(String publicKey, List<String> names) throws IOException {
    return authority().issueServerCertificate(publicKey, names, Instant.now());
  }

  /// Returns a new certificate and that of the pool's CA, in PEM format.
  ///
  /// @throws IOException if the CA cannot be read or created, or the clock is not set
  public String issueClientCertificate(String publicKey, String client, Duration validFor)
      throws IOException {
    return authority().issueClientCertificate(publicKey, client, validFor, Instant.now());
  }

  TlsCertificateFiles serverFiles() {
    return new TlsCertificateFiles(path.resolve("server-cert.pem"), path.resolve("server-key.pem"));
  }

  List<X509Certificate> externalAuthorities() throws IOException {
    return read(path.resolve(NbdClientCertificate.CA_FILE));
  }

  /// Returns the CRLs of the external CAs; none if no file is installed.
  List<X509CRL> externalRevocationLists() throws IOException {
    var file = path.resolve(REVOCATION_LISTS);
    try {
      return hasRevocationLists() ? PemCodec.revocationLists(text(file)) : List.of();
    } catch (GeneralSecurityException e) {
      throw new StorageException.InvalidArgument(
          "%s cannot be used: %s; install a revocation list in PEM format"
              .formatted(file, e.getMessage()));
    }
  }

  /// A value that changes whenever an installed file does.
  String externalDigest() throws IOException {
    try (var directory = TrustedDirectory.open(path)) {
      directory.requireOwnedByCaller();
    }
    return Sha256.hex(
        text(serverFiles().chain())
            + text(serverFiles().key())
            + text(path.resolve(NbdClientCertificate.CA_FILE))
            + (hasRevocationLists() ? text(path.resolve(REVOCATION_LISTS)) : ""));
  }

  private boolean hasRevocationLists() {
    return Files.exists(path.resolve(REVOCATION_LISTS), LinkOption.NOFOLLOW_LINKS);
  }

  /// The server and a command may both be the first to need the CA.
  private NbdCertificateAuthority authority() throws IOException {
    var existing = load();
    if (existing.isPresent()) {
      return existing.get();
    }
    synchronized (NbdServerDirectory.class) {
      try (var directory = TrustedDirectory.openOrCreateForOwner(path);
          var lock = directory.openLock("lock");
          var _ = lock.lock()) {
        if (!directory.exists(AUTHORITY)) {
          var created =
              NbdCertificateAuthority.of(UUID.randomUUID().toString(), PemCodec.newKeyPair());
          directory.write(AUTHORITY, created.toPem().getBytes(UTF_8), TrustedDirectory.PRIVATE);
          directory.chownToOwner(AUTHORITY);
          directory.flush();
          DurableFiles.syncParentDirectory(path);
        }
      }
    }
    return load().orElseThrow();
  }

  private Optional<NbdCertificateAuthority> load() throws IOException {
    try (var directory = TrustedDirectory.open(path)) {
      return Optional.of(
          NbdCertificateAuthority.parse(new String(directory.read(AUTHORITY, MAX_BYTES), UTF_8)));
    } catch (NoSuchFileException _) {
      return Optional.empty();
    } catch (GeneralSecurityException e) {
      throw new StorageException.InvalidArgument(
          "%s cannot be used: %s; restore it, or delete it and give every client new credentials"
              .formatted(path.resolve(AUTHORITY), e.getMessage()));
    }
  }

  private static List<X509Certificate> read(Path file) throws IOException {
    try {
      return PemCodec.certificates(text(file));
    } catch (GeneralSecurityException e) {
      throw new StorageException.InvalidArgument(
          "%s cannot be used: %s; install a certificate in PEM format"
              .formatted(file, e.getMessage()));
    }
  }

  private static String text(Path file) throws IOException {
    if (!Files.isRegularFile(file)) {
      throw new StorageException.NotFound(
          "%s is missing; an external CA needs ca-cert.pem, server-cert.pem and server-key.pem"
              .formatted(file));
    }
    return Files.readString(file, StandardCharsets.ISO_8859_1);
  }
}
