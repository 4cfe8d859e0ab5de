package io.lumeo.alerts;

import io.lumeo.storage.Pool;
import io.lumeo.storage.Trouble;
import io.lumeo.storage.Volume;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// The [Status] of every system, pool and volume at one moment, and the thresholds in force.
/// Silenced alerts count: a silence stops messages, not the trouble.
public final class StatusBoard {
  private final List<Rule> rules;
  private final Map<String, Status> systems = new HashMap<>();
  private final Map<List<String>, Status> subjects = new HashMap<>();

  /// @param rules those in force
  public StatusBoard(List<Rule> rules, List<KnownAlert> alerts) {
    this.rules = List.copyOf(rules);
    for (var known : alerts) {
      var alert = known.alert();
      if (alert.phase() == Alert.Phase.FIRING) {
        var status = Status.of(known.severity());
        systems.merge(alert.system(), status, Status::or);
        subjects.merge(List.of(alert.system(), alert.subject()), status, Status::or);
      }
    }
  }

  /// Of all alerts, also those that are about no system.
  public Status overall() {
    return systems.values().stream().reduce(Status.OK, Status::or);
  }

  /// Of a system and all that is in it.
  public Status of(String system) {
    return systems.getOrDefault(system, Status.OK);
  }

  /// Of a pool itself, without its volumes.
  public Status of(String system, Pool pool) {
    return of(system, pool.uuid()).or(Status.of(pool.health()));
  }

  /// Of a volume and its file system.
  public Status of(String system, Volume volume) {
    return of(system, volume.uuid()).or(Status.of(volume.health()));
  }

  private Status of(String system, String uuid) {
    return subjects.getOrDefault(List.of(system, uuid), Status.OK);
  }

  /// Of the data of a pool that hands out space as it is written.
  public Thresholds poolData() {
    return thresholds(Trouble.POOL_DATA_FULL);
  }

  /// Of the metadata of such a pool.
  public Thresholds poolMetadata() {
    return thresholds(Trouble.POOL_METADATA_FULL);
  }

  /// Of the store of a classic snapshot.
  public Thresholds snapshotStore() {
    return thresholds(Trouble.SNAPSHOT_FULL);
  }

  /// Of a mounted file system.
  public Thresholds fileSystem() {
    return thresholds(Trouble.FILE_SYSTEM_FULL);
  }

  private Thresholds thresholds(Trouble trouble) {
    return rules.stream()
        .filter(rule -> rule.trouble() == trouble)
        .findFirst()
        .map(Thresholds::of)
        .orElse(Thresholds.NONE);
  }
}
