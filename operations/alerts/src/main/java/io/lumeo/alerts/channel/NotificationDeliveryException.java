package io.lumeo.alerts.channel;

import io.lumeo.alerts.AlertTemplates;

/// A failed delivery: which receiver, why, and what to do, in one line and without secrets.
public final class NotificationDeliveryException extends Exception {
  private static final long serialVersionUID = 1;
  private final boolean isPermanent;

  private NotificationDeliveryException(String message, boolean isPermanent) {
    super(AlertTemplates.oneLine(message));
    this.isPermanent = isPermanent;
  }

  /// Creates a retryable failure: the receiver is unreachable, slow or busy.
  public static NotificationDeliveryException temporary(String message) {
    return new NotificationDeliveryException(message, false);
  }

  /// Creates a failure that a retry cannot fix.
  public static NotificationDeliveryException permanent(String message) {
    return new NotificationDeliveryException(message, true);
  }

  /// Whether a retry cannot succeed.
  public boolean isPermanent() {
    return isPermanent;
  }
}
