package io.lumeo.cli.operations;

import io.lumeo.agent.PollResult;
import io.lumeo.agent.watch.Demand;
import io.lumeo.agent.watch.Scenario;
import io.lumeo.agent.watch.UsageForecast;
import io.lumeo.block.StorageException;
import io.lumeo.cli.Printer;
import io.lumeo.cli.SystemOptions;
import io.lumeo.cli.operations.LocatedSystem.Configured;
import io.lumeo.cli.storage.StorageSession;
import io.lumeo.configuration.Configuration;
import io.lumeo.forecasts.Crossing;
import io.lumeo.forecasts.Purchase;
import io.lumeo.state.Database;
import io.lumeo.storage.Address;
import io.lumeo.storage.NameResolver;
import io.lumeo.storage.StorageFailure;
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
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo forecast`: what will be full first, when, and what to do about it.
@Command(
    name = "forecast",
    footer = {
      "",
      "EARLY comes true in one of ten cases, LIKELY in half of them, LATE in nine of ten. It rests"
          + " on what the agent has measured; without that, what is fullest comes first."
    })
final class ForecastCommand implements Callable<Integer> {
  private static final Duration MONTH = Duration.ofHours(365 * 24 / 12);

  /// Nothing is dated beyond two years.
  private static final int MOST_MONTHS = 24;

  /// From this share on, remedies are given even without a date.
  private static final double NEARLY_FULL = 0.8;

  /// The same for the first line. Below it, the advice would be to grow what is nearly empty.
  private static final double HALF_FULL = 0.5;

  private final OperationsSession session;

  /// The state databases that are open, by their folders.
  private final Map<Path, Optional<Database>> samples = new HashMap<>();

  @Mixin private SystemOptions options = new SystemOptions();

  @Parameters(
      arity = "0..1",
      paramLabel = "ADDRESS",
      description =
          "All about one pool, group or volume, or SYSTEM: for one system (default: a line for each"
              + " thing that fills, on every system).")
  private @Nullable Address address;

  /// The uuid of what the address names; null for everything.
  private @Nullable String object;

  @Option(
      names = "--what-if",
      paramLabel = "CHANGE",
      converter = ScenarioOption.class,
      description = {
        "Say what a change would do to the day on which a pool is full; may be repeated.",
        "volume=200G: a new volume of that size, once it is full.",
        "delete=14: the 14 oldest snapshots are deleted.",
        "monthly=6: policies keep 6 monthly snapshots; also hourly to yearly, and of one policy"
            + " POLICY.monthly=6."
      })
  private List<Scenario> suppositions = new ArrayList<>();

  @Option(
      names = "--load",
      description =
          "Say instead how near the load of volumes comes to what such volumes could do when"
              + " 'lumeo tune layout' measured them on the same machine.")
  private boolean load;

  @Option(
      names = "--months",
      paramLabel = "N",
      description =
          "Say instead how large each group must be in N months, so that it suffices in nine of ten"
              + " cases with a fifth free, and what is missing.")
  private @Nullable Integer months;

  ForecastCommand(OperationsSession session) {
    this.session = session;
  }

  @Override
  public Integer call() throws StorageFailure, IOException {
    var locator = new SystemLocator(session.environment(), options);
    var systems =
        address == null
            ? locator.all(session.console()::warn)
            : List.of(locator.locate(address.system()));
    try {
      var hosts = new ArrayList<SystemForecast>();
      int exitCode = forecast(systems, hosts);
      if (address != null && !address.path().isEmpty()) {
        object = uuid(hosts.getFirst().names(), address);
      }
      var printer = session.printer(options);
      if (months != null) {
        printer.list(purchases(measured(hosts), months), PurchaseLine.COLUMNS);
      } else if (load) {
        printer.list(loads(measured(hosts)), LoadLine.COLUMNS);
      } else if (suppositions.isEmpty()) {
        print(printer, hosts);
        if (address == null
            && exitCode == 0
            && hosts.stream().allMatch(host -> host.inventory().pools().isEmpty())) {
          StorageSession.sayHowToBegin(options, session.console());
        }
      } else {
        printer.list(whatIf(measured(hosts)), WhatIfLine.COLUMNS);
      }
      return exitCode;
    } finally {
      samples.values().forEach(database -> database.ifPresent(Database::close));
    }
  }

  /// Adds the forecast of each system that answers, and warns of the others.
  ///
  /// @return the exit code, for which only configured systems count: this host may have no LVM
  private int forecast(List<LocatedSystem> systems, List<SystemForecast> hosts)
      throws StorageFailure, IOException {
    var configured = new ArrayList<Configured>();
    for (var system : systems) {
      configured.add(system.open());
    }
    var setups = configured.stream().map(Configured::setup).toList();
    var polls = HostPoll.all(setups, session.environment().time());
    boolean noneAnswers = polls.stream().allMatch(poll -> poll.failure() != null);
    var counted = new ArrayList<HostPoll>();
    for (int i = 0; i < systems.size(); i++) {
      var system = systems.get(i);
      var setup = setups.get(i);

      var seen = polls.get(i).seenOrWarn(system.name(), systems.size() == 1, session.console());
      if (seen.isPresent()) {
        hosts.add(forecast(system, seen.get(), configured.get(i).configuration()));
      }
      boolean isFolder = setup.settings().location().directory().isPresent();
      if (seen.isPresent() || noneAnswers || isFolder || configured.get(i).isListed()) {
        counted.add(polls.get(i));
      }
    }
    return HostPoll.exitCode(counted);
  }

  private SystemForecast forecast(
      LocatedSystem system, PollResult.Seen look, Optional<Configuration> configuration)
      throws StorageFailure, IOException {
    var database = Optional.<Database>empty();
    if (configuration.isPresent()) {
      var state = configuration.get().state();
      if (!samples.containsKey(state)) {
        samples.put(state, session.environment().stateOf(configuration.get(), "samples"));
      }
      database = samples.getOrDefault(state, database);
    }
    return SystemForecast.of(
        system.names(look.inventory()),
        look,
        configuration,
        database,
        system.commandOptions(options),
        session.now());
  }

  private static String uuid(NameResolver names, Address address)
      throws StorageFailure, IOException {
    if (names.isPool(address.path())) {
      var pool = names.pool(address.path());
      var filled = pool.traits().dataPool();
      return pool.repeatsAnother() && filled != null ? filled : pool.uuid();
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
          "nothing was measured yet, so nothing can be foreseen; run the agent, or 'lumeo up' with the pool's folder, for a day or two");
    }
    return measured;
  }

  /// One thing that fills, on its system.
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

  private void print(Printer printer, List<SystemForecast> hosts) throws StorageException {
    var fillings =
        hosts.stream()
            .flatMap(host -> host.fillings().stream().map(usage -> new Filling(host, usage)))
            .filter(filling -> isMeant(filling.usage().uuid()))
            .sorted(Filling.SOONEST_FIRST)
            .toList();
    if (object != null && fillings.isEmpty()) {
      throw unknown(address);
    }
    long first = fillings.stream().takeWhile(filling -> filling.usage().averted()).count();
    var lines =
        IntStream.range(0, fillings.size())
            .mapToObj(i -> line(fillings.get(i), i == first))
            .toList();
    printer.document(
        lines,
        () -> {
          if (object == null) {
            ForecastLine.printOverview(printer, lines);
            hosts.forEach(host -> pressing(printer, host));
            return;
          }
          for (var i = 0; i < lines.size(); i++) {
            if (i > 0) {
              printer.line("");
            }
            lines.get(i).printDetails(printer);
          }
        });
  }

  /// Remedies are planned only for what needs them: a host can have hundreds of file systems.
  private ForecastLine line(Filling filling, boolean isFirst) {
    double enough = isFirst ? HALF_FULL : NEARLY_FULL;
    boolean isPressing =
        !filling.usage().averted() && (filling.when().isForeseen() || filling.share() >= enough);
    return ForecastLine.of(filling.host(), filling.usage(), object != null || isPressing);
  }

  private boolean isMeant(String uuid) {
    return object == null || object.equals(uuid);
  }

  private static StorageException.NotFound unknown(@Nullable Address address) {
    return new StorageException.NotFound(
        "nothing that fills is called %s; 'lumeo forecast' lists what does"
            .formatted(Printer.oneLine(String.valueOf(address))));
  }

  /// Space is not all that volumes run out of.
  private void pressing(Printer printer, SystemForecast host) {
    var now = session.now();
    demands(host).stream()
        .filter(demand -> demand.isPressing(now))
        .forEach(demand ->
            printer.line(
                "On %s, %s."
                    .formatted(host.names().systemName(), demand.text(host.name(demand.uuid())))));
  }

  private List<Demand> demands(SystemForecast host) {
    var now = session.now();
    return host.history()
        .map(history -> history.demands(host.inventory().system(), now))
        .orElse(List.of());
  }

  private List<PurchaseLine> purchases(List<SystemForecast> hosts, int ahead)
      throws StorageException {
    if (ahead < 1 || ahead > MOST_MONTHS) {
      throw new StorageException.InvalidArgument(
          "%d months are not foreseen; write 1 to %d".formatted(ahead, MOST_MONTHS));
    }
    var day = session.now().plus(MONTH.multipliedBy(ahead));
    var lines = new ArrayList<PurchaseLine>();
    var all = new ArrayList<Purchase>();
    for (var host : hosts) {
      for (var group : host.inventory().outermostPools()) {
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

  private List<LoadLine> loads(List<SystemForecast> hosts) throws StorageException {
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
          "there is no load to compare with what was measured; that takes 'lumeo tune layout' once on the host, and a day of the agent");
    }
    return lines;
  }

  private List<WhatIfLine> whatIf(List<SystemForecast> hosts) throws StorageException {
    var lines = new ArrayList<WhatIfLine>();
    var isKnown = false;
    var now = session.now();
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
          "%s is not a pool; 'lumeo pool list' lists them".formatted(address));
    }
    return lines;
  }
}
