package io.lumeo.service;

/// Handles Ctrl-C and SIGTERM. Safe for use by several threads.
public interface StopSignal {
  /// Never comes: for what runs within a process that others end.
  StopSignal NEVER =
      new StopSignal() {
        @Override
        public void arm() {}

        @Override
        public boolean isAsked() {
          return false;
        }

        @Override
        public void await() {}
      };

  /// From now on these signals are handled here and the command chooses the exit code. Before this
  /// call they just end the process.
  void arm();

  /// Whether one has come.
  boolean isAsked();

  /// Returns when one has come, or when the thread is interrupted.
  void await();
}
