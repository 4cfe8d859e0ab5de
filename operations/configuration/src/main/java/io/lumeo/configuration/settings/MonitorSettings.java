package io.lumeo.configuration.settings;

import io.lumeo.common.text.UnitFormat;
import io.lumeo.configuration.syntax.Listing;
import io.lumeo.configuration.syntax.Scalar;
import io.lumeo.configuration.syntax.Scalars;
import io.lumeo.configuration.syntax.Section;
import io.lumeo.configuration.syntax.Values;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// The poll intervals and performance limits of monitoring.
public record MonitorSettings(
    Duration pollInterval,
    Duration slowestPoll,
    int iopsDropPercent,
    Duration latency,
    List<Limits> limits) {
  private static final Scalar<Duration> INTERVAL = Scalars.duration("1s", "1h");
  private static final Scalar<Duration> LATENCY = Scalars.duration("1ms", "1m");
  private static final Scalar<Integer> DROP = Scalars.share(1, 99);

  private static final Section<Limits> LIMITS =
      Section.of(Limits.class, "limits", "Performance thresholds for selected volumes")
          .required("volumes", Listing.atLeastOne(Selector.SECTION), "volume selectors; a volume must match at least one")
          .optional("iopsDrop", DROP, "the tolerated drop of a volume's IOPS below its baseline")
          .optional("latency", LATENCY, "the tolerated latency of a volume");

  public static final Section<MonitorSettings> SECTION =
      Section.of(MonitorSettings.class, "monitors", "Poll intervals and performance thresholds")
          .defaulting("pollInterval", INTERVAL, "15s", "the normal poll interval")
          .defaulting("maxPollInterval", INTERVAL, "1m", "the maximum poll interval, for idle systems")
          .defaulting("iopsDrop", DROP, "50%", "the tolerated drop of a volume's IOPS below its baseline")
          .defaulting("latency", LATENCY, "100ms", "the tolerated latency of a volume")
          .list("limits", LIMITS, "per-volume thresholds; the first match applies")
          .checked(MonitorSettings::checkIntervals);

  /// Thresholds for selected volumes; empty values inherit the global ones.
  public record Limits(
      List<Selector> volumes, Optional<Integer> iopsDropPercent, Optional<Duration> latency) {}

  private static void checkIntervals(Values values) {
    var usual = values.find("pollInterval", Duration.class);
    var slowest = values.find("maxPollInterval", Duration.class);
    if (usual.isPresent() && slowest.isPresent() && slowest.get().compareTo(usual.get()) < 0) {
      values.mistake(
          values.has("maxPollInterval") ? "maxPollInterval" : "pollInterval",
          "maxPollInterval (%s) must not be shorter than pollInterval (%s)"
              .formatted(UnitFormat.format(slowest.get()), UnitFormat.format(usual.get())));
    }
  }
}
