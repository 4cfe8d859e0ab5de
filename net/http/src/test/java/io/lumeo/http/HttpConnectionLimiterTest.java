package io.lumeo.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class HttpConnectionLimiterTest {
  private static final InetAddress LOCAL = InetAddress.getLoopbackAddress();

  /// Three anonymous connections, two per address, one per account.
  private static final HttpLimits LIMITS = new HttpLimits(3, 2, 1, Duration.ofMillis(50));

  private final List<SocketChannel> clients = new ArrayList<>();
  private HttpConnectionLimiter limits = new HttpConnectionLimiter(LIMITS, Set.of());

  @AfterEach
  void close() throws IOException {
    limits.closeAll();
    for (var client : clients) {
      client.close();
    }
  }

  @Test
  void anAddressOverItsLimitLosesItsOldestConnection() throws Exception {
    assertThat(List.of(accept(), accept(), accept()))
        .map(SocketChannel::isOpen)
        .containsExactly(false, true, true);
  }

  @Test
  void aProxyHasOnlyTheOverallLimit() throws Exception {
    limits = new HttpConnectionLimiter(LIMITS, Set.of(LOCAL));
    assertThat(List.of(accept(), accept(), accept(), accept()))
        .map(SocketChannel::isOpen)
        .containsExactly(false, true, true, true);
  }

  @Test
  void onlyItsOwnAccountCanDisplaceAnAuthenticatedConnection() throws Exception {
    var first = accept();
    exchange(first).markAuthenticated("alice");
    for (int i = 0; i < 4; i++) {
      accept();
    }
    exchange(accept()).markAuthenticated("bob");
    assertThat(first.isOpen()).isTrue();
    exchange(accept()).markAuthenticated("alice");
    assertThat(first.isOpen()).isFalse();
  }

  @Test
  void aStalledTransferClosesTheConnection() throws Exception {
    var channel = accept();
    assertThatThrownBy(
            () -> exchange(channel).transferWithTimeout(() -> channel.read(ByteBuffer.allocate(1))))
        .isInstanceOf(IOException.class);
    assertThat(channel.isOpen()).isFalse();
  }

  @Test
  void responsesAreNotDelayedByNaglesAlgorithm() throws IOException {
    assertThat(accept().socket().getTcpNoDelay()).isTrue();
  }

  private HttpServerExchange exchange(SocketChannel channel) throws IOException {
    return new HttpServerExchange(
        limits,
        new HttpConnectionLimiter.Endpoints(channel.getLocalAddress(), channel.getRemoteAddress()));
  }

  private SocketChannel accept() throws IOException {
    try (var server = ServerSocketChannel.open().bind(new InetSocketAddress(LOCAL, 0))) {
      clients.add(SocketChannel.open(server.getLocalAddress()));
      var accepted = server.accept();
      limits.configureSocket(accepted);
      return accepted;
    }
  }
}
