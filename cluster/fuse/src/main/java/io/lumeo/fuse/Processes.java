package io.lumeo.fuse;

import java.util.Set;

/// What can be seen of the programs that use a mount. Of one that is hidden, as in another PID
/// namespace, all answers are 0 or false. Thread-safe.
interface Processes {
  int processOf(int thread);

  /// Whether it closes its files because a signal has ended it.
  boolean isKilled(int thread);

  /// Whether one of these, or a descendant, has the file with this inode number open for writing.
  boolean mayStillWrite(Set<Integer> processes, long inode);
}
