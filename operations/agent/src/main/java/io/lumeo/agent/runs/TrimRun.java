package io.lumeo.agent.runs;

import io.lumeo.agent.JobRunContext;
import io.lumeo.block.StorageException;
import io.lumeo.changes.JobActionResult;
import io.lumeo.configuration.settings.TrimSettings;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.Volume;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.plan.Change;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/// A run that trims file systems one volume at a time, and the bytes it returned to their pools.
public record TrimRun(JobRunReport report) {

  /// The volumes of a host that a trim is for and that can be trimmed now.
  public static List<Volume> volumes(TrimSettings settings, String host, Inventory inventory) {
    return VolumeSelection.selected(host, inventory, settings.volumes(), List.of()).stream()
        .filter(volume -> volume.supports(StorageCapability.TRIM))
        .toList();
  }

  /// Trims volumes.
  ///
  /// @param volumes their uuids
  /// @throws StorageException if the host cannot be read before
  public static TrimRun run(
      JobRunContext context, TrimSettings settings, Collection<String> volumes) throws IOException {
    var before = context.system().inventory();
    var report = new JobRunReport();
    for (var uuid : volumes) {
      var volume = before.volume(uuid);
      if (volume.isPresent()) {
        var intent =
            context
                .intent("trim:" + settings.name(), "volume.trim", uuid)
                .withName(volume.get().name());
        var degraded = degraded(before, volume.get());
        report.add(
            before.nameOf(volume.get()),
            degraded.isPresent()
                ? context.refuse(
                    intent, "postponed while the storage is degraded: " + degraded.get().reason())
                : context
                    .state()
                    .changes()
                    .attempt(
                        context.system(),
                        intent,
                        new Change.Trim(uuid),
                        "as configured",
                        new JobRunDeadline(
                            context.state().time(), settings.deadline(), context.stopping())));
      }
    }
    return new TrimRun(report);
  }

  /// A degraded or rebuilding volume gets no extra load: a trim can wait.
  private static Optional<HealthStatus> degraded(Inventory inventory, Volume volume) {
    var pool = inventory.pool(volume.pool());
    return Stream.concat(Stream.of(volume.health()), pool.map(Pool::health).stream())
        .filter(health -> health.state() == HealthStatus.State.DEGRADED)
        .findFirst();
  }

  /// The drop in the trimmed volumes' usage, each at least 0; empty if unknown for all.
  public OptionalLong reclaimedBytes() {
    return report.lines().stream()
        .flatMapToLong(line ->
            line.result() instanceof JobActionResult.Done(_, var bytes)
                ? bytes.stream()
                : LongStream.of())
        .reduce(Long::sum);
  }

  /// Summarizes the run and the reclaimed bytes in one sentence.
  public String detail() {
    var bytes = reclaimedBytes();
    return bytes.isEmpty()
        ? report.detail()
        : "%d bytes reclaimed; %s".formatted(bytes.getAsLong(), report.detail());
  }
}
