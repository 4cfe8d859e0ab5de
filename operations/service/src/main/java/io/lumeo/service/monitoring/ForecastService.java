package io.lumeo.service.monitoring;

import io.lumeo.agent.PollResult;
import io.lumeo.agent.forecast.Scenario;
import io.lumeo.agent.forecast.UsageForecast;
import io.lumeo.agent.watch.Demand;
import io.lumeo.block.StorageException;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.configuration.Configuration;
import io.lumeo.forecasts.Crossing;
import io.lumeo.forecasts.Purchase;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.HostResults;
import io.lumeo.service.local.HostPoll;
import io.lumeo.service.local.LocalContext;
import io.lumeo.service.local.LocatedSystem;
import io.lumeo.service.local.LocatedSystem.Configured;
import io.lumeo.state.Database;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.naming.VolumeNameResolver;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Forecasts from one poll of the addressed systems and from the samples that an agent has stored.
/// For one thread; close it to release the state databases.
public final class ForecastService implements AutoCloseable {

  private static final Duration MONTH = Duration.ofHours(365 * 24 / 12);

  /// The forecast horizon is two years.
  private static final int MOST_MONTHS = 24;

  /// The usage ratio from which remedies are shown even without a date.
  private static final double NEARLY_FULL = 0.8;

  /// The corresponding ratio for the first row. A lower one would suggest extending nearly empty
  /// pools.
  private static final double HALF_FULL = 0.5;

  private final LocalContext context;
  private final @Nullable StorageAddress address;
  private final List<SystemForecast> polled = new ArrayList<>();

  /// The state databases that are open, by their directories.
  private final Map<Path, Optional<Database>> samples = new HashMap<>();

  /// The UUID of the addressed object; null for all.
  private @Nullable String object;

  /// @param address a system, pool or volume; null for all systems
  public ForecastService(LocalContext context, @Nullable StorageAddress address) {
    this.context = context;
    this.address = address;
  }

  /// Polls the systems, and returns their inventories. Call it once, before the other methods.
  ///
  /// @throws StorageSystemException if the system cannot be read or the object does not exist
  /// @throws IOException if the configuration is unreadable or invalid
  public HostResults<Inventory> poll() throws StorageSystemException, IOException {
    var locator = context.locator();
    var systems =
        address == null ? locator.all(context::warn) : List.of(locator.locate(address.system()));
    var polls = forecast(systems, polled);
    if (address != null && !address.path().isEmpty()) {
      object = uuid(polled.getFirst().names(), address);
    }
    return HostPoll.results(polled.stream().map(SystemForecast::inventory).toList(), polls);
  }

  /// A sentence for each volume whose load approaches its measured limit.
  public List<String> loadWarnings() {
    var warnings = new ArrayList<String>();
    for (var host : polled) {
      for (var demand : demands(host)) {
        if (demand.isPressing(context.now())) {
          warnings.add(
              "On %s, %s."
                  .formatted(host.names().systemName(), demand.text(host.name(demand.uuid()))));
        }
      }
    }
    return warnings;
  }

  /// The usage forecasts, the soonest to fill first.
  ///
  /// @throws StorageException if the addressed object has none
  public List<ForecastLine> fillings() throws StorageException {
    var fillings =
        polled.stream()
            .flatMap(host -> host.fillings().stream().map(usage -> new Filling(host, usage)))
            .filter(filling -> isMeant(filling.usage().uuid()))
            .sorted(Filling.SOONEST_FIRST)
            .toList();
    if (object != null && fillings.isEmpty()) {
      throw unknown(address);
    }
    long first = fillings.stream().takeWhile(filling -> filling.usage().averted()).count();
    return IntStream.range(0, fillings.size())
        .mapToObj(i -> line(fillings.get(i), i == first))
        .toList();
  }

  /// The capacity that each volume group will need after the given number of months.
  ///
  /// @throws StorageException if there are no samples, the address matches nothing, or the months
  ///     are not in 1 to 24
  public List<PurchaseLine> purchases(int ahead) throws StorageException {
    var hosts = measured(polled);
    if (ahead < 1 || ahead > MOST_MONTHS) {
      throw new StorageException.InvalidArgument(
          "invalid number of months %d: expected 1 to %d".formatted(ahead, MOST_MONTHS));
    }
    var day = context.now().plus(MONTH.multipliedBy(ahead));
    var lines = new ArrayList<PurchaseLine>();
    var all = new ArrayList<Purchase>();
    for (var host : hosts) {
      for (var group : host.inventory().rootPools()) {
        var name = host.name(group.uuid());
        if (isMeant(group.uuid())) {
          var purchase = host.outlook().purchase(host.inventory(), group, day);
          all.add(purchase);
          lines.add(PurchaseLine.of(host.names().systemName(), name, purchase));
        }
      }
    }
    if (object != null && lines.isEmpty()) {
      throw unknown(address);
    }
    if (lines.size() > 1) {
      lines.add(PurchaseLine.of("", "", Purchase.sum(all)));
    }
    return lines;
  }

