package io.lumeo.cluster.network;

import io.lumeo.common.json.InvalidJson;
import io.lumeo.common.json.Json;
import io.lumeo.http.HttpClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ProtocolException;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Finds out why a cluster does not hear from a node: whether its address, its port, a firewall, a
/// clock or a certificate is to blame. It asks for the node's health in plain HTTP, which is
/// answered when TLS is not. So the answer is a hint for people, and nothing is decided by it.
///
/// @param cluster the uuid that the node should have
/// @param patience half of the time for the whole request
public record NodeProbe(String cluster, InstantSource clock, Duration patience) {
  private static final int MAX_ANSWER_BYTES = 8 << 10;
  private static final int MAX_REASON_CHARS = 600;

  /// Less does no harm: certificates begin a day early.
  private static final Duration HARMFUL_SKEW = Duration.ofHours(23);

  /// Why, and what to check; empty if the node says that it is well. Blocks.
  public Optional<String> examine(String node, String address) {
    var stranger = Optional.of(Blame.PORT.after("another program listens on " + address));
    try {
      var response = ask(Addresses.resolve(address));
      var itsTime =
          DateTimeFormatter.RFC_1123_DATE_TIME.parse(response.header("Date"), Instant::from);
      return Json.read(response.body().readAllBytes()) instanceof Map<?, ?> health
              && Json.at(health, "node") instanceof String name
          ? judge(node, name, health, itsTime).map(NodeProbe::harmless)
          : stranger;
    } catch (ProtocolException | InvalidJson | DateTimeParseException _) {
      return stranger;
    } catch (IOException e) {
      var why = harmless("%s does not answer (%s)".formatted(address, e.getMessage()));
      boolean connected = !(e instanceof HttpClient.ConnectTimeoutException);
      return Optional.of(Blame.of(e, connected).map(blame -> blame.after(why)).orElse(why));
    }
  }

  private HttpClient.Response ask(InetSocketAddress node) throws IOException {
    return new HttpClient(
            patience.multipliedBy(2),
            MAX_ANSWER_BYTES,
            null,
            _ -> new InetAddress[] {node.getAddress()})
        .send(
            "GET",
            URI.create("http://lumeo:" + node.getPort() + "/api/v1/health"),
            Map.of(),
            new byte[0]);
  }

  private Optional<String> judge(String node, String name, Object health, Instant itsTime) {
    var skew = Duration.between(clock.instant(), itsTime).abs();
    if (!name.equals(node)) {
      return Optional.of(Blame.ADDRESS.after("%s answers in its place".formatted(name)));
    } else if (!cluster.equals(Json.at(health, "cluster"))) {
      return Optional.of(Blame.CERTIFICATE.after("it belongs to another cluster"));
    } else if (skew.compareTo(HARMFUL_SKEW) > 0) {
      return Optional.of(Blame.CLOCK.after("its time is " + itsTime));
    }
    return Json.at(health, "problems") instanceof List<?> problems && !problems.isEmpty()
        ? Optional.of("it runs, and says: " + problems.getFirst())
        : Optional.empty();
  }

  /// Anybody may have sent it, and it goes to terminals and alerts.
  private static String harmless(String text) {
    return text.substring(0, Math.min(text.length(), MAX_REASON_CHARS))
        .replaceAll("[\\p{C}\\p{Zl}\\p{Zp}]", " ");
  }
}
