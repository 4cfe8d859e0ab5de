package io.lumeo.testing;

/// Counts the operations of one machine's [CrashingDisk]s, and cuts power to all of them at once.
/// Thread-safe.
///
/// An operation is a write, a flush, a discard or a write-zeroes. Run a history once to count its
/// operations, then once for each operation with [#cutAt].
public final class SimulatedPowerSupply {
  private long operations;
  private long cutAt = Long.MAX_VALUE;
  private boolean cut;

  /// A supply that does not fail until it is told to.
  public SimulatedPowerSupply() {}

  /// Cuts the power at the `operation`-th operation from the start, counted from 1. That operation
  /// fails with a [PowerCutException]; a write that is cut may have reached the disk in part.
  public synchronized SimulatedPowerSupply cutAt(long operation) {
    if (operation <= operations) {
      throw new IllegalArgumentException(
          "operation %d is past: %d were made".formatted(operation, operations));
    }
    cutAt = operation;
    return this;
  }

  /// Cuts the power now.
  public synchronized void cut() {
    cut = true;
  }

  /// How many operations were begun so far.
  public synchronized long operations() {
    return operations;
  }

  /// Whether the power is gone.
  public synchronized boolean isCut() {
    return cut;
  }

  /// Counts an operation.
  ///
  /// @return whether it is the one during which the power goes away
  /// @throws PowerCutException if the power was gone before
  synchronized boolean cutDuringNext() throws PowerCutException {
    check();
    operations++;
    cut = operations >= cutAt;
    return cut;
  }

  synchronized void check() throws PowerCutException {
    if (cut) {
      throw new PowerCutException(operations);
    }
  }
}
