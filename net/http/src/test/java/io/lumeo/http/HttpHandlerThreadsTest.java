package io.lumeo.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;

class HttpHandlerThreadsTest {
  private static final InetSocketAddress ANY_PORT =
      new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);

  @Test
  void handlersAndStreamedBodiesRunOnDaemonPlatformThreads() throws Exception {
    var threads = new CopyOnWriteArrayList<Thread>();
    try (var server = new HttpServer(HttpServer.Profile.API, HttpLimits.DEFAULT, Set.of())) {
      var address =
          server.listen(
              ANY_PORT,
              null,
              _ -> {
                threads.add(Thread.currentThread());
                return ApiResponse.streaming(
                    "text/plain", _ -> threads.add(Thread.currentThread()));
              });
      assertThat(status(address)).isEqualTo(200);
    }
    assertThat(threads).hasSize(2).noneMatch(Thread::isVirtual).allMatch(Thread::isDaemon);
  }

  @Test
  void handlersThatOutliveTheirConnectionsAreBounded() throws Exception {
    var limits = new HttpLimits(2, 2, 1, Duration.ofMinutes(1));
    var entered = new Semaphore(0);
    var hang = new Semaphore(0);
    try (var server = new HttpServer(HttpServer.Profile.API, limits, Set.of())) {
      var address =
          server.listen(
              ANY_PORT,
              null,
              _ -> {
                entered.release();
                hang.acquireUninterruptibly();
                return ApiResponse.streaming("text/plain", ApiResponse.BodyWriter.EMPTY);
              });
      for (int i = 0; i < limits.concurrentRequests(); i++) {
        try (var socket = new Socket(address.getAddress(), address.getPort())) {
          socket
              .getOutputStream()
              .write("GET / HTTP/1.1\r\nHost: a\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
          entered.acquire();
        }
      }
      assertThat(status(address)).isEqualTo(429);
      hang.release(limits.concurrentRequests());
    }
  }

  private static int status(InetSocketAddress address) throws IOException {
    try (var socket = new Socket(address.getAddress(), address.getPort())) {
      return HttpClient.send(socket, "GET", "/", Map.of(), new byte[0]).status();
    }
  }
}
