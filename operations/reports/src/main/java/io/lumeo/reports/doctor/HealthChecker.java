package io.lumeo.reports.doctor;

import io.lumeo.alerts.AlertDetails;
import io.lumeo.alerts.AlertEvaluator;
import io.lumeo.alerts.AlertRule;
import io.lumeo.alerts.HealthOverview;
import io.lumeo.alerts.metrics.MetricSample;
import io.lumeo.alerts.metrics.StorageMetrics;
import io.lumeo.policies.MetadataSizeEstimator;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Volume;
import io.lumeo.storage.health.HealthCheckResult;
import io.lumeo.storage.health.ProblemCollector;
import io.lumeo.storage.health.RemedyAdvisor;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/// Evaluates the table of rules once for one system, of any kind. A pure function.
public final class HealthChecker {
  private HealthChecker() {}

  /// Returns all problems, most severe first.
  ///
  /// @param advisor the advisor for the diagnosed inventory
  /// @param rules the rules with their configured thresholds
  public static HealthCheckReport check(
      HealthCheckResult diagnosis, RemedyAdvisor advisor, List<AlertRule> rules) {
    var inventory = diagnosis.inventory();
    var now = inventory.takenAt();
    var seen = new ArrayList<MetricSample>(StorageMetrics.of(inventory, List.of(), now));
    seen.addAll(StorageMetrics.ofChecks(withCommonChecks(diagnosis, advisor)));
    for (var pool : inventory.pools()) {
      if (pool.isThin() && Objects.equals(pool.metadata(), pool.metadataCapacity())) {
        seen.add(StorageMetrics.metadataNeeded(inventory, pool, MetadataSizeEstimator.bytes(pool)));
      }
    }
    List<AlertDetails> alerts = AlertEvaluator.evaluateOnce(seen, advisor, rules, now);
    return new HealthCheckReport(
        inventory.system(),
        now,
        alerts.stream().map(HealthChecker::problemOf).toList(),
        gauges(inventory, new HealthOverview(rules, alerts)));
  }

  /// Adds the results of the system-independent checks to the system's own.
  public static HealthCheckResult withCommonChecks(
      HealthCheckResult diagnosis, RemedyAdvisor advisor) {
    var common = new ProblemCollector(diagnosis.inventory());
    new InventoryChecks(advisor, common).run();
    return new HealthCheckResult(
        diagnosis.inventory(),
        Stream.concat(diagnosis.problems().stream(), common.result().problems().stream()).toList(),
        Stream.concat(diagnosis.exemptions().stream(), common.result().exemptions().stream())
            .toList());
  }

  /// Shows the planned remedies, or else the rule's steps except the one that runs the doctor.
  private static Problem problemOf(AlertDetails known) {
    var problem = known.problem();
    var planned = known.alert().remedies();
    return problem.withRemedies(
        planned.isEmpty()
            ? problem.remedies().stream()
                .filter(it -> it.action() != RemedyAction.DIAGNOSE)
                .toList()
            : planned);
  }

  /// Whether a problem is ignored when a Lumeo growth rule extends its subject.
  public static boolean isResolvedByAutoExtend(ProblemCode code, boolean isNote) {
    return switch (code) {
      case POOL_OVER_PROVISIONED -> !isNote;
      case POOL_METADATA_FILLS_FIRST, SNAPSHOT_NOT_EXTENDED, EXTENSION_BLOCKED -> true;
      default -> false;
    };
  }

  private static List<UsageGauge> gauges(Inventory inventory, HealthOverview limits) {
    var gauges = new ArrayList<UsageGauge>();
    for (var pool : inventory.pools()) {
      if (pool.isThin() && !pool.sharesAllSpace()) {
        var name = inventory.nameOf(pool);
        gauges.add(UsageGauge.of(name + " data", pool.dataCapacity(), limits.poolData()));
        var metadata = pool.metadataCapacity();
        if (metadata != null) {
          gauges.add(UsageGauge.of(name + " metadata", metadata, limits.poolMetadata()));
        }
      }
    }
    for (var volume : inventory.volumes()) {
      var store = volume.data();
      if (volume.kind() == Volume.Kind.CLASSIC_SNAPSHOT && store != null) {
        gauges.add(
            UsageGauge.of(
                inventory.displayNameOf(volume) + " store", store, limits.snapshotStore()));
      }
    }
    return gauges;
  }
}