  /// The load of volumes relative to their benchmark results.
  ///
  /// @throws StorageException if load samples or benchmark results are missing
  public List<LoadLine> loads() throws StorageException {
    var hosts = measured(polled);
    var lines = new ArrayList<LoadLine>();
    for (var host : hosts) {
      for (var demand : demands(host)) {
        var name = host.name(demand.uuid());
        if (isMeant(demand.uuid())) {
          lines.add(LoadLine.of(host.names().systemName(), name, demand));
        }
      }
    }
    if (lines.isEmpty()) {
      throw new StorageException.NotFound(
          "a load forecast requires benchmark results and load samples",
          RemedyAction.MEASURE_LAYOUTS
              .of()
              .withInstruction("run '{command}' once on the host, and let the agent run for a day"));
    }
    return lines;
  }

  /// The effect of each scenario on the date when a pool is full.
  ///
  /// @throws StorageException if there are no samples or the address is not a pool
  public List<WhatIfLine> whatIf(List<Scenario> suppositions) throws StorageException {
    var hosts = measured(polled);
    var lines = new ArrayList<WhatIfLine>();
    var isKnown = false;
    var now = context.now();
    for (var host : hosts) {
      for (var pool : host.inventory().pools()) {
        var name = host.name(pool.uuid());
        if (object == null ? pool.isThin() : isMeant(pool.uuid())) {
          isKnown = true;
          for (var supposition : suppositions) {
            host.history()
                .flatMap(history -> history.whatIf(host.outlook(), pool, supposition, now))
                .ifPresent(
                    whatIf -> lines.add(WhatIfLine.of(host.names().systemName(), name, whatIf)));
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
    samples.values().forEach(database -> database.ifPresent(Database::close));
  }

  /// Adds the forecast of each system that answers, and warns of the others.
  ///
  /// @return the polls that count, without failures of unconfigured systems: this host may have no
  ///   LVM
  private List<HostPoll> forecast(List<LocatedSystem> systems, List<SystemForecast> hosts)
      throws StorageSystemException, IOException {
    var configured = new ArrayList<Configured>();
    for (var system : systems) {
      configured.add(system.open());
    }
    var setups = configured.stream().map(Configured::setup).toList();
    var polls = HostPoll.all(setups, context.environment().time());
    boolean noneAnswers = polls.stream().allMatch(poll -> poll.failure() != null);
    var counted = new ArrayList<HostPoll>();
    for (int i = 0; i < systems.size(); i++) {
      var system = systems.get(i);
      var setup = setups.get(i);

      var seen = polls.get(i).seenOrWarn(system.name(), systems.size() == 1, context.requester());
      if (seen.isPresent()) {
        hosts.add(forecast(system, seen.get(), configured.get(i).configuration()));
      }
      boolean isDirectory = setup.settings().location().selectingDirectory().isPresent();
      if (seen.isPresent() || noneAnswers || isDirectory || configured.get(i).isListed()) {
        counted.add(polls.get(i));
      }
    }
    return counted;
  }

  private SystemForecast forecast(
      LocatedSystem system, PollResult.Seen look, Optional<Configuration> configuration)
      throws StorageSystemException, IOException {
    var database = Optional.<Database>empty();
    if (configuration.isPresent()) {
      var state = configuration.get().state();
      if (!samples.containsKey(state)) {
        samples.put(state, context.environment().stateOf(configuration.get(), "samples"));
      }
      database = samples.getOrDefault(state, database);
    }
    return SystemForecast.of(
        system.names(look.inventory()),
        look,
        configuration,
        database,
        system.commandOptions(context.selector()),
        context.now());
  }

  private static String uuid(VolumeNameResolver names, StorageAddress address)
      throws StorageSystemException, IOException {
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

  private static List<SystemForecast> measured(List<SystemForecast> hosts) throws StorageException {
    var measured = hosts.stream().filter(host -> host.history().isPresent()).toList();
    if (measured.isEmpty()) {
      throw new StorageException.NotFound(
          "cannot forecast: no usage samples exist yet",
          RemedyAction.SERVE_POOL
              .of()
              .withInstruction(
                  "run the agent, or '{command}' with the pool's directory, for a day or two"));
    }
    return measured;
  }

  /// The forecast of one resource, with its system.
  private record Filling(SystemForecast host, UsageForecast usage) {
    static final Comparator<Filling> SOONEST_FIRST =
        Comparator.comparing((Filling filling) -> orNever(filling.when().likely()))
            .thenComparing(filling -> orNever(filling.when().early()))
            .thenComparingDouble(filling -> -filling.share());

    Crossing when() {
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
  private ForecastLine line(Filling filling, boolean isFirst) {
    double enough = isFirst ? HALF_FULL : NEARLY_FULL;
    boolean isPressing =
        !filling.usage().averted() && (filling.when().isForeseen() || filling.share() >= enough);
    return ForecastLine.of(filling.host(), filling.usage(), object != null || isPressing);
  }

  private boolean isMeant(String uuid) {
    return object == null || object.equals(uuid);
  }

  private static StorageException.NotFound unknown(@Nullable StorageAddress address) {
    return new StorageException.NotFound(
        "no forecast exists for %s".formatted(HumanFormat.sanitize(String.valueOf(address))),
        RemedyAction.FORECAST.of().withInstruction("list all forecasts with '{command}'"));
  }

  private List<Demand> demands(SystemForecast host) {
    var now = context.now();
    return host.history()
        .map(history -> history.demands(host.inventory().system(), now))
        .orElse(List.of());
  }
}
