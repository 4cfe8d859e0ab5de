package io.lumeo.cluster.network;

import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.common.json.Json;
import io.lumeo.http.HttpClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ProtocolException;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Diagnoses why a node is unreachable: its address, port, firewall, clock or certificate. It
/// fetches the node's health over plain HTTP, which works when TLS does not, so the result is only
/// a hint for operators.
///
/// @param cluster the expected cluster uuid
/// @param timeout half of the timeout for the whole request
public record NodeConnectivityProbe(String cluster, InstantSource clock, Duration timeout) {
  private static final int MAX_RESPONSE_BYTES = 8 << 10;
  private static final int MAX_REASON_CHARS = 600;

  /// A smaller skew is unlikely to be why a certificate is rejected.
  private static final Duration MAX_CLOCK_SKEW = Duration.ofHours(23);

  /// Returns the cause and advice, or empty if the node reports that it is healthy. Blocks.
  public Optional<String> diagnose(String node, String address) {
    var otherProgram =
        Optional.of(ConnectFailureCause.PORT.appendHint("another program listens on " + address));
    try {
      var response = fetchHealth(NodeAddressResolver.resolve(address));
      var nodeTime =
          DateTimeFormatter.RFC_1123_DATE_TIME.parse(response.header("Date"), Instant::from);
      return Json.read(response.body().readAllBytes()) instanceof Map<?, ?> health
              && Json.at(health, "node") instanceof String name
          ? evaluate(node, name, health, nodeTime).map(NodeConnectivityProbe::sanitize)
          : otherProgram;
    } catch (ProtocolException | InvalidJsonException | DateTimeParseException _) {
      return otherProgram;
    } catch (IOException e) {
      var reason = sanitize("%s does not respond (%s)".formatted(address, e.getMessage()));
      boolean connected = !(e instanceof HttpClient.ConnectTimeoutException);
      return Optional.of(
          ConnectFailureCause.of(e, connected)
              .map(cause -> cause.appendHint(reason))
              .orElse(reason));
    }
  }

  /// Describes the failed parts of a gateway that sends heartbeats. Blocks.
  ///
  /// @return nothing if its port cannot be reached, which a firewall may intend
  public List<String> failedComponents(String node, String address) {
    var otherProgram =
        List.of(
            sanitize(
                "node port: the gateway does not answer on %s; check whether another program uses that port"
                    .formatted(address)));
    try {
      var health =
          Json.read(fetchHealth(NodeAddressResolver.resolve(address)).body().readAllBytes());
      if (!node.equals(Json.at(health, "node"))) {
        return otherProgram;
      }
      return Json.at(health, "failed_components") instanceof List<?> faults
          ? faults.stream().map(fault -> sanitize(String.valueOf(fault))).toList()
          : List.of();
    } catch (HttpClient.ConnectTimeoutException _) {
      return List.of();
    } catch (ProtocolException | InvalidJsonException | SocketTimeoutException _) {
      return otherProgram;
    } catch (IOException _) {
      return List.of();
    }
  }

  private HttpClient.Response fetchHealth(InetSocketAddress node) throws IOException {
    return new HttpClient(
            timeout.multipliedBy(2),
            MAX_RESPONSE_BYTES,
            null,
            _ -> new InetAddress[] {node.getAddress()})
        .send(
            "GET",
            URI.create("http://lumeo:" + node.getPort() + "/api/v1/health"),
            Map.of(),
            new byte[0]);
  }

  private Optional<String> evaluate(String node, String name, Object health, Instant nodeTime) {
    var skew = Duration.between(clock.instant(), nodeTime).abs();
    if (!name.equals(node)) {
      return Optional.of(
          ConnectFailureCause.ADDRESS.appendHint(
              "a different node, %s, responds at its address".formatted(name)));
    } else if (!cluster.equals(Json.at(health, "cluster"))) {
      return Optional.of(
          ConnectFailureCause.CERTIFICATE.appendHint("it belongs to another cluster"));
    } else if (skew.compareTo(MAX_CLOCK_SKEW) > 0) {
      return Optional.of(
          ConnectFailureCause.CLOCK.appendHint("the node's clock shows " + nodeTime));
    }
    return Json.at(health, "problems") instanceof List<?> problems && !problems.isEmpty()
        ? Optional.of("it is running and reports: " + problems.getFirst())
        : Optional.empty();
  }

  /// The text is untrusted and appears in terminals and alerts.
  private static String sanitize(String text) {
    return text.substring(0, Math.min(text.length(), MAX_REASON_CHARS))
        .replaceAll("[\\p{C}\\p{Zl}\\p{Zp}]", " ");
  }
}
