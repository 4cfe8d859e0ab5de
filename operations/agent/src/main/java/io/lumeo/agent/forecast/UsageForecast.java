package io.lumeo.agent.forecast;

import io.lumeo.agent.monitoring.GrowthReportBuilder;
import io.lumeo.alerts.AlertRule;
import io.lumeo.forecasts.CapacityKind;
import io.lumeo.forecasts.ExhaustionForecast;
import io.lumeo.forecasts.ForecastResult;
import io.lumeo.forecasts.LimitCrossingEstimate;
import io.lumeo.forecasts.SeriesKey;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.Remedy;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.health.RemedyAdvisor;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// The usage and forecast of one pool or volume. Immutable.
///
/// @param uuid the UUID of the pool or volume
/// @param usedBytes the usage at the last poll
/// @param limitBytes the capacity
/// @param outlook the usage forecast
/// @param levels the thresholds in order of increasing severity; the last is full
/// @param averted whether an automatic extension prevents it from filling
/// @param first whether it is the first resource of its host to fill up
public record UsageForecast(
    String uuid,
    CapacityKind resource,
    double usedBytes,
    double limitBytes,
    ForecastResult outlook,
    List<Level> levels,
    boolean averted,
    boolean first) {

  /// The alert rule of each resource; there is none for data including the volume group.
  private static final Map<CapacityKind, ProblemCode> WARNED_BY =
      Map.of(
          CapacityKind.DATA, ProblemCode.POOL_DATA_FULL,
          CapacityKind.METADATA, ProblemCode.POOL_METADATA_FULL,
          CapacityKind.FILE_SYSTEM, ProblemCode.FILE_SYSTEM_FULL,
          CapacityKind.SNAPSHOT_STORE, ProblemCode.SNAPSHOT_FULL);

  public UsageForecast {
    levels = List.copyOf(levels);
  }

  /// A usage threshold.
  ///
  /// @param name as people call it: `warning`, `critical`, `full`
  /// @param share of the limit, 0 to 1
  public record Level(String name, double share, LimitCrossingEstimate when) {}

  /// The usage forecasts of a host, first to be full first.
  ///
  /// @param rules the alert rules
  public static List<UsageForecast> of(
      Inventory inventory, HostForecast outlook, List<AlertRule> rules) {
    var first = ExhaustionForecast.first(outlook.dates());
    var usages = new HashMap<SeriesKey, SpaceUsage>();
    CapacityUsage.of(inventory)
        .forEach(capacity -> usages.put(capacity.series(), capacity.usage()));
    var fillings = new ArrayList<UsageForecast>();
    for (var date : outlook.dates()) {
      var used = outlook.outlook(date.uuid(), date.kind().used());
      var usage = usages.get(new SeriesKey(inventory.system(), date.uuid(), date.kind().used()));
      if (used.isPresent() && usage != null) {
        fillings.add(
            new UsageForecast(
                date.uuid(),
                date.kind(),
                (double) usage.usedBytes(),
                date.limitBytes(),
                used.get(),
                levels(date, used.get(), rules),
                date.averted(),
                first.filter(date::equals).isPresent()));
      }
    }
    return fillings;
  }

  /// The remedies that free or add space, as planned commands or advice.
  ///
  /// @param base an advisor for the inventory that this forecast is based on
  public List<Remedy> remedies(RemedyAdvisor base) {
    var problem = WARNED_BY.get(resource);
    var advisor =
        problem == null ? base : base.withUsageLimits(Map.of(problem, levels.getFirst().share()));
    var inventory = advisor.inventory();
    var pool = inventory.pool(uuid);
    var volume = inventory.volume(uuid);
    var advice =
        switch (resource) {
          case DATA -> pool.map(it -> it.isThin() ? advisor.freeSpace(it) : advisor.addDevice(it));
          case DATA_WITH_GROUP -> pool.map(inventory::rootPool).map(advisor::addDevice);
          case METADATA -> pool.map(advisor::extendMetadata);
          case FILE_SYSTEM -> volume.map(advisor::extendVolume);
          case SNAPSHOT_STORE -> volume.map(advisor::extendStore);
        };
    return advice.orElse(List.of());
  }

  private static List<Level> levels(
      ExhaustionForecast date, ForecastResult used, List<AlertRule> rules) {
    var levels = new ArrayList<Level>();
    rules.stream()
        .filter(rule -> rule.code() == WARNED_BY.get(date.kind()))
        .flatMap(rule -> rule.steps().stream().map(step -> level(rule, step, date, used)))
        .forEach(levels::add);
    levels.add(new Level("full", 1, date.when()));
    return levels;
  }

  private static Level level(
      AlertRule rule, AlertRule.Step step, ExhaustionForecast date, ForecastResult used) {
    var share = rule.usedShare(step);
    return new Level(step.severity().label(), share, used.reaches(share * date.limitBytes()));
  }

  /// Describes the forecast's method, data and error.
  public String basis() {
    return GrowthReportBuilder.basis(outlook);
  }
}
