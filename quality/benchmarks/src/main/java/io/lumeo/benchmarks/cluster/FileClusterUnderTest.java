package io.lumeo.benchmarks.cluster;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;

/// A cluster that keeps three copies of each file, as [FileWorkloadRunner] needs it. Uploads and
/// downloads are thread-safe.
interface FileClusterUnderTest extends Closeable {
  String name();

  /// Starts the cluster and waits for all datanodes.
  void start() throws IOException, InterruptedException;

  /// Creates a file, and its directory if necessary.
  void upload(String path, InputStream body, long sizeBytes) throws IOException;

  /// Waits until all uploads are durable.
  void awaitDisks() throws IOException, InterruptedException;

  InputStream download(String path) throws IOException;

  /// Creates `count` subdirectories with `count` empty files each, as fast as possible.
  void fill(String directory, int count) throws IOException, InterruptedException;

  /// Lists all files below a directory with their sizes and times, and returns their count.
  long list(String directory) throws IOException;
}
