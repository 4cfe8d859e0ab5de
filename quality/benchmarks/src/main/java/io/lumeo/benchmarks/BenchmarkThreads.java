package io.lumeo.benchmarks;

import java.io.IOException;
import java.util.Collections;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.function.BooleanSupplier;

/// Runs a job repeatedly on several threads.
public final class BenchmarkThreads {
  private BenchmarkThreads() {}

  public interface Job {
    void run() throws IOException;
  }

  /// Repeats the job and returns the number of executions.
  ///
  /// @param again checked before each execution
  public static long repeat(int threads, BooleanSupplier again, Job job)
      throws IOException, InterruptedException {
    Callable<Long> worker =
        () -> {
          long count = 0;
          for (; again.getAsBoolean(); count++) {
            job.run();
          }
          return count;
        };
    try (var pool = Executors.newCachedThreadPool()) {
      long count = 0;
      for (var done : pool.invokeAll(Collections.nCopies(threads, worker))) {
        count += done.get();
      }
      return count;
    } catch (ExecutionException e) {
      throw new IOException(e.getCause());
    }
  }
}
