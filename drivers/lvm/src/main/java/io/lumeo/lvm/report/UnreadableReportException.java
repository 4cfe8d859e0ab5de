package io.lumeo.lvm.report;

/// Thrown if a report is not even lenient JSON.
public final class UnreadableReportException extends Exception {
  private static final long serialVersionUID = 1;

  public UnreadableReportException(String message) {
    super(message);
  }

  UnreadableReportException(String message, Throwable cause) {
    super(message, cause);
  }
}
