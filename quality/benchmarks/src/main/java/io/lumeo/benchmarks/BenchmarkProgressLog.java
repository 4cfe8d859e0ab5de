package io.lumeo.benchmarks;

/// Prints progress while benchmarks run.
public final class BenchmarkProgressLog {
  private BenchmarkProgressLog() {}

  public static void print(String line) {
    System.out.println(line);
  }

  /// Logs a result and returns it.
  public static BenchmarkResult logged(BenchmarkResult figure) {
    print("%-64s %s: %s".formatted(figure.what(), figure.measured(), figure.quantity()));
    return figure;
  }
}
