package io.lumeo.cluster.network;

import static io.lumeo.cluster.network.TlsNodeFixture.HANG;
import static io.lumeo.cluster.network.TlsNodeFixture.failureOf;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.aio.Payload;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.PeerIdentity.Role;
import io.lumeo.cluster.protocol.ProtocolVersion;
import io.lumeo.cluster.protocol.SoftwareVersion;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.common.json.Json;
import io.lumeo.testing.RecordSamples;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ProtocolException;
import java.nio.channels.Channels;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests connections between different versions.
class VersionNegotiationTest {
  private static final ProtocolVersion OWN = ProtocolVersion.CURRENT;
  private static final ClusterAdminRequest.GetStatus STATUS =
      new ClusterAdminRequest.GetStatus(false);
  private static final ClusterStatus ANSWER = RecordSamples.of(ClusterStatus.class).getFirst();

  @TempDir Path dir;
  private final List<ClusterRequest<?>> executed = new CopyOnWriteArrayList<>();
  private TlsNodeFixture nodes;
  private NodeCredentials admin;
  private NodeCredentials master;

  @BeforeEach
  void start() throws IOException {
    nodes = new TlsNodeFixture(dir);
    admin = nodes.enroll(Role.ADMIN, "alice");
    master = nodes.enroll(Role.MASTER, "m1");
  }

  @AfterEach
  void stop() throws IOException {
    nodes.close();
  }

  @Test
  void theNextMinorVersionIsServedAndARestartIsSeen() throws IOException {
    var next = new SoftwareVersion("9.9", new ProtocolVersion(OWN.major(), OWN.minor() + 1));
    var server = serve(next);
    var network = nodes.network(admin);

    assertThat(network.call(TlsNodeFixture.address(server), STATUS, HANG).join()).isEqualTo(ANSWER);
    var handshake = network.handshake(TlsNodeFixture.address(server), HANG).join();
    assertThat(handshake.software()).isEqualTo(next);
    assertThat(network.handshake(TlsNodeFixture.address(serve(next)), HANG).join())
        .isNotEqualTo(handshake);

    server.close();
    assertThat(failureOf(network.handshake(TlsNodeFixture.address(server), HANG)).code())
        .isEqualTo(Code.UNREACHABLE);
  }

  @Test
  void incompatibleVersionsAreRejectedWithAdviceButStillHandshake() throws IOException {
    var network = nodes.network(admin);
    for (var each :
        Map.of(
                new ProtocolVersion(OWN.major(), OWN.minor() + 2), "or stop all nodes",
                new ProtocolVersion(OWN.major() + 1, 0), "migrate")
            .entrySet()) {
      var address = TlsNodeFixture.address(serve(new SoftwareVersion("9.9", each.getKey())));
      assertThat(failureOf(network.call(address, STATUS, HANG)))
          .hasMessageContainingAll("it runs 9.9", OWN + " and " + each.getKey(), each.getValue());
      assertThat(network.handshake(address, HANG).join().software().protocol())
          .isEqualTo(each.getKey());
    }
    assertThat(executed).isEmpty();
  }

  @Test
  void anOlderCallerGetsOnlyTheFieldsThatItKnows() throws IOException, InvalidJsonException {
    var recording = WireFormat.facts();
    recording.removeIf(fact -> fact.startsWith("field ClusterStatus.ClusterStatus versions "));

    var reply = RpcMessageCodec.reply(1, ANSWER, WireSchema.parse(recording));

    assertThat(ANSWER.versions()).isNotEmpty();
    assertThat(((Map<?, ?>) Json.read(reply.body())).get("versions")).isNull();
    var read = (ClusterStatus) RpcMessageCodec.reply(reply, STATUS);
    assertThat(read.problems()).isEqualTo(ANSWER.problems());
  }

  @Test
  void muchNewerVersionRejectsCallerWithReason() throws IOException {
    var reply = askAsFirstVersion(serve(new SoftwareVersion("9.9", new ProtocolVersion(1, 3))));

    assertThatThrownBy(() -> RpcMessageCodec.reply(reply, STATUS))
        .hasMessage(
            "alice is rejected because it runs 1.0 (protocol 1.1): protocols 1.1 and 1.3"
                + " are incompatible; upgrade to 1.2 first, or stop all nodes and restart them"
                + " with 1.3");
    assertThat(executed).isEmpty();
  }

  @Test
  void aVersionBeforeTheFirstIsRefused() throws IOException {
    var address =
        TlsNodeFixture.address(serve(new SoftwareVersion("0.0", new ProtocolVersion(1, 0))));
    assertThat(failureOf(nodes.network(admin).call(address, STATUS, HANG)))
        .hasMessageContaining("are incompatible");
    assertThat(executed).isEmpty();
  }

  @Test
  void aHandshakeMayGrowButNotContainControlCharacters() throws ProtocolException {
    assertThat(RpcHandshake.of(frame("3.4 7.0 12 and more")))
        .isEqualTo(new RpcHandshake(new SoftwareVersion("7.0", new ProtocolVersion(3, 4)), 12));
    for (var line : List.of("", "1.1 \033[2J 1", "99999999999.1 7.0 1")) {
      assertThatThrownBy(() -> RpcHandshake.of(frame(line))).isInstanceOf(ProtocolException.class);
    }
  }

  private TlsRpcServer serve(SoftwareVersion software) throws IOException {
    return nodes.listen(
        master,
        0,
        (_, request) -> {
          executed.add(request);
          return completedFuture(ANSWER);
        },
        software);
  }

  /// Uses the JDK's TLS, as the older releases do.
  private RpcFrame askAsFirstVersion(TlsRpcServer server) throws IOException {
    var tls =
        NodeRestClient.tlsContext(admin.trustManager(), admin.keyManager()).getSocketFactory();
    try (var socket =
        (SSLSocket) tls.createSocket(InetAddress.getLoopbackAddress(), server.port())) {
      var parameters = socket.getSSLParameters();
      parameters.setCipherSuites(new String[] {"TLS_AES_128_GCM_SHA256"});
      parameters.setApplicationProtocols(new String[] {TlsEngineFactory.PROTOCOL});
      socket.setSSLParameters(parameters);
      var input = Channels.newChannel(socket.getInputStream());
      var output = Channels.newChannel(socket.getOutputStream());
      frame("1.1 1.0 0").write(output);
      RpcFrame.read(input, RpcHandshake.MAX_BYTES);
      socket.startHandshake(); // a key update, which the JDK sends after 128 GiB
      RpcMessageCodec.request(1, STATUS).write(output);
      return RpcFrame.read(input, FramedTlsConnection.MAX_FRAME_BYTES);
    }
  }

  private static RpcFrame frame(String line) {
    return new RpcFrame(RpcFrame.Kind.DATA, 0, line.getBytes(US_ASCII), Payload.EMPTY);
  }
}
