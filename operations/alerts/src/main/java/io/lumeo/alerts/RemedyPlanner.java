package io.lumeo.alerts;

import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.Remedy;
import io.lumeo.storage.Pool;
import io.lumeo.storage.Volume;
import io.lumeo.storage.health.RemedyAdvisor;
import io.lumeo.storage.plan.Change;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/// Finds the remedies of alerts for one evaluation. A host's advisor is fetched once, and only if
/// the host has an alert.
final class RemedyPlanner {
  private static final System.Logger LOG = System.getLogger(RemedyPlanner.class.getName());

  private final Function<String, Optional<RemedyAdvisor>> advisors;
  private final Map<String, Optional<RemedyAdvisor>> byHost = new HashMap<>();

  RemedyPlanner(Function<String, Optional<RemedyAdvisor>> advisors, List<AlertRule> rules) {
    this.advisors =
        host ->
            advisors
                .apply(host)
                .map(it -> it.withUsageLimits(BuiltInAlertRules.usageLimits(rules)));
  }

  /// The driver's term for the alert's pool, or the previous term if the pool is unknown now.
  String term(Alert alert) {
    return advisor(alert)
        .flatMap(advisor -> advisor.inventory().pool(alert.subject()))
        .map(pool -> pool.traits().term())
        .orElse(alert.term());
  }

  /// `POOL/VOLUME@SNAPSHOT` if the alert is about a snapshot whose labels have only its alias.
  Optional<String> snapshotName(Alert alert) {
    return advisor(alert)
        .map(RemedyAdvisor::inventory)
        .flatMap(inventory ->
            inventory
                .volume(alert.subject())
                .filter(volume -> volume.attributes().alias() != null)
                .map(inventory::distinctNameOf));
  }

  /// The remedies of an alert; empty if no storage change fixes it.
  List<Remedy> of(ProblemCode code, Alert alert) {
    try {
      return advisor(alert).flatMap(advisor -> of(code, alert, advisor)).orElse(List.of());
    } catch (RuntimeException e) {
      // The planner sees broken hosts here. Its failure must not silence every alert.
      LOG.log(System.Logger.Level.WARNING, "cannot plan a remedy for " + alert.rule(), e);
      return List.of();
    }
  }

  private Optional<RemedyAdvisor> advisor(Alert alert) {
    return alert.subject().isEmpty()
        ? Optional.empty()
        : byHost.computeIfAbsent(alert.system(), advisors);
  }

  private static Optional<List<Remedy>> of(ProblemCode code, Alert alert, RemedyAdvisor advisor) {
    var inventory = advisor.inventory();
    return inventory
        .pool(alert.subject())
        .map(pool -> ofPool(code, alert, pool, advisor))
        .or(() -> inventory.volume(alert.subject()).map(volume -> ofVolume(code, volume, advisor)));
  }

  private static List<Remedy> both(List<Remedy> first, List<Remedy> second) {
    return Stream.concat(first.stream(), second.stream()).toList();
  }

  private static List<Remedy> ofPool(
      ProblemCode code, Alert alert, Pool pool, RemedyAdvisor advisor) {
    return switch (code) {
      case POOL_DATA_FULL, POOL_FULL_SOON, POOL_FILLING_FAST ->
          "metadata".equals(alert.labels().get("resource"))
              ? advisor.extendMetadata(pool)
              : advisor.freeSpace(pool);
      case POOL_METADATA_FULL, POOL_METADATA_FILLS_FIRST -> advisor.extendMetadata(pool);
      case POOL_DISK_FULL -> advisor.freeDisk(pool);
      case POOL_OUT_OF_SPACE -> advisor.extendFullResource(pool);
      case POOL_READ_ONLY -> both(advisor.extendFullResource(pool), advisor.log(pool));
      case POOL_NEEDS_CHECK -> both(advisor.check(pool), advisor.log(pool));
      case POOL_FAILED -> both(advisor.repair(pool), advisor.log(pool));
      case GROUP_CANNOT_EXTEND -> advisor.addDevice(pool);
      case POOL_NOT_MONITORED ->
          advisor.propose(new Change.Maintain(pool.uuid(), Change.MaintenanceTask.MONITOR));
      default -> List.of();
    };
  }

  private static List<Remedy> ofVolume(ProblemCode code, Volume volume, RemedyAdvisor advisor) {
    return switch (code) {
      case SNAPSHOT_FULL, SNAPSHOT_STORE_FULL_SOON, SNAPSHOT_STORE_FILLING_FAST ->
          advisor.extendStore(volume);
      case SNAPSHOT_INVALID -> advisor.remove(volume);
      case FILE_SYSTEM_FULL, FILE_SYSTEM_FULL_SOON, FILE_SYSTEM_FILLING_FAST ->
          advisor.extendVolume(volume);
      default -> List.of();
    };
  }
}
