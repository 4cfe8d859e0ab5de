package io.lumeo.testing;

import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;

/// A certificate for `hook.example` and 127.0.0.1, with an SSL context that trusts it.
public record TestCertificate(Path file, SSLContext context) {
  public static final String PASSWORD = "changeit";

  /// Creates a self-signed certificate in `directory`.
  public static TestCertificate in(Path directory)
      throws IOException, InterruptedException, GeneralSecurityException {
    var file = directory.resolve("key.p12");
    var keytool =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "keytool").toString(),
                "-genkeypair",
                "-alias",
                "key",
                "-keyalg",
                "EC",
                "-dname",
                "CN=hook.example",
                "-ext",
                "san=dns:hook.example,ip:127.0.0.1",
                "-validity",
                "2",
                "-storetype",
                "PKCS12",
                "-storepass",
                PASSWORD,
                "-keystore",
                file.toString())
            .redirectErrorStream(true)
            .start();
    if (keytool.waitFor() != 0) {
      throw new IOException("keytool could not create " + file);
    }
    return new TestCertificate(file, context(file, file));
  }

  /// Returns a context that trusts this certificate, and presents another one or none.
  public SSLContext contextPresenting(@Nullable TestCertificate other)
      throws IOException, GeneralSecurityException {
    return context(other == null ? null : other.file, file);
  }

  private static SSLContext context(@Nullable Path own, Path trusted)
      throws IOException, GeneralSecurityException {
    var password = PASSWORD.toCharArray();
    var keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    keys.init(own == null ? null : KeyStore.getInstance(own.toFile(), password), password);
    var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    trust.init(KeyStore.getInstance(trusted.toFile(), password));
    var context = SSLContext.getInstance("TLS");
    context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
    return context;
  }
}
