package io.lumeo.agent.watch;

import io.lumeo.agent.PollResult;
import io.lumeo.agent.forecast.Capacity;
import io.lumeo.forecasts.Full;
import io.lumeo.forecasts.Load;
import io.lumeo.forecasts.Sample;
import io.lumeo.forecasts.SeriesKey;
import io.lumeo.forecasts.trend.FastBurn;
import io.lumeo.storage.Inventory;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// The latest poll, inventory and recent measurements of one host. A value.
///
/// @param look the latest
/// @param inventory the latest there is, or null if there never was one
/// @param used what was used in the last minutes, of what fills, oldest first
/// @param burns how fast each of those fills now
/// @param loads what volumes did in the last minutes, by uuid, oldest first
/// @param problem why the kernel's counters could not be read, or empty
public record HostStatus(
    PollResult look,
    @Nullable Inventory inventory,
    Map<SeriesKey, List<Sample>> used,
    Map<SeriesKey, FastBurn> burns,
    Map<String, List<Load>> loads,
    String problem) {

  /// A poll without any history.
  static HostStatus of(PollResult look) {
    var inventory =
        switch (look) {
          case PollResult.Seen seen -> seen.inventory();
          case PollResult.Missed missed -> missed.last();
        };
    return new HostStatus(look, inventory, Map.of(), Map.of(), Map.of(), "");
  }

  /// The inventories of those that have one.
  static List<Inventory> inventories(List<HostStatus> hosts) {
    return hosts.stream().map(HostStatus::inventory).filter(Objects::nonNull).toList();
  }

  /// The fill rates that recent samples show.
  static Map<SeriesKey, FastBurn> burns(
      List<Capacity> capacities, Map<SeriesKey, List<Sample>> used, Instant now) {
    var burns = new HashMap<SeriesKey, FastBurn>();
    for (var capacity : capacities) {
      var recent = used.get(capacity.series());
      var limit = (double) capacity.usage().sizeBytes();
      if (recent != null) {
        burns.put(
            capacity.series(),
            capacity.what() == Full.FILE_SYSTEM
                ? FastBurn.ofFew(recent, limit)
                : FastBurn.of(recent, limit, now));
      }
    }
    return burns;
  }

  public String host() {
    return look.host().name();
  }

  public boolean isReachable() {
    return look instanceof PollResult.Seen;
  }
}
