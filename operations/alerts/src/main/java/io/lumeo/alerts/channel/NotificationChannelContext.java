package io.lumeo.alerts.channel;

import java.io.IOException;
import java.net.URI;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The dependencies that channels need to deliver a message. Secrets are read at each use, so a
/// changed password needs no reload and a missing one blocks nothing else.
///
/// @param programs runs the programs of command channels
/// @param clock supplies message timestamps
public record NotificationChannelContext(
    SecretReader secrets, ProgramRunner programs, InstantSource clock, PartialDeliveries partial) {

  /// Creates a context that has delivered nothing.
  public NotificationChannelContext(
      SecretReader secrets, ProgramRunner programs, InstantSource clock) {
    this(secrets, programs, clock, new PartialDeliveries());
  }

  /// Reads a secret from its source.
  @FunctionalInterface
  public interface SecretReader {
    /// Reads the secret.
    ///
    /// @throws IOException if it is missing or unreadable
    Secret read(SecretSource source) throws IOException;
  }

  /// @param channel who needs it, for the message
  Secret read(String channel, SecretSource source) throws NotificationDeliveryException {
    try {
      return secrets.read(source);
    } catch (IOException e) {
      throw unusable(channel, e.getMessage());
    }
  }

  /// Reads a channel's URL. The URL is a secret, so it never appears in an exception.
  ///
  /// @throws NotificationDeliveryException if it is unreadable or malformed
  public URI address(String channel, SecretSource source) throws NotificationDeliveryException {
    try {
      return URI.create(read(channel, source).reveal());
    } catch (IllegalArgumentException e) {
      throw unusable(channel, "the configured address is not a valid URL");
    }
  }

  /// The headers of a JSON request, with the bearer token if there is one.
  Map<String, String> headers(String channel, Optional<SecretSource> token)
      throws NotificationDeliveryException {
    var headers = new LinkedHashMap<>(Map.of("Content-Type", "application/json"));
    if (token.isPresent()) {
      headers.put("Authorization", "Bearer " + read(channel, token.get()).reveal());
    }
    return headers;
  }

  static NotificationDeliveryException unusable(String channel, @Nullable String reason) {
    return NotificationDeliveryException.temporary("channel %s: %s".formatted(channel, reason));
  }
}
