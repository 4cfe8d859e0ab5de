package io.lumeo.agent.forecast;

import io.lumeo.configuration.settings.GrowthSettings;
import io.lumeo.forecasts.CapacityKind;
import io.lumeo.forecasts.CapacityRequirement;
import io.lumeo.forecasts.ExhaustionForecast;
import io.lumeo.forecasts.ExhaustionForecast.Resource;
import io.lumeo.forecasts.ForecastResult;
import io.lumeo.forecasts.Forecaster;
import io.lumeo.forecasts.OverProvisioningRatio;
import io.lumeo.forecasts.SeriesKey;
import io.lumeo.forecasts.SeriesMetric;
import io.lumeo.forecasts.TimeSeriesSample;
import io.lumeo.forecasts.UsageJumpEvent;
import io.lumeo.forecasts.WhatIfForecast;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.ReclaimableSnapshotSpace;
import io.lumeo.storage.Volume;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/// The capacity forecast of one host. A value.
///
/// @param host its name
/// @param at when the forecast was made
/// @param dates when things are full, those first that matter first; none for a pool that [repeats
///   another][Pool#sharesAllSpace]
/// @param outlooks of what is used, by series
/// @param provisioning the over-provisioning of thin pools, by uuid
/// @param spaces what thin snapshots hold alone, by uuid, as far as it was read
/// @param relief the effect of deleting unneeded snapshots, by pool; missing where it frees nothing
///   or is unknown
/// @param growth the rules that were counted with
@RecordBuilder
public record HostForecast(
    String host,
    Instant at,
    List<ExhaustionForecast> dates,
    Map<SeriesKey, ForecastResult> outlooks,
    Map<String, OverProvisioningRatio> provisioning,
    Map<String, ReclaimableSnapshotSpace> spaces,
    Map<String, WhatIfForecast> relief,
    List<GrowthSettings> growth)
    implements HostForecastRecordBuilder.With {
  private static final double HEADROOM = 0.2;

  public HostForecast {
    dates = List.copyOf(dates);
    outlooks = Map.copyOf(outlooks);
    provisioning = Map.copyOf(provisioning);
    spaces = Map.copyOf(spaces);
    relief = Map.copyOf(relief);
    growth = List.copyOf(growth);
  }

  /// The series needed for a host's forecast: the usage of everything that can fill up.
  public static List<SeriesKey> series(Inventory inventory) {
    return CapacityUsage.of(inventory).stream().map(CapacityUsage::series).toList();
  }

  /// Computes the forecast.
  ///
  /// @param histories of [#series]; what is missing has none
  /// @param events what is known to have changed things at once, by uuid
  /// @param spaces what thin snapshots hold alone, by uuid
  /// @param growth the configured rules
  public static HostForecast of(
      Inventory inventory,
      Map<SeriesKey, List<TimeSeriesSample>> histories,
      Map<String, List<UsageJumpEvent>> events,
      Map<String, ReclaimableSnapshotSpace> spaces,
      List<GrowthSettings> growth,
      Instant now) {
    var outlooks = new HashMap<SeriesKey, ForecastResult>();
    for (var key : series(inventory)) {
      outlooks.put(
          key,
          Forecaster.forecast(
              histories.getOrDefault(key, List.of()),
              events.getOrDefault(key.uuid(), List.of()),
              now));
    }
    var terms = new AutoExtendRuleSet(growth);
    var provisioning = new HashMap<String, OverProvisioningRatio>();
    for (var pool : inventory.pools()) {
      if (pool.isThin()) {
        provisioning.put(
            pool.uuid(),
            OverProvisioningRatio.of(inventory, pool, terms.reachableBytes(inventory, pool)));
      }
    }
    var dates =
        ExhaustionForecast.of(
            resources(inventory, outlooks, provisioning, terms.extendedVolumes(inventory, now)));
    return new HostForecast(
            inventory.system(), now, dates, outlooks, provisioning, spaces, Map.of(), growth)
        .withRelief(inventory);
  }

  private HostForecast withRelief(Inventory inventory) {
    var snapshots = new ReclaimableSpaceEstimator(inventory, spaces);
    var found = new HashMap<String, WhatIfForecast>();
    for (var pool : inventory.pools()) {
      var spare = snapshots.in(pool);
      if (spare.bytes() > 0) {
        whatIf("deleting %d snapshots".formatted(spare.count()), pool, (double) spare.bytes())
            .ifPresent(whatIf -> found.put(pool.uuid(), whatIf));
      }
    }
    return withRelief(found);
  }

  private static List<Resource> resources(
      Inventory inventory,
      Map<SeriesKey, ForecastResult> outlooks,
      Map<String, OverProvisioningRatio> provisioning,
      Set<String> extended) {
    var resources = new ArrayList<Resource>();
    var repeating =
        inventory.pools().stream()
            .filter(Pool::sharesAllSpace)
            .map(Pool::uuid)
            .collect(Collectors.toSet());
    for (var capacity : CapacityUsage.of(inventory)) {
      var uuid = capacity.series().uuid();
      var used = Objects.requireNonNull(outlooks.get(capacity.series()));
      var size = capacity.usage().sizeBytes();
      if (size > 0 && !repeating.contains(uuid)) {
        resources.add(
            new Resource(uuid, capacity.resource(), used, (double) size, extended.contains(uuid)));
      }
      var promised = provisioning.get(uuid);
      if (capacity.resource() == CapacityKind.DATA
          && promised != null
          && promised.reachableBytes() > size) {
        resources.add(
            new Resource(
                uuid,
                CapacityKind.DATA_WITH_GROUP,
                used,
                (double) promised.reachableBytes(),
                false));
      }
    }
    return resources;
  }

  /// The forecast of one series.
  public Optional<ForecastResult> outlook(String uuid, SeriesMetric used) {
    return Optional.ofNullable(outlooks.get(new SeriesKey(host, uuid, used)));
  }

  /// The dates of one pool or volume.
  public List<ExhaustionForecast> datesOf(String uuid) {
    return dates.stream().filter(date -> date.uuid().equals(uuid)).toList();
  }

  /// How freeing space would move a pool's full date, counting all possible extensions.
  ///
  /// @param change for people: `without 3 snapshots`
  /// @param freedBytes negative for what is taken
  public Optional<WhatIfForecast> whatIf(String change, Pool pool, double freedBytes) {
    var limit =
        datesOf(pool.uuid()).stream()
            .filter(date -> date.kind().used() == SeriesMetric.DATA_USED && !date.averted())
            .mapToDouble(ExhaustionForecast::limitBytes)
            .findFirst();
    return limit.isEmpty()
        ? Optional.empty()
        : outlook(pool.uuid(), SeriesMetric.DATA_USED)
            .map(used -> WhatIfForecast.freed(change, freedBytes, used, limit.getAsDouble()));
  }

  /// The size a group or standalone pool needs at `day` (P90), with a fifth of each filling object
  /// free.
  ///
  /// @param inventory of the same host
  public CapacityRequirement purchase(Inventory inventory, Pool group, Instant day) {
    var items = new ArrayList<CapacityRequirement.Item>();
    for (var pool : inventory.pools()) {
      if (group.uuid().equals(pool.parent())) {
        item(pool).ifPresent(items::add);
      }
    }
    for (var volume : inventory.volumes()) {
      if (volume.pool().equals(group.uuid())) {
        item(volume).ifPresent(items::add);
      }
    }
    var isPool = group.isThin();
    if (isPool) {
      item(group).ifPresent(items::add);
    }
    return CapacityRequirement.until(
        day,
        (double) group.dataCapacity().sizeBytes(),
        (double) (isPool ? group.dataCapacity().sizeBytes() : group.data().usedBytes()),
        items,
        HEADROOM);
  }

  private Optional<CapacityRequirement.Item> item(Pool pool) {
    return item(
        pool.uuid(),
        SeriesMetric.DATA_USED,
        pool.dataCapacity().sizeBytes(),
        pool.dataCapacity().usedBytes());
  }

  private Optional<CapacityRequirement.Item> item(Volume volume) {
    var usage = volume.fileSystem() == null ? null : volume.fileSystem().usage();
    return item(
        volume.uuid(),
        SeriesMetric.FILE_SYSTEM_USED,
        volume.sizeBytes(),
        usage == null ? 0 : usage.usedBytes());
  }

  private Optional<CapacityRequirement.Item> item(
      String uuid, SeriesMetric used, long sizeBytes, long usedBytes) {
    return outlook(uuid, used)
        .map(outlook ->
            new CapacityRequirement.Item(outlook, (double) sizeBytes, (double) usedBytes));
  }
}
