package io.lumeo.agent.runs;

import io.lumeo.agent.ActionResult;
import io.lumeo.agent.ChangeService;
import io.lumeo.agent.HostSetup;
import io.lumeo.agent.Intent;
import io.lumeo.agent.TimeSource;
import io.lumeo.configuration.TrimSettings;
import io.lumeo.storage.Capability;
import io.lumeo.storage.Change;
import io.lumeo.storage.Health;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.Volume;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/// Trims file systems one volume at a time, and reports the bytes returned to their pools.
public final class TrimRun {
  private final ChangeService changes;
  private final TimeSource time;
  private final BooleanSupplier stopping;

  public TrimRun(ChangeService changes, TimeSource time, BooleanSupplier stopping) {
    this.changes = changes;
    this.time = time;
    this.stopping = stopping;
  }

  /// The result of a trim run.
  ///
  /// @param reclaimedBytes the drop in the trimmed volumes' usage, each at least 0; empty if
  ///   unknown for all
  public record Gain(RunReport report, OptionalLong reclaimedBytes) {

    /// In one sentence.
    public String detail() {
      return reclaimedBytes.isEmpty()
          ? report.detail()
          : "%d bytes given back; %s".formatted(reclaimedBytes.getAsLong(), report.detail());
    }
  }

  /// The volumes of a host that a trim is for and that can be trimmed now.
  public static List<Volume> volumes(TrimSettings settings, String host, Inventory inventory) {
    return VolumeSelection.selected(host, inventory, settings.volumes(), List.of()).stream()
        .filter(volume -> volume.can(Capability.TRIM))
        .toList();
  }

  /// Trims volumes.
  ///
  /// @param volumes their uuids
  /// @throws StorageFailure if the host cannot be looked at before
  /// @throws IOException if it cannot be recorded
  public Gain run(HostSetup host, TrimSettings settings, Collection<String> volumes)
      throws StorageFailure, IOException {
    var before = host.system().inventory();
    var report = new RunReport.Builder();
    for (var uuid : volumes) {
      var volume = before.volume(uuid);
      if (volume.isPresent()) {
        var intent = Intent.scheduled("trim:" + settings.name(), "volume.trim", host.name(), uuid);
        var degraded = degraded(before, volume.get());
        report.add(
            before.nameOf(volume.get()),
            degraded.isPresent()
                ? changes.refuse(
                    intent, "it waits until this is mended: " + degraded.get().reason())
                : changes.attempt(
                    host.system(),
                    intent,
                    new Change.Trim(uuid),
                    "as configured",
                    new Deadline(time, settings.deadline(), stopping)));
      }
    }
    var done = report.build();
    return new Gain(done, reclaimed(done));
  }

  /// A degraded or rebuilding volume gets no extra load: a trim can wait.
  private static Optional<Health> degraded(Inventory inventory, Volume volume) {
    var pool = inventory.pool(volume.pool());
    return Stream.concat(Stream.of(volume.health()), pool.map(Pool::health).stream())
        .filter(health -> health.state() == Health.State.DEGRADED)
        .findFirst();
  }

  private static OptionalLong reclaimed(RunReport report) {
    var known =
        report.lines().stream()
            .map(RunReport.Line::result)
            .flatMap(result ->
                result instanceof ActionResult.Done(_, var bytes) && bytes.isPresent()
                    ? Stream.of(bytes.getAsLong())
                    : Stream.of())
            .toList();
    return known.isEmpty()
        ? OptionalLong.empty()
        : OptionalLong.of(known.stream().mapToLong(Long::longValue).sum());
  }
}
