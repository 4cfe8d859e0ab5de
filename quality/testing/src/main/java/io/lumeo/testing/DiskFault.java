package io.lumeo.testing;

import java.io.IOException;
import java.util.concurrent.atomic.AtomicLong;

/// A fault injector for a [CrashingDisk]. It is called before each operation, and may throw to fail
/// the operation without effect or block to delay it.
@FunctionalInterface
public interface DiskFault {
  /// The kinds of operation.
  enum Operation {
    READ,
    WRITE,
    FLUSH,
    DISCARD,
    WRITE_ZEROES,
    EXTEND
  }

  /// Injects no faults.
  DiskFault NONE = (_, _, _) -> {};

  /// Called before an operation. Offset and length are in bytes, and both are 0 for a flush. For an
  /// extension they describe the added range.
  void before(Operation operation, long offset, long lengthBytes) throws IOException;

  /// Returns a fault that fails the `n`-th operation of the kind, counted from 1.
  static DiskFault atNth(Operation kind, long n) {
    var seen = new AtomicLong();
    return (operation, offset, _) -> {
      if (operation == kind && seen.incrementAndGet() == n) {
        throw error(operation, offset);
      }
    };
  }

  /// Returns a fault that fails the operations of the kind that touch the range.
  static DiskFault inRange(Operation kind, long start, long lengthBytes) {
    return (operation, offset, length) -> {
      if (operation == kind && offset < start + lengthBytes && start < offset + length) {
        throw error(operation, offset);
      }
    };
  }

  /// Returns a fault that fails every operation of the kind.
  static DiskFault always(Operation kind) {
    return (operation, offset, _) -> {
      if (operation == kind) {
        throw error(operation, offset);
      }
    };
  }

  private static IOException error(Operation operation, long offset) {
    return new IOException("injected error: %s at %d".formatted(operation, offset));
  }
}
