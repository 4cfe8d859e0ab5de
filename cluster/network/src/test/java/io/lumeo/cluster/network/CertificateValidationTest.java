package io.lumeo.cluster.network;

import static io.lumeo.cluster.network.TlsNodeFixture.HANG;
import static io.lumeo.cluster.network.TlsNodeFixture.failureOf;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.certificates.CertificateSerial;
import io.lumeo.certificates.PemCodec;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.JoinRequest;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.PeerIdentity.Role;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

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
  void anExpiredCertificateIsRefused() throws IOException {
    assertThat(refusalOf(issued("old", Duration.ofDays(-400))))
        .contains("compare the clocks", "check the certificate");
  }

  @Test
  void aClockThatWasResetAcceptsAndIssuesNothing() throws IOException {
    var reset = NodeCredentials.load(dir.resolve("client"), () -> Instant.EPOCH);
    var expired = serve(issued("old", Duration.ofDays(-400)));

    assertThat(failureOf(nodes.network(reset).call(expired, PING, HANG)))
        .hasMessageContaining("check the clock:");
    assertThatThrownBy(
            () -> nodes.authority.enroll(reset.peer(), dir.resolve("new"), Instant.EPOCH))
        .hasMessageContaining("set the date");
  }

  /// Lumeo 0.1.0 gave both certificates a start date.
  @ParameterizedTest
  @ValueSource(ints = {60, -20_000})
  void startDatesAndTheDatesOfTheCaAreIgnored(int caDays) throws Exception {
    var caKeys = PemCodec.newKeyPair();
    var keys = PemCodec.newKeyPair();
    var ca = dated(nodes.authority.certificate().getSubjectX500Principal(), caKeys, caKeys, caDays);
    var early = dated(nodes.enroll(Role.DATANODE, "d1").subject().principal(), keys, caKeys, 60);
    var node =
        NodeCredentials.store(
            dir.resolve("early"),
            ca,
            keys.getPrivate(),
            new JoinRequest.CertificateReply(PemCodec.of(early), PemCodec.of(caKeys.getPrivate())));
    assertThat(nodes.network(node).call(serve(node), PING, HANG).join()).isEqualTo(Ack.OK);

    var authority = CertificateAuthority.load(node.directory());
    authority.enrollAdministrator(node, dir.resolve("admin"));

    assertThat(authority.validityProblem(Instant.now())).isPresent();
    var renewed =
        PemCodec.certificate(Files.readString(dir.resolve("admin/authority-renewed.pem")));
    renewed.checkValidity();
    ClusterTrustManager.verifySignature(early, renewed);
  }

  private X509Certificate dated(X500Principal subject, KeyPair keys, KeyPair caKeys, int days)
      throws Exception {
    var from = Instant.now().plus(Duration.ofDays(days));
    var builder =
        new JcaX509v3CertificateBuilder(
            nodes.authority.certificate(),
            CertificateSerial.create(0),
            Date.from(from),
            Date.from(from.plus(Duration.ofDays(365))),
            subject,
            keys.getPublic());
    return new JcaX509CertificateConverter()
        .getCertificate(
            builder.build(
                new JcaContentSignerBuilder("SHA256withECDSA").build(caKeys.getPrivate())));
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
