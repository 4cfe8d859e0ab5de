package io.lumeo.alerts;

import io.lumeo.problem.ProblemCode;
import io.lumeo.storage.FileSystemInfo;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.Volume;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.naming.VolumeNameResolver;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// The [DisplayedHealthStatus] of every system, pool and volume at one moment, and the thresholds
/// in force.
///
/// A status is the worst of the health that the driver reports, a pool's usage, and the conditions
/// of alerts that hold now. Hold times delay notifications only. Silenced alerts count: a silence
/// stops messages, not the problem.
public final class HealthOverview {
  private final List<AlertRule> rules;
  private final Map<String, DisplayedHealthStatus> systems = new HashMap<>();
  private final Map<List<String>, DisplayedHealthStatus> subjects = new HashMap<>();

  /// The state of one pool or volume, with its name and the reason.
  public record Condition(DisplayedHealthStatus status, String object, String reason) {}

  /// @param rules those in force
  public HealthOverview(List<AlertRule> rules, List<AlertDetails> alerts) {
    this.rules = List.copyOf(rules);
    alerts.forEach(known -> add(known.alert(), known.status()));
  }

  static HealthOverview ofSummaries(List<AlertRule> rules, List<AlertSummary> alerts) {
    var overview = new HealthOverview(rules, List.of());
    alerts.forEach(summary -> overview.add(summary.alert(), summary.status()));
    return overview;
  }

  private void add(Alert alert, DisplayedHealthStatus status) {
    systems.merge(alert.system(), status, DisplayedHealthStatus::or);
    subjects.merge(List.of(alert.system(), alert.subject()), status, DisplayedHealthStatus::or);
  }

  /// The worst status of all alerts, including those without a system.
  public DisplayedHealthStatus overall() {
    return systems.values().stream().reduce(DisplayedHealthStatus.OK, DisplayedHealthStatus::or);
  }

  /// The status of a system, including its pools and volumes.
  public DisplayedHealthStatus of(Inventory inventory) {
    return unreported(inventory).map(Condition::status).orElse(of(inventory.system()));
  }

  /// The worst status of a system's alerts.
  public DisplayedHealthStatus of(String system) {
    return systems.getOrDefault(system, DisplayedHealthStatus.OK);
  }

  /// The status of a pool, excluding its volumes.
  public DisplayedHealthStatus of(String system, Pool pool) {
    return of(system, pool.uuid()).or(DisplayedHealthStatus.of(pool.health())).or(usage(pool));
  }

  /// The status of a volume and its file system.
  public DisplayedHealthStatus of(String system, Volume volume) {
    return of(system, volume.uuid())
        .or(DisplayedHealthStatus.of(healthOf(volume)))
        .or(fileSystemUsage(volume));
  }

  /// The health of a volume, or else of its mount.
  public static HealthStatus healthOf(Volume volume) {
    var mounted = volume.fileSystem();
    if (mounted == null || mounted.problem() == null || !volume.health().isOk()) {
      return volume.health();
    }
    return new HealthStatus(
        mounted.state() == FileSystemInfo.MountState.FAILED
            ? HealthStatus.State.FAILED
            : HealthStatus.State.DEGRADED,
        mounted.problem());
  }

  private DisplayedHealthStatus fileSystemUsage(Volume volume) {
    var mounted = volume.fileSystem();
    return mounted == null
            || mounted.usage() == null
            || mounted.state() != FileSystemInfo.MountState.READ_WRITE
        ? DisplayedHealthStatus.OK
        : fileSystem().status(mounted.usage().ratio());
  }

  private DisplayedHealthStatus of(String system, String uuid) {
    return subjects.getOrDefault(List.of(system, uuid), DisplayedHealthStatus.OK);
  }

  /// The worst condition in an inventory, if no alert of its system reports one as bad yet.
  public Optional<Condition> unreported(Inventory inventory) {
    var found = new ArrayList<Condition>();
    for (var pool : inventory.pools()) {
      var name = inventory.nameOf(pool);
      found.add(
          new Condition(DisplayedHealthStatus.of(pool.health()), name, pool.health().reason()));
      found.add(new Condition(usage(pool), name, "its usage is above the threshold"));
    }
    for (var volume : inventory.volumes()) {
      var usage = fileSystemUsage(volume);
      if (usage != DisplayedHealthStatus.OK) {
        found.add(
            new Condition(
                usage, inventory.displayNameOf(volume), "its file system is nearly full"));
      }
      var health = healthOf(volume);
      if (!health.isOk() && !VolumeNameResolver.isTrashed(volume)) {
        found.add(
            new Condition(
                DisplayedHealthStatus.of(health),
                inventory.displayNameOf(volume),
                health.reason()));
      }
    }
    return found.stream()
        .max(Comparator.comparing(Condition::status))
        .filter(worst -> worst.status().compareTo(of(inventory.system())) > 0);
  }

  /// The status of a pool's data and metadata usage, and of the disks under it.
  public DisplayedHealthStatus usage(Pool pool) {
    if (!pool.isThin()) {
      return DisplayedHealthStatus.OK;
    }
    var metadata = pool.metadataCapacity();
    return poolData()
        .status(pool.dataCapacity().ratio())
        .or(
            pool.fullestDisk()
                .map(disk -> thresholds(ProblemCode.POOL_DISK_FULL).status(disk.ratio()))
                .orElse(DisplayedHealthStatus.OK))
        .or(metadata == null ? DisplayedHealthStatus.OK : poolMetadata().status(metadata.ratio()));
  }

  /// The thresholds for thin pool data.
  public UsageThresholds poolData() {
    return thresholds(ProblemCode.POOL_DATA_FULL);
  }

  /// The thresholds for thin pool metadata.
  public UsageThresholds poolMetadata() {
    return thresholds(ProblemCode.POOL_METADATA_FULL);
  }

  /// The thresholds for the store of a classic snapshot.
  public UsageThresholds snapshotStore() {
    return thresholds(ProblemCode.SNAPSHOT_FULL);
  }

  /// The thresholds for a mounted file system.
  public UsageThresholds fileSystem() {
    return thresholds(ProblemCode.FILE_SYSTEM_FULL);
  }

  private UsageThresholds thresholds(ProblemCode code) {
    return rules.stream()
        .filter(rule -> rule.code() == code)
        .findFirst()
        .map(UsageThresholds::of)
        .orElse(UsageThresholds.NONE);
  }
}
