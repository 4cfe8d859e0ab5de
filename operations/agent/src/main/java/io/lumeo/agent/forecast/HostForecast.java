package io.lumeo.agent.forecast;

import io.lumeo.configuration.settings.GrowthSettings;
import io.lumeo.forecasts.Event;
import io.lumeo.forecasts.Forecaster;
import io.lumeo.forecasts.Full;
import io.lumeo.forecasts.FullDate;
import io.lumeo.forecasts.FullDate.Resource;
import io.lumeo.forecasts.Measure;
import io.lumeo.forecasts.Outlook;
import io.lumeo.forecasts.OverProvisioning;
import io.lumeo.forecasts.Purchase;
import io.lumeo.forecasts.Sample;
import io.lumeo.forecasts.SeriesKey;
import io.lumeo.forecasts.WhatIf;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.SnapshotSpace;
import io.lumeo.storage.Volume;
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
/// @param promises the over-provisioning of thin pools, by uuid
/// @param spaces what thin snapshots hold alone, by uuid, as far as it was read
/// @param relief the effect of deleting unneeded snapshots, by pool; missing where it frees nothing
///   or is unknown
/// @param growth the rules that were counted with
public record HostForecast(
    String host,
    Instant at,
    List<FullDate> dates,
    Map<SeriesKey, Outlook> outlooks,
    Map<String, OverProvisioning> promises,
    Map<String, SnapshotSpace> spaces,
    Map<String, WhatIf> relief,
    List<GrowthSettings> growth) {
  private static final double HEADROOM = 0.2;

  public HostForecast {
    dates = List.copyOf(dates);
    outlooks = Map.copyOf(outlooks);
    promises = Map.copyOf(promises);
    spaces = Map.copyOf(spaces);
    relief = Map.copyOf(relief);
    growth = List.copyOf(growth);
  }

  /// The series needed for a host's forecast: the usage of everything that can fill up.
  public static List<SeriesKey> series(Inventory inventory) {
    return Capacity.of(inventory).stream().map(Capacity::series).toList();
  }

  /// Computes the forecast.
  ///
  /// @param histories of [#series]; what is missing has none
  /// @param events what is known to have changed things at once, by uuid
  /// @param spaces what thin snapshots hold alone, by uuid
  /// @param growth the configured rules
  public static HostForecast of(
      Inventory inventory,
      Map<SeriesKey, List<Sample>> histories,
      Map<String, List<Event>> events,
      Map<String, SnapshotSpace> spaces,
      List<GrowthSettings> growth,
      Instant now) {
    var outlooks = new HashMap<SeriesKey, Outlook>();
    for (var key : series(inventory)) {
      outlooks.put(
          key,
          Forecaster.look(
              histories.getOrDefault(key, List.of()),
              events.getOrDefault(key.uuid(), List.of()),
              now));
    }
    var terms = new GrowthTerms(growth);
    var promises = new HashMap<String, OverProvisioning>();
    for (var pool : inventory.pools()) {
      if (pool.isThin()) {
        promises.put(
            pool.uuid(),
            OverProvisioning.of(inventory, pool, terms.reachableBytes(inventory, pool)));
      }
    }
    var dates =
        FullDate.of(
            resources(inventory, outlooks, promises, terms.extendedVolumes(inventory, now)));
    return new HostForecast(
            inventory.system(), now, dates, outlooks, promises, spaces, Map.of(), growth)
        .withRelief(inventory);
  }

  private HostForecast withRelief(Inventory inventory) {
    var snapshots = new ReclaimableSpace(inventory, spaces);
    var found = new HashMap<String, WhatIf>();
    for (var pool : inventory.pools()) {
      var spare = snapshots.in(pool);
      if (spare.bytes() > 0) {
        whatIf("deleting %d snapshots".formatted(spare.count()), pool, (double) spare.bytes())
            .ifPresent(whatIf -> found.put(pool.uuid(), whatIf));
      }
    }
    return new HostForecast(host, at, dates, outlooks, promises, spaces, found, growth);
  }

  private static List<Resource> resources(
      Inventory inventory,
      Map<SeriesKey, Outlook> outlooks,
      Map<String, OverProvisioning> promises,
      Set<String> extended) {
    var resources = new ArrayList<Resource>();
    var repeating =
        inventory.pools().stream()
            .filter(Pool::sharesAllSpace)
            .map(Pool::uuid)
            .collect(Collectors.toSet());
    for (var capacity : Capacity.of(inventory)) {
      var uuid = capacity.series().uuid();
      var used = Objects.requireNonNull(outlooks.get(capacity.series()));
      var size = capacity.usage().sizeBytes();
      if (size > 0 && !repeating.contains(uuid)) {
        resources.add(
            new Resource(uuid, capacity.what(), used, (double) size, extended.contains(uuid)));
      }
      var promised = promises.get(uuid);
      if (capacity.what() == Full.DATA && promised != null && promised.reachableBytes() > size) {
        resources.add(
            new Resource(
                uuid, Full.DATA_WITH_GROUP, used, (double) promised.reachableBytes(), false));
      }
    }
    return resources;
  }

  /// The outlook of one series.
  public Optional<Outlook> outlook(String uuid, Measure used) {
    return Optional.ofNullable(outlooks.get(new SeriesKey(host, uuid, used)));
  }

  /// The dates of one pool or volume.
  public List<FullDate> datesOf(String uuid) {
    return dates.stream().filter(date -> date.uuid().equals(uuid)).toList();
  }

  /// How freeing space would move a pool's full date, counting all possible extensions.
  ///
  /// @param change for people: `without 3 snapshots`
  /// @param freedBytes negative for what is taken
  public Optional<WhatIf> whatIf(String change, Pool pool, double freedBytes) {
    var limit =
        datesOf(pool.uuid()).stream()
            .filter(date -> date.what().used() == Measure.DATA_USED && !date.averted())
            .mapToDouble(FullDate::limitBytes)
            .findFirst();
    return limit.isEmpty()
        ? Optional.empty()
        : outlook(pool.uuid(), Measure.DATA_USED)
            .map(used -> WhatIf.freed(change, freedBytes, used, limit.getAsDouble()));
  }

  /// The size a group or standalone pool needs at `day` (P90), with a fifth of each filling object
  /// free.
  ///
  /// @param inventory of the same host
  public Purchase purchase(Inventory inventory, Pool group, Instant day) {
    var items = new ArrayList<Purchase.Item>();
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
    return Purchase.until(
        day,
        (double) group.data().sizeBytes(),
        (double) (isPool ? group.data().sizeBytes() : group.data().usedBytes()),
        items,
        HEADROOM);
  }

  private Optional<Purchase.Item> item(Pool pool) {
    return item(pool.uuid(), Measure.DATA_USED, pool.data().sizeBytes(), pool.data().usedBytes());
  }

  private Optional<Purchase.Item> item(Volume volume) {
    var usage = volume.fileSystem() == null ? null : volume.fileSystem().usage();
    return item(
        volume.uuid(),
        Measure.FILE_SYSTEM_USED,
        volume.sizeBytes(),
        usage == null ? 0 : usage.usedBytes());
  }

  private Optional<Purchase.Item> item(String uuid, Measure used, long sizeBytes, long usedBytes) {
    return outlook(uuid, used)
        .map(outlook -> new Purchase.Item(outlook, (double) sizeBytes, (double) usedBytes));
  }
}
