package io.lumeo.rest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.http.TlsCertificateFiles;
import io.lumeo.testing.TestTimeouts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.function.UnaryOperator;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the TLS listener and certificate reloading.
class TlsListenerIT {
  private static final InetSocketAddress FREE =
      new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);

  @TempDir Path directory;
  private int port;

  private Path chain;
  private Path key;

  @BeforeEach
  void certify() throws Exception {
    chain = directory.resolve("server.crt");
    key = directory.resolve("server.key");
    createCertificate("first", "rsa:2048");
    use("first");
  }

  /// Writes a certificate and key in PEM format.
  private void createCertificate(String name, String algorithm) throws Exception {
    var openssl =
        new ProcessBuilder(
                ("openssl req -x509 -nodes -days 2 -subj /CN=%1$s -addext subjectAltName=IP:127.0.0.1"
                        + " -newkey %2$s -keyout %1$s.key -out %1$s.crt")
                    .formatted(name, algorithm)
                    .split(" "))
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .start();
    var said = new String(openssl.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(openssl.waitFor()).as(said).isZero();
  }

  private void use(String name) throws IOException {
    for (var ending : new String[] {".key", ".crt"}) {
      Files.copy(
          directory.resolve(name + ending),
          directory.resolve("server" + ending),
          StandardCopyOption.REPLACE_EXISTING);
    }
  }

  private RestApiFixture open() throws IOException {
    var api =
        new RestApiFixture(
            Files.createDirectory(directory.resolve("pool")),
            UnaryOperator.identity(),
            RestServer.Builder::encrypted);
    try {
      port = api.server.listen(FREE, new TlsCertificateFiles(chain, key)).getPort();
    } catch (IOException e) {
      api.close();
      throw e;
    }
    return api;
  }

  /// The status of `/health/live` for a client that trusts only this certificate.
  private int livenessStatus(String trusted)
      throws IOException, GeneralSecurityException, InterruptedException {
    try (var client = client(trusted)) {
      return client
          .send(HttpRequest.newBuilder(uri("/health/live")).build(), BodyHandlers.discarding())
          .statusCode();
    }
  }

  private URI uri(String path) {
    return URI.create("https://127.0.0.1:%d%s".formatted(port, path));
  }

  private HttpClient client(String trusted) throws IOException, GeneralSecurityException {
    var store = KeyStore.getInstance(KeyStore.getDefaultType());
    store.load(null);
    try (var in = Files.newInputStream(directory.resolve(trusted + ".crt"))) {
      store.setCertificateEntry(
          "server", CertificateFactory.getInstance("X.509").generateCertificate(in));
    }
    var managers = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    managers.init(store);
    var tls = SSLContext.getInstance("TLS");
    tls.init(null, managers.getTrustManagers(), null);
    return HttpClient.newBuilder().sslContext(tls).build();
  }

  @Test
  void reloadsTheCertificateWithoutARestart() throws Exception {
    createCertificate("second", "ec -pkeyopt ec_paramgen_curve:P-256");
    try (var _ = open()) {
      assertThat(livenessStatus("first")).isEqualTo(200);
      assertThatThrownBy(() -> livenessStatus("second")).isInstanceOf(SSLHandshakeException.class);

      use("second");
      assertThat(awaitTrust("second")).isEqualTo(200);
    }
  }

  /// A client controls its own reverse DNS name, here `localhost`.
  @Test
  void identifiesClientsByAddress() throws Exception {
    try (var api = open();
        var client = client("first")) {
      var guess =
          HttpRequest.newBuilder(uri("/api/v1/session"))
              .header("Content-Type", "application/json")
              .POST(BodyPublishers.ofString("{\"user\": \"ada\", \"password\": \"a guess\"}"))
              .build();

      assertThat(client.send(guess, BodyHandlers.discarding()).statusCode()).isEqualTo(401);
      assertThat(api.auditEvents)
          .extracting(deed -> deed.caller().from())
          .containsExactly("127.0.0.1");
    }
  }

  private int awaitTrust(String name) throws Exception {
    var deadline = System.nanoTime() + TestTimeouts.HANG.toNanos();
    while (true) {
      try {
        return livenessStatus(name);
      } catch (SSLHandshakeException e) {
        if (System.nanoTime() > deadline) {
          throw e;
        }
      }
    }
  }

  @Test
  void rejectsAMismatchedKeyAtStartup() throws Exception {
    createCertificate("second", "rsa:2048");
    Files.copy(directory.resolve("second.key"), key, StandardCopyOption.REPLACE_EXISTING);
    assertThatThrownBy(() -> new TlsCertificateFiles(chain, key).read())
        .isInstanceOf(StorageException.InvalidArgument.class)
        .hasMessageContaining("is not the key of the first certificate");
    Files.writeString(key, "secret");
    assertThatThrownBy(() -> new TlsCertificateFiles(chain, key).read())
        .isInstanceOf(StorageException.InvalidArgument.class)
        .hasMessageContaining("openssl pkcs8");
    Files.writeString(chain, "nothing");
    assertThatThrownBy(() -> new TlsCertificateFiles(chain, key).read())
        .isInstanceOf(StorageException.InvalidArgument.class);
  }
}
