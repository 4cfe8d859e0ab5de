package io.lumeo.cluster.network;

import static io.lumeo.cluster.network.TlsNodeFixture.HANG;
import static io.lumeo.cluster.network.TlsNodeFixture.failureOf;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.lumeo.block.aio.Payload;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.DatanodePropertyKeys;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.JoinRequest;
import io.lumeo.cluster.protocol.MasterRequest;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.PeerIdentity.Role;
import io.lumeo.cluster.protocol.RpcHandler;
import io.lumeo.cluster.protocol.VolumeLease;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.DirectoryStorageRule;
import io.lumeo.testing.RecordSamples;
import io.lumeo.testing.SeededTest;
import io.netty.handler.ssl.ReferenceCountedOpenSslEngine;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.net.BindException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TlsRpcTransportTest {
  private static final DatanodeRequest.Ping PING = new DatanodeRequest.Ping(null);
  private static final RpcHandler AGREES = (_, _) -> completedFuture(Ack.OK);

  @TempDir Path dir;
  private TlsNodeFixture nodes;
  private TlsRpcTransport gateway;

  @BeforeEach
  void start() throws IOException {
    nodes = new TlsNodeFixture(dir);
    gateway = nodes.network(nodes.enroll(Role.GATEWAY, "g1"));
  }

  @AfterEach
  void stop() throws IOException {
    nodes.close();
  }

  @Test
  void requestsArriveInOrderWithTheirBytesAndTheirSender() throws IOException {
    var written = new CopyOnWriteArrayList<Payload>();
    var senders = ConcurrentHashMap.<PeerIdentity>newKeySet();
    var address =
        nodes.serve(
            Role.DATANODE,
            "d1",
            (from, request) -> {
              senders.add(from);
              written.add(((DatanodeRequest.Write) request).data().retain());
              return completedFuture(Ack.OK);
            });
    var bytes = new byte[300_000];
    new Random(1).nextBytes(bytes);
    var data = MemorySegment.ofArray(bytes);

    IntStream.range(0, 30)
        .mapToObj(n ->
            gateway.call(
                address,
                new DatanodeRequest.Write(1, 1, n, 0, data.asSlice(n * 10_000L), false),
                HANG))
        .toList()
        .forEach(CompletableFuture::join);

    assertThat(senders).containsExactly(new PeerIdentity(Role.GATEWAY, "g1"));
    for (int n = 0; n < 30; n++) {
      assertThat(written.get(n).segment().mismatch(data.asSlice(n * 10_000L))).isEqualTo(-1);
    }
  }

  @Test
  void aBlockedBulkConnectionDelaysNoOtherRequest() throws IOException {
    var address =
        nodes.serve(
            Role.DATANODE,
            "d1",
            (_, request) ->
                request.equals(PING) ? completedFuture(Ack.OK) : new CompletableFuture<Ack>());
    var fillsTheWindow = new DatanodeRequest.Read(1, 1, 1, 0, FramedTlsConnection.MAX_FRAME_BYTES);
    var _ = gateway.bulk().call(address, fillsTheWindow, HANG);
    var behind = gateway.bulk().call(address, PING, HANG);

    gateway.call(address, PING, HANG).join();
    assertThat(behind).isNotDone();
    gateway.close();
    assertThat(failureOf(behind).code()).isEqualTo(Code.UNREACHABLE);
  }

  @Test
  void aRequestThatIsNotAnsweredTimesOutAndHoldsUpNoOther() throws IOException {
    var address =
        nodes.serve(
            Role.DATANODE,
            "d1",
            (_, request) ->
                request.equals(PING) ? completedFuture(Ack.OK) : new CompletableFuture<Ack>());
    var held = gateway.call(address, new DatanodeRequest.Flush(1, 1, 1), HANG);
    gateway.call(address, PING, HANG).join();
    assertThat(held).isNotDone();

    var failure =
        failureOf(gateway.call(address, new DatanodeRequest.Flush(1, 1, 1), Duration.ofMillis(1)));
    assertThat(failure.code()).isEqualTo(Code.UNREACHABLE);
    assertThat(failure).hasMessageContaining("timed out after 1 ms");
  }

  @Test
  void callsFailWhenServerStopsAndSucceedAfterRestart() throws IOException {
    var credentials = nodes.enroll(Role.DATANODE, "d1");
    var arrived = new CompletableFuture<Ack>();
    var server =
        nodes.listen(
            credentials,
            0,
            (_, _) -> {
              arrived.complete(Ack.OK);
              return new CompletableFuture<Ack>();
            });
    var address = TlsNodeFixture.address(server);
    assertThatThrownBy(() -> nodes.listen(credentials, server.port(), AGREES))
        .hasMessageContaining("cannot listen on");
    var held = gateway.call(address, PING, HANG);
    arrived.join();

    server.close();
    assertThat(failureOf(held).code()).isEqualTo(Code.UNREACHABLE);

    await()
        .atMost(HANG)
        .ignoreException(BindException.class)
        .until(() -> nodes.listen(credentials, server.port(), AGREES) != null);
    assertThat(gateway.call(address, PING, HANG).join()).isEqualTo(Ack.OK);
  }

  @Test
  void roleSendsOnlyPermittedRequests() throws IOException {
    var address = nodes.serve(Role.DATANODE, "d1", AGREES);
    var delete = new DatanodeRequest.DeleteReplicas(1, List.of(1L));

    assertThat(failureOf(gateway.call(address, delete, HANG)).code()).isEqualTo(Code.DENIED);
    assertThat(nodes.network(nodes.enroll(Role.MASTER, "m1")).call(address, delete, HANG).join())
        .isEqualTo(Ack.OK);
  }

  @Test
  void anonymousClientsMayOnlyAskForCertificatesAndNodesCannotImpersonate() {
    for (ClusterRequest<?> request : RecordSamples.of(ClusterRequest.class)) {
      assertThat(RpcAccessPolicy.maySend(new PeerIdentity(Role.ANONYMOUS, "x"), request))
          .as("%s", request)
          .isEqualTo(
              request instanceof JoinRequest.Join
                  || request instanceof JoinRequest.RenewExpiredCertificate);
      assertThat(Arrays.stream(Role.values()))
          .anyMatch(role -> RpcAccessPolicy.mayServe(role, request));
    }
    var beat = RecordSamples.of(MasterRequest.Heartbeat.class).getFirst();
    assertThat(RpcAccessPolicy.maySend(new PeerIdentity(Role.DATANODE, beat.status().node()), beat))
        .isTrue();
    assertThat(RpcAccessPolicy.maySend(new PeerIdentity(Role.DATANODE, "another"), beat)).isFalse();
    var renew = RecordSamples.of(MasterRequest.RenewLeases.class).getFirst();
    assertThat(
            RpcAccessPolicy.maySend(new PeerIdentity(Role.GATEWAY, renew.status().node()), renew))
        .isTrue();
    assertThat(RpcAccessPolicy.maySend(new PeerIdentity(Role.GATEWAY, "another"), renew)).isFalse();
  }

  @Test
  void aGatewayKeepsBucketsButNeitherKeysNorRules() {
    var gateway = new PeerIdentity(Role.GATEWAY, "g");
    for (var request :
        List.<ClusterRequest<?>>of(
            change(new ClusterFileChange.SetProperty("s3/key/LUMEO1", null, "an administrator's")),
            change(new ClusterFileChange.SetProperty("s3/key/LUMEO1", "an administrator's", null)),
            change(new ClusterFileChange.SetRule(DirectoryStorageRule.DEFAULT)),
            change(new ClusterFileChange.RemoveRule("bucket/")),
            new ClusterFileRequest.ListProperties("s3/key/", "", 1),
            new ClusterFileRequest.ListProperties("s3/", "s3/bucket/", 1))) {
      assertThat(RpcAccessPolicy.maySend(gateway, request)).as("%s", request).isFalse();
      assertThat(RpcAccessPolicy.maySend(new PeerIdentity(Role.ADMIN, "a"), request))
          .as("%s", request)
          .isTrue();
    }
    assertThat(
            List.<ClusterRequest<?>>of(
                change(new ClusterFileChange.SetProperty("s3/bucket/b", null, "now")),
                change(new ClusterFileChange.EnableVersioning("b")),
                change(new ClusterFileChange.EndVersioning("b")),
                new ClusterFileRequest.ListProperties("s3/bucket/", "", 1),
                new ClusterFileRequest.GetProperty("s3/key/LUMEO1")))
        .allMatch(request -> RpcAccessPolicy.maySend(gateway, request));
  }

  @Test
  void aDatanodeKeepsItsOwnCountersAndNothingElse() {
    var own = DatanodePropertyKeys.counters("d1");
    for (var key : List.of(own, DatanodePropertyKeys.counters("d10"), "s3/key/LUMEO1")) {
      for (var request :
          List.<ClusterRequest<?>>of(
              new ClusterFileRequest.GetProperty(key),
              change(new ClusterFileChange.SetProperty(key, null, "")))) {
        assertThat(RpcAccessPolicy.maySend(new PeerIdentity(Role.DATANODE, "d1"), request))
            .as("%s", request)
            .isEqualTo(key.equals(own));
      }
    }
    var forged = change(new ClusterFileChange.SetProperty(own, null, ""));
    assertThat(RpcAccessPolicy.maySend(new PeerIdentity(Role.GATEWAY, "d1"), forged)).isFalse();
  }

  private static ClusterFileRequest.ApplyChange change(ClusterFileChange change) {
    return new ClusterFileRequest.ApplyChange(1, change);
  }

  @Test
  void aDatanodeCannotPassForAMaster() throws IOException {
    var address = nodes.serve(Role.DATANODE, "d1", AGREES);
    var failure =
        failureOf(
            gateway.call(address, new MasterRequest.ReleaseLease(new VolumeLease("v", 1)), HANG));
    assertThat(failure).hasMessageContaining("a datanode listens at that address");
  }

  @Test
  void neitherEndAcceptsAnotherCluster() throws IOException {
    try (var others = new TlsNodeFixture(dir.resolve("others"))) {
      var foreign = others.serve(Role.DATANODE, "d1", AGREES);
      assertThat(failureOf(gateway.call(foreign, PING, HANG)))
          .hasMessageContaining("does not belong to this cluster");

      // One that trusts us, and shows a certificate of its own making.
      var own = nodes.enroll(Role.DATANODE, "d1");
      var tls =
          TlsEngineFactory.client(
              own.trustManager(), others.enroll(Role.MASTER, "m1").keyManager());
      var address = TlsNodeFixture.address(nodes.listen(own, 0, AGREES));
      assertThatThrownBy(
              () -> {
                try (var socket = NodeSocket.open()) {
                  var connection = FramedTlsConnection.connect(socket, address, tls);
                  connection.write(RpcMessageCodec.request(1, PING));
                  connection.flush();
                  connection.read();
                }
              })
          .isInstanceOf(IOException.class);
    }
  }

  @SeededTest(seeds = 3)
  void payloadsOfAnySizeReturnUnchangedAndTheirBuffersAreReleased(Random random)
      throws IOException {
    var received = new CopyOnWriteArrayList<Payload>();
    var address =
        nodes.serve(
            Role.DATANODE,
            "d1",
            (_, request) -> {
              if (request instanceof DatanodeRequest.Write write) {
                received.add(write.data().retain());
                return completedFuture(Ack.OK);
              }
              int index = (int) ((DatanodeRequest.Read) request).sequence();
              return completedFuture(new DatanodeRequest.DataReply(received.get(index)));
            });
    var checks = new ArrayList<CompletableFuture<Long>>();

    for (int n = 0; n < 60; n++) {
      // Around the sizes of a record and of a system call.
      var bytes = new byte[(16 << 10) * random.nextInt(20) + 1 + random.nextInt(3) * 8191];
      random.nextBytes(bytes);
      var expected = MemorySegment.ofArray(bytes);
      var data = random.nextBoolean() ? Payload.copyOf(expected) : Payload.of(expected);
      var write = new DatanodeRequest.Write(1, 1, n, random.nextInt(9000), data, false);
      var written = gateway.call(address, write, HANG).thenRun(write.data()::release);
      var read = gateway.call(address, new DatanodeRequest.Read(1, 1, n, 0, bytes.length), HANG);
      checks.add(
          written.thenCombine(read, (_, reply) -> reply.bytes().moveToHeap().mismatch(expected)));
    }

    assertThat(checks).extracting(CompletableFuture::join).containsOnly(-1L);
    await().untilAsserted(() -> assertThat(received).noneMatch(TlsRpcTransportTest::isOwned));
  }

  private static boolean isOwned(Payload data) {
    boolean owned = data.tryRetain();
    if (owned) {
      data.release();
    }
    return owned;
  }

  @Test
  void connectionsUseBoringSsl() throws IOException {
    var own = nodes.enroll(Role.DATANODE, "d1");

    assertThat(TlsEngineFactory.server(own.trustManager(), own.keyManager()).newEngine())
        .isInstanceOf(ReferenceCountedOpenSslEngine.class);
  }

  @Test
  void anInterruptedCallerDoesNotBreakTheConnection() throws IOException {
    var address = nodes.serve(Role.DATANODE, "d1", AGREES);
    gateway.call(address, PING, HANG).join();

    Thread.currentThread().interrupt();
    var reply = gateway.call(address, PING, HANG);

    assertThat(Thread.interrupted()).isTrue();
    assertThat(reply.join()).isEqualTo(Ack.OK);
  }

  @Test
  void anExpiredCertificateIsRefusedWithItsDates() throws IOException {
    var old =
        nodes.authority.enroll(
            new PeerIdentity(Role.DATANODE, "d1"),
            dir.resolve("d1"),
            Instant.now().minus(Duration.ofDays(400)));
    var address = TlsNodeFixture.address(nodes.listen(old, 0, AGREES));
    assertThat(failureOf(gateway.call(address, PING, HANG)))
        .hasMessageContaining("compare the clocks");
  }

  @Test
  void aMalformedAddressIsUnreachable() {
    assertThat(failureOf(gateway.call("nowhere", PING, HANG))).hasMessageContaining("host:port");
  }

  @Test
  void aClosedNetworkFailsItsCalls() throws IOException {
    var address = nodes.serve(Role.DATANODE, "d1", (_, _) -> new CompletableFuture<Ack>());
    var held = gateway.call(address, PING, HANG);
    gateway.close();
    assertThat(failureOf(held)).hasMessageContaining("stopping");
    assertThat(failureOf(gateway.call(address, PING, HANG))).hasMessageContaining("stopping");
  }

  @Test
  void nonTlsTrafficReachesThePlainHandlerIntact() throws IOException {
    var server = nodes.listen(nodes.enroll(Role.DATANODE, "d1"), 0, AGREES);
    try (var socket = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
      socket.getOutputStream().write("GET /metrics\n".getBytes(US_ASCII));
      assertThat(socket.getInputStream()).hasContent("GET /metrics");
    }
  }

  @Test
  void idleAnonymousClientsCannotLockOutNodes() throws IOException {
    var server = nodes.listen(nodes.enroll(Role.DATANODE, "d1"), 0, AGREES);
    var anonymousClients = new ArrayList<Socket>();
    try {
      while (anonymousClients.size() <= TlsRpcServer.MAX_UNAUTHENTICATED) {
        anonymousClients.add(new Socket(InetAddress.getLoopbackAddress(), server.port()));
      }
      assertThat(gateway.call(TlsNodeFixture.address(server), PING, HANG).join()).isEqualTo(Ack.OK);
      assertThat(anonymousClients.getFirst().getInputStream().read()).isEqualTo(-1);
    } finally {
      for (var anonymousClient : anonymousClients) {
        anonymousClient.close();
      }
    }
  }

  /// Each request has timed out before the next, so none is pending although the socket fills.
  @Test
  void aCallerNeverBlocksOnAServerThatHasStoppedReading() throws IOException {
    var resume = new CompletableFuture<Ack>();
    var address =
        nodes.serve(
            Role.DATANODE,
            "d1",
            (_, request) -> completedFuture(request.equals(PING) ? Ack.OK : resume.join()));
    var write = new DatanodeRequest.Write(1, 1, 1, 0, MemorySegment.ofArray(new byte[8000]), false);
    try (var loop = new SerialEventLoop("caller", resume::completeExceptionally);
        var caller = new TlsRpcTransport(loop, nodes.enroll(Role.GATEWAY, "g2"))) {
      caller.call(address, PING, HANG).join();

      for (int i = 0; i < 2000; i++) {
        assertThat(failureOf(caller.call(address, write, Duration.ofNanos(100_000))).code())
            .isEqualTo(Code.UNREACHABLE);
      }
    } finally {
      resume.complete(Ack.OK);
    }
  }

  @Test
  void requestsKeepTheirOrderWhetherTheCallerOrTheWriterThreadSendsThem() throws IOException {
    var sequences = new CopyOnWriteArrayList<Long>();
    var address =
        nodes.serve(
            Role.DATANODE,
            "d1",
            (_, request) -> {
              sequences.add(((DatanodeRequest.Write) request).sequence());
              return completedFuture(Ack.OK);
            });
    var random = new Random(1);
    var data = MemorySegment.ofArray(new byte[20_000]);

    for (int n = 1; n <= 600; n++) {
      var write =
          new DatanodeRequest.Write(1, 1, n, 0, data.asSlice(random.nextInt(20_000)), false);
      var reply = gateway.call(address, write, HANG);
      if (n % 3 == 0) {
        reply.join();
      }
    }

    assertThat(sequences).hasSize(600).isSorted();
  }

  @Test
  void aPeerThatReadsNothingIsServedOnlyAWindowAndDelaysNoOther() throws IOException {
    int length = 16 << 20;
    var data = new DatanodeRequest.DataReply(MemorySegment.ofArray(new byte[length]));
    var reads = new AtomicInteger();
    var address =
        nodes.serve(
            Role.DATANODE,
            "d1",
            (_, request) -> {
              if (request instanceof DatanodeRequest.Read) {
                reads.incrementAndGet();
                return completedFuture(data);
              }
              return completedFuture(Ack.OK);
            });
    var deaf = nodes.enroll(Role.GATEWAY, "g2");
    try (var socket = NodeSocket.open()) {
      socket.socket().setReceiveBufferSize(4096);
      var connection =
          FramedTlsConnection.connect(
              socket, address, TlsEngineFactory.client(deaf.trustManager(), deaf.keyManager()));
      for (int id = 0; id < 100; id++) {
        connection.write(RpcMessageCodec.request(id, new DatanodeRequest.Read(1, 1, 1, 0, length)));
      }
      connection.flush();
      await().atMost(HANG).until(() -> reads.get() >= 4);

      assertThat(gateway.call(address, PING, HANG).join()).isEqualTo(Ack.OK);
      assertThat(reads.get()).isLessThan(8);
    }
  }
}
