package io.lumeo.cli.replica;

import java.util.LinkedHashMap;
import java.util.Map;
import picocli.CommandLine.Option;

/// The options of the commands that set how long copies are kept.
final class ReplicaRetentionOptions extends ReplicaEditOptions {
  private final Map<String, Object> counts = new LinkedHashMap<>();

  @Option(
      names = "--keep-hourly",
      paramLabel = "N",
      description = "Number of hourly copies to keep.")
  void hourly(int count) {
    counts.put("hourly", count);
  }

  @Option(
      names = "--keep-daily",
      paramLabel = "N",
      description =
          "Number of daily copies to keep (without any --keep-* option: 7 daily, 4 weekly, 12 monthly).")
  void daily(int count) {
    counts.put("daily", count);
  }

  @Option(
      names = "--keep-weekly",
      paramLabel = "N",
      description = "Number of weekly copies to keep.")
  void weekly(int count) {
    counts.put("weekly", count);
  }

  @Option(
      names = "--keep-monthly",
      paramLabel = "N",
      description = "Number of monthly copies to keep.")
  void monthly(int count) {
    counts.put("monthly", count);
  }

  @Option(
      names = "--keep-yearly",
      paramLabel = "N",
      description = "Number of yearly copies to keep.")
  void yearly(int count) {
    counts.put("yearly", count);
  }

  /// The counts that were given, by their keys under `retention:`.
  Map<String, Object> counts() {
    return counts;
  }
}
