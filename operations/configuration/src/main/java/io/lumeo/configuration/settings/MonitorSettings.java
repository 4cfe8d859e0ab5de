package io.lumeo.configuration.settings;

import io.lumeo.common.text.UnitFormat;
import io.lumeo.configuration.syntax.ConfigListType;
import io.lumeo.configuration.syntax.ConfigScalarType;
import io.lumeo.configuration.syntax.ConfigScalarTypes;
import io.lumeo.configuration.syntax.ConfigSection;
import io.lumeo.configuration.syntax.ConfigValues;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// The poll intervals and performance limits of monitoring.
public record MonitorSettings(
    Duration pollInterval,
    Duration maxPollInterval,
    int iopsDropPercent,
    Duration latency,
    List<VolumeThresholds> limits) {
  private static final ConfigScalarType<Duration> INTERVAL = ConfigScalarTypes.duration("1s", "1h");
  private static final ConfigScalarType<Duration> LATENCY = ConfigScalarTypes.duration("1ms", "1m");
  private static final ConfigScalarType<Integer> DROP = ConfigScalarTypes.percentage(1, 99);

  private static final ConfigSection<VolumeThresholds> LIMITS =
      ConfigSection.of(
              VolumeThresholds.class, "limits", "Performance thresholds for selected volumes")
          .required(
              "volumes",
              ConfigListType.atLeastOne(VolumeSelector.SECTION),
              "volume selectors; a volume must match at least one")
          .optional("iopsDrop", DROP, "the tolerated drop of a volume's IOPS below its baseline")
          .optional("latency", LATENCY, "the tolerated latency of a volume");

  public static final ConfigSection<MonitorSettings> SECTION =
      ConfigSection.of(
              MonitorSettings.class, "monitors", "Poll intervals and performance thresholds")
          .withDefault("pollInterval", INTERVAL, "15s", "the normal poll interval")
          .withDefault(
              "maxPollInterval", INTERVAL, "1m", "the maximum poll interval, for idle systems")
          .withDefault(
              "iopsDrop", DROP, "50%", "the tolerated drop of a volume's IOPS below its baseline")
          .withDefault("latency", LATENCY, "100ms", "the tolerated latency of a volume")
          .list("limits", LIMITS, "per-volume thresholds; the first match applies")
          .withCheck(MonitorSettings::checkIntervals);

  /// Thresholds for selected volumes; empty values inherit the global ones.
  public record VolumeThresholds(
      List<VolumeSelector> volumes,
      Optional<Integer> iopsDropPercent,
      Optional<Duration> latency) {}

  private static void checkIntervals(ConfigValues values) {
    var interval = values.find("pollInterval", Duration.class);
    var maxInterval = values.find("maxPollInterval", Duration.class);
    if (interval.isPresent()
        && maxInterval.isPresent()
        && maxInterval.get().compareTo(interval.get()) < 0) {
      values.addError(
          values.has("maxPollInterval") ? "maxPollInterval" : "pollInterval",
          "maxPollInterval (%s) must not be shorter than pollInterval (%s)"
              .formatted(UnitFormat.format(maxInterval.get()), UnitFormat.format(interval.get())));
    }
  }
}
