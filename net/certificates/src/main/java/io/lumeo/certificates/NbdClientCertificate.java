package io.lumeo.certificates;

import io.lumeo.block.StorageException;
import io.lumeo.common.Sha256;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// The certificate of an NBD client, with the files that a credentials directory needs for it. The
/// file names are those of QEMU, libvirt and libnbd. Immutable.
public final class NbdClientCertificate {
  public static final String CA_FILE = "ca-cert.pem";
  public static final String CERTIFICATE_FILE = "client-cert.pem";
  public static final String KEY_FILE = "client-key.pem";

  private final X509Certificate certificate;
  private final Map<String, String> files;

  private NbdClientCertificate(X509Certificate certificate, Map<String, String> files) {
    this.certificate = certificate;
    this.files = files;
  }

  /// The CA of a pool or cluster.
  @FunctionalInterface
  public interface Issuer {
    /// Returns the new certificate and the CA's, in PEM format.
    String issue(String publicKey, String client, Duration validFor) throws IOException;
  }

  /// Parses an existing certificate.
  ///
  /// @throws StorageException.InvalidArgument if it is not in PEM format
  public static NbdClientCertificate parse(String pem) throws StorageException {
    return new NbdClientCertificate(chain(pem).getFirst(), Map.of());
  }

  /// Creates a key, which the issuer never sees, and its certificate.
  public static NbdClientCertificate create(String client, Duration validFor, Issuer issuer)
      throws IOException {
    var keys = PemCodec.newKeyPair();
    var publicKey = PemCodec.of(keys.getPublic());
    return issued(issuer.issue(publicKey, client, validFor), Map.of(KEY_FILE, PemCodec.of(keys)));
  }

  /// A throwaway CA for a dry run.
  public static Issuer temporaryIssuer() {
    return (publicKey, client, validFor) ->
        NbdCertificateAuthority.of("dry run", PemCodec.newKeyPair())
            .issueClientCertificate(publicKey, client, validFor, Instant.now());
  }

  /// Creates another certificate for the same key.
  public NbdClientCertificate renew(String client, Duration validFor, Issuer issuer)
      throws IOException {
    var publicKey = PemCodec.of(certificate.getPublicKey());
    return issued(issuer.issue(publicKey, client, validFor), Map.of());
  }

  /// The SHA-256 of the public key, in hex.
  public String keyHash() {
    return Sha256.hex(certificate.getPublicKey().getEncoded());
  }

  public Instant expires() {
    return certificate.getNotAfter().toInstant();
  }

  /// The UUID of the Lumeo CA that it names as its issuer; empty for an external CA.
  public Optional<String> authorityUuid() {
    return NbdCertificateAuthority.issuerOf(certificate);
  }

  /// The content of each new file, in the order of writing. May include the private key.
  public Map<String, String> files() {
    return files;
  }

  private static NbdClientCertificate issued(String pem, Map<String, String> key)
      throws StorageException {
    var chain = chain(pem);
    var files = new LinkedHashMap<>(key);
    files.put(CA_FILE, PemCodec.of(chain.getLast()));
    files.put(CERTIFICATE_FILE, PemCodec.of(chain.getFirst()));
    return new NbdClientCertificate(chain.getFirst(), Collections.unmodifiableMap(files));
  }

  private static List<X509Certificate> chain(String pem) throws StorageException {
    try {
      return PemCodec.certificates(pem);
    } catch (GeneralSecurityException e) {
      throw new StorageException.InvalidArgument(
          "%s cannot be used: %s; supply a certificate in PEM format"
              .formatted(CERTIFICATE_FILE, e.getMessage()));
    }
  }
}
