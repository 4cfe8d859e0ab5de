package io.lumeo.cluster.store;

import java.io.Closeable;
import java.io.IOException;

/// Where a store lives: a directory, or the crashing disks of a test.
interface StoreFiles extends Closeable {
  StoreFile get(Part part);

  /// What is free in the file system beneath.
  long usableBytes() throws IOException;
}
