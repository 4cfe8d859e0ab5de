package io.lumeo.common;

/// A scope that clears the thread's interrupt flag and restores it on close. Cleanup must also run
/// on an interrupted thread, where every command and lock would fail immediately.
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
