package io.lumeo.configuration.settings;

import io.lumeo.common.text.Units;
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
      Section.of(Limits.class, "limits", "Limits of some volumes")
          .required("volumes", Listing.atLeastOne(Selector.SECTION), "what any of these selects")
          .optional("iopsDrop", DROP, "by how much below its usual a volume may fall")
          .optional("latency", LATENCY, "how long a volume may take to answer");

  public static final Section<MonitorSettings> SECTION =
      Section.of(MonitorSettings.class, "monitors", "How closely things are watched")
          .defaulting("pollInterval", INTERVAL, "15s", "how often one looks")
          .defaulting("slowestPoll", INTERVAL, "1m", "how rarely one looks while nothing happens")
          .defaulting("iopsDrop", DROP, "50%", "by how much below its usual a volume may fall")
          .defaulting("latency", LATENCY, "100ms", "how long a volume may take to answer")
          .list("limits", LIMITS, "limits of some volumes, the first that matches")
          .checked(MonitorSettings::checkIntervals);

  /// Limits of some volumes; what is empty is as for all.
  public record Limits(
      List<Selector> volumes, Optional<Integer> iopsDropPercent, Optional<Duration> latency) {}

  private static void checkIntervals(Values values) {
    var usual = values.find("pollInterval", Duration.class);
    var slowest = values.find("slowestPoll", Duration.class);
    if (usual.isPresent() && slowest.isPresent() && slowest.get().compareTo(usual.get()) < 0) {
      values.mistake(
          values.has("slowestPoll") ? "slowestPoll" : "pollInterval",
          "the slowest poll (%s) is faster than the usual (%s)"
              .formatted(Units.text(slowest.get()), Units.text(usual.get())));
    }
  }
}
