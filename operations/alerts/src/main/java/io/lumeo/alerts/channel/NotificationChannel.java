package io.lumeo.alerts.channel;

import io.lumeo.alerts.AlertNotification;
import io.lumeo.alerts.AlertNotificationBatch;
import io.lumeo.alerts.AlertText;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/// A notification channel, as it is configured. Implementations are thread-safe, enforce their own
/// timeout and keep secrets out of exceptions.

public interface NotificationChannel {
  /// Twelve attempts in about three hours.
  int DEFAULT_RETRIES = 11;

  /// The name it has in the configuration.
  String name();

  /// Delivers a message. It may come twice with the same id, since the first try may have arrived
  /// unacknowledged.
  ///
  /// @throws NotificationDeliveryException if the receiver did not take it
  void deliver(AlertNotificationBatch message, NotificationChannelContext context)
      throws NotificationDeliveryException;

  /// How often a failed delivery is tried again.
  default int retries() {
    return DEFAULT_RETRIES;
  }

  /// The secrets that it reads.
  default Stream<SecretSource> secrets() {
    return Stream.of();
  }

  /// Whether it wants all firing alerts at each evaluation, because the receiver expires those that
  /// are not resent.
  default boolean requiresResend() {
    return false;
  }

  /// Sends a test message immediately, without retries.
  default NotificationDeliveryAttempt test(NotificationChannelContext context) {
    var now = context.clock().instant();
    var text =
        new AlertText(
            "This is a test of channel " + name(),
            "This message was sent to check that notifications arrive.",
            List.of("No action is required."));
    var notice = AlertNotification.info("Test", Map.of("channel", name()), text, now);
    var message = new AlertNotificationBatch("test-" + now.toEpochMilli(), now, List.of(notice));
    return NotificationDeliveryAttempt.attempt(
        name(), message.id(), 1, 0, now, now, () -> deliver(message, context));
  }
}
