package io.lumeo.cluster.network;

import static io.lumeo.cluster.network.TlsNodeFixture.HANG;
import static io.lumeo.cluster.network.TlsNodeFixture.failureOf;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.PeerIdentity.Role;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Which certificates a client accepts, and how it explains a refusal.
class CertificateValidationTest {
  private static final DatanodeRequest.Ping PING = new DatanodeRequest.Ping(null);

  @TempDir Path dir;
  private TlsNodeFixture nodes;

  @BeforeEach
  void start() throws IOException {
    nodes = new TlsNodeFixture(dir);
    nodes.enroll(Role.GATEWAY, "client");
  }

  @AfterEach
  void stop() throws IOException {
    nodes.close();
  }

  @Test
  void aNodeOfTheClusterAnswers() throws Exception {
    var address = serve(nodes.enroll(Role.DATANODE, "d1"));
    assertThat(nodes.network(client()).call(address, PING, HANG).join()).isEqualTo(Ack.OK);
  }

  @Test
  void aNodeOfAnotherClusterIsRefused() throws IOException {
    try (var others = new TlsNodeFixture(dir.resolve("others"))) {
      assertThat(refusalOf(others.enroll(Role.DATANODE, "d1")))
          .contains("does not belong to this cluster", "check the certificate");
    }
  }

  @Test
  void aForeignCertificateChainedToTheClusterCaIsRejected() throws IOException {
    try (var others = new TlsNodeFixture(dir.resolve("others"))) {
      var chain =
          new X509Certificate[] {
            others.enroll(Role.MASTER, "m1").keyManager().getCertificateChain("0")[0],
            client().keyManager().getCertificateChain("0")[1]
          };
      assertThatThrownBy(() -> client().trustManager().checkServerTrusted(chain, "EC"))
          .isInstanceOf(CertificateException.class)
          .hasMessageContaining("not signed by this cluster");
    }
  }

  @Test
  void aCertificateOutsideItsDatesIsRefused() throws IOException {
    assertThat(refusalOf(issued("old", Duration.ofDays(-400))))
        .contains("compare the clocks", "check the certificate");
    assertThat(refusalOf(issued("early", Duration.ofDays(30)))).contains("check the clock:");
  }

  @Test
  void aMismatchedKeyIsReportedAsDamage() throws IOException {
    var file = dir.resolve("client").resolve(CredentialsDirectory.NODE);
    Files.writeString(
        file, PemCodec.of(PemCodec.newKeyPair().getPrivate()) + Files.readString(file));
    assertThatThrownBy(this::client).hasMessageContaining("the key does not match the certificate");
  }

  private NodeCredentials client() throws IOException {
    return NodeCredentials.load(dir.resolve("client"));
  }

  private NodeCredentials issued(String id, Duration fromNow) throws IOException {
    return nodes.authority.enroll(
        new PeerIdentity(Role.DATANODE, id), dir.resolve(id), Instant.now().plus(fromNow));
  }

  private String serve(NodeCredentials node) throws IOException {
    return TlsNodeFixture.address(nodes.listen(node, 0, (_, _) -> completedFuture(Ack.OK)));
  }

  private String refusalOf(NodeCredentials node) throws IOException {
    return String.valueOf(
        failureOf(nodes.network(client()).call(serve(node), PING, HANG)).getMessage());
  }
}
