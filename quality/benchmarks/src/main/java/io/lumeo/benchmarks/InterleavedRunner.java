package io.lumeo.benchmarks;

import io.lumeo.benchmarks.BenchmarkResult.Target;
import io.lumeo.benchmarks.measurement.JitWarmUp;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.function.Function;

/// Measures Lumeo and its peers alternately, so that machine noise affects them equally.
///
/// @param rounds the number of measured rounds, after a [JitWarmUp]
record InterleavedRunner(BenchmarkTarget ours, List<? extends BenchmarkTarget> peers, int rounds) {
  /// One measurement.
  interface Turn {
    double requestsPerSecond(BenchmarkTarget target) throws IOException, InterruptedException;
  }

  /// Returns one result for each peer, and Lumeo's cold result.
  ///
  /// @param target maps a peer name to its target
  List<BenchmarkResult> measure(String title, Turn turn, Function<String, Target> target)
      throws IOException, InterruptedException {
    var warmUp = JitWarmUp.run(() -> rate(title, turn, ours));
    for (var peer : peers) {
      rate(title, turn, peer); // no peer is a JVM, so one round warms it up
    }
    var all = new ArrayList<BenchmarkTarget>(peers);
    all.addFirst(ours);
    var rates = new HashMap<String, List<Double>>();
    for (int round = 0; round < rounds; round++) {
      for (var one : all) {
        rates.computeIfAbsent(one.name(), _ -> new ArrayList<>()).add(rate(title, turn, one));
      }
    }
    var ourRates = rates.getOrDefault(ours.name(), List.of());
    var results = new ArrayList<BenchmarkResult>();
    for (var peer : peers) {
      results.add(
          BenchmarkResult.ratio(
              title + " : " + peer.name(),
              ourRates,
              rates.getOrDefault(peer.name(), List.of()),
              InterleavedRunner::text,
              target.apply(peer.name())));
    }
    results.add(warmUp.result(title, Medians.median(ourRates), InterleavedRunner::text));
    return results;
  }

  private static double rate(String title, Turn turn, BenchmarkTarget one)
      throws IOException, InterruptedException {
    double rate = turn.requestsPerSecond(one);
    BenchmarkProgressLog.print("%-48s %-20s %14s".formatted(title, one.name(), text(rate)));
    return rate;
  }

  private static String text(double rate) {
    return "%,.0f/s".formatted(rate);
  }
}
