package io.lumeo.tuning;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.forecasts.MedianInterval;
import io.lumeo.forecasts.TuningResult;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/// Runs the workloads of one benchmark, reports progress, honors cancellation, and collects results
/// by parameters. Not thread-safe.
final class TuningBenchmarkRun {
  private static final String DONE_BYTES = "done_bytes";

  private final String kind;
  private final FioRunner fio;
  private final BenchmarkLimits limits;
  private final ProgressMonitor progress;
  private final int total;
  private final Map<SortedMap<String, String>, List<SortedMap<String, Double>>> measured =
      new LinkedHashMap<>();
  private int done;

  /// @param total how many workloads there will be
  TuningBenchmarkRun(
      String kind, FioRunner fio, BenchmarkLimits limits, ProgressMonitor progress, int total) {
    this.kind = kind;
    this.fio = fio;
    this.limits = limits;
    this.progress = progress;
    this.total = total;
  }

  /// Returns the whole region.
  FioRange region() {
    return new FioRange(0, limits.regionBytes());
  }

  /// Measures a sequential write to the region, and returns the range that it filled within the
  /// time limit. Later workloads must stay in it, because a thin volume reads holes without I/O and
  /// allocates when they are written.
  FioRange fill(Map<String, String> parameters, FioWorkload workload, ScratchVolume volume)
      throws StorageException {
    var figures = run(parameters, workload, volume, region(), limits.regionBytes());
    return new FioRange(0, doneBytes(figures));
  }

  /// Returns the bytes that a measurement transferred within the time limit.
  static long doneBytes(Map<String, Double> figures) {
    return figures.getOrDefault(DONE_BYTES, 0.0).longValue();
  }

  /// Measures a workload.
  ///
  /// @param totalBytes the bytes to write or read
  /// @return the metrics, to which the caller may add
  SortedMap<String, Double> run(
      Map<String, String> parameters,
      FioWorkload workload,
      ScratchVolume volume,
      FioRange range,
      long totalBytes)
      throws StorageException {
    var key = new TreeMap<>(parameters);
    key.put("workload", workload.label());
    step(key);
    var figures = fio.run(workload, volume.device(), range, totalBytes, limits.timeLimit());
    var named = new TreeMap<>(figures.toMap(workload.writes() ? "write" : "read"));
    named.put(DONE_BYTES, (double) figures.bytes());
    measured.computeIfAbsent(key, _ -> new ArrayList<>()).add(named);
    done++;
    return named;
  }

  private void step(SortedMap<String, String> key) throws StorageException {
    if (progress.isCancelled()) {
      throw new StorageException.Cancelled(
          "benchmark %s was stopped after %d of %d measurements; no results were saved"
              .formatted(kind, done, total));
    }
    progress.report(kind + ": " + String.join(", ", key.values()), done, total);
  }

  /// Returns the median of each figure over the rounds, and the confidence interval of the rate.
  List<TuningResult> results(String machine, Instant at) {
    progress.report(kind + ": done", done, total);
    return measured.entrySet().stream()
        .map(entry ->
            new TuningResult(
                kind, new TreeMap<>(entry.getKey()), summarize(entry.getValue()), machine, at))
        .toList();
  }

  private static SortedMap<String, Double> summarize(List<SortedMap<String, Double>> rounds) {
    var medians = new TreeMap<String, Double>();
    for (var name : rounds.getFirst().keySet()) {
      medians.put(
          name,
          median(rounds.stream().mapToDouble(round -> round.getOrDefault(name, 0.0)).toArray()));
    }
    var rate = medians.containsKey("write_iops") ? "write_iops" : "read_iops";
    MedianInterval.of(rounds.stream().mapToDouble(round -> round.getOrDefault(rate, 0.0)).toArray())
        .ifPresent(interval -> {
          medians.put(TuningResult.LOW_IOPS, interval.low());
          medians.put(TuningResult.HIGH_IOPS, interval.high());
        });
    return medians;
  }

  static double median(double[] values) {
    var sorted = values.clone();
    Arrays.sort(sorted);
    int middle = sorted.length / 2;
    return sorted.length % 2 == 1 ? sorted[middle] : (sorted[middle - 1] + sorted[middle]) / 2;
  }
}
