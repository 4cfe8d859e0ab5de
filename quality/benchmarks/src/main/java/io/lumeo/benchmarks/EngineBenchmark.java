package io.lumeo.benchmarks;

import io.lumeo.benchmarks.BenchmarkResult.Target;
import java.util.ArrayList;
import java.util.List;
import org.openjdk.jmh.runner.Runner;
import org.openjdk.jmh.runner.RunnerException;
import org.openjdk.jmh.runner.options.OptionsBuilder;
import org.openjdk.jmh.runner.options.VerboseMode;

/// Runs the JMH benchmarks, alternating between two methods of a class with a separate process for
/// each run.
final class EngineBenchmark {
  private static final int ROUNDS = 3;

  private EngineBenchmark() {}

  static List<BenchmarkResult> reads() throws RunnerException {
    return List.of(
        compare(
            "4 KiB random read in process : `FileChannel`",
            ThinReadBenchmark.class,
            "thinDevice",
            "fileChannel",
            new Target.AtMost(1.2)));
  }

  static List<BenchmarkResult> trees() throws RunnerException {
    return List.of(
        compare(
            "look-up among a million keys : `TreeMap`",
            BTreeLookupBenchmark.class,
            "bTree",
            "treeMap",
            new Target.None()));
  }

  private static BenchmarkResult compare(
      String what, Class<?> type, String ourMethod, String peerMethod, Target target)
      throws RunnerException {
    var ours = new ArrayList<Double>();
    var peers = new ArrayList<Double>();
    for (int round = 0; round < ROUNDS; round++) {
      ours.add(nanos(type, ourMethod));
      peers.add(nanos(type, peerMethod));
      BenchmarkProgressLog.print(
          "%-48s %,12.0f ns beside %,.0f ns".formatted(what, ours.getLast(), peers.getLast()));
    }
    return new BenchmarkResult(
        what,
        "%,.0f ns beside %,.0f ns".formatted(Medians.median(ours), Medians.median(peers)),
        Medians.ofRatios(ours, peers),
        "×",
        target);
  }

  private static double nanos(Class<?> type, String method) throws RunnerException {
    var options =
        new OptionsBuilder()
            .include("^" + type.getName() + "\\." + method + "$")
            // The second flag is needed because JMH still uses an API that the JDK is about to
            // remove.
            .jvmArgs("--enable-native-access=ALL-UNNAMED", "--sun-misc-unsafe-memory-access=allow")
            .verbosity(VerboseMode.SILENT)
            .shouldFailOnError(true)
            .build();
    return new Runner(options).runSingle().getPrimaryResult().getScore();
  }
}
