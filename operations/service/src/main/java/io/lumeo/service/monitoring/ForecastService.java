package io.lumeo.service.monitoring;

import io.lumeo.agent.forecast.UsageForecast;
import io.lumeo.agent.forecast.WhatIfScenario;
import io.lumeo.agent.monitoring.IoUtilization;
import io.lumeo.block.StorageException;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.forecasts.CapacityRequirement;
import io.lumeo.forecasts.LimitCrossingEstimate;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.HostResults;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.StorageSystemForecast;
import io.lumeo.state.StateDatabase;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.naming.VolumeNameResolver;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Forecasts from one poll of the addressed systems and from the samples that an agent has stored.
/// For one thread; close it to release the state databases.
public final class ForecastService implements AutoCloseable {

  private static final Duration MONTH = Duration.ofHours(365 * 24 / 12);

  /// The forecast horizon is two years.
  private static final int MAX_MONTHS = 24;

  /// The usage ratio from which remedies are shown even without a date.
  private static final double NEARLY_FULL = 0.8;

  /// The corresponding ratio for the first row. A lower one would suggest extending nearly empty
  /// pools.
  private static final double HALF_FULL = 0.5;

  private final ServiceContext context;
  private final @Nullable StorageAddress address;
  private final List<StorageSystemForecast> polled = new ArrayList<>();

  private final List<StateDatabase> databases = new ArrayList<>();

  /// The UUID of the addressed object; null for all.
  private @Nullable String object;

  /// @param address a system, pool or volume; null for all systems
  public ForecastService(ServiceContext context, @Nullable StorageAddress address) {
    this.context = context;
    this.address = address;
  }

  /// Polls the systems, and returns their inventories. Call it once, before the other methods.
  public HostResults<Inventory> poll() throws IOException {
    var systems =
        context.observer().forecasts(address == null ? null : address.system(), databases::add);
    polled.addAll(systems.rows());
    if (address != null && !address.path().isEmpty()) {
      if (polled.isEmpty()) {
        throw unknown(address);
      }
      object = uuid(polled.getFirst().names(), address);
    }
    return new HostResults<>(
        polled.stream().map(StorageSystemForecast::inventory).toList(),
        systems.reachableCount(),
        systems.failures());
  }

  /// The volumes whose load approaches its measured limit.
  public List<LoadForecastRow> highLoads() {
    return polled.stream()
        .flatMap(host ->
            demands(host).stream()
                .filter(demand -> demand.isPressing(context.now()))
                .map(demand ->
                    LoadForecastRow.of(
                        host.names().systemName(), host.name(demand.uuid()), demand)))
        .toList();
  }

  /// The usage forecasts, the soonest to fill first.
  ///
  /// @throws StorageException if the addressed object has none
  public List<ForecastRow> forecasts() throws StorageException {
    var forecasts =
        polled.stream()
            .flatMap(host ->
                host.usageForecasts().stream().map(usage -> new ResourceForecast(host, usage)))
            .filter(resource -> isSelected(resource.usage().uuid()))
            .sorted(ResourceForecast.SOONEST_FIRST)
            .toList();
    if (object != null && forecasts.isEmpty()) {
      throw unknown(address);
    }
    long first = forecasts.stream().takeWhile(resource -> resource.usage().averted()).count();
    return IntStream.range(0, forecasts.size())
        .mapToObj(i -> line(forecasts.get(i), i == first))
        .toList();
  }

  /// The capacity that each volume group will need after the given number of months.
  ///
  /// @throws StorageException if there are no samples, the address matches nothing, or the months
  ///   are not in 1 to 24
  public List<CapacityPlanRow> purchases(int months) throws StorageException {
    var hosts = measured(polled);
    if (months < 1 || months > MAX_MONTHS) {
      throw new StorageException.InvalidArgument(
          "invalid number of months %d: must be between 1 and %d".formatted(months, MAX_MONTHS));
    }
    var day = context.now().plus(MONTH.multipliedBy(months));
    var lines = new ArrayList<CapacityPlanRow>();
    var all = new ArrayList<CapacityRequirement>();
    for (var host : hosts) {
      for (var group : host.inventory().rootPools()) {
        var name = host.name(group.uuid());
        if (isSelected(group.uuid())) {
          var purchase = host.outlook().purchase(host.inventory(), group, day);
          all.add(purchase);
          lines.add(CapacityPlanRow.of(host.names().systemName(), name, purchase));
        }
      }
    }
    if (object != null && lines.isEmpty()) {
      throw unknown(address);
    }
    if (lines.size() > 1) {
      lines.add(CapacityPlanRow.of("", "", CapacityRequirement.total(all)));
    }
    return lines;
  }

