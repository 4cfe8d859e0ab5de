package io.lumeo.alerts;

import java.util.List;
import java.util.Optional;

/// The result of one evaluation of the alert rules.
///
/// @param message the message to send now, if any
/// @param standing all firing, unsilenced alerts, whether already notified or not
public record Evaluation(AlertState state, Optional<Message> message, List<Notice> standing) {

  public Evaluation {
    standing = List.copyOf(standing);
  }
}
