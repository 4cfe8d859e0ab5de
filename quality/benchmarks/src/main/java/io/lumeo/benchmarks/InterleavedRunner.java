package io.lumeo.benchmarks;

import io.lumeo.benchmarks.BenchmarkResult.Target;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.function.Function;

/// Measures Lumeo and its peers alternately, so that machine noise affects them equally.
///
/// @param rounds the number of measured rounds, after one warm-up round
record InterleavedRunner(BenchmarkTarget ours, List<? extends BenchmarkTarget> peers, int rounds) {
  /// One measurement.
  interface Turn {
    double requestsPerSecond(BenchmarkTarget target) throws IOException, InterruptedException;
  }

  /// Returns one result for each peer.
  ///
  /// @param target maps a peer name to its target
  List<BenchmarkResult> measure(String title, Turn turn, Function<String, Target> target)
      throws IOException, InterruptedException {
    var all = new ArrayList<BenchmarkTarget>(peers);
    all.addFirst(ours);
    var rates = new HashMap<String, List<Double>>();
    for (int round = -1; round < rounds; round++) {
      for (var contestant : all) {
        var rate = turn.requestsPerSecond(contestant);
        BenchmarkProgressLog.print(
            "%-48s %-20s %,12.0f/s".formatted(title, contestant.name(), rate));
        if (round >= 0) {
          rates.computeIfAbsent(contestant.name(), _ -> new ArrayList<>()).add(rate);
        }
      }
    }
    var ourRates = rates.getOrDefault(ours.name(), List.of());
    return peers.stream()
        .map(BenchmarkTarget::name)
        .map(peer ->
            figure(
                title + " : " + peer,
                ourRates,
                rates.getOrDefault(peer, List.of()),
                target.apply(peer)))
        .toList();
  }

  private static BenchmarkResult figure(
      String what, List<Double> ours, List<Double> theirs, Target target) {
    return new BenchmarkResult(
        what,
        "%,.0f/s beside %,.0f/s".formatted(Medians.median(ours), Medians.median(theirs)),
        Medians.ofRatios(ours, theirs),
        "×",
        target);
  }
}
