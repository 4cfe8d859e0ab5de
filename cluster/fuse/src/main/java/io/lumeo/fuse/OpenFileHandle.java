package io.lumeo.fuse;

import io.lumeo.block.linux.Errno;
import java.io.IOException;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// An open file description, shared by the descriptors that `dup` and `fork` create. Thread-safe.
///
/// The kernel sends the same `FLUSH` for every `close`, and `RELEASE` arrives too late to report an
/// error. Each `close` therefore uses [ProcessInspector] to determine whether it is the last.
final class OpenFileHandle {
  static final String WRITER_KILLED =
      "the process writing the file was killed; uncommitted data was discarded";

  final FileInode node;

  private final ProcessInspector processes;

  /// The threads that have opened or written it, and their processes.
  private final Map<Integer, Integer> writers = new ConcurrentHashMap<>();

  private volatile int errno;

  OpenFileHandle(FileInode node, ProcessInspector processes) {
    this.node = node;
    this.processes = processes;
  }

  void addWriter(int thread) {
    writers.computeIfAbsent(thread, processes::processOf);
  }

  /// Handles the `close` of one descriptor. Processes that merely inherited it are ignored.
  void close(int thread) throws IOException {
    checkNotFailed();
    if (!node.isBeingWritten() || !writers.containsValue(processes.processOf(thread))) {
      return;
    }
    if (processes.isKilled(thread)) {
      var error = new FuseException(Errno.EIO, WRITER_KILLED);
      if (node.abandon(this, error)) {
        throw error;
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

  /// Fails all later writes and closes with this error number.
  void fail(int withErrno) {
    errno = withErrno;
  }

  void checkNotFailed() throws FuseException {
    if (errno != 0) {
      throw new FuseException(errno);
    }
  }
}
