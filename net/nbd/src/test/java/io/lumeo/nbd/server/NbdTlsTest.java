package io.lumeo.nbd.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.MemoryDevice;
import io.lumeo.nbd.NbdGrant;
import io.lumeo.nbd.NbdLimits;
import io.lumeo.nbd.RawNbdClient;
import io.lumeo.nbd.TestExports;
import io.lumeo.nbd.client.NbdClient;
import io.lumeo.nbd.protocol.NbdCommand;
import io.lumeo.nbd.protocol.NbdError;
import io.lumeo.nbd.protocol.NbdProtocol;
import io.lumeo.testing.Slow;
import io.lumeo.testing.TestCertificate;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.MessageDigest;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.Random;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import javax.net.ssl.SSLException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class NbdTlsTest {
  private static final int SIZE = 4 << 20;
  private static TestCertificate trusted;
  private static TestCertificate forged;

  private final TestExports exports = TestExports.of("disk", new MemoryDevice(SIZE));
  private final AtomicLong aheadNanos = new AtomicLong();
  private NbdServer server;
  private InetSocketAddress optional;
  private InetSocketAddress required;

  @BeforeAll
  static void createCertificates(@TempDir Path first, @TempDir Path second) throws Exception {
    trusted = TestCertificate.in(first);
    forged = TestCertificate.in(second);
  }

  @BeforeEach
  void start() throws Exception {
    exports.setGrants(grant(false, Instant.MAX));
    server =
        NbdServer.builder(exports)
            .listen(new InetSocketAddress("127.0.0.1", 0))
            .listen(new InetSocketAddress(0))
            .limits(NbdLimits.DEFAULT.withConnections(16, 8))
            .clock(() -> System.nanoTime() + aheadNanos.get())
            .tls(trusted::context)
            .start();
    optional = (InetSocketAddress) server.addresses().getFirst();
    required =
        new InetSocketAddress(
            "127.0.0.1", ((InetSocketAddress) server.addresses().getLast()).getPort());
  }

  @AfterEach
  void stop() {
    server.close();
  }

  @Test
  void remoteAddressWithoutTlsIsRefused() {
    assertThatThrownBy(NbdServer.builder(exports).listen(new InetSocketAddress(0))::start)
        .hasMessageContaining("without TLS");
  }

  @Test
  void concurrentRequestsOfEverySizeKeepTheirData() throws Exception {
    try (var client = NbdClient.connect(required, "disk", trusted.context());
        var threads = Executors.newFixedThreadPool(4)) {
      var results = new ArrayList<Future<?>>();
      for (int i = 0; i < 4; i++) {
        long offset = (long) i << 20;
        results.add(
            threads.submit(() -> {
              for (int size : new int[] {1, 4096, 16_356, 16_384, 16_385, 200_000, 1 << 20}) {
                assertRoundTrip(client, offset, size);
              }
              return null;
            }));
      }
      for (var result : results) {
        result.get();
      }
    }
  }

  @Test
  void plaintextClientLearnsNothing() throws IOException {
    try (var client = RawNbdClient.negotiating(required)) {
      for (int option : new int[] {3, 6, 7, 8, 9, 10, 11, 99}) {
        assertThat(client.option(option, RawNbdClient.info("disk")))
            .extracting(RawNbdClient.OptionReply::type)
            .containsExactly(NbdProtocol.REP_ERR_TLS_REQD);
      }
      client.sendOption(NbdProtocol.OPT_EXPORT_NAME, "disk".getBytes(StandardCharsets.UTF_8));
      client.assertDisconnected();
    }
    assertThat(exports.openedCount()).isZero();
  }

  /// CVE-2021-3716 in nbdkit.
  @ParameterizedTest
  @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
  void optionsBeforeTheHandshakeAreForgotten(String protocol) throws IOException {
    try (var client = RawNbdClient.negotiating(optional)) {
      client.option(NbdProtocol.OPT_STRUCTURED_REPLY);
      client.option(
          NbdProtocol.OPT_SET_META_CONTEXT,
          RawNbdClient.contexts("disk", NbdProtocol.BASE_ALLOCATION));
      client.startTls(trusted.context(), protocol);
      assertThat(client.option(NbdProtocol.OPT_STARTTLS).getLast().type())
          .isEqualTo(NbdProtocol.REP_ERR_INVALID);
      assertThat(exports.openCount()).as("the export that was opened in plaintext").isZero();
      client.go("disk");
      client.request(NbdCommand.BLOCK_STATUS, 0, 1, 0, 4096);
      assertThat(client.simpleReply().error()).isEqualTo(NbdError.EINVAL.code());
    }
  }

  /// CVE-2011-0411 in Postfix.
  @Test
  void optionInjectedBehindStartTlsIsNotExecuted() throws IOException {
    try (var client = RawNbdClient.negotiating(required)) {
      byte[] go = RawNbdClient.info("disk");
      client.send(
          ByteBuffer.allocate(32 + go.length)
              .putLong(NbdProtocol.IHAVEOPT)
              .putInt(NbdProtocol.OPT_STARTTLS)
              .putInt(0)
              .putLong(NbdProtocol.IHAVEOPT)
              .putInt(NbdProtocol.OPT_GO)
              .putInt(go.length)
              .put(go));
      assertThat(client.optionReply().type()).isEqualTo(NbdProtocol.REP_ACK);
      assertThat(client.receive(7).get()).as("a TLS alert").isEqualTo((byte) 21);
      client.assertDisconnected();
    }
    assertThat(exports.openedCount()).isZero();
  }

  @Test
  void clientWithoutCertificateIsToldWhy() {
    assertThatThrownBy(() -> NbdClient.connect(required, "disk", trusted.contextPresenting(null)))
        .hasMessageContaining("no certificate from this server's CA");
    assertThat(exports.openedCount()).isZero();
  }

  @Test
  void forgedCertificateGetsAnAlert() {
    assertThatThrownBy(() -> NbdClient.connect(required, "disk", trusted.contextPresenting(forged)))
        .isInstanceOf(SSLException.class)
        .hasMessageContaining("alert");
    assertThat(exports.openedCount()).isZero();
  }

  @Test
  void clientVerifiesTheServerAndNeverFallsBack() throws IOException {
    assertThatThrownBy(() -> NbdClient.connect(required, "disk", forged.contextPresenting(trusted)))
        .isInstanceOf(SSLException.class);
    var otherName = new InetSocketAddress("127.0.0.2", required.getPort());
    assertThatThrownBy(() -> NbdClient.connect(otherName, "disk", trusted.context()))
        .isInstanceOf(SSLException.class)
        .hasMessageContaining("127.0.0.2");
    try (var plain = NbdServerFixture.ofMemory()) {
      assertThatThrownBy(() -> NbdClient.connect(plain.address(), "disk", trusted.context()))
          .hasMessageContaining("does not offer TLS");
    }
  }

  /// Both sides update their keys after some hundred gigabytes.
  @Test
  @Slow
  void connectionSurvivesKeyUpdates() throws IOException {
    try (var client = RawNbdClient.negotiating(required)) {
      var socket = client.startTls(trusted.context(), "TLSv1.3");
      client.go("disk");
      for (int i = 0; i < 200; i++) {
        socket.startHandshake();
        client.write(0, i, 0, new byte[512]);
        assertThat(client.simpleReply()).isEqualTo(new RawNbdClient.SimpleReply(0, i));
      }
    }
  }

  @Test
  void renegotiationEndsTheConnection() throws IOException {
    try (var client = RawNbdClient.negotiating(required)) {
      var socket = client.startTls(trusted.context(), "TLSv1.2");
      client.go("disk");
      assertThatThrownBy(
              () -> {
                socket.startHandshake();
                client.write(0, 1, 0, new byte[512]);
                client.simpleReply();
              })
          .isInstanceOf(IOException.class);
    }
  }

  /// CVE-2024-7409 in QEMU.
  @Test
  void stalledHandshakesAreEvictedOrTimeOutAndDisturbNobody() throws IOException {
    var stalled = new ArrayList<RawNbdClient>();
    try (var earlier = NbdClient.connect(required, "disk", trusted.context())) {
      for (int i = 0; i < 20; i++) {
        stalled.add(RawNbdClient.negotiating(required));
        stalled.getLast().option(NbdProtocol.OPT_STARTTLS);
        stalled.getLast().send(ByteBuffer.allocate(3).put(new byte[] {22, 3, 3}));
      }
      try (var later = NbdClient.connect(required, "disk", trusted.context())) {
        later.flush();
      }
      assertRoundTrip(earlier, 0, 4096);
      aheadNanos.set(NbdLimits.DEFAULT.handshake().toNanos());
      for (var client : stalled) {
        try (client) {
          client.assertDisconnected();
        }
      }
      assertRoundTrip(earlier, 0, 8192);
    }
  }

  private static void assertRoundTrip(NbdClient client, long offset, int sizeBytes)
      throws IOException {
    byte[] written = new byte[sizeBytes];
    new Random(offset + sizeBytes).nextBytes(written);
    byte[] read = new byte[sizeBytes];
    client.write(offset, MemorySegment.ofArray(written));
    client.read(offset, MemorySegment.ofArray(read));
    assertThat(read).isEqualTo(written);
  }

  @ParameterizedTest
  @ValueSource(strings = {"revoked", "read-only", "expired"})
  void connectionEndsWithItsGrant(String change) throws Exception {
    try (var client = NbdClient.connect(required, "uuid", trusted.context());
        var unrestricted = NbdClient.connect(optional, "disk")) {
      exports.setGrants(grant(false, Instant.MAX.minusSeconds(1)));
      server.enforceGrants();
      client.flush();

      switch (change) {
        case "revoked" -> exports.setGrants();
        case "read-only" -> exports.setGrants(grant(true, Instant.MAX));
        default -> exports.setGrants(grant(false, Instant.EPOCH));
      }
      server.enforceGrants();

      assertThatThrownBy(client::flush).isInstanceOf(IOException.class);
      unrestricted.flush();
    }
  }

  @Test
  void revocationEndsAHandshakeThatHasTheExportOpen() throws IOException {
    try (var client = RawNbdClient.negotiating(required)) {
      client.startTls(trusted.context(), "TLSv1.3");
      client.option(NbdProtocol.OPT_STRUCTURED_REPLY);
      client.option(
          NbdProtocol.OPT_SET_META_CONTEXT,
          RawNbdClient.contexts("disk", NbdProtocol.BASE_ALLOCATION));
      exports.setGrants();
      client.assertDisconnected();
    }
  }

  @Test
  void onlyGrantedExportsAreListed() throws IOException {
    exports.with("other", new MemoryDevice(SIZE));
    try (var client = RawNbdClient.negotiating(required)) {
      client.startTls(trusted.context(), "TLSv1.3");
      assertThat(client.option(NbdProtocol.OPT_LIST)).as("one export and the end").hasSize(2);
    }
  }

  @Test
  void expiredGrantIsRefusedWithTheDate() throws Exception {
    exports.setGrants(grant(false, Instant.EPOCH));

    assertThatThrownBy(() -> NbdClient.connect(required, "disk", trusted.context()))
        .hasMessageContaining("client web1 expired at 1970");
  }

  private static NbdGrant grant(boolean readOnly, Instant expires) throws Exception {
    var key =
        KeyStore.getInstance(trusted.file().toFile(), TestCertificate.PASSWORD.toCharArray())
            .getCertificate("key")
            .getPublicKey();
    return new NbdGrant(
        "uuid",
        "disk",
        "key:"
            + HexFormat.of()
                .formatHex(MessageDigest.getInstance("SHA-256").digest(key.getEncoded())),
        "client web1",
        readOnly,
        expires);
  }
}
