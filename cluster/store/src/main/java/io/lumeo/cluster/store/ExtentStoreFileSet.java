package io.lumeo.cluster.store;

import java.io.Closeable;
import java.io.IOException;

/// The files of a store: a directory, or simulated disks in tests.
interface ExtentStoreFileSet extends Closeable {
  ExtentStoreFile get(ExtentStoreFileType part);

  /// The free space of the underlying file system.
  long usableBytes() throws IOException;
}
