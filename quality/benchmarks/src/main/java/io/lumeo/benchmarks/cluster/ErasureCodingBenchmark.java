package io.lumeo.benchmarks.cluster;

import io.lumeo.benchmarks.BenchmarkProgressLog;
import io.lumeo.benchmarks.BenchmarkResult;
import io.lumeo.benchmarks.BenchmarkResult.Target;
import io.lumeo.benchmarks.Medians;
import io.lumeo.cluster.erasure.ErasureEngine;
import io.lumeo.cluster.erasure.ReedSolomonCodec;
import io.lumeo.cluster.protocol.ExtentGeometry;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.random.RandomGenerator;

/// Measures the 6+3 encoding throughput per core of ISA-L and of the Java codec, with the call that
/// nodes use.
public final class ErasureCodingBenchmark {
  private static final int DATA = 6;
  private static final int PARITY = 3;
  private static final int UNIT_BYTES = ExtentGeometry.STANDARD.blockBytes();
  private static final int CALLS = 200;

  /// About one second, which C2 needs to compile the calls into ISA-L.
  private static final int WARM_UPS = 150;

  private static final int ROUNDS = 9;

  private ErasureCodingBenchmark() {}

  public static List<BenchmarkResult> run() throws IOException {
    var isaL =
        ErasureEngine.isaL()
            .orElseThrow(() -> new IOException("ISA-L is missing; install libisal2"));
    var figures = new ArrayList<>(figures("ISA-L", isaL, 10));
    figures.addAll(figures("Java", ErasureEngine.java(), 3));
    return figures;
  }

  private static List<BenchmarkResult> figures(String name, ErasureEngine engine, double aim) {
    var code = new ReedSolomonCodec(DATA, PARITY, engine);
    var fragments = new TreeMap<Integer, MemorySegment>();
    for (int number = 0; number < DATA + PARITY; number++) {
      var bytes = new byte[UNIT_BYTES];
      RandomGenerator.getDefault().nextBytes(bytes);
      fragments.put(number, MemorySegment.ofArray(bytes));
    }
    return List.of(
        measure(
            "6+3 encoded, " + name, code, fragments.headMap(DATA), fragments.tailMap(DATA), aim),
        measure(
            "6+3 with three data fragments lost, decoded, " + name,
            code,
            fragments.tailMap(PARITY),
            fragments.headMap(PARITY),
            aim),
        measure(
            "6+3, one fragment made, as by its datanode, " + name,
            code,
            fragments.headMap(DATA),
            fragments.subMap(DATA, DATA + 1),
            aim));
  }

  private static BenchmarkResult measure(
      String what,
      ReedSolomonCodec code,
      SortedMap<Integer, MemorySegment> known,
      SortedMap<Integer, MemorySegment> wanted,
      double aim) {
    var threads = ManagementFactory.getThreadMXBean();
    var rates = new ArrayList<Double>();
    for (int round = -WARM_UPS; round < ROUNDS; round++) {
      long began = threads.getCurrentThreadCpuTime();
      for (int call = 0; call < CALLS; call++) {
        code.compute(known, wanted);
      }
      long spentNanos = threads.getCurrentThreadCpuTime() - began;
      if (round >= 0) {
        rates.add((double) CALLS * DATA * UNIT_BYTES / spentNanos);
      }
    }
    rates.sort(null);
    return BenchmarkProgressLog.logged(
        new BenchmarkResult(
            what,
            "%.1f to %.1f GB/s of data a core".formatted(rates.getFirst(), rates.getLast()),
            Medians.median(rates),
            " GB/s",
            new Target.AtLeast(aim)));
  }
}
