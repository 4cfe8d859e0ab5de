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

  /// Creates a supply with no scheduled failure.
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

  /// Returns the number of operations started so far.
  public synchronized long operations() {
    return operations;
  }

  /// Returns whether the power has been cut.
  public synchronized boolean isCut() {
    return cut;
  }

  /// Counts an operation.
  ///
  /// @return whether the power is cut during this operation
  /// @throws PowerCutException if the power was already cut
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
