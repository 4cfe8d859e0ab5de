package io.lumeo.service.monitoring;

import io.lumeo.agent.watch.Demand;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/// One volume's load, as `lumeo forecast --load` prints it.
///
/// @param layout the kind of volume that was measured
/// @param percent of what such a volume could do, kept up through the busiest quarter of an hour of
///   the last day
/// @param early by when it is asked for all of that in one of ten cases
/// @param likely in half of them
/// @param late in nine of ten
public record LoadLine(
    String host,
    String object,
    String uuid,
    String layout,
    long percent,
    @Nullable Instant early,
    @Nullable Instant likely,
    @Nullable Instant late,
    String confidence) {

  static LoadLine of(String host, String object, Demand demand) {
    var when = demand.reachesLimit();
    return new LoadLine(
        host,
        object,
        demand.uuid(),
        demand.layout(),
        Math.round(demand.share() * 100),
        when.early(),
        when.likely(),
        when.late(),
        demand.outlook().confidence(1).text());
  }
}
