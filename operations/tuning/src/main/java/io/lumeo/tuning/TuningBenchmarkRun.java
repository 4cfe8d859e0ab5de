package io.lumeo.tuning;

import io.lumeo.common.ProgressMonitor;
import io.lumeo.forecasts.TuningResult;
import io.lumeo.storage.StorageSystemException;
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

  /// Measures a workload over the whole region.
  SortedMap<String, Double> run(
      Map<String, String> parameters, FioWorkload workload, ScratchVolume volume)
      throws StorageSystemException {
    return run(parameters, workload, volume, limits.regionBytes());
  }

  /// Measures a workload.
  ///
  /// @param totalBytes the bytes to write or read
  /// @return the metrics, to which the caller may add
  SortedMap<String, Double> run(
      Map<String, String> parameters, FioWorkload workload, ScratchVolume volume, long totalBytes)
      throws StorageSystemException {
    var key = new TreeMap<>(parameters);
    key.put("workload", workload.label());
    step(key);
    var figures = fio.run(workload, volume.device(), totalBytes, limits);
    var named = new TreeMap<>(figures.toMap(workload.writes() ? "write" : "read"));
    named.put("done_bytes", (double) figures.bytes());
    measured.computeIfAbsent(key, _ -> new ArrayList<>()).add(named);
    done++;
    return named;
  }

  private void step(SortedMap<String, String> key) throws StorageSystemException {
    if (progress.isCancelled()) {
      throw new StorageSystemException.Cancelled(
          "benchmark %s was stopped after %d of %d measurements; no results were saved"
              .formatted(kind, done, total));
    }
    progress.report(kind + ": " + String.join(", ", key.values()), done, total);
  }

  /// The median of each figure over the rounds.
  List<TuningResult> results(String machine, Instant at) {
    progress.report(kind + ": done", done, total);
    return measured.entrySet().stream()
        .map(entry ->
            new TuningResult(
                kind, new TreeMap<>(entry.getKey()), medians(entry.getValue()), machine, at))
        .toList();
  }

  private static SortedMap<String, Double> medians(List<SortedMap<String, Double>> rounds) {
    var medians = new TreeMap<String, Double>();
    for (var name : rounds.getFirst().keySet()) {
      medians.put(
          name,
          median(rounds.stream().mapToDouble(round -> round.getOrDefault(name, 0.0)).toArray()));
    }
    return medians;
  }

  static double median(double[] values) {
    var sorted = values.clone();
    Arrays.sort(sorted);
    int middle = sorted.length / 2;
    return sorted.length % 2 == 1 ? sorted[middle] : (sorted[middle - 1] + sorted[middle]) / 2;
  }
}
