package io.lumeo.agent.monitoring;

import io.lumeo.agent.PollResult;
import io.lumeo.agent.forecast.CapacityUsage;
import io.lumeo.forecasts.CapacityKind;
import io.lumeo.forecasts.DiskLoadSample;
import io.lumeo.forecasts.SeriesKey;
import io.lumeo.forecasts.TimeSeriesSample;
import io.lumeo.forecasts.trend.BurstFillRate;
import io.lumeo.storage.Inventory;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// The latest poll, inventory and recent measurements of one host.
///
/// @param lastPoll the latest poll
/// @param inventory the latest inventory, or null if none was ever read
/// @param used recent usage samples of each resource that can fill up, oldest first
/// @param burns the current fill rate of each such resource
/// @param loads recent I/O load by volume uuid, oldest first
/// @param problem why the kernel's counters could not be read, or empty
public record HostStatus(
    PollResult lastPoll,
    @Nullable Inventory inventory,
    Map<SeriesKey, List<TimeSeriesSample>> used,
    Map<SeriesKey, BurstFillRate> burns,
    Map<String, List<DiskLoadSample>> loads,
    String problem) {

  /// A poll without any history.
  static HostStatus of(PollResult lastPoll) {
    var inventory =
        switch (lastPoll) {
          case PollResult.Success seen -> seen.inventory();
          case PollResult.Failure missed -> missed.last();
        };
    return new HostStatus(lastPoll, inventory, Map.of(), Map.of(), Map.of(), "");
  }

  /// The inventories of those that have one.
  static List<Inventory> inventories(List<HostStatus> hosts) {
    return hosts.stream().map(HostStatus::inventory).filter(Objects::nonNull).toList();
  }

  /// The fill rates that recent samples show.
  static Map<SeriesKey, BurstFillRate> burns(
      List<CapacityUsage> capacities, Map<SeriesKey, List<TimeSeriesSample>> used, Instant now) {
    var burns = new HashMap<SeriesKey, BurstFillRate>();
    for (var capacity : capacities) {
      var recent = used.get(capacity.series());
      var limit = (double) capacity.usage().sizeBytes();
      if (recent != null) {
        burns.put(
            capacity.series(),
            capacity.resource() == CapacityKind.FILE_SYSTEM
                ? BurstFillRate.ofSparse(recent, limit)
                : BurstFillRate.of(recent, limit, now));
      }
    }
    return burns;
  }

  public String host() {
    return lastPoll.host().name();
  }

  public boolean isReachable() {
    return lastPoll instanceof PollResult.Success;
  }
}
