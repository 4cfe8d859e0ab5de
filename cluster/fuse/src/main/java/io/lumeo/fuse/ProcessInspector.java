package io.lumeo.fuse;

import java.util.Set;

/// Inspects the processes that use a mount. For invisible processes, such as those in another PID
/// namespace, all methods return 0 or false. Thread-safe.
interface ProcessInspector {
  int processOf(int thread);

  /// Whether the thread is exiting because of a signal.
  boolean isKilled(int thread);

  /// Whether the thread will exit because of a signal as soon as its system call returns.
  boolean hasFatalSignal(int thread);

  /// Whether one of these, or a descendant, has the file with this inode number open for writing.
  boolean mayStillWrite(Set<Integer> processes, long inode);
}
