package io.lumeo.common;

import java.time.Duration;

/// Progress listener and cancellation signal.
public interface Progress {

  /// Hears that so much is done.
  ///
  /// @param done of `total`, in whatever unit the work has; `total` 0 when it is not known
  void report(String what, long done, long total);

  /// Whether to stop at the next place where stopping loses nothing.
  boolean isCancelled();

  /// The time limit for work that can be killed without loss, such as a check or a trim. Such work
  /// does not poll for cancellation.
  ///
  /// @param longest the limit if there is no hurry
  default Duration atMost(Duration longest) {
    return longest;
  }

  /// Nobody listens and nothing stops it.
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
