package io.lumeo.thin;

/// A callback that receives the progress of a long pool operation and can cancel it.
@FunctionalInterface
public interface PoolProgressMonitor {
  /// Ignores progress and never cancels.
  PoolProgressMonitor NONE = (done, total) -> true;

  /// Reports that `done` of `total` is complete, in a unit chosen by the operation. Returns whether
  /// to continue. After false, the operation stops at its next safe point without data loss, and
  /// throws [java.io.InterruptedIOException] unless the remaining work can be done later.
  boolean update(long done, long total);
}
