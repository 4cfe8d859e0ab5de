package io.lumeo.benchmarks.cluster;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;

/// A cluster that keeps three copies of each file, as [FileWorkloadRunner] needs it. Uploads and
/// downloads are thread-safe.
interface FileClusterUnderTest extends Closeable {
  String name();

  /// Returns when it has all of its datanodes.
  void start() throws IOException, InterruptedException;

  /// Makes a new file, in a directory that may be new too.
  void upload(String path, InputStream body, long sizeBytes) throws IOException;

  /// Returns when all that was uploaded is on the disks.
  void awaitDisks() throws IOException, InterruptedException;

  InputStream download(String path) throws IOException;

  /// Makes `count` directories in `directory` with `count` empty files each, in the quickest way.
  void fill(String directory, int count) throws IOException, InterruptedException;

  /// Lists all files below a directory with their sizes and times, and tells how many there are.
  long list(String directory) throws IOException;
}
