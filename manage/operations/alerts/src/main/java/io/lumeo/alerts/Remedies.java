package io.lumeo.alerts;

import io.lumeo.storage.Advice;
import io.lumeo.storage.Advisor;
import io.lumeo.storage.Change;
import io.lumeo.storage.Pool;
import io.lumeo.storage.Volume;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/// Finds the remedies of alerts for one evaluation. A host's advisor is fetched once, and only if
/// the host has an alert.
final class Remedies {
  private static final System.Logger LOG = System.getLogger(Remedies.class.getName());

  private final Function<String, Optional<Advisor>> advisors;
  private final Map<String, Optional<Advisor>> byHost = new HashMap<>();

  Remedies(Function<String, Optional<Advisor>> advisors) {
    this.advisors = advisors;
  }

  /// Nothing where no change of storage mends it.
  List<Advice> of(Alert alert) {
    if (alert.subject().isEmpty()) {
      return List.of();
    }
    try {
      return byHost
          .computeIfAbsent(alert.system(), advisors)
          .flatMap(advisor -> of(alert, advisor))
          .orElse(List.of());
    } catch (RuntimeException e) {
      // The planner sees broken hosts here. Its failure must not silence every alert.
      LOG.log(System.Logger.Level.WARNING, "no advice could be planned for " + alert.rule(), e);
      return List.of();
    }
  }

  private static Optional<List<Advice>> of(Alert alert, Advisor advisor) {
    var inventory = advisor.inventory();
    return inventory
        .pool(alert.subject())
        .map(pool -> ofPool(alert, pool, advisor))
        .or(() ->
            inventory.volume(alert.subject()).map(volume -> ofVolume(alert, volume, advisor)));
  }

  private static List<Advice> ofPool(Alert alert, Pool pool, Advisor advisor) {
    return switch (alert.rule()) {
      case "PoolDataFull", "PoolFullSoon", "PoolFillingFast" ->
          "metadata".equals(alert.labels().get("resource"))
              ? advisor.extendMetadata(pool)
              : advisor.makeRoom(pool);
      case "PoolMetadataFull", "PoolMetadataFillsFirst" -> advisor.extendMetadata(pool);
      case "PoolOutOfSpace", "PoolReadOnly" -> advisor.extendWhatIsFull(pool);
      case "PoolNeedsCheck" -> advisor.check(pool);
      case "PoolFailed" -> advisor.repair(pool);
      case "GroupCannotExtend" -> advisor.addDevice(pool);
      case "PoolNotWatched" ->
          advisor.propose(new Change.Maintain(pool.uuid(), Change.Maintenance.MONITOR));
      default -> List.of();
    };
  }

  private static List<Advice> ofVolume(Alert alert, Volume volume, Advisor advisor) {
    return switch (alert.rule()) {
      case "SnapshotFull", "SnapshotStoreFullSoon", "SnapshotStoreFillingFast" ->
          advisor.extendStore(volume);
      case "SnapshotInvalid" -> advisor.remove(volume);
      case "FileSystemFull", "FileSystemFullSoon", "FileSystemFillingFast" ->
          advisor.extendVolume(volume);
      default -> List.of();
    };
  }
}
