package io.lumeo.cli.replica;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The options of the commands that set how long copies are kept.
final class ReplicaRetentionOptions extends ReplicaEditOptions {
  @Option(
      names = "--keep-hourly",
      paramLabel = "N",
      description = "Number of hourly copies to keep.")
  @Nullable Integer hourly;

  @Option(
      names = "--keep-daily",
      paramLabel = "N",
      description =
          "Number of daily copies to keep (without any --keep-* option: 7 daily, 4 weekly, 12 monthly).")
  @Nullable Integer daily;

  @Option(
      names = "--keep-weekly",
      paramLabel = "N",
      description = "Number of weekly copies to keep.")
  @Nullable Integer weekly;

  @Option(
      names = "--keep-monthly",
      paramLabel = "N",
      description = "Number of monthly copies to keep.")
  @Nullable Integer monthly;

  @Option(
      names = "--keep-yearly",
      paramLabel = "N",
      description = "Number of yearly copies to keep.")
  @Nullable Integer yearly;

  /// The counts that were given, by their keys under `retention:`.
  Map<String, Object> counts() {
    var counts = new LinkedHashMap<String, Object>();
    Optional.ofNullable(hourly).ifPresent(count -> counts.put("hourly", count));
    Optional.ofNullable(daily).ifPresent(count -> counts.put("daily", count));
    Optional.ofNullable(weekly).ifPresent(count -> counts.put("weekly", count));
    Optional.ofNullable(monthly).ifPresent(count -> counts.put("monthly", count));
    Optional.ofNullable(yearly).ifPresent(count -> counts.put("yearly", count));
    return counts;
  }
}
