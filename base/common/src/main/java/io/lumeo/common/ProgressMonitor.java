package io.lumeo.common;

import java.time.Duration;

/// Progress listener and cancellation signal.
public interface ProgressMonitor {

  /// Reports progress.
  ///
  /// @param done the completed amount, in any unit
  /// @param total the full amount in the same unit; 0 if unknown
  void report(String activity, long done, long total);

  /// Reports that the work is held up, and will continue by itself. May be called on any thread.
  default void waiting(String reason) {
    report(reason, 0, 0);
  }

  /// Whether the work should stop at the next safe point.
  boolean isCancelled();

  /// The time limit for work that can be killed without loss, such as a check or a trim. Such work
  /// does not poll for cancellation.
  ///
  /// @param maximum the limit to use unless the monitor has a shorter one
  default Duration timeLimit(Duration maximum) {
    return maximum;
  }

  /// A monitor that ignores reports and never cancels.
  static ProgressMonitor none() {
    return new ProgressMonitor() {
      @Override
      public void report(String activity, long done, long total) {}

      @Override
      public boolean isCancelled() {
        return false;
      }
    };
  }
}
