package io.lumeo.agent;

import io.lumeo.storage.Inventory;
import io.lumeo.storage.UsageSample;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The result of polling one host.
public sealed interface PollResult {
  HostSetup host();

  Instant at();

  /// The host answered.
  ///
  /// @param inventory the latest there is; `inventory.takenAt()` says from when
  /// @param usage what is fuller or emptier since, in place of the inventory's figures
  /// @param cost how long the poll took
  record Seen(
      HostSetup host, Instant at, Inventory inventory, List<UsageSample> usage, Duration cost)
      implements PollResult {
    public Seen {
      usage = List.copyOf(usage);
    }
  }

  /// The host did not answer.
  ///
  /// @param reason in one sentence
  /// @param last the latest inventory there is, or null if there never was one
  record Missed(HostSetup host, Instant at, String reason, @Nullable Inventory last)
      implements PollResult {}
}
