package io.lumeo.alerts.channel;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/// One attempt to deliver a message, for the record.
///
/// @param message the message's id
/// @param attempt counted from 1
/// @param reason why it failed; empty when it did not
public record NotificationDeliveryAttempt(
    String channel, String message, int attempt, Instant at, Result result, String reason) {
  private static final Duration INITIAL_BACKOFF = Duration.ofSeconds(10);
  private static final Duration MAX_BACKOFF = Duration.ofMinutes(30);
  private static final Duration MAX_AGE = Duration.ofDays(1);

  /// The result of a delivery attempt.
  public enum Result {
    DELIVERED,
    /// It is tried again later.
    DELAYED,
    /// It is not tried again.
    GIVEN_UP
  }

  /// Sends one message.
  @FunctionalInterface
  public interface Sender {
    /// Sends the message.
    ///
    /// @throws NotificationDeliveryException if the receiver does not accept it
    void send() throws NotificationDeliveryException;
  }

  /// Makes one attempt. A message is given up when its retries are used up, or after a day.
  ///
  /// @param queuedAt since when the message waits
  public static NotificationDeliveryAttempt attempt(
      String channel,
      String message,
      int attempt,
      int retries,
      Instant queuedAt,
      Instant now,
      Sender sender) {
    try {
      if (queuedAt.plus(MAX_AGE).isBefore(now)) {
        throw NotificationDeliveryException.permanent(
            "the message expired after one day in the queue");
      }
      sender.send();
      return new NotificationDeliveryAttempt(channel, message, attempt, now, Result.DELIVERED, "");
    } catch (NotificationDeliveryException e) {
      var result = e.isPermanent() || attempt > retries ? Result.GIVEN_UP : Result.DELAYED;
      return new NotificationDeliveryAttempt(
          channel, message, attempt, now, result, String.valueOf(e.getMessage()));
    }
  }

  /// When the next attempt is due, if there is one. Each wait is twice as long as the one before.
  public Optional<Instant> retryAt() {
    var wait = INITIAL_BACKOFF.multipliedBy(1L << Math.min(attempt - 1, 30));
    return result == Result.DELAYED
        ? Optional.of(at.plus(wait.compareTo(MAX_BACKOFF) > 0 ? MAX_BACKOFF : wait))
        : Optional.empty();
  }
}
