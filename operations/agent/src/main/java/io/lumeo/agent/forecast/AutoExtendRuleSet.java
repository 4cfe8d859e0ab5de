package io.lumeo.agent.forecast;

import io.lumeo.agent.ForecastSource;
import io.lumeo.agent.runs.AutoExtendCandidate;
import io.lumeo.alerts.metrics.Metric;
import io.lumeo.alerts.metrics.MetricSample;
import io.lumeo.alerts.metrics.StorageMetrics;
import io.lumeo.configuration.settings.GrowthSettings;
import io.lumeo.forecasts.PoolHeadroom;
import io.lumeo.policies.AutoExtendDecision;
import io.lumeo.policies.GrowthRule;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/// The growth rules as forecasts need them: what gets extended, and how far. Pure.
///
/// @param growth the first that matches holds
public record AutoExtendRuleSet(List<GrowthSettings> growth) {

  /// The rule that holds for a pool's data.
  public Optional<GrowthSettings> of(Inventory inventory, Pool pool) {
    var name = inventory.nameOf(pool);
    return growth.stream()
        .filter(rule -> rule.host().matches(inventory.system()))
        .filter(rule ->
            rule.target() instanceof GrowthSettings.PoolTarget(var glob) && glob.matchesPath(name))
        .findFirst();
  }

  /// Whether Lumeo or its system extends a pool, data and metadata, before it is full.
  public boolean isExtended(Inventory inventory, Pool pool) {
    var itself = pool.autoExtend();
    return isManaged(of(inventory, pool)) || (itself != null && itself.monitored());
  }

  private static boolean isManaged(Optional<GrowthSettings> rule) {
    return rule.filter(any -> any.mode() == GrowthRule.Mode.MANAGED).isPresent();
  }

  /// The size a pool can reach by automatic extension; its current capacity without one.
  public long reachableBytes(Inventory inventory, Pool pool) {
    var size = pool.dataCapacity().sizeBytes();
    if (!isExtended(inventory, pool)) {
      return size;
    }
    var rule = of(inventory, pool);
    var managed = isManaged(rule);
    var itself = pool.autoExtend();
    var cap =
        managed
            ? rule.flatMap(GrowthSettings::maximumBytes).orElse(null)
            : itself == null ? null : itself.maximumBytes();
    var file = pool.dataFile();
    if (file != null) {
      return Math.max(
          size, Math.min(file.diskLimitBytes(pool.data()), cap == null ? Long.MAX_VALUE : cap));
    }
    var group = inventory.rootPool(pool);
    if (group.uuid().equals(pool.uuid())) {
      // The space under it is unknown, so only a cap gives a limit.
      return cap == null ? size : Math.max(size, cap);
    }
    var groupBytes = group.data().sizeBytes();
    var reserve =
        managed
            ? rule.map(any -> AutoExtendCandidate.reserve(any, groupBytes).toBytes(groupBytes))
                .orElse(0L)
            : 0L;
    return new PoolHeadroom(size, group.data().freeBytes(), reserve, cap).reachableBytes();
  }

  /// The UUIDs of the file systems and snapshot stores that Lumeo can extend before they are full.
  Set<String> extendedVolumes(Inventory inventory, Instant now) {
    return AutoExtendCandidate.of(inventory.system(), inventory, growth, ForecastSource.none())
        .stream()
        .filter(item -> inventory.volume(item.uuid()).isPresent())
        .filter(item -> item.decideWhenFull(now) instanceof AutoExtendDecision.Grow)
        .map(AutoExtendCandidate::uuid)
        .collect(Collectors.toUnmodifiableSet());
  }

  /// The free space each group needs, by uuid, for Lumeo's largest next step, including the
  /// reserve.
  public Map<String, Long> spaceForNextSteps(Inventory inventory) {
    var required = new HashMap<String, Long>();
    for (var item :
        AutoExtendCandidate.of(inventory.system(), inventory, growth, ForecastSource.none())) {
      if (item.spaceForNextStep() > 0) {
        required.merge(item.group(), item.spaceForNextStep(), Math::max);
      }
    }
    return required;
  }

  /// How many objects each rule matches on all hosts. Zero counts as unknown until every host it
  /// may match was polled. Snapshot stores come and go, so their rules may match none.
  ///
  /// @param inventories of the hosts that were looked at, by name
  public List<MetricSample> selections(List<String> hosts, Map<String, Inventory> inventories) {
    var counts = new HashMap<String, Integer>();
    inventories.forEach((host, inventory) ->
        AutoExtendCandidate.of(host, inventory, growth, ForecastSource.none())
            .forEach(item -> counts.merge(item.settings().name(), 1, Integer::sum)));
    var seen = new ArrayList<MetricSample>();
    for (var rule : growth) {
      int count = counts.getOrDefault(rule.name(), 0);
      var isKnown =
          hosts.stream()
              .filter(host -> rule.host().matches(host))
              .allMatch(inventories::containsKey);
      if (!(rule.target() instanceof GrowthSettings.SnapshotStoreTarget)) {
        seen.add(
            count > 0 || isKnown
                ? Metric.GROWTH_RULE_OBJECTS.of(Map.of("rule", rule.name()), (double) count)
                : StorageMetrics.unseen("rule", rule.name()));
      }
    }
    return seen;
  }
}
