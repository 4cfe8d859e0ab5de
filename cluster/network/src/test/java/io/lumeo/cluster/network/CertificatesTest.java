package io.lumeo.cluster.network;

import static io.lumeo.cluster.network.Nodes.HANG;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.lumeo.cluster.protocol.AdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.JoinRequest;
import io.lumeo.cluster.protocol.MasterClient;
import io.lumeo.cluster.protocol.Peer;
import io.lumeo.cluster.protocol.Peer.Role;
import io.lumeo.cluster.protocol.Service;
import io.lumeo.cluster.protocol.status.Enrolled;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CertificatesTest {
  private static final Peer DATANODE = new Peer(Role.DATANODE, "d1");

  @TempDir Path dir;
  private Nodes nodes;
  private JoinToken token;
  private String master;
  private volatile int revocations;
  private final Map<String, String> spent = new ConcurrentHashMap<>();
  private final AtomicBoolean losesTheAnswer = new AtomicBoolean();
  private final CompletableFuture<Done> statusAsked = new CompletableFuture<>();

  @BeforeEach
  void start() throws IOException {
    nodes = new Nodes(dir);
    token = JoinToken.parse(JoinToken.create(nodes.enroll(Role.ADMIN, "admin")) + "\n");
    Service others =
        (_, request) -> {
          if (request instanceof AdminRequest.Status) {
            statusAsked.complete(Done.DONE);
            return new CompletableFuture<Done>();
          }
          if (request instanceof AdminRequest.Revoke(var peer)) {
            return completedFuture(
                new AdminRequest.Enrollments(
                    List.of(new Enrolled(peer, ++revocations)), List.of()));
          }
          if (request instanceof AdminRequest.ListEnrolled) {
            return completedFuture(
                new AdminRequest.Enrollments(
                    List.of(new Enrolled(DATANODE, revocations)), List.of()));
          }
          return request instanceof AdminRequest.Scan
              ? completedFuture(Done.DONE)
              : ClusterException.<Done>failure(Code.REFUSED, "not that");
        };
    var own = nodes.enroll(Role.MASTER, "m1");
    master =
        Nodes.address(
            nodes.listen(
                own,
                0,
                new CertificateService(nodes.loop, nodes.authority, own, this::spend, others)));
  }

  private CompletableFuture<Enrolled> spend(String secretHash, Peer node, String keyHash) {
    if (!secretHash.equals(token.secretHash())
        || !spent.computeIfAbsent(secretHash, _ -> keyHash).equals(keyHash)) {
      return ClusterException.failure(Code.DENIED, "the token is unknown or spent");
    }
    return losesTheAnswer.getAndSet(false)
        ? ClusterException.failure(Code.NOT_LEADER, "deposed")
        : completedFuture(new Enrolled(node, revocations));
  }

  @AfterEach
  void stop() throws IOException {
    nodes.close();
  }

  @Test
  void aTokenGivesCredentialsOnce() throws IOException {
    var directory = dir.resolve("joined");
    Enrollment.join(token, DATANODE, List.of(master), directory);

    var credentials = Credentials.load(directory);
    assertThat(credentials.peer()).isEqualTo(DATANODE);
    assertThat(credentials.clusterUuid()).isEqualTo(nodes.authority.clusterUuid());
    assertThat(directory.toFile().list()).containsExactlyInAnyOrder("authority.pem", "node.pem");
    assertThat(
            PosixFilePermissions.toString(
                Files.getPosixFilePermissions(directory.resolve("node.pem"))))
        .isEqualTo("rw-------");
    assertThatThrownBy(
            () -> Enrollment.join(token, DATANODE, List.of(master), dir.resolve("again")))
        .hasMessageContaining("spent");
    assertThat(Credentials.exist(dir.resolve("again"))).isFalse();
  }

  @Test
  void aMasterThatJoinsCanIssueToo() throws IOException {
    Enrollment.join(token, new Peer(Role.MASTER, "m2"), List.of(master), dir.resolve("m2"));
    assertThat(CertificateAuthority.load(dir.resolve("m2")).clusterUuid())
        .isEqualTo(nodes.authority.clusterUuid());
  }

  @Test
  void aJoinThatWasCutOffCanBeRepeatedWithTheSameToken() throws IOException {
    var directory = dir.resolve("joined");
    losesTheAnswer.set(true);
    assertThatThrownBy(
            () -> Enrollment.join(token, DATANODE, List.of(master), directory, Duration.ZERO))
        .hasMessage("deposed");
    assertThat(Enrollment.join(token, DATANODE, List.of(master), directory).peer())
        .isEqualTo(DATANODE);
  }

  @Test
  void aJoinFollowsAFollowersHint() throws IOException {
    var follower =
        nodes.serve(
            Role.MASTER,
            "m2",
            (_, _) ->
                CompletableFuture.<Done>failedFuture(
                    new ClusterException(Code.NOT_LEADER, "follower", master)));
    assertThat(
            Enrollment.join(token, DATANODE, List.of(follower), dir.resolve("joined"), HANG).peer())
        .isEqualTo(DATANODE);
  }

  @Test
  void theSecretIsShownOnlyToAMasterOfTheTokensCluster() throws IOException {
    var overheard = new AtomicBoolean();
    Service spy =
        (_, _) -> {
          overheard.set(true);
          return completedFuture(Done.DONE);
        };
    try (var others = new Nodes(dir.resolve("others"))) {
      for (var address :
          List.of(others.serve(Role.MASTER, "m1", spy), nodes.serve(Role.DATANODE, "d9", spy))) {
        assertThatThrownBy(() ->
                Enrollment.join(
                    token, DATANODE, List.of(address), dir.resolve("joined"), Duration.ZERO))
            .hasMessageContaining("cannot join through");
      }
    }
    assertThat(overheard).isFalse();
  }

  @Test
  void aMistakeDoesNotCostTheToken() throws IOException {
    var network = nodes.network(nodes.enroll(Role.GATEWAY, "g1"));
    var key = Pem.of(Pem.newKeyPair().getPublic());
    for (var join :
        List.of(
            new JoinRequest.Join(token.secret(), new Peer(Role.DATANODE, "x,OU=MASTER"), key),
            new JoinRequest.Join(token.secret(), DATANODE, "no key"))) {
      assertThat(Nodes.failureOf(network.call(master, join, HANG)).code()).isEqualTo(Code.INVALID);
    }
    assertThat(spent).isEmpty();
    assertThatThrownBy(() -> JoinToken.parse("lumeofs1-12")).hasMessageContaining("invalid join token");
  }

  @Test
  void aCertificateOfAMonthIsRenewedAndThenPresented() throws IOException {
    var directory = dir.resolve("d1");
    var credentials =
        nodes.authority.enroll(DATANODE, directory, Instant.now().minus(Duration.ofDays(31)));
    var before = credentials.expires();

    CertificateUpkeep.start(nodes.loop, nodes.network(credentials), credentials, List.of(master));
    await().atMost(HANG).until(() -> credentials.expires().isAfter(before));

    assertThat(credentials.isDue(Instant.now())).isFalse();
    assertThat(Credentials.load(directory).expires()).isEqualTo(credentials.expires());
    var keys = credentials.keyManager();
    assertThat(
            keys.getCertificateChain(keys.getServerAliases("EC", null)[0])[0]
                .getNotAfter()
                .toInstant())
        .isEqualTo(credentials.expires());
    var address = Nodes.address(nodes.listen(credentials, 0, (_, _) -> completedFuture(Done.DONE)));
    nodes
        .network(nodes.enroll(Role.GATEWAY, "g1"))
        .call(address, new DatanodeRequest.Ping(null), HANG)
        .join();
  }

  @Test
  void aRevokedCertificateIsRefusedOnOpenConnectionsInBothDirectionsAndAfterARestart()
      throws IOException {
    Service agrees = (_, _) -> completedFuture(Done.DONE);
    var ping = new DatanodeRequest.Ping(null);
    var old = nodes.enroll(Role.DATANODE, "d1");
    var other = nodes.enroll(Role.DATANODE, "d2");
    var ofOld = Nodes.address(nodes.listen(old, 0, agrees));
    var ofOther = Nodes.address(nodes.listen(other, 0, agrees));
    var fromOld = nodes.network(old);
    var fromOther = nodes.network(other);
    fromOld.call(ofOther, ping, HANG).join();
    fromOther.call(ofOld, ping, HANG).join();

    revoke(DATANODE).join();
    var renewal = new JoinRequest.Reissue(Pem.of(Pem.newKeyPair().getPublic()), 0);
    assertThat(Nodes.failureOf(fromOld.call(master, renewal, HANG)))
        .hasMessageContaining("is revoked");
    CertificateUpkeep.start(nodes.loop, fromOther, other, List.of(master));
    await().until(() -> other.revoked().saved() == 1);

    assertThat(Nodes.failureOf(fromOld.call(ofOther, ping, HANG)).code()).isEqualTo(Code.DENIED);
    assertThat(Nodes.failureOf(fromOther.call(ofOld, ping, HANG)))
        .hasMessageContaining("is revoked");
    var trustOfRaft = Credentials.load(dir.resolve("d2")).trustManager();
    assertThatThrownBy(
            () -> trustOfRaft.checkClientTrusted(old.keyManager().getCertificateChain("0"), "EC"))
        .hasMessageContaining("is revoked");

    var anew = Enrollment.join(token, DATANODE, List.of(master), dir.resolve("anew"));
    CertificateUpkeep.renew(
            nodes.loop, anew, new MasterClient(nodes.loop, nodes.network(anew), List.of(master)))
        .join();
    nodes.network(anew).call(ofOther, ping, HANG).join();
  }

  @Test
  void aRenewalCannotOutrunARevocationAndNobodyRevokesItself() throws IOException {
    var renewal = new JoinRequest.Reissue(Pem.of(Pem.newKeyPair().getPublic()), 1);
    var network = nodes.network(nodes.enroll(Role.DATANODE, "d1"));

    assertThat(Nodes.failureOf(network.call(master, renewal, HANG)).code()).isEqualTo(Code.DENIED);
    assertThat(
            Nodes.failureOf(network.call(master, new AdminRequest.Revoke(Peer.FIRST_ADMIN), HANG))
                .code())
        .isEqualTo(Code.DENIED);
    assertThat(Nodes.failureOf(revoke(Peer.FIRST_ADMIN)).code()).isEqualTo(Code.REFUSED);
    assertThat(Nodes.failureOf(revoke(new Peer(Role.ADMIN, "a b"))).code()).isEqualTo(Code.INVALID);
  }

  @Test
  void aDamagedListOfRevocationsRevokesNobodyElse() throws IOException {
    var list = nodes.enroll(Role.DATANODE, "d2").revoked();
    list.add(List.of(new Enrolled(DATANODE, 1)));
    list.save();
    var file = dir.resolve("d2/revoked");
    Files.writeString(file, Files.readString(file).replace(" d1 ", " d2 "));

    var loaded = Credentials.load(dir.resolve("d2"));

    assertThat(loaded.revoked().revokes(loaded.subject())).isFalse();
    assertThat(loaded.revoked().saved()).as("so all is fetched again").isZero();
  }

  private CompletableFuture<?> revoke(Peer peer) throws IOException {
    return nodes
        .network(Credentials.load(dir.resolve("admin")))
        .call(master, new AdminRequest.Revoke(peer), HANG);
  }

  @ParameterizedTest
  @ValueSource(strings = {"authority.pem", "node.pem"})
  void aFlippedBitOrAMissingFileIsNamed(String name) throws IOException {
    var file = dir.resolve("admin").resolve(name);
    var bytes = Files.readAllBytes(file);
    bytes[name.equals("node.pem") ? 100 : 300] ^= 1;
    Files.write(file, bytes);
    assertThatThrownBy(() -> Credentials.load(dir.resolve("admin")))
        .hasMessageContaining(name + " cannot be used");
    Files.delete(file);
    assertThatThrownBy(() -> Credentials.load(dir.resolve("admin")))
        .hasMessageContaining(name + " is missing");
  }

  @Test
  void anAuthorityIsNeverOverwritten() {
    assertThatThrownBy(() -> CertificateAuthority.create(dir.resolve("authority")))
        .hasMessageContaining("already belongs");
  }

  @Test
  void anAdminClientWaitsForAnswersUntilItIsClosed() throws IOException {
    var directory = dir.resolve("admin");
    AdminClient.setMasters(directory, List.of());
    assertThatThrownBy(() -> AdminClient.open(directory)).hasMessageContaining("lists no masters");
    AdminClient.setMasters(directory, List.of(master));

    var client = AdminClient.open(directory);
    assertThat(client.call(new AdminRequest.Scan(), HANG, HANG)).isEqualTo(Done.DONE);
    assertThatThrownBy(() -> client.call(master, new AdminRequest.Rebalance(true), HANG))
        .hasMessage("not that");
    var closed = statusAsked.thenRunAsync(client::close);
    assertThatThrownBy(() -> client.call(new AdminRequest.Status(false), HANG, HANG))
        .hasMessageContaining("is closed");
    closed.join();
    assertThatThrownBy(() -> client.call(new AdminRequest.Scan()))
        .hasMessageContaining("is closed");
  }
}
