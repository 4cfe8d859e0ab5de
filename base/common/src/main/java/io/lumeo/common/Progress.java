package io.lumeo.common;

import java.time.Duration;

/// Progress listener and cancellation signal.
public interface Progress {

  /// Reports progress.
  ///
  /// @param done the completed amount, in any unit
  /// @param total the full amount in the same unit; 0 if unknown
  void report(String what, long done, long total);

  /// Whether the work should stop at the next safe point.
  boolean isCancelled();

  /// The time limit for work that can be killed without loss, such as a check or a trim. Such work
  /// does not poll for cancellation.
  ///
  /// @param longest the limit to use unless the monitor has a shorter one
  default Duration atMost(Duration longest) {
    return longest;
  }

  /// A monitor that ignores reports and never cancels.
  static Progress none() {
    return new Progress() {
      @Override
      public void report(String what, long done, long total) {}

      @Override
      public boolean isCancelled() {
        return false;
      }
    };
  }
}
