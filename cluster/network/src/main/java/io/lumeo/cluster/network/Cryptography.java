package io.lumeo.cluster.network;

import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.Provider;
import java.security.Security;
import java.security.Signature;
import java.security.cert.CertificateFactory;
import javax.net.ssl.SSLContext;
import org.conscrypt.Conscrypt;
import org.jspecify.annotations.Nullable;

/// The implementation of TLS and signatures: the JDK's, or BoringSSL by Conscrypt. The JDK's needs
/// a quarter of a second to warm up, which matters only to a process that asks once and ends.
///
/// The rest of the process keeps the JDK's providers, unless [#register] is called. Thread-safe.
public final class Cryptography {
  static final Cryptography JDK = new Cryptography(null);

  /// `bin/lumeo` sets it for lists, and puts the library on their class path.
  private static final String PROPERTY = "lumeo.boringssl";

  private static final String CERTIFICATES = "X.509";
  private static final String SIGNATURE = "SHA256withECDSA";
  private static final String TLS = "TLSv1.3";

  private final @Nullable Provider provider;

  private Cryptography(@Nullable Provider provider) {
    this.provider = provider;
  }

  static Cryptography ofThisProcess() {
    return Boolean.getBoolean(PROPERTY) ? boringSsl() : JDK;
  }

  /// The JDK's where the native library cannot be loaded, as on another processor.
  static Cryptography boringSsl() {
    return Conscrypt.isAvailable() ? new Cryptography(Conscrypt.newProvider()) : JDK;
  }

  /// Puts BoringSSL before the JDK's providers, if this process is to use it. That is for clients
  /// of other people's servers: it then also parses the system's authorities, for which the JDK
  /// takes a third of a second.
  public static void register() {
    var chosen = ofThisProcess().provider;
    if (chosen != null) {
      Security.insertProviderAt(chosen, 1);
    }
  }

  CertificateFactory certificates() throws GeneralSecurityException {
    return provider == null
        ? CertificateFactory.getInstance(CERTIFICATES)
        : CertificateFactory.getInstance(CERTIFICATES, provider);
  }

  KeyFactory keys() throws GeneralSecurityException {
    return provider == null
        ? KeyFactory.getInstance(Pem.ALGORITHM)
        : KeyFactory.getInstance(Pem.ALGORITHM, provider);
  }

  Signature signature() throws GeneralSecurityException {
    return provider == null
        ? Signature.getInstance(SIGNATURE)
        : Signature.getInstance(SIGNATURE, provider);
  }

  SSLContext tls() throws GeneralSecurityException {
    return provider == null ? SSLContext.getInstance(TLS) : SSLContext.getInstance(TLS, provider);
  }
}
