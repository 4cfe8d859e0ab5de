package io.lumeo.service;

/// A stop request from Ctrl-C or SIGTERM. Thread-safe.
public interface StopSignal {
  /// Never fires. For code that does not control the lifetime of its process.
  StopSignal NEVER =
      new StopSignal() {
        @Override
        public void arm() {}

        @Override
        public boolean isRequested() {
          return false;
        }

        @Override
        public void await() {}
      };

  /// Starts to handle the stop signals, so that the command chooses the exit code. Before this call
  /// they just end the process.
  void arm();

  /// Whether a signal has arrived.
  boolean isRequested();

  /// Blocks until a signal arrives or the thread is interrupted.
  void await();
}
