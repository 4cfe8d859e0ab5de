package io.lumeo.cluster.network;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.RpcHandler;
import io.lumeo.cluster.protocol.SoftwareVersion;
import io.lumeo.testing.TestTimeouts;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;

/// The loops, transports and servers of a test, with one CA.
final class TlsNodeFixture implements AutoCloseable {
  static final Duration HANG = TestTimeouts.HANG;

  final CertificateAuthority authority;
  final SerialEventLoop loop;
  private final Path dir;
  private final List<Throwable> bugs = new CopyOnWriteArrayList<>();
  private final Deque<AutoCloseable> open = new ArrayDeque<>();

  TlsNodeFixture(Path dir) throws IOException {
    this.dir = dir;
    this.authority = CertificateAuthority.create(dir.resolve("authority"));
    this.loop = new SerialEventLoop("test", bugs::add);
  }

  NodeCredentials enroll(PeerIdentity.Role role, String id) throws IOException {
    return authority.enroll(new PeerIdentity(role, id), dir.resolve(id));
  }

  TlsRpcTransport network(NodeCredentials credentials) {
    var network = new TlsRpcTransport(loop, credentials);
    open.push(network);
    return network;
  }

  TlsRpcServer listen(NodeCredentials credentials, int port, RpcHandler service)
      throws IOException {
    return listen(credentials, port, service, SoftwareVersion.CURRENT);
  }

  TlsRpcServer listen(
      NodeCredentials credentials, int port, RpcHandler service, SoftwareVersion software)
      throws IOException {
    var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
    var server =
        TlsRpcServer.listen(
            address, loop, credentials, service, TlsNodeFixture::echoLine, software);
    open.push(server);
    return server;
  }

  /// Starts a node, and returns its address.
  String serve(PeerIdentity.Role role, String id, RpcHandler service) throws IOException {
    return address(listen(enroll(role, id), 0, service));
  }

  static String address(TlsRpcServer server) {
    return "127.0.0.1:" + server.port();
  }

  static ClusterException failureOf(CompletableFuture<?> call) {
    return ClusterException.of(catchThrowable(call::join));
  }

  private static void echoLine(NodeHttpConnection connection) throws IOException {
    var line = new BufferedReader(new InputStreamReader(connection.input(), US_ASCII)).readLine();
    connection.output().write(line.getBytes(US_ASCII));
    connection.output().flush();
  }

  @Override
  public void close() throws IOException {
    for (var each : open) {
      assertThatCode(each::close).doesNotThrowAnyException();
    }
    loop.close();
    assertThat(bugs).isEmpty();
  }
}
