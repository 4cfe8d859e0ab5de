package io.lumeo.benchmarks;

import java.io.IOException;

/// Fills a volume with nonzero bytes.
final class VolumeFiller {
  private VolumeFiller() {}

  static void all(String uri, long sizeBytes) throws IOException, InterruptedException {
    BenchmarkSubprocess.run(
        "fio",
        "--name=fill",
        "--ioengine=nbd",
        "--uri=" + uri,
        "--rw=write",
        "--bs=1M",
        "--iodepth=8",
        "--size=" + sizeBytes,
        "--end_fsync=1");
  }
}
