package io.lumeo.common;

/// Clears the thread's interrupt until it is closed. Clean-up must run on an interrupted thread
/// too, where every command and lock would fail at once.
public record DeferredInterrupt(boolean wasInterrupted) implements AutoCloseable {
  public static DeferredInterrupt begin() {
    return new DeferredInterrupt(Thread.interrupted());
  }

  @Override
  public void close() {
    if (wasInterrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
