package io.lumeo.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class HelidonHandlerAdapterTest {
  @ParameterizedTest
  @EnumSource(HttpServer.Profile.class)
  void headerValuesAreUtf8InBothDirections(HttpServer.Profile profile) throws IOException {
    var name = "Größe à 报告";
    var received = new CopyOnWriteArrayList<String>();
    try (var server = new HttpServer(profile, HttpLimits.DEFAULT, Set.of())) {
      var address =
          server.listen(
              new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
              null,
              request -> {
                received.add(request.header("Name"));
                return ApiResponse.streaming("text/plain", ApiResponse.BodyWriter.EMPTY)
                    .withHeader("Name", name);
              });
      try (var socket = new Socket(address.getAddress(), address.getPort())) {
        var request = "GET / HTTP/1.1\r\nHost: a\r\nConnection: close\r\nName: %s\r\n\r\n";
        socket.getOutputStream().write(request.formatted(name).getBytes(UTF_8));

        assertThat(new String(socket.getInputStream().readAllBytes(), UTF_8))
            .contains("\r\nName: " + name + "\r\n");
      }
    }
    assertThat(received).containsExactly(name);
  }
}
