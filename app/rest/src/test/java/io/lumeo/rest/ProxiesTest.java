package io.lumeo.rest;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.http.TrustedProxies;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ProxiesTest {
  private static final TrustedProxies OURS =
      new TrustedProxies(
          Set.of(InetAddress.ofLiteral("10.0.0.1"), InetAddress.ofLiteral("2001:db8::1")));

  @ParameterizedTest
  @CsvSource({
    "192.0.2.7, '', 192.0.2.7",
    "192.0.2.7, 127.0.0.1, 192.0.2.7", // not from a trusted proxy
    "10.0.0.1, '', 10.0.0.1",
    "10.0.0.1, 192.0.2.7, 192.0.2.7",
    "10.0.0.1, '127.0.0.1, 192.0.2.7', 192.0.2.7",
    "10.0.0.1, '127.0.0.1;192.0.2.7', 192.0.2.7",
    "10.0.0.1, '127.0.0.1, 192.0.2.7 ,2001:db8:0::1', 192.0.2.7",
    "10.0.0.1, 'localhost', 10.0.0.1",
    "10.0.0.1, '192.0.2.7, <script>', 10.0.0.1"
  })
  void trustsOnlyHeadersFromKnownProxies(String peer, String rows, String asker) {
    var row = Arrays.asList(rows.split(";", -1));
    assertThat(OURS.clientAddress(InetAddress.ofLiteral(peer), row).getHostAddress())
        .isEqualTo(asker);
  }

  @Test
  void identifiesClientsBehindAProxy(@TempDir Path directory) throws Exception {
    var proxy = List.of(InetAddress.getLoopbackAddress());
    try (var api =
        new RestApiFixture(directory, UnaryOperator.identity(), http -> http.proxies(proxy))) {
      var guess = "{\"user\": \"ada\", \"password\": \"a guess\"}";
      api.send(
          "POST", "/api/v1/session", guess, TrustedProxies.FORWARDED_FOR, "127.0.0.9, 192.0.2.7");

      var link = "{\"link\": \"%s\"}".formatted(api.accounts.createLoginCode());
      var entered = api.send("POST", "/api/v1/session", link, "X-Forwarded-Proto", "https");

      assertThat(api.auditEvents)
          .extracting(deed -> deed.caller().from())
          .containsExactly("192.0.2.7", "127.0.0.1");
      assertThat(entered.headers().firstValue("Set-Cookie").orElseThrow()).endsWith("; Secure");
    }
  }
}
