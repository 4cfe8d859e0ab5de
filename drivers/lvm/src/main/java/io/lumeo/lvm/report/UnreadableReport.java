package io.lumeo.lvm.report;

/// Thrown if a report is not even lenient JSON.
public final class UnreadableReport extends Exception {
  private static final long serialVersionUID = 1;

  public UnreadableReport(String message) {
    super(message);
  }

  UnreadableReport(String message, Throwable cause) {
    super(message, cause);
  }
}
