package io.lumeo.tuning;

import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.common.json.Json;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Parses fio's JSON output. Tolerates notes around it, and fio 2's latencies in microseconds.
final class FioOutputParser {
  private static final double NANOS = 1e9;
  private static final double MICROS = 1e6;

  private FioOutputParser() {}

  /// Returns the first job's metrics; empty if the output is invalid, or the job failed or did no
  /// I/O.
  static Optional<BenchmarkMetrics> parse(String output, FioWorkload workload) {
    int begin = output.indexOf('{');
    int end = output.lastIndexOf('}');
    if (begin < 0 || end < begin) {
      return Optional.empty();
    }
    try {
      var report = Json.readOutput("fio", output.substring(begin, end + 1));
      if (!(Json.at(report, "jobs") instanceof List<?> jobs)
          || jobs.isEmpty()
          || number(jobs.getFirst(), "error") != 0) {
        return Optional.empty();
      }
      return figures(Json.at(jobs.getFirst(), workload.writes() ? "write" : "read"));
    } catch (InvalidJsonException noJson) {
      return Optional.empty();
    }
  }

  private static Optional<BenchmarkMetrics> figures(@Nullable Object side) {
    double iops = number(side, "iops");
    if (iops <= 0) {
      return Optional.empty();
    }
    var bytes = (long) number(side, "io_bytes");
    return Optional.of(
        new BenchmarkMetrics(iops, bytesPerSecond(side), latency(side), percentile(side), bytes));
  }

  private static double bytesPerSecond(@Nullable Object side) {
    return Json.at(side, "bw_bytes") != null ? number(side, "bw_bytes") : number(side, "bw") * 1024;
  }

  private static double latency(@Nullable Object side) {
    return Json.at(side, "lat_ns") != null
        ? number(side, "lat_ns", "mean") / NANOS
        : number(side, "lat", "mean") / MICROS;
  }

  private static double percentile(@Nullable Object side) {
    return Json.at(side, "clat_ns") != null
        ? number(side, "clat_ns", "percentile", "99.000000") / NANOS
        : number(side, "clat", "percentile", "99.000000") / MICROS;
  }

  /// Returns 0 for a missing value.
  private static double number(@Nullable Object tree, String... path) {
    return Json.at(tree, path) instanceof Number number ? number.doubleValue() : 0;
  }
}
