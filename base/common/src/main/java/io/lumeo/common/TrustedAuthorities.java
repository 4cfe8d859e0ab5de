package io.lumeo.common;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/// The certificate authorities that a TLS client trusts. Immutable.
public final class TrustedAuthorities {

  /// The bundles of Debian, Fedora and SUSE.
  private static final List<String> SYSTEM_BUNDLES =
      List.of(
          "/etc/ssl/certs/ca-certificates.crt",
          "/etc/pki/tls/certs/ca-bundle.crt",
          "/etc/ssl/ca-bundle.pem");

  private final TrustManagerFactory factory;

  private TrustedAuthorities(Collection<? extends Certificate> certificates)
      throws IOException, GeneralSecurityException {
    var store = KeyStore.getInstance(KeyStore.getDefaultType());
    store.load(null, null);
    for (var certificate : certificates) {
      store.setCertificateEntry("authority-" + store.size(), certificate);
    }
    factory = factory(store);
  }

  /// Only those of a PEM file.
  public static TrustedAuthorities of(Path bundle) throws IOException, GeneralSecurityException {
    return new TrustedAuthorities(read(bundle));
  }

  /// Those of the operating system or of `SSL_CERT_FILE`, as curl has them, and those of the Java
  /// runtime. They are read at each call, so a new one needs no restart.
  public static TrustedAuthorities system() throws IOException {
    var bundle =
        Stream.concat(Stream.ofNullable(System.getenv("SSL_CERT_FILE")), SYSTEM_BUNDLES.stream())
            .map(Path::of)
            .filter(Files::isReadable)
            .findFirst();
    try {
      var runtime = (X509TrustManager) factory(null).getTrustManagers()[0];
      var all = new ArrayList<Certificate>(List.of(runtime.getAcceptedIssuers()));
      if (bundle.isPresent()) {
        all.addAll(read(bundle.get()));
      }
      return new TrustedAuthorities(all);
    } catch (GeneralSecurityException e) {
      throw new IOException(
          "cannot read the trusted certificates in %s: %s"
              .formatted(bundle.map(Path::toString).orElse("the Java runtime"), e.getMessage()),
          e);
    }
  }

  public TrustManager[] trustManagers() {
    return factory.getTrustManagers();
  }

  /// A context for clients without a certificate of their own.
  public SSLContext context() {
    try {
      var context = SSLContext.getInstance("TLS");
      context.init(null, trustManagers(), null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new AssertionError("every JDK has TLS", e);
    }
  }

  private static Collection<? extends Certificate> read(Path bundle)
      throws IOException, GeneralSecurityException {
    try (var pem = new BufferedInputStream(Files.newInputStream(bundle))) {
      return CertificateFactory.getInstance("X.509").generateCertificates(pem);
    }
  }

  private static TrustManagerFactory factory(@Nullable KeyStore store)
      throws GeneralSecurityException {
    var factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    factory.init(store);
    return factory;
  }
}
