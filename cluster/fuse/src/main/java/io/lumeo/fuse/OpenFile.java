package io.lumeo.fuse;

import io.lumeo.block.linux.Errno;
import java.io.IOException;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// One `open` of a file, with all descriptors that `dup` and `fork` make of it. Thread-safe.
///
/// The kernel tells of every `close` alike, and of the last one again only when nobody can hear of
/// an error any more. So at each, [Processes] is asked whether it is the last.
final class OpenFile {
  final FileNode node;

  private final Processes processes;

  /// The threads that have opened or written it, and their processes.
  private final Map<Integer, Integer> writers = new ConcurrentHashMap<>();

  private volatile int errno;

  OpenFile(FileNode node, Processes processes) {
    this.node = node;
    this.processes = processes;
  }

  void writtenBy(int thread) {
    writers.computeIfAbsent(thread, processes::processOf);
  }

  /// A thread closes one descriptor. Those who have only inherited it decide nothing.
  void close(int thread) throws IOException {
    requireSound();
    if (!node.isBeingWritten() || !writers.containsValue(processes.processOf(thread))) {
      return;
    }
    if (processes.isKilled(thread)) {
      var why = new Refusal(Errno.EIO, "its writer was killed; what it wrote is dropped");
      if (node.abandon(this, why)) {
        throw why;
      }
    } else if (!processes.mayStillWrite(Set.copyOf(writers.values()), node.id)) {
      node.commit(this);
    }
  }

  /// No descriptor is left.
  void release() throws IOException {
    if (errno == 0) {
      node.commit(this);
    }
  }

  /// From now on writing and closing fail so.
  void fail(int withErrno) {
    errno = withErrno;
  }

  void requireSound() throws Refusal {
    if (errno != 0) {
      throw new Refusal(errno);
    }
  }
}
