package io.lumeo.alerts.channel;

import io.lumeo.alerts.Words;

/// A failed delivery: which receiver, why, and what to do, in one line and without secrets.
public final class DeliveryFailure extends Exception {
  private static final long serialVersionUID = 1;
  private final boolean isPermanent;

  private DeliveryFailure(String message, boolean isPermanent) {
    super(Words.oneLine(message));
    this.isPermanent = isPermanent;
  }

  /// Creates a retryable failure: the receiver is unreachable, slow or busy.
  public static DeliveryFailure passing(String message) {
    return new DeliveryFailure(message, false);
  }

  /// Creates a failure that a retry cannot fix.
  public static DeliveryFailure lasting(String message) {
    return new DeliveryFailure(message, true);
  }

  /// Whether a retry cannot succeed.
  public boolean isPermanent() {
    return isPermanent;
  }
}
