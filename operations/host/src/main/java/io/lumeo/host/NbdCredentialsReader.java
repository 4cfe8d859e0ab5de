package io.lumeo.host;

import io.lumeo.block.StorageException;
import io.lumeo.http.TlsCertificateFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateFactory;
import java.security.cert.CertificateNotYetValidException;
import java.security.cert.X509Certificate;
import java.util.Objects;
import java.util.stream.Stream;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManagerFactory;

/// Reads a client's TLS credentials in QEMU's layout, and explains the failures of a handshake with
/// them.
record NbdCredentialsReader(Path directory) {
  private static final String AUTHORITY = "ca-cert.pem";
  private static final String CERTIFICATE = "client-cert.pem";
  private static final String KEY = "client-key.pem";

  X509Certificate certificate() throws IOException {
    return (X509Certificate) entry().getCertificate();
  }

  /// @throws StorageException if a file is missing or invalid, or the certificate is not valid now
  SSLContext context() throws IOException {
    var own = entry();
    requireCurrent((X509Certificate) own.getCertificate());
    try (var input = Files.newInputStream(file(AUTHORITY))) {
      var trusted = emptyStore();
      for (var authority : CertificateFactory.getInstance("X.509").generateCertificates(input)) {
        trusted.setCertificateEntry("ca" + trusted.size(), authority);
      }
      if (trusted.size() == 0) {
        throw new CertificateException("it is empty");
      }
      var trust = TrustManagerFactory.getInstance("PKIX");
      trust.init(trusted);

      var password = new char[0]; // the store never leaves memory
      var store = emptyStore();
      store.setKeyEntry("client", own.getPrivateKey(), password, own.getCertificateChain());
      var keys = KeyManagerFactory.getInstance("SunX509");
      keys.init(store, password);

      var context = SSLContext.getInstance("TLS");
      context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new StorageException.InvalidArgument(
          "%s is not a valid certificate: %s; copy it again"
              .formatted(file(AUTHORITY), e.getMessage()));
    }
  }

  /// This side has rejected the server if a cause is about a certificate.
  StorageException explain(String server, SSLException failure) {
    var causes = Stream.<Throwable>iterate(failure, Objects::nonNull, Throwable::getCause).toList();
    var detail = RemoteVolume.printable(causes.getLast().getMessage());
    String message;
    if (causes.stream()
        .anyMatch(it ->
            it instanceof CertificateExpiredException
                || it instanceof CertificateNotYetValidException)) {
      message =
          "the certificate of %s is not valid now (%s); renew it, or correct the clock"
              .formatted(server, detail);
    } else if (causes.stream()
        .anyMatch(it ->
            it instanceof CertPathBuilderException || it instanceof CertPathValidatorException)) {
      message =
          "the certificate of %s was not issued by the CA in %s; use the credentials of that server"
              .formatted(server, directory.resolve(AUTHORITY));
    } else if (causes.stream().anyMatch(CertificateException.class::isInstance)) {
      message =
          "the certificate of %s does not match that address (%s); use a name that it contains, or add this one on the server"
              .formatted(server, detail);
    } else {
      return new StorageException.Unavailable(
          "the TLS handshake with %s failed (%s); check %s, or see the server's log"
              .formatted(server, detail, directory.resolve(CERTIFICATE)));
    }
    return new StorageException.Denied(message);
  }

  /// A machine without a hardware clock gets its date during the boot, so an early one is
  /// temporary.
  private void requireCurrent(X509Certificate certificate) throws StorageException {
    try {
      certificate.checkValidity();
    } catch (CertificateExpiredException _) {
      throw new StorageException.Denied(
          "%s expired at %s; renew it on the server, or correct the clock"
              .formatted(file(CERTIFICATE), certificate.getNotAfter().toInstant()));
    } catch (CertificateNotYetValidException _) {
      throw new StorageException.Unavailable(
          "%s is not valid before %s; correct the clock"
              .formatted(file(CERTIFICATE), certificate.getNotBefore().toInstant()));
    }
  }

  private KeyStore.PrivateKeyEntry entry() throws IOException {
    return new TlsCertificateFiles(file(CERTIFICATE), file(KEY)).readEntry();
  }

  private Path file(String name) throws StorageException {
    var file = directory.resolve(name);
    if (!Files.isReadable(file)) {
      throw new StorageException.InvalidArgument(
          "cannot read %s; the credentials directory needs %s, %s and %s"
              .formatted(file, AUTHORITY, CERTIFICATE, KEY));
    }
    return file;
  }

  private static KeyStore emptyStore() throws IOException, GeneralSecurityException {
    var store = KeyStore.getInstance("JKS");
    store.load(null, null);
    return store;
  }
}
