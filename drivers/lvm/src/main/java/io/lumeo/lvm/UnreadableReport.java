package io.lumeo.lvm;

/// Thrown if a report is not even lenient JSON.
final class UnreadableReport extends Exception {
  private static final long serialVersionUID = 1;

  UnreadableReport(String message) {
    super(message);
  }

  UnreadableReport(String message, Throwable cause) {
    super(message, cause);
  }
}
