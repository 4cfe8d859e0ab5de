package io.lumeo.benchmarks.measurement;

import static java.util.Objects.requireNonNull;

import io.lumeo.benchmarks.BenchmarkProgressLog;
import io.lumeo.benchmarks.BenchmarkResult;
import io.lumeo.benchmarks.BenchmarkResult.Target;
import io.lumeo.benchmarks.BenchmarkSubprocess;
import io.lumeo.benchmarks.Medians;
import io.lumeo.benchmarks.measurement.BenchmarkCase.Kind;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;

/// Measures one benchmark case on all clusters alternately, and compares them.
public final class ClusterMeasurements<R extends BenchmarkCase> {
  private static final int ROUNDS = Integer.getInteger("rounds", 3);

  private final R row;
  private final List<ClusterBenchmarkTarget<? super R>> systems;
  private final String ours;

  private final Map<String, JitWarmUp> warmUps = new HashMap<>();

  /// The samples by system name, for the systems that support this case.
  private final Map<String, List<BenchmarkSample>> samples = new HashMap<>();

  /// @param systems Lumeo first
  public ClusterMeasurements(R row, List<ClusterBenchmarkTarget<? super R>> systems) {
    this.row = row;
    this.systems = systems;
    this.ours = systems.getFirst().name();
  }

  /// Warms up and measures all systems. Returns the comparisons with each peer, the CPU times, and
  /// the cold result.
  ///
  /// @param target maps the name of a peer to the target
  public List<BenchmarkResult> measure(Function<String, Target> target)
      throws IOException, InterruptedException {
    return measure(target, _ -> new Target.None());
  }

  /// Measures like [#measure(Function)], with targets for the ratios of the CPU times too.
  public List<BenchmarkResult> measure(
      Function<String, Target> target, Function<String, Target> cpuTarget)
      throws IOException, InterruptedException {
    measureAll();
    var results = new ArrayList<BenchmarkResult>();
    ourMedian()
        .ifPresent(median -> {
          var peers = systems.subList(1, systems.size());
          peers.forEach(peer -> results.add(beside(peer, median, target.apply(peer.name()))));

          peers.stream()
              .map(ClusterBenchmarkTarget::name)
              .filter(peer -> hasCpuTime(ours) && hasCpuTime(peer))
              .forEach(peer -> results.add(cpuTime(peer, cpuTarget.apply(peer))));
          Optional.ofNullable(warmUps.get(ours))
              .ifPresent(warmUp -> results.add(warmUp.result(row.title(), median, row::text)));
        });
    return results;
  }

  /// Returns the median of the first system, if it supports the case.
  public Optional<Double> ourMedian() {
    return samples.containsKey(ours)
        ? Optional.of(Medians.median(values(ours, BenchmarkSample::value)))
        : Optional.empty();
  }

  private void measureAll() throws IOException, InterruptedException {
    var able = new ArrayList<>(systems);

    able.removeIf(one -> one.unsupportedReason(row).isPresent());
    boolean once = row.kind() == Kind.ONCE;
    for (var one : able) {
      one.prepare(row);
      if (!once) {
        JitWarmUp.Round round = () -> sample(one, "warm-up").value();
        warmUps.put(
            one.name(),
            row.needsSteadyState() ? JitWarmUp.untilSteady(round) : JitWarmUp.run(round));
      }
    }
    for (int round = 1; round <= (once ? 1 : ROUNDS); round++) {
      for (var one : able) {
        var sample = sample(one, "round " + round);
        samples.computeIfAbsent(one.name(), _ -> new ArrayList<>()).add(sample);
      }
    }
  }

  private BenchmarkSample sample(ClusterBenchmarkTarget<? super R> one, String round)
      throws IOException, InterruptedException {
    BenchmarkSubprocess.run("sync"); // the previous system's dirty pages must not affect this one
    var sample = one.measure(row);
    var cpu = Double.isNaN(sample.cpuSeconds()) ? "" : "CPU " + cpuText(sample.cpuSeconds());
    BenchmarkProgressLog.print(
        "%-52s %-20s %-8s %14s  %s"
            .formatted(row.title(), one.name(), round, row.text(sample.value()), cpu));
    return sample;
  }

  private BenchmarkResult beside(
      ClusterBenchmarkTarget<? super R> peer, double ourMedian, Target target) {
    var what = row.title() + " : " + peer.name();
    var unsupported = peer.unsupportedReason(row);
    if (unsupported.isPresent()) {
      var measured = row.text(ourMedian) + "; " + unsupported.get();
      return new BenchmarkResult(what, measured, Double.NaN, "", new Target.None());
    }
    return ratio(what, ours, peer.name(), target);
  }

  private BenchmarkResult ratio(String what, String first, String second, Target target) {
    return BenchmarkResult.ratio(
        what,
        values(first, BenchmarkSample::value),
        values(second, BenchmarkSample::value),
        row::text,
        target);
  }

  private boolean hasCpuTime(String system) {
    return samples.containsKey(system)
        && !values(system, BenchmarkSample::cpuSeconds).getFirst().isNaN();
  }

  private BenchmarkResult cpuTime(String peer, Target target) {
    return BenchmarkResult.ratio(
        row.title() + ", CPU time : " + peer,
        values(ours, BenchmarkSample::cpuSeconds),
        values(peer, BenchmarkSample::cpuSeconds),
        this::cpuText,
        target);
  }

  private String cpuText(double seconds) {
    return row.kind() == Kind.THROUGHPUT
        ? "%,.2f s/GiB".formatted(seconds * 1024)
        : "%,.0f µs each".formatted(seconds * 1e6);
  }

  private List<Double> values(String system, ToDoubleFunction<BenchmarkSample> field) {
    return requireNonNull(samples.get(system)).stream().map(field::applyAsDouble).toList();
  }
}
