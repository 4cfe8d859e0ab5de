package io.lumeo.agent.watch;

import io.lumeo.agent.PollResult;
import io.lumeo.forecasts.Load;
import io.lumeo.forecasts.Sample;
import io.lumeo.forecasts.SeriesKey;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.UsageSample;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// The latest poll, inventory and recent measurements of one host. A value.
///
/// @param look the latest
/// @param inventory the latest there is, or null if there never was one
/// @param usage what is fuller or emptier since the inventory; of a host that does not answer, what
///   was seen last
/// @param used what was used in the last minutes, of what fills, oldest first
/// @param loads what volumes did in the last minutes, by uuid, oldest first
/// @param problem why the kernel's counters could not be read, or empty
record HostStatus(
    PollResult look,
    @Nullable Inventory inventory,
    List<UsageSample> usage,
    Map<SeriesKey, List<Sample>> used,
    Map<String, List<Load>> loads,
    String problem) {

  String host() {
    return look.host().name();
  }

  boolean isReachable() {
    return look instanceof PollResult.Seen;
  }

  /// When it last answered, or null if it never did.
  @Nullable Instant seenAt() {
    return switch (look) {
      case PollResult.Seen seen -> seen.at();
      case PollResult.Missed missed -> missed.last() == null ? null : missed.last().takenAt();
    };
  }
}
