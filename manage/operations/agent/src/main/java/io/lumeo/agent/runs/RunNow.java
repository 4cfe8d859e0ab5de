package io.lumeo.agent.runs;

import io.lumeo.agent.ChangeService;
import io.lumeo.agent.ForecastSource;
import io.lumeo.agent.HostSetup;
import io.lumeo.agent.Ledger;
import io.lumeo.agent.RunHistory;
import io.lumeo.agent.RunRecord;
import io.lumeo.agent.Task;
import io.lumeo.configuration.TrashSettings;
import io.lumeo.policies.RunKey;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.Volume;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// A manual run of a policy: hooks and snapshots, then retention. It decides as the agent would.
///
/// @param changes a dry one decides the same and does nothing
/// @param forecasts forecasts for a freshly polled host
/// @param trash how long what is deleted can be taken back
public record RunNow(
    ChangeService changes,
    Ledger ledger,
    RunHistory runs,
    Foreseeing forecasts,
    Supplier<TrashSettings> trash,
    InstantSource clock) {

  /// Builds forecasts from a poll.
  @FunctionalInterface
  public interface Foreseeing {
    ForecastSource of(HostSetup host, Inventory inventory, Instant now);
  }

  /// The result on one host.
  ///
  /// @param selected how many volumes the policy is for there
  /// @param made the results of its hooks and snapshots
  /// @param deleted the results of its retention
  public record Ended(int selected, RunReport made, RunReport deleted) {
    /// Both, in this order.
    public RunReport report() {
      return new RunReport(Stream.concat(made.lines().stream(), deleted.lines().stream()).toList());
    }
  }

  /// Runs it for one host.
  ///
  /// @throws StorageFailure if the host cannot be looked at
  /// @throws IOException if it cannot be recorded
  public Ended run(HostSetup host, ResolvedPolicy terms)
      throws StorageFailure, IOException, InterruptedException {
    var inventory = host.system().outline();
    var volumes = terms.volumes(host.name(), inventory);
    if (!changes.isDry()) {
      runs.selected(Task.snapshot(terms.id()), host.name(), volumes.size());
    }
    var made =
        volumes.isEmpty() ? new RunReport(List.of()) : snapshots(host, terms, inventory, volumes);
    var deleted =
        new RetentionRun(changes, trash)
            .runAfter(made, host, terms, Set.of(), clock.instant(), Duration.ZERO);
    return new Ended(volumes.size(), made, deleted);
  }

  private RunReport snapshots(
      HostSetup host, ResolvedPolicy terms, Inventory inventory, List<Volume> volumes)
      throws StorageFailure, IOException, InterruptedException {
    var began = clock.instant().truncatedTo(ChronoUnit.SECONDS);
    var made =
        new SnapshotRun(
                changes, ledger, forecasts.of(host, inventory, clock.instant()), trash, clock)
            .run(
                host,
                terms,
                new RunKey(terms.id(), began),
                volumes.stream().map(Volume::uuid).toList(),
                inventory);
    if (!changes.isDry()) {
      runs.add(
          Task.snapshot(terms.id()),
          host.name(),
          began,
          new RunRecord.End(clock.instant(), made.result(), made.detail()));
    }
    return made;
  }
}
