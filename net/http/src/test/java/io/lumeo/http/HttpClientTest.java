package io.lumeo.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The client against the server.
class HttpClientTest {
  private final HttpServer server =
      new HttpServer(HttpServer.Profile.API, HttpLimits.DEFAULT, Set.of());
  private final List<String> paths = new CopyOnWriteArrayList<>();

  @AfterEach
  void stop() {
    server.close();
  }

  @ParameterizedTest
  @ValueSource(ints = {302, 307, 429, 503})
  void aRequestIsNeitherRedirectedNorRetried(int status) throws IOException {
    assertThat(
            get(10, ApiResponse.noContent().withStatus(status).withHeader("Location", "/other"))
                .status())
        .isEqualTo(status);
    assertThat(paths).containsExactly("/first");
  }

  @Test
  void anEndlessBodyIsAnErrorUnlessOnlyTheStatusIsWanted() throws IOException {
    var endless =
        ApiResponse.streaming(
            "text/plain",
            out -> {
              while (true) {
                out.write(new byte[1024]);
              }
            });

    assertThatIOException()
        .isThrownBy(() -> get(10, endless))
        .withMessageContaining("larger than 10 bytes");
    assertThat(get(0, endless).status()).isEqualTo(200);
  }

  private HttpClient.Response get(int maxBodyBytes, ApiResponse response) throws IOException {
    var loopback = InetAddress.getLoopbackAddress();
    var address =
        server.listen(
            new InetSocketAddress(loopback, 0),
            null,
            request -> {
              paths.add(request.rawPath());
              return response;
            });
    return new HttpClient(
            Duration.ofMinutes(1), maxBodyBytes, null, _ -> new InetAddress[] {loopback})
        .send(
            "GET",
            URI.create("http://host.example:" + address.getPort() + "/first"),
            Map.of(),
            new byte[0]);
  }
}
