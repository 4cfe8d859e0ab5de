package io.lumeo.lvm.health;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toMap;

import io.lumeo.lvm.inventory.LvmHostState;
import io.lumeo.lvm.report.LogicalVolumeRow;
import io.lumeo.lvm.report.LvmReport;
import io.lumeo.problem.Remedy;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.Volume;
import io.lumeo.storage.health.RemedyAdvisor;
import io.lumeo.storage.plan.Change;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/// A host's state and its inventory, indexed by uuid for the checks: it may have thousands of
/// volumes.
public record LvmHealthCheckContext(
    RemedyAdvisor advisor,
    LvmHostState state,
    Map<String, LogicalVolumeRow> rows,
    Map<String, Volume> volumes,
    Map<String, List<Volume>> volumesByPool) {
  public static LvmHealthCheckContext of(RemedyAdvisor advisor, LvmHostState state) {
    // A copied group has the volume uuids of its original.
    var volumes = advisor.inventory().volumes();
    return new LvmHealthCheckContext(
        advisor,
        state,
        state
            .report()
            .volumes()
            .collect(toMap(LogicalVolumeRow::uuid, row -> row, (one, _) -> one)),
        volumes.stream().collect(toMap(Volume::uuid, volume -> volume, (one, _) -> one)),
        volumes.stream().collect(groupingBy(Volume::pool)));
  }

  public Inventory inventory() {
    return advisor.inventory();
  }

  /// LVM's report of a volume or thin pool of the inventory.
  public LogicalVolumeRow row(String uuid) {
    return Objects.requireNonNull(rows.get(uuid), uuid);
  }

  /// LVM's report of the volume group that is, or contains, the given pool.
  public LvmReport.VolumeGroup group(Pool pool) {
    return state.report().group(inventory().rootPool(pool).uuid()).orElseThrow();
  }

  /// The extent size of a volume's volume group; 0 if unknown.
  long extentBytes(Volume volume) {
    return inventory()
        .pool(volume.pool())
        .map(pool -> inventory().rootPool(pool).unitBytes())
        .orElse(0L);
  }

  List<Volume> volumesIn(Pool pool) {
    return volumesByPool.getOrDefault(pool.uuid(), List.of());
  }

  Optional<Volume> originOf(Volume snapshot) {
    return Optional.ofNullable(volumes.get(String.valueOf(snapshot.origin())));
  }

  /// Returns a remedy that runs a read-only command on this host.
  Remedy diagnosticCommand(String command) {
    return advisor.inspect(command);
  }

  /// Returns remedies that run a maintenance task on a volume group, pool or volume.
  List<Remedy> maintain(String uuid, Change.MaintenanceTask task) {
    return advisor.propose(new Change.Maintain(uuid, task));
  }
}
