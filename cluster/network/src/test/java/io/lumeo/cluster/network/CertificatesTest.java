package io.lumeo.cluster.network;

import static io.lumeo.cluster.network.TlsNodeFixture.HANG;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.lumeo.certificates.PemCodec;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.CertificateAuthorizer;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.JoinRequest;
import io.lumeo.cluster.protocol.MasterClient;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.PeerIdentity.Role;
import io.lumeo.cluster.protocol.RpcHandler;
import io.lumeo.cluster.protocol.status.EnrolledPeer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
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
  private static final PeerIdentity DATANODE = new PeerIdentity(Role.DATANODE, "d1");

  @TempDir Path dir;
  private TlsNodeFixture nodes;
  private JoinToken token;
  private String master;
  private volatile int revocations;
  private volatile boolean approved;
  private final Set<String> waiting = ConcurrentHashMap.newKeySet();
  private final Map<String, String> spent = new ConcurrentHashMap<>();
  private final AtomicBoolean losesTheAnswer = new AtomicBoolean();
  private final CompletableFuture<Ack> statusAsked = new CompletableFuture<>();

  @BeforeEach
  void start() throws IOException {
    nodes = new TlsNodeFixture(dir);
    token = JoinToken.parse(JoinToken.create(nodes.enroll(Role.ADMIN, "admin")) + "\n");
    RpcHandler others =
        (_, request) -> {
          if (request instanceof ClusterAdminRequest.GetStatus) {
            statusAsked.complete(Ack.OK);
            return new CompletableFuture<Ack>();
          }
          if (request instanceof ClusterAdminRequest.Revoke(var peer)) {
            return completedFuture(
                new ClusterAdminRequest.EnrolledPeerList(
                    List.of(new EnrolledPeer(peer, ++revocations)), List.of()));
          }
          if (request instanceof ClusterAdminRequest.ListEnrolledPeers) {
            return completedFuture(
                new ClusterAdminRequest.EnrolledPeerList(
                    List.of(new EnrolledPeer(DATANODE, revocations)), List.of()));
          }
          return request instanceof ClusterAdminRequest.ScanSpace
              ? completedFuture(Ack.OK)
              : ClusterException.<Ack>failure(Code.REFUSED, "not that");
        };
    var own = nodes.enroll(Role.MASTER, "m1");
    master =
        TlsNodeFixture.address(
            nodes.listen(
                own,
                0,
                new CertificateService(
                    nodes.loop, nodes.authority, own, new FakeAuthorizer(), others)));
  }

  private final class FakeAuthorizer implements CertificateAuthorizer {
    @Override
    public CompletableFuture<EnrolledPeer> redeemToken(
        String secretHash, PeerIdentity node, String keyHash) {
      return spend(secretHash, node, keyHash);
    }

    @Override
    public CompletableFuture<Ack> authorizeRenewal() {
      return completedFuture(Ack.OK);
    }

    @Override
    public CompletableFuture<Ack> requireApproval(
        EnrolledPeer holder, Instant expiredAt, String keyHash, String address) {
      waiting.add(keyHash);
      return approved ? completedFuture(Ack.OK) : ClusterException.failure(Code.BUSY, "pending");
    }
  }

  private CompletableFuture<EnrolledPeer> spend(
      String secretHash, PeerIdentity node, String keyHash) {
    if (!secretHash.equals(token.secretHash())
        || !spent.computeIfAbsent(secretHash, _ -> keyHash).equals(keyHash)) {
      return ClusterException.failure(Code.DENIED, "the token is unknown or spent");
    }
    return losesTheAnswer.getAndSet(false)
        ? ClusterException.failure(Code.NOT_LEADER, "deposed")
        : completedFuture(new EnrolledPeer(node, revocations));
  }

  @AfterEach
  void stop() throws IOException {
    nodes.close();
  }

  @Test
  void aTokenGivesCredentialsOnce() throws IOException {
    var directory = dir.resolve("joined");
    ClusterJoinClient.join(token, DATANODE, List.of(master), directory);

    var credentials = NodeCredentials.load(directory);
    assertThat(credentials.peer()).isEqualTo(DATANODE);
    assertThat(credentials.clusterUuid()).isEqualTo(nodes.authority.clusterUuid());
    assertThat(directory.toFile().list()).containsExactlyInAnyOrder("authority.pem", "node.pem");
    assertThat(
            PosixFilePermissions.toString(
                Files.getPosixFilePermissions(directory.resolve("node.pem"))))
        .isEqualTo("rw-------");
    assertThatThrownBy(
            () -> ClusterJoinClient.join(token, DATANODE, List.of(master), dir.resolve("again")))
        .hasMessageContaining("spent");
    assertThat(NodeCredentials.exist(dir.resolve("again"))).isFalse();
  }

  @Test
  void aMasterThatJoinsCanIssueToo() throws IOException {
    ClusterJoinClient.join(
        token, new PeerIdentity(Role.MASTER, "m2"), List.of(master), dir.resolve("m2"));
    assertThat(CertificateAuthority.load(dir.resolve("m2")).clusterUuid())
        .isEqualTo(nodes.authority.clusterUuid());
  }

  @Test
  void aJoinThatWasCutOffCanBeRepeatedWithTheSameToken() throws IOException {
    var directory = dir.resolve("joined");
    losesTheAnswer.set(true);
    assertThatThrownBy(() ->
            ClusterJoinClient.join(token, DATANODE, List.of(master), directory, Duration.ZERO))
        .hasMessage("deposed");
    assertThat(ClusterJoinClient.join(token, DATANODE, List.of(master), directory).peer())
        .isEqualTo(DATANODE);
  }

  @Test
  void aJoinFollowsAFollowersHint() throws IOException {
    var follower =
        nodes.serve(
            Role.MASTER,
            "m2",
            (_, _) ->
                CompletableFuture.<Ack>failedFuture(
                    new ClusterException(Code.NOT_LEADER, "follower", master)));
    assertThat(
            ClusterJoinClient.join(token, DATANODE, List.of(follower), dir.resolve("joined"), HANG)
                .peer())
        .isEqualTo(DATANODE);
  }

  @Test
  void theSecretIsShownOnlyToAMasterOfTheTokensCluster() throws IOException {
    var overheard = new AtomicBoolean();
    RpcHandler spy =
        (_, _) -> {
          overheard.set(true);
          return completedFuture(Ack.OK);
        };
    try (var others = new TlsNodeFixture(dir.resolve("others"))) {
      for (var address :
          List.of(others.serve(Role.MASTER, "m1", spy), nodes.serve(Role.DATANODE, "d9", spy))) {
        assertThatThrownBy(() ->
                ClusterJoinClient.join(
                    token, DATANODE, List.of(address), dir.resolve("joined"), Duration.ZERO))
            .hasMessageContaining("cannot join through");
      }
    }
    assertThat(overheard).isFalse();
  }

  @Test
  void anInvalidRequestDoesNotConsumeTheToken() throws IOException {
    var network = nodes.network(nodes.enroll(Role.GATEWAY, "g1"));
    var key = PemCodec.of(PemCodec.newKeyPair().getPublic());
    for (var join :
        List.of(
            new JoinRequest.Join(
                token.secret(), new PeerIdentity(Role.DATANODE, "x,OU=MASTER"), key),
            new JoinRequest.Join(token.secret(), DATANODE, "no key"))) {
      assertThat(TlsNodeFixture.failureOf(network.call(master, join, HANG)).code())
          .isEqualTo(Code.INVALID);
    }
    assertThat(spent).isEmpty();
    assertThatThrownBy(() -> JoinToken.parse("lumeofs1-12"))
        .hasMessageContaining("invalid join token");
  }

  @Test
  void aCertificateOfAMonthIsRenewedAndThenPresented() throws IOException {
    var directory = dir.resolve("d1");
    var credentials =
        nodes.authority.enroll(DATANODE, directory, Instant.now().minus(Duration.ofDays(31)));
    var before = credentials.expires();

    CertificateRenewer.start(nodes.loop, nodes.network(credentials), credentials, List.of(master));
    await().atMost(HANG).until(() -> credentials.expires().isAfter(before));

    assertThat(credentials.isRenewalDue(Instant.now())).isFalse();
    assertThat(NodeCredentials.load(directory).expires()).isEqualTo(credentials.expires());
    var keys = credentials.keyManager();
    assertThat(
            keys.getCertificateChain(keys.getServerAliases("EC", null)[0])[0]
                .getNotAfter()
                .toInstant())
        .isEqualTo(credentials.expires());
    var address =
        TlsNodeFixture.address(nodes.listen(credentials, 0, (_, _) -> completedFuture(Ack.OK)));
    nodes
        .network(nodes.enroll(Role.GATEWAY, "g1"))
        .call(address, new DatanodeRequest.Ping(null), HANG)
        .join();
  }

  @Test
  void aRevokedCertificateIsRefusedOnOpenConnectionsInBothDirectionsAndAfterARestart()
      throws IOException {
    RpcHandler agrees = (_, _) -> completedFuture(Ack.OK);
    var ping = new DatanodeRequest.Ping(null);
    var old = nodes.enroll(Role.DATANODE, "d1");
    var other = nodes.enroll(Role.DATANODE, "d2");
    var ofOld = TlsNodeFixture.address(nodes.listen(old, 0, agrees));
    var ofOther = TlsNodeFixture.address(nodes.listen(other, 0, agrees));
    var fromOld = nodes.network(old);
    var fromOther = nodes.network(other);
    fromOld.call(ofOther, ping, HANG).join();
    fromOther.call(ofOld, ping, HANG).join();

    revoke(DATANODE).join();
    var renewal =
        new JoinRequest.RenewCertificate(PemCodec.of(PemCodec.newKeyPair().getPublic()), 0);
    assertThat(TlsNodeFixture.failureOf(fromOld.call(master, renewal, HANG)))
        .hasMessageContaining("is revoked");
    CertificateRenewer.start(nodes.loop, fromOther, other, List.of(master));
    await().until(() -> other.revoked().saved() == 1);

    assertThat(TlsNodeFixture.failureOf(fromOld.call(ofOther, ping, HANG)).code())
        .isEqualTo(Code.DENIED);
    assertThat(TlsNodeFixture.failureOf(fromOther.call(ofOld, ping, HANG)))
        .hasMessageContaining("is revoked");
    var trustOfRaft = NodeCredentials.load(dir.resolve("d2")).trustManager();
    assertThatThrownBy(
            () -> trustOfRaft.checkClientTrusted(old.keyManager().getCertificateChain("0"), "EC"))
        .hasMessageContaining("is revoked");

    var anew = ClusterJoinClient.join(token, DATANODE, List.of(master), dir.resolve("anew"));
    CertificateRenewer.renew(
            nodes.loop, anew, new MasterClient(nodes.loop, nodes.network(anew), List.of(master)))
        .join();
    nodes.network(anew).call(ofOther, ping, HANG).join();
  }

  @Test
  void renewalCannotUndoARevocationAndSelfRevocationIsRejected() throws IOException {
    var renewal =
        new JoinRequest.RenewCertificate(PemCodec.of(PemCodec.newKeyPair().getPublic()), 1);
    var network = nodes.network(nodes.enroll(Role.DATANODE, "d1"));

    assertThat(TlsNodeFixture.failureOf(network.call(master, renewal, HANG)).code())
        .isEqualTo(Code.DENIED);
    assertThat(
            TlsNodeFixture.failureOf(
                    network.call(
                        master, new ClusterAdminRequest.Revoke(PeerIdentity.FIRST_ADMIN), HANG))
                .code())
        .isEqualTo(Code.DENIED);
    assertThat(TlsNodeFixture.failureOf(revoke(PeerIdentity.FIRST_ADMIN)).code())
        .isEqualTo(Code.REFUSED);
    assertThat(TlsNodeFixture.failureOf(revoke(new PeerIdentity(Role.ADMIN, "a b"))).code())
        .isEqualTo(Code.INVALID);
  }

  @Test
  void aDamagedRevocationListRevokesNoOtherPeer() throws IOException {
    var list = nodes.enroll(Role.DATANODE, "d2").revoked();
    list.add(List.of(new EnrolledPeer(DATANODE, 1)));
    list.save();
    var file = dir.resolve("d2/revoked");
    Files.writeString(file, Files.readString(file).replace(" d1 ", " d2 "));

    var loaded = NodeCredentials.load(dir.resolve("d2"));

    assertThat(loaded.revoked().isRevoked(loaded.subject())).isFalse();
    assertThat(loaded.revoked().saved()).as("so all is fetched again").isZero();
  }

  private CompletableFuture<?> revoke(PeerIdentity peer) throws IOException {
    return nodes
        .network(NodeCredentials.load(dir.resolve("admin")))
        .call(master, new ClusterAdminRequest.Revoke(peer), HANG);
  }

  @ParameterizedTest
  @ValueSource(strings = {"authority.pem", "node.pem"})
  void aFlippedBitOrAMissingFileIsNamed(String name) throws IOException {
    var file = dir.resolve("admin").resolve(name);
    var bytes = Files.readAllBytes(file);
    bytes[name.equals("node.pem") ? 100 : 300] ^= 1;
    Files.write(file, bytes);
    assertThatThrownBy(() -> NodeCredentials.load(dir.resolve("admin")))
        .hasMessageContaining(name + " cannot be used");
    Files.delete(file);
    assertThatThrownBy(() -> NodeCredentials.load(dir.resolve("admin")))
        .hasMessageContaining(name + " is missing");
  }

  @Test
  void aCaIsNeverOverwritten() {
    assertThatThrownBy(() -> CertificateAuthority.create(dir.resolve("authority")))
        .hasMessageContaining("already belongs");
  }

  @Test
  void anAdminClientWaitsForAnswersUntilItIsClosed() throws IOException {
    var directory = dir.resolve("admin");
    ClusterAdminClient.setMasters(directory, List.of());
    assertThatThrownBy(() -> ClusterAdminClient.open(directory))
        .hasMessageContaining("lists no masters");
    ClusterAdminClient.setMasters(directory, List.of(master));

    var client = ClusterAdminClient.open(directory);
    assertThat(client.call(new ClusterAdminRequest.ScanSpace(), HANG, HANG)).isEqualTo(Ack.OK);
    assertThatThrownBy(() -> client.call(master, new ClusterAdminRequest.Rebalance(true), HANG))
        .hasMessage("not that");
    var closed = statusAsked.thenRunAsync(client::close);
    assertThatThrownBy(() -> client.call(new ClusterAdminRequest.GetStatus(false), HANG, HANG))
        .hasMessageContaining("is closed");
    closed.join();
    assertThatThrownBy(() -> client.call(new ClusterAdminRequest.ScanSpace()))
        .hasMessageContaining("is closed");
  }

  @Test
  void aCertificateFromTheFutureIsReplacedByAShorterOne() throws IOException {
    var node = issued(DATANODE, 3650);
    CertificateRenewer.start(nodes.loop, nodes.network(node), node, List.of(master));
    await().atMost(HANG).until(() -> node.remainingValidity().toDays() <= 365);
  }

  @Test
  void anExpiredCertificateIsReplacedOnlyAfterApprovalOfOneKey() throws IOException {
    var node = issued(DATANODE, -400);
    CertificateRenewer.start(nodes.loop, nodes.network(node), node, List.of(master));
    await().atMost(HANG).until(() -> !waiting.isEmpty());
    assertThat(node.isExpired()).isTrue();

    approved = true;

    await().atMost(HANG).until(() -> !node.isExpired());
    assertThat(waiting).hasSize(1);
  }

  @Test
  void aProofNeedsTheOldKeyAndACertificateOfThisCluster() throws IOException {
    var key = PemCodec.newKeyPair().getPublic();
    var real = issued(DATANODE, -400).expiredRenewalRequest(key);
    var foreign =
        CertificateAuthority.create(dir.resolve("other")).enroll(DATANODE, dir.resolve("foreign"));
    var otherKey = PemCodec.of(PemCodec.newKeyPair().getPublic());
    for (var forged :
        List.of(
            foreign.expiredRenewalRequest(key),
            new JoinRequest.RenewExpiredCertificate(real.certificate(), otherKey, real.signature()),
            new JoinRequest.RenewExpiredCertificate(real.certificate(), real.publicKey(), "!"))) {
      assertThatThrownBy(
              () -> ExpiredCertificateProof.verify(forged, nodes.authority.certificate()))
          .hasMessageContaining("invalid renewal request");
    }
  }

  @Test
  void aRemovedMasterThatRenewsItsOwnCertificateStaysRevoked() throws IOException {
    var removed = issued(new PeerIdentity(Role.MASTER, "m2"), -400);
    removed.revoked().add(List.of(new EnrolledPeer(removed.peer(), 1)));
    removed.revoked().save();

    CertificateRenewer.start(nodes.loop, nodes.network(removed), removed, List.of(master));

    await().atMost(HANG).until(() -> !removed.isExpired());
    assertThat(removed.revoked().isRevoked(removed.subject())).isTrue();
  }

  @Test
  void anAdministratorIsRenewedBeforeAShortCommandRuns() throws IOException {
    var directory = issued(PeerIdentity.FIRST_ADMIN, -300).directory();
    ClusterAdminClient.setMasters(directory, List.of(master));
    await()
        .atMost(HANG)
        .until(() -> {
          ClusterAdminClient.open(directory).close();
          return NodeCredentials.load(directory).remainingValidity().toDays() > 300;
        });
  }

  @Test
  void offlineCredentialsReplaceExpiredAndRevokedOnesInAnOpenClient() throws IOException {
    var alice = issued(new PeerIdentity(Role.ADMIN, "alice"), -400);
    var own = NodeCredentials.load(dir.resolve("m1"));
    revoke(alice.peer()).join();
    own.revoked().add(List.of(new EnrolledPeer(alice.peer(), 1)));
    ClusterAdminClient.setMasters(alice.directory(), List.of(master));
    try (var client = ClusterAdminClient.open(alice.directory())) {
      assertThatThrownBy(() -> client.call(new ClusterAdminRequest.ScanSpace()))
          .hasMessageContaining("as root on a master");

      assertThat(nodes.authority.enrollAdministrator(own, alice.directory()).peer())
          .isEqualTo(alice.peer());

      assertThat(client.call(new ClusterAdminRequest.ScanSpace(), HANG, HANG)).isEqualTo(Ack.OK);
    }
    assertThatThrownBy(() -> nodes.authority.enrollAdministrator(own, own.directory()))
        .hasMessageContaining("credentials of a node");
  }

  private NodeCredentials issued(PeerIdentity peer, int daysFromNow) throws IOException {
    return nodes.authority.enroll(
        peer, dir.resolve(peer.id()), Instant.now().plus(Duration.ofDays(daysFromNow)));
  }
}
