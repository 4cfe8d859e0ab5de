package io.lumeo.cluster.network;

import static io.lumeo.cluster.network.Nodes.HANG;
import static io.lumeo.cluster.network.Nodes.failureOf;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.cluster.protocol.AdminRequest;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.Peer.Role;
import io.lumeo.cluster.protocol.ProtocolVersion;
import io.lumeo.cluster.protocol.Request;
import io.lumeo.cluster.protocol.Software;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.common.json.Json;
import io.lumeo.testing.RecordSamples;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ProtocolException;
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
class VersionsTest {
  private static final ProtocolVersion OWN = ProtocolVersion.CURRENT;
  private static final AdminRequest.Status STATUS = new AdminRequest.Status(false);
  private static final ClusterStatus ANSWER = RecordSamples.of(ClusterStatus.class).getFirst();

  @TempDir Path dir;
  private final List<Request<?>> carriedOut = new CopyOnWriteArrayList<>();
  private Nodes nodes;
  private Credentials admin;
  private Credentials master;

  @BeforeEach
  void start() throws IOException {
    nodes = new Nodes(dir);
    admin = nodes.enroll(Role.ADMIN, "alice");
    master = nodes.enroll(Role.MASTER, "m1");
  }

  @AfterEach
  void stop() throws IOException {
    nodes.close();
  }

  @Test
  void theNextMinorVersionIsServedAndARestartIsSeen() throws IOException {
    var next = new Software("9.9", new ProtocolVersion(OWN.major(), OWN.minor() + 1));
    var server = serve(next);
    var network = nodes.network(admin);

    assertThat(network.call(Nodes.address(server), STATUS, HANG).join()).isEqualTo(ANSWER);
    var greeting = network.greet(Nodes.address(server), HANG).join();
    assertThat(greeting.software()).isEqualTo(next);
    assertThat(network.greet(Nodes.address(serve(next)), HANG).join()).isNotEqualTo(greeting);

    server.close();
    assertThat(failureOf(network.greet(Nodes.address(server), HANG)).code())
        .isEqualTo(Code.UNREACHABLE);
  }

  @Test
  void versionsFurtherApartAreRefusedWithWhatToDoAndStillTellTheirs() throws IOException {
    var network = nodes.network(admin);
    for (var each :
        Map.of(
                new ProtocolVersion(OWN.major(), OWN.minor() + 2), "or stop all nodes",
                new ProtocolVersion(OWN.major() + 1, 0), "migrate")
            .entrySet()) {
      var address = Nodes.address(serve(new Software("9.9", each.getKey())));
      assertThat(failureOf(network.call(address, STATUS, HANG)))
          .hasMessageContainingAll("it runs 9.9", OWN + " and " + each.getKey(), each.getValue());
      assertThat(network.greet(address, HANG).join().software().protocol())
          .isEqualTo(each.getKey());
    }
    assertThat(carriedOut).isEmpty();
  }

  @Test
  void anOlderCallerGetsOnlyTheFieldsThatItKnows() throws IOException, InvalidJsonException {
    var recording = WireFormat.facts();
    recording.removeIf(fact -> fact.startsWith("field ClusterStatus.ClusterStatus versions "));

    var reply = Codec.reply(1, ANSWER, Dialect.parse(recording));

    assertThat(ANSWER.versions()).isNotEmpty();
    assertThat(((Map<?, ?>) Json.read(reply.body())).get("versions")).isNull();
    var read = (ClusterStatus) Codec.reply(reply, STATUS);
    assertThat(read.problems()).isEqualTo(ANSWER.problems());
  }

  @Test
  void aCallerIsToldWhyAMuchLaterVersionRefusesIt() throws IOException {
    var reply = askAsFirstVersion(serve(new Software("9.9", new ProtocolVersion(1, 3))));

    assertThatThrownBy(() -> Codec.reply(reply, STATUS))
        .hasMessage(
            "alice is rejected because it runs 1.0 (protocols 1.1): protocol 1.1 and 1.3"
                + " are incompatible; upgrade to 1.2 first, or stop all nodes and restart them"
                + " with 1.3");
    assertThat(carriedOut).isEmpty();
  }

  @Test
  void aVersionBeforeTheFirstIsRefused() throws IOException {
    var address = Nodes.address(serve(new Software("0.0", new ProtocolVersion(1, 0))));
    assertThat(failureOf(nodes.network(admin).call(address, STATUS, HANG)))
        .hasMessageContaining("are incompatible");
    assertThat(carriedOut).isEmpty();
  }

  @Test
  void aGreetingMayGrowButNotHoldWhatATerminalObeys() throws ProtocolException {
    assertThat(Greeting.of(frame("3.4 7.0 12 and more")))
        .isEqualTo(new Greeting(new Software("7.0", new ProtocolVersion(3, 4)), 12));
    for (var line : List.of("", "1.1 \033[2J 1", "99999999999.1 7.0 1")) {
      assertThatThrownBy(() -> Greeting.of(frame(line))).isInstanceOf(ProtocolException.class);
    }
  }

  private TlsServer serve(Software software) throws IOException {
    return nodes.listen(
        master,
        0,
        (_, request) -> {
          carriedOut.add(request);
          return completedFuture(ANSWER);
        },
        software);
  }

  private Frame askAsFirstVersion(TlsServer server) throws IOException {
    var tls = Connection.tls(admin.trustManager(), admin.keyManager());
    try (var socket =
        (SSLSocket) tls.createSocket(InetAddress.getLoopbackAddress(), server.port())) {
      var parameters = socket.getSSLParameters();
      parameters.setApplicationProtocols(new String[] {Connection.PROTOCOL});
      socket.setSSLParameters(parameters);
      frame("1.1 1.0 0").write(socket.getOutputStream());
      Frame.read(new DataInputStream(socket.getInputStream()), Greeting.MAX_BYTES);
      Codec.request(1, STATUS).write(socket.getOutputStream());
      return Frame.read(new DataInputStream(socket.getInputStream()), Connection.MAX_FRAME_BYTES);
    }
  }

  private static Frame frame(String line) {
    return new Frame(Frame.Kind.DATA, 0, line.getBytes(US_ASCII), Frame.NO_DATA);
  }
}