  /// The load of volumes relative to their benchmark results.
  ///
  /// @throws StorageException if load samples or benchmark results are missing
  public List<LoadForecastRow> loads() throws StorageException {
    var hosts = measured(polled);
    var lines = new ArrayList<LoadForecastRow>();
    for (var host : hosts) {
      for (var demand : demands(host)) {
        var name = host.name(demand.uuid());
        if (isSelected(demand.uuid())) {
          lines.add(LoadForecastRow.of(host.names().systemName(), name, demand));
        }
      }
    }
    if (lines.isEmpty()) {
      throw new StorageException.NotFound(
          "a load forecast requires benchmark results and load samples",
          RemedyAction.MEASURE_LAYOUTS
              .of()
              .withInstruction(
                  "run '{command}' once on the host, and let the agent run for a day"));
    }
    return lines;
  }

  /// The effect of each scenario on the date when a pool is full.
  ///
  /// @throws StorageException if there are no samples or the address is not a pool
  public List<WhatIfRow> whatIf(List<WhatIfScenario> scenarios) throws StorageException {
    var hosts = measured(polled);
    var lines = new ArrayList<WhatIfRow>();
    var isKnown = false;
    var now = context.now();
    for (var host : hosts) {
      for (var pool : host.inventory().pools()) {
        var name = host.name(pool.uuid());
        if (object == null ? pool.isThin() : isSelected(pool.uuid())) {
          isKnown = true;
          for (var scenario : scenarios) {
            host.history()
                .flatMap(history -> history.whatIf(host.outlook(), pool, scenario, now))
                .ifPresent(
                    whatIf -> lines.add(WhatIfRow.of(host.names().systemName(), name, whatIf)));
          }
        }
      }
    }
    if (object != null && !isKnown) {
      throw new StorageException.NotFound(
          "%s is not a pool".formatted(address),
          RemedyAction.LIST_POOLS.of().withInstruction("list the pools with '{command}'"));
    }
    return lines;
  }

  @Override
  public void close() {
    databases.forEach(StateDatabase::close);
  }

  private static String uuid(VolumeNameResolver names, StorageAddress address) throws IOException {
    if (names.isPool(address.path())) {
      var pool = names.pool(address.path());
      var filled = pool.traits().dataPool();
      return pool.sharesAllSpace() && filled != null ? filled : pool.uuid();
    }
    if (names.isVolumeOrSnapshot(address.path())) {
      return names.volumeOrSnapshot(address.path()).uuid();
    }
    throw unknown(address);
  }

  private static List<StorageSystemForecast> measured(List<StorageSystemForecast> hosts)
      throws StorageException {
    var measured = hosts.stream().filter(host -> host.history().isPresent()).toList();
    if (measured.isEmpty()) {
      throw new StorageException.NotFound(
          "cannot forecast: no usage samples exist yet",
          RemedyAction.SERVE_POOL
              .of()
              .withInstruction(
                  "collect samples for a day or two: run the agent, or '{command}' with"
                      + " the pool's directory"));
    }
    return measured;
  }

  /// The forecast of one resource, with its system.
  private record ResourceForecast(StorageSystemForecast host, UsageForecast usage) {
    static final Comparator<ResourceForecast> SOONEST_FIRST =
        Comparator.comparing((ResourceForecast resource) -> orNever(resource.when().likely()))
            .thenComparing(resource -> orNever(resource.when().early()))
            .thenComparingDouble(resource -> -resource.share());

    LimitCrossingEstimate when() {
      return usage.outlook().reaches(usage.limitBytes());
    }

    double share() {
      return usage.usedBytes() / usage.limitBytes();
    }

    private static Instant orNever(@Nullable Instant date) {
      return date == null ? Instant.MAX : date;
    }
  }

  /// Remedies are planned only where needed: a host can have hundreds of file systems.
  private ForecastRow line(ResourceForecast resource, boolean isFirst) {
    double enough = isFirst ? HALF_FULL : NEARLY_FULL;
    boolean isUrgent =
        !resource.usage().averted()
            && (resource.when().isPredicted() || resource.share() >= enough);
    return ForecastRow.of(resource.host(), resource.usage(), object != null || isUrgent);
  }

  private boolean isSelected(String uuid) {
    return object == null || object.equals(uuid);
  }

  private static StorageException.NotFound unknown(@Nullable StorageAddress address) {
    return new StorageException.NotFound(
        "no forecast exists for %s".formatted(HumanFormat.sanitize(String.valueOf(address))),
        RemedyAction.FORECAST.of().withInstruction("list all forecasts with '{command}'"));
  }

  private List<IoUtilization> demands(StorageSystemForecast host) {
    var now = context.now();
    return host.history()
        .map(history -> history.demands(host.inventory().system(), now))
        .orElse(List.of());
  }
}
