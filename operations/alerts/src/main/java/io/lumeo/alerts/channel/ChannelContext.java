package io.lumeo.alerts.channel;

import java.io.IOException;
import java.net.URI;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// What channels need to deliver a message. Secrets are read at each use, so a changed password
/// needs no reload and a missing one blocks nothing else.
///
/// @param programs runs the programs of command channels
/// @param clock stamps what is sent
public record ChannelContext(SecretReader secrets, ProgramRunner programs, InstantSource clock) {
  /// Reads a secret from its source.
  @FunctionalInterface
  public interface SecretReader {
    Secret read(SecretSource source) throws IOException;
  }

  /// @param channel who needs it, for the message
  Secret read(String channel, SecretSource source) throws DeliveryFailure {
    try {
      return secrets.read(source);
    } catch (IOException e) {
      throw unusable(channel, e.getMessage());
    }
  }

  /// The address is a secret, so it appears neither in a message nor in its cause.
  public URI address(String channel, SecretSource source) throws DeliveryFailure {
    try {
      return URI.create(read(channel, source).reveal());
    } catch (IllegalArgumentException e) {
      throw unusable(channel, "what is configured as its address is none");
    }
  }

  /// The headers of a JSON request, with the bearer token if there is one.
  Map<String, String> headers(String channel, Optional<SecretSource> token) throws DeliveryFailure {
    var headers = new LinkedHashMap<>(Map.of("Content-Type", "application/json"));
    if (token.isPresent()) {
      headers.put("Authorization", "Bearer " + read(channel, token.get()).reveal());
    }
    return headers;
  }

  static DeliveryFailure unusable(String channel, @Nullable String why) {
    return DeliveryFailure.passing("channel %s: %s".formatted(channel, why));
  }
}
