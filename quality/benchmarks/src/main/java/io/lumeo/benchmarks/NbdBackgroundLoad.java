package io.lumeo.benchmarks;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;

/// Generates background load during a measurement: a thousand random 4 KiB reads and as many writes
/// per second.
final class NbdBackgroundLoad implements AutoCloseable {
  private static final int EACH_PER_SECOND = 1000;

  private final FutureTask<String> work;

  private NbdBackgroundLoad(FutureTask<String> work) {
    this.work = work;
  }

  static NbdBackgroundLoad begin(String uri, long sizeBytes, Duration span) {
    var work =
        new FutureTask<>(() ->
            BenchmarkSubprocess.run(
                "fio",
                "--name=traffic",
                "--ioengine=nbd",
                "--uri=" + uri,
                "--rw=randrw",
                "--bs=4k",
                "--iodepth=8",
                "--size=" + sizeBytes,
                "--norandommap",
                "--rate_iops=%1$d,%1$d".formatted(EACH_PER_SECOND),
                "--time_based",
                "--runtime=" + span.toSeconds()));
    Thread.ofVirtual().start(work);
    return new NbdBackgroundLoad(work);
  }

  /// Waits for the load to finish.
  ///
  /// @throws IOException if any request failed
  @Override
  public void close() throws IOException {
    try {
      work.get();
    } catch (ExecutionException e) {
      throw new IOException("the traffic over NBD failed: " + e.getCause(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
