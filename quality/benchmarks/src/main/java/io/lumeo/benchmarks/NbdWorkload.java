package io.lumeo.benchmarks;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/// An fio workload at queue depth 32 over one connection: its pattern, block size and initial
/// volume state.
enum NbdWorkload {
  RANDOM_READ("4 KiB random read", "randread", 4096, InitialState.MAPPED),
  RANDOM_WRITE("4 KiB random write", "randwrite", 4096, InitialState.MAPPED),
  SEQUENTIAL_READ("256 KiB sequential read", "read", 256 << 10, InitialState.MAPPED),
  SEQUENTIAL_WRITE("256 KiB sequential write", "write", 256 << 10, InitialState.MAPPED),
  FIRST_WRITE("4 KiB random first write", "randwrite", 4096, InitialState.EMPTY),
  FIRST_SEQUENTIAL_WRITE("256 KiB sequential first write", "write", 256 << 10, InitialState.EMPTY),
  WRITE_AFTER_SNAPSHOT(
      "4 KiB random write just after a snapshot", "randwrite", 4096, InitialState.SNAPSHOTTED),
  SEQUENTIAL_WRITE_AFTER_SNAPSHOT(
      "256 KiB sequential write just after a snapshot",
      "write",
      256 << 10,
      InitialState.SNAPSHOTTED);

  /// The state of the volume when a workload starts.
  enum InitialState {
    /// Fully written.
    MAPPED,
    /// Never written.
    EMPTY,
    /// Fully written, then snapshotted, and not written since.
    SNAPSHOTTED
  }

  final String title;
  final InitialState ground;
  private final String pattern;
  private final int blockBytes;

  NbdWorkload(String title, String pattern, int blockBytes, InitialState ground) {
    this.title = title;
    this.pattern = pattern;
    this.blockBytes = blockBytes;
    this.ground = ground;
  }

  /// Runs the workload for `seconds`, or for first-write workloads until every block is written
  /// once. Returns requests per second.
  double run(String uri, long sizeBytes, int seconds) throws IOException, InterruptedException {
    return FioProcess.requestsPerSecond(options(uri, sizeBytes, seconds));
  }

  /// Returns the options of fio for [#run].
  List<String> options(String uri, long sizeBytes, int seconds) {
    var options =
        new ArrayList<>(
            List.of(
                "--name=" + this,
                "--ioengine=nbd",
                "--uri=" + uri,
                "--rw=" + pattern,
                "--bs=" + blockBytes,
                "--iodepth=32",
                "--size=" + sizeBytes,
                "--runtime=" + seconds));
    if (ground == InitialState.MAPPED) {
      options.add("--time_based");
    }
    return options;
  }
}
