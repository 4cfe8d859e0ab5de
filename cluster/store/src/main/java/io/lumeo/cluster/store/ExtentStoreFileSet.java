package io.lumeo.cluster.store;

import io.lumeo.block.stats.IoCounters;
import java.io.Closeable;
import java.io.IOException;
import java.util.Optional;

/// The files of a store: a directory, or simulated disks in tests.
interface ExtentStoreFileSet extends Closeable {
  ExtentStoreFile get(ExtentStoreFileType part);

  /// The free space of the underlying file system.
  long usableBytes() throws IOException;

  /// A recent value of [#usableBytes], or [Long#MAX_VALUE] if there is none. Never blocks.
  default long recentUsableBytes() {
    return Long.MAX_VALUE;
  }

  /// The I/O of all files together; empty if it is not measured.
  default Optional<IoCounters> ioCounters() {
    return Optional.empty();
  }
}
