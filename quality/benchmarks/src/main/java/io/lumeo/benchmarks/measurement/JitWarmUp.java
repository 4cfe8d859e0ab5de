package io.lumeo.benchmarks.measurement;

import io.lumeo.benchmarks.BenchmarkResult;
import io.lumeo.benchmarks.BenchmarkResult.Target;
import io.lumeo.benchmarks.ProcessStats;
import java.io.IOException;
import java.time.Duration;
import java.util.function.DoubleFunction;
import java.util.stream.Stream;

/// The rounds that precede a measurement. They repeat until the JIT compilers of this process and
/// its descendants are nearly idle, so a system without a JVM gets one round.
///
/// @param cold the value of the first round
/// @param compilerLoad the CPU time of all compiler threads in the last round, relative to its
///   duration
public record JitWarmUp(double cold, int rounds, double compilerLoad) {
  private static final double SETTLED_LOAD = 0.05;
  private static final int MAX_ROUNDS = 30;
  private static final Duration TIME_LIMIT = Duration.ofSeconds(Long.getLong("warmup", 20));
  private static final int STEADY_ROUNDS = 5;
  private static final Duration STEADY_TIME_LIMIT = Duration.ofSeconds(Long.getLong("warmup", 300));

  /// Runs the workload once and returns its value.
  public interface Round {
    double run() throws IOException, InterruptedException;
  }

  public static JitWarmUp run(Round round) throws IOException, InterruptedException {
    long began = System.nanoTime();
    var first = once(round);
    var last = first;
    int rounds = 1;
    while (last.compilerLoad > SETTLED_LOAD
        && rounds < MAX_ROUNDS
        && System.nanoTime() - began < TIME_LIMIT.toNanos()) {
      last = once(round);
      rounds++;
    }
    return new JitWarmUp(first.cold, rounds, last.compilerLoad);
  }

  /// Waits for several quiet rounds in a row. At a low request rate, methods take minutes to reach
  /// the compiler's thresholds, with pauses in between.
  public static JitWarmUp untilSteady(Round round) throws IOException, InterruptedException {
    long began = System.nanoTime();
    var first = once(round);
    var last = first;
    int rounds = 1;
    int quiet = 0;
    while (quiet < STEADY_ROUNDS && System.nanoTime() - began < STEADY_TIME_LIMIT.toNanos()) {
      last = once(round);
      rounds++;
      quiet = last.compilerLoad > SETTLED_LOAD ? 0 : quiet + 1;
    }
    return new JitWarmUp(first.cold, rounds, last.compilerLoad);
  }

  /// Compares the first round with the warm median.
  ///
  /// @param text formats a value with its unit
  public BenchmarkResult result(String title, double warm, DoubleFunction<String> text) {
    var measured =
        "%s beside %s; JIT at %.0f %% of a core in warm-up round %d"
            .formatted(text.apply(cold), text.apply(warm), 100 * compilerLoad, rounds);
    return new BenchmarkResult(
        title + ", cold : warm", measured, cold / warm, "×", new Target.None());
  }

  private static JitWarmUp once(Round round) throws IOException, InterruptedException {
    var before = compilerTime();
    long began = System.nanoTime();
    double value = round.run();
    double elapsedNanos = (double) (System.nanoTime() - began);
    return new JitWarmUp(value, 1, compilerTime().minus(before).toNanos() / elapsedNanos);
  }

  private static Duration compilerTime() {
    var self = ProcessHandle.current();
    return Stream.concat(Stream.of(self), self.descendants())
        .map(process -> ProcessStats.compilerTime(process.pid()))
        .reduce(Duration.ZERO, Duration::plus);
  }
}
