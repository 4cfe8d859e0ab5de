package io.lumeo.cluster.network;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.storage.InvalidJson;
import io.lumeo.storage.Json;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/// Finds out why a cluster does not hear from a node: whether its address, its port, a firewall, a
/// clock or a certificate is to blame. It asks for the node's health in plain HTTP, which is
/// answered when TLS is not. So the answer is a hint for people, and nothing is decided by it.
///
/// @param cluster the uuid that the node should have
/// @param patience for the connection, and again for the answer
public record NodeProbe(String cluster, InstantSource clock, Duration patience) {
  private static final int MAX_ANSWER_BYTES = 8 << 10;
  private static final int MAX_REASON_CHARS = 600;
  private static final Pattern ANSWER =
      Pattern.compile("HTTP/1.1 .*?\r\nDate: ([^\r]+)\r\n(?:.*?\r\n)?\r\n(\\{.*)", Pattern.DOTALL);

  /// Less does no harm: certificates begin a day early.
  private static final Duration HARMFUL_SKEW = Duration.ofHours(23);

  /// Why, and what to check; empty if the node says that it is well. Blocks.
  public Optional<String> examine(String node, String address) {
    var socket = new Socket();
    try (socket) {
      socket.connect(Addresses.resolve(address), (int) patience.toMillis());
      return judge(node, address, ask(socket));
    } catch (IOException e) {
      var why = "%s does not answer (%s)".formatted(address, e.getMessage());
      return Optional.of(
          Blame.of(e, socket.isConnected()).map(blame -> blame.after(why)).orElse(why));
    }
  }

  private String ask(Socket socket) throws IOException {
    socket
        .getOutputStream()
        .write("GET /api/v1/health HTTP/1.1\r\nHost: node\r\n\r\n".getBytes(UTF_8));
    var answer = new ByteArrayOutputStream();
    var piece = new byte[MAX_ANSWER_BYTES];
    long deadline = System.nanoTime() + patience.toNanos();
    for (int count = 0; count >= 0 && answer.size() < MAX_ANSWER_BYTES; ) {
      answer.write(piece, 0, count);
      long leftMillis = (deadline - System.nanoTime()) / 1_000_000;
      if (leftMillis <= 0) {
        throw new SocketTimeoutException("its answer does not end");
      }
      socket.setSoTimeout((int) leftMillis);
      count = socket.getInputStream().read(piece);
    }
    return answer.toString(UTF_8);
  }

  private Optional<String> judge(String node, String address, String answer) {
    var parts = ANSWER.matcher(answer);
    var stranger = Optional.of(Blame.PORT.after("another program listens on " + address));
    try {
      return parts.matches()
              && Json.read(parts.group(2).getBytes(UTF_8)) instanceof Map<?, ?> health
              && Json.at(health, "node") instanceof String name
          ? judge(
                  node,
                  name,
                  health,
                  DateTimeFormatter.RFC_1123_DATE_TIME.parse(parts.group(1), Instant::from))
              .map(NodeProbe::harmless)
          : stranger;
    } catch (InvalidJson | DateTimeParseException _) {
      return stranger;
    }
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
