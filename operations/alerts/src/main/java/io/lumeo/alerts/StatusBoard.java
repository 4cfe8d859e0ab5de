package io.lumeo.alerts;

import io.lumeo.problem.ProblemCode;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.VolumeNameResolver;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// The [Status] of every system, pool and volume at one moment, and the thresholds in force.
///
/// A status is the worst of the health that the driver reports, a pool's usage, and the conditions
/// of alerts that hold now. Hold times delay notifications only. Silenced alerts count: a silence
/// stops messages, not the problem.
public final class StatusBoard {
  private final List<Rule> rules;
  private final Map<String, Status> systems = new HashMap<>();
  private final Map<List<String>, Status> subjects = new HashMap<>();

  /// The state of one pool or volume, with its name and the reason.
  public record Condition(Status status, String object, String reason) {}

  /// @param rules those in force
  public StatusBoard(List<Rule> rules, List<KnownAlert> alerts) {
    this.rules = List.copyOf(rules);
    for (var known : alerts) {
      var alert = known.alert();
      systems.merge(alert.system(), known.status(), Status::or);
      subjects.merge(List.of(alert.system(), alert.subject()), known.status(), Status::or);
    }
  }

  /// The worst status of all alerts, including those without a system.
  public Status overall() {
    return systems.values().stream().reduce(Status.OK, Status::or);
  }

  /// The status of a system, including its pools and volumes.
  public Status of(Inventory inventory) {
    return unreported(inventory).map(Condition::status).orElse(of(inventory.system()));
  }

  /// The worst status of a system's alerts.
  public Status of(String system) {
    return systems.getOrDefault(system, Status.OK);
  }

  /// The status of a pool, excluding its volumes.
  public Status of(String system, Pool pool) {
    return of(system, pool.uuid()).or(Status.of(pool.health())).or(usage(pool));
  }

  /// The status of a volume and its file system.
  public Status of(String system, Volume volume) {
    return of(system, volume.uuid()).or(Status.of(volume.health()));
  }

  private Status of(String system, String uuid) {
    return subjects.getOrDefault(List.of(system, uuid), Status.OK);
  }

  /// The worst condition in an inventory, if no alert of its system reports one as bad yet.
  public Optional<Condition> unreported(Inventory inventory) {
    var found = new ArrayList<Condition>();
    for (var pool : inventory.pools()) {
      var name = inventory.nameOf(pool);
      found.add(new Condition(Status.of(pool.health()), name, pool.health().reason()));
      found.add(new Condition(usage(pool), name, "its usage is above the threshold"));
    }
    for (var volume : inventory.volumes()) {
      var health = volume.health();
      if (!health.isOk() && !VolumeNameResolver.isTrashed(volume)) {
        found.add(
            new Condition(Status.of(health), inventory.displayNameOf(volume), health.reason()));
      }
    }
    return found.stream()
        .max(Comparator.comparing(Condition::status))
        .filter(worst -> worst.status().compareTo(of(inventory.system())) > 0);
  }

  /// The status of a pool's data and metadata usage.
  public Status usage(Pool pool) {
    if (!pool.isThin()) {
      return Status.OK;
    }
    var metadata = pool.metadata();
    return poolData()
        .status(pool.data().ratio())
        .or(metadata == null ? Status.OK : poolMetadata().status(metadata.ratio()));
  }

  /// The thresholds for thin pool data.
  public Thresholds poolData() {
    return thresholds(ProblemCode.POOL_DATA_FULL);
  }

  /// The thresholds for thin pool metadata.
  public Thresholds poolMetadata() {
    return thresholds(ProblemCode.POOL_METADATA_FULL);
  }

  /// The thresholds for the store of a classic snapshot.
  public Thresholds snapshotStore() {
    return thresholds(ProblemCode.SNAPSHOT_FULL);
  }

  /// The thresholds for a mounted file system.
  public Thresholds fileSystem() {
    return thresholds(ProblemCode.FILE_SYSTEM_FULL);
  }

  private Thresholds thresholds(ProblemCode code) {
    return rules.stream()
        .filter(rule -> rule.code() == code)
        .findFirst()
        .map(Thresholds::of)
        .orElse(Thresholds.NONE);
  }
}
