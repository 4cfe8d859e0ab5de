package io.lumeo.agent;

import java.time.Duration;

/// When a thread that goes on for ever has last shown that it does. What it waits for longest are
/// commands: as long as one of them is within its deadline, nothing is wrong.
///
/// Safe for use by several threads.
final class Heartbeat {
  private static final ScopedValue<Heartbeat> OWN = ScopedValue.newInstance();

  private final TimeSource time;
  private final Duration patience;
  private volatile long lastNanos;
  private volatile long commandEndNanos;

  /// @param patience how long the thread may do something else than wait for a command: nobody is
  ///   to be ended for being slow
  Heartbeat(TimeSource time, Duration patience) {
    this.time = time;
    this.patience = patience;
    this.lastNanos = time.nanos();
    this.commandEndNanos = lastNanos;
  }

  /// Does the thread's work.
  void during(Runnable work) {
    ScopedValue.where(OWN, this).run(work);
  }

  void beat() {
    lastNanos = time.nanos();
    commandEndNanos = lastNanos;
  }

  /// The thread that calls begins a command that ends by itself or is ended by then.
  static void beginCommand(Duration deadline) {
    if (OWN.isBound()) {
      var own = OWN.get();
      own.beat();
      own.commandEndNanos = own.lastNanos + deadline.toNanos();
    }
  }

  static void endCommand() {
    goesOn();
  }

  /// The thread that calls has come a bit further with something long.
  static void goesOn() {
    if (OWN.isBound()) {
      OWN.get().beat();
    }
  }

  boolean isRunningCommand() {
    return commandEndNanos - time.nanos() > 0;
  }

  boolean isWell() {
    return isRunningCommand() || time.nanos() - lastNanos < patience.toNanos();
  }
}
