package io.lumeo.alerts;

import java.util.List;
import java.util.Optional;

/// The result of one evaluation of the alert rules.
///
/// @param message the message to send now, if any
/// @param firing all firing, unsilenced alerts, whether already notified or not
public record AlertEvaluation(
    AlertState state, Optional<AlertNotificationBatch> message, List<AlertNotification> firing) {

  public AlertEvaluation {
    firing = List.copyOf(firing);
  }
}
