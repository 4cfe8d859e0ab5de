package io.lumeo.agent;

import io.lumeo.storage.Inventory;
import io.lumeo.storage.UsageSample;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The result of polling one host.
public sealed interface PollResult {
  ManagedHost host();

  Instant at();

  /// A successful poll.
  ///
  /// @param inventory the latest inventory, taken at `inventory.takenAt()`
  /// @param usage newer usage figures, which override the inventory's
  /// @param cost the duration of the poll
  /// @param isRefresh whether it only shows a change, whose caller waits for it
  record Success(
      ManagedHost host,
      Instant at,
      Inventory inventory,
      List<UsageSample> usage,
      Duration cost,
      boolean isRefresh)
      implements PollResult {
    public Success {
      usage = List.copyOf(usage);
    }

    /// Creates the result of a regular poll.
    public Success(
        ManagedHost host, Instant at, Inventory inventory, List<UsageSample> usage, Duration cost) {
      this(host, at, inventory, usage, cost, false);
    }
  }

  /// A failed poll.
  ///
  /// @param reason one sentence
  /// @param last the latest inventory, or null if there is none
  record Failure(ManagedHost host, Instant at, String reason, @Nullable Inventory last)
      implements PollResult {}
}
