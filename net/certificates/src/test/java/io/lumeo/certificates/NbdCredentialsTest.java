package io.lumeo.certificates;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Date;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.bouncycastle.asn1.x509.CRLReason;
import org.bouncycastle.cert.jcajce.JcaX509v2CRLBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class NbdCredentialsTest {
  private static final Duration DAY = Duration.ofDays(1);

  @TempDir Path dir;
  private Instant now = Instant.now();
  private boolean isAvailable = true;

  private NbdServerDirectory pool() {
    return NbdServerDirectory.in(dir);
  }

  @Test
  void renewalKeepsTheKeyAndTheOldCertificateUsable() throws Exception {
    assertThat(pool().authorityUuid()).isEmpty();
    var first = NbdClientCertificate.create("web1", DAY, pool()::issueClientCertificate);
    var renewed =
        NbdClientCertificate.parse(first.files().get("client-cert.pem"))
            .renew("web1", DAY.multipliedBy(9), pool()::issueClientCertificate);

    assertThat(renewed.keyHash()).isEqualTo(first.keyHash());
    assertThat(renewed.expires()).isAfter(first.expires());
    assertThat(renewed.files()).doesNotContainKey("client-key.pem");
    assertThat(renewed.authorityUuid()).isPresent().isEqualTo(pool().authorityUuid());
    now = now.plus(DAY.multipliedBy(2));
    check(first, certificate(first, "client-cert.pem"));
  }

  @Test
  void otherCaServerCertificateAndUnsetClockAreRefused() throws Exception {
    var client = NbdClientCertificate.create("web1", DAY, pool()::issueClientCertificate);
    var other = NbdClientCertificate.create("web1", DAY, NbdClientCertificate.temporaryIssuer());
    var server = PemCodec.certificate(serverCertificate(PemCodec.newKeyPair()));

    assertThatThrownBy(() -> check(client, certificate(other, "client-cert.pem")))
        .isInstanceOf(CertificateException.class);
    assertThatThrownBy(() -> check(client, server)).hasMessageContaining("client authentication");
    assertThat(certificate(client, "client-cert.pem").getExtendedKeyUsage())
        .as("only clientAuth")
        .containsExactly("1.3.6.1.5.5.7.3.2");
    now = Instant.EPOCH;
    assertThatThrownBy(() -> check(client, certificate(client, "client-cert.pem")))
        .hasMessageContaining("set the date");
  }

  @Test
  void serverRenewsDailyAndKeepsItsCertificateWithoutTheCa() {
    var credentials =
        new NbdServerCredentials(
            pool(),
            List.of("nas.example"),
            (key, names) -> {
              assertThat(names).contains("nas.example", "localhost", "127.0.0.1");
              if (!isAvailable) {
                throw new IOException("no leader");
              }
              return pool().issueServerCertificate(key, names);
            },
            () -> now);
    isAvailable = false;
    assertThatThrownBy(credentials::get).hasMessageContaining("no leader");

    var first = nextDay(credentials, true);
    assertThat(nextDay(credentials, false)).isSameAs(first);
    assertThat(nextDay(credentials, true)).isNotSameAs(first);
  }

  @Test
  void externalFilesAreUsedOnceKeyAndCertificateMatch() throws Exception {
    var credentials =
        new NbdServerCredentials(
            pool(),
            List.of(),
            (_, _) -> {
              throw new AssertionError();
            },
            () -> now);
    var keys = PemCodec.newKeyPair();
    var chain = PemCodec.certificates(serverCertificate(keys));
    install("server-cert.pem", PemCodec.of(chain.getFirst()));
    install("server-key.pem", PemCodec.of(keys));
    assertThatThrownBy(credentials::refresh).hasMessageContaining("ca-cert.pem is missing");
    install("ca-cert.pem", PemCodec.of(chain.getLast()));
    var first = credentials.get();
    assertThat(pool().externalCertificateExpiry())
        .contains(chain.getFirst().getNotAfter().toInstant());

    var next = PemCodec.newKeyPair();
    install("server-key.pem", PemCodec.of(next));
    assertThat(credentials.get()).isSameAs(first);
    install("server-cert.pem", serverCertificate(next));
    assertThat(nextDay(credentials, true)).isNotSameAs(first);
  }

  @Test
  void revocationListOfAnExternalCaIsAppliedWhenItChanges() throws Exception {
    var stolen = NbdClientCertificate.create("web1", DAY, pool()::issueClientCertificate);
    var other = NbdClientCertificate.create("web2", DAY, pool()::issueClientCertificate);
    var keys = PemCodec.newKeyPair();
    install("server-cert.pem", serverCertificate(keys));
    install("server-key.pem", PemCodec.of(keys));
    install("ca-cert.pem", stolen.files().get("ca-cert.pem"));
    var credentials =
        new NbdServerCredentials(pool(), List.of(), pool()::issueServerCertificate, () -> now);
    handshake(credentials.get(), stolen);

    install("ca-crl.pem", revocationList(certificate(stolen, "client-cert.pem")));
    assertThatThrownBy(() -> handshake(credentials.get(), stolen))
        .hasMessageContaining("CN=web1 is revoked");
    handshake(credentials.get(), other);

    for (var damaged : List.of("", "damaged")) {
      install("ca-crl.pem", damaged);
      assertThatThrownBy(credentials::refresh).hasMessageContaining("ca-crl.pem cannot be used");
      assertThatThrownBy(() -> handshake(credentials.get(), stolen))
          .hasMessageContaining("revoked");
    }
  }

  @Test
  void damagedCaIsNotReplaced() throws IOException {
    install("authority.key", "damaged");

    assertThatThrownBy(
            () -> NbdClientCertificate.create("web1", DAY, pool()::issueClientCertificate))
        .hasMessageContaining("authority.key cannot be used");
    assertThatThrownBy(() -> NbdClientCertificate.parse("damaged")).hasMessageContaining("PEM");
  }

  @Test
  void clientsAreNeverToldAWildcard() {
    var any = new InetSocketAddress(1);

    assertThat(NbdServerNames.advertised(any, NbdServerNames.including(any, List.of())))
        .doesNotStartWith("0.")
        .doesNotContain(":0]");
    assertThat(NbdServerNames.advertised(any, List.of("fd00::1"))).isEqualTo("[fd00::1]:1");
    assertThat(NbdServerNames.including(new InetSocketAddress("192.0.2.1", 1), List.of("nas")))
        .containsExactly("nas", "192.0.2.1");
    assertThatThrownBy(() -> NbdServerNames.validate(List.of("nas:10809")))
        .hasMessageContaining("without a port");
  }

  private SSLContext nextDay(NbdServerCredentials credentials, boolean available) {
    now = now.plus(DAY);
    isAvailable = available;
    return credentials.get();
  }

  private String revocationList(X509Certificate revoked) throws Exception {
    var key = PemCodec.privateKey(Files.readString(pool().path().resolve("authority.key")));
    var list =
        new JcaX509v2CRLBuilder(revoked.getIssuerX500Principal(), Date.from(now))
            .addCRLEntry(revoked.getSerialNumber(), Date.from(now), CRLReason.keyCompromise)
            .build(new JcaContentSignerBuilder("SHA256withECDSA").build(key));
    return "-----BEGIN X509 CRL-----\n%s\n-----END X509 CRL-----\n"
        .formatted(Base64.getMimeEncoder().encodeToString(list.getEncoded()));
  }

  /// Runs a TLS handshake in memory.
  private static void handshake(SSLContext serverContext, NbdClientCertificate client)
      throws Exception {
    var store = KeyStore.getInstance("JKS");
    store.load(null, null);
    store.setCertificateEntry("ca", certificate(client, "ca-cert.pem"));
    store.setKeyEntry(
        "client",
        PemCodec.privateKey(client.files().get("client-key.pem")),
        new char[0],
        new X509Certificate[] {certificate(client, "client-cert.pem")});
    var keys = KeyManagerFactory.getInstance("SunX509");
    keys.init(store, new char[0]);
    var trust = TrustManagerFactory.getInstance("PKIX");
    trust.init(store);
    var clientContext = SSLContext.getInstance("TLS");
    clientContext.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
    var ends = List.of(clientContext.createSSLEngine(), serverContext.createSSLEngine());
    ends.getFirst().setUseClientMode(true);
    ends.getLast().setUseClientMode(false);
    ends.getLast().setNeedClientAuth(true);
    for (int step = 0; step < 20; step++) {
      var record = ByteBuffer.allocate(1 << 16);
      var receiver = ends.get(1 - step % 2);
      ends.get(step % 2).wrap(ByteBuffer.allocate(0), record);
      receiver.unwrap(record.flip(), ByteBuffer.allocate(1 << 16));
      Stream.generate(receiver::getDelegatedTask)
          .takeWhile(Objects::nonNull)
          .forEach(Runnable::run);
    }
    assertThat(ends.getLast().getSession().getPeerCertificates()).isNotEmpty();
  }

  private void install(String name, String text) throws IOException {
    Files.writeString(Files.createDirectories(pool().path()).resolve(name), text);
  }

  private void check(NbdClientCertificate withCa, X509Certificate... chain)
      throws GeneralSecurityException {
    new NbdClientTrustManager(List.of(certificate(withCa, "ca-cert.pem")), List.of(), () -> now)
        .checkClientTrusted(chain, "EC");
  }

  private static X509Certificate certificate(NbdClientCertificate client, String file)
      throws GeneralSecurityException {
    return PemCodec.certificate(client.files().get(file));
  }

  private String serverCertificate(KeyPair keys) throws IOException {
    return pool().issueServerCertificate(PemCodec.of(keys.getPublic()), List.of("nas", "::1"));
  }
}
