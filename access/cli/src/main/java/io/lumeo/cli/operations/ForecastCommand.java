package io.lumeo.cli.operations;

import io.lumeo.agent.PollResult;
import io.lumeo.agent.watch.HostOutlook;
import io.lumeo.agent.watch.OnDemand;
import io.lumeo.agent.watch.Scenario;
import io.lumeo.agent.watch.UsageForecast;
import io.lumeo.block.StorageException;
import io.lumeo.cli.Printer;
import io.lumeo.cli.operations.ForecastLine.Promised;
import io.lumeo.forecasts.Full;
import io.lumeo.forecasts.Measure;
import io.lumeo.forecasts.Purchase;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.StorageFailure;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo forecast`: when what fills will be full, and what would change that.
@Command(
    name = "forecast",
    footer = {
      "",
      "EARLY comes true in one of ten cases, LIKELY in half of them, LATE in nine of ten. It rests"
          + " on what the agent has measured."
    })
final class ForecastCommand implements Callable<Integer> {
  private static final Duration MONTH = Duration.ofDays(365).dividedBy(12);

  /// Nothing is dated beyond two years.
  private static final int MOST_MONTHS = 24;

  private final OperationsSession session;

  @Mixin private HostChoice options = new HostChoice();

  @Parameters(
      arity = "0..1",
      paramLabel = "OBJECT",
      description =
          "All about one pool, group or volume: GROUP/NAME, or the name alone of what lies in no"
              + " group (default: a line for each thing that fills).")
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

  /// One host that answers, and what is foreseen of it.
  private record Foreseen(Inventory inventory, HostOutlook outlook) {
    String host() {
      return inventory.system();
    }

    String name(String uuid) {
      return inventory
          .pool(uuid)
          .map(pool -> inventory.nameOf(pool))
          .or(() -> inventory.volume(uuid).map(volume -> inventory.nameOf(volume)))
          .orElse(uuid);
    }
  }

  @Override
  public Integer call() throws StorageFailure, IOException {
    var configuration = session.configuration(options);
    var state = session.stateOf(configuration, "samples");
    if (state.isEmpty()) {
      throw new StorageException.NotFound(
          "nothing was measured yet, so nothing can be foreseen; run the agent for a day or two");
    }
    try (var database = state.get()) {
      var survey = new Looks(session).takeAndWarn(configuration, options);
      var onDemand = new OnDemand(configuration, database, survey.looks());
      var hosts = foreseen(onDemand, survey.seen());
      if (months != null) {
        session.printer(options).list(purchases(hosts, months), PurchaseLine.COLUMNS);
      } else if (load) {
        session.printer(options).list(loads(onDemand, hosts), LoadLine.COLUMNS);
      } else if (suppositions.isEmpty()) {
        print(onDemand, hosts);
      } else {
        session.printer(options).list(whatIf(onDemand, hosts), WhatIfLine.COLUMNS);
      }
      return survey.exitCode();
    }
  }

  private List<Foreseen> foreseen(OnDemand onDemand, List<PollResult.Seen> looks) {
    var now = session.surroundings().time().instant();
    var hosts = new ArrayList<Foreseen>();
    for (var seen : looks) {
      onDemand
          .forecast(seen.host().name(), now)
          .ifPresent(outlook -> hosts.add(new Foreseen(seen.inventory(), outlook)));
    }
    return hosts;
  }

  private void print(OnDemand onDemand, List<Foreseen> hosts) throws StorageException {
    var lines = new ArrayList<ForecastLine>();
    for (var host : hosts) {
      for (var filling : onDemand.fillings(host.outlook())) {
        var name = host.name(filling.uuid());
        if (isMeant(name, filling.uuid())) {
          lines.add(
              ForecastLine.of(
                  host.host(), name, filling, help(host, filling), promised(host, filling)));
        }
      }
    }
    if (object != null && lines.isEmpty()) {
      throw unknown(object);
    }
    var printer = session.printer(options);
    printer.document(
        lines,
        () -> {
          if (object == null) {
            overview(printer, lines);
            hosts.forEach(host -> pressing(printer, onDemand, host));
          } else {
            details(printer, lines);
          }
        });
  }

  private static @Nullable String help(Foreseen host, UsageForecast filling) {
    return filling.averted() || filling.what().used() != Measure.DATA_USED
        ? null
        : host.inventory()
            .pool(filling.uuid())
            .flatMap(pool -> OnDemand.relief(host.outlook(), pool))
            .orElse(null);
  }

  private static @Nullable Promised promised(Foreseen host, UsageForecast filling) {
    var promises = host.outlook().promises().get(filling.uuid());
    return filling.what() == Full.DATA && promises != null ? Promised.of(promises) : null;
  }

  private boolean isMeant(String name, String uuid) {
    return object == null || object.equals(name) || object.equals(uuid);
  }

  private static StorageException.NotFound unknown(String object) {
    return new StorageException.NotFound(
        "nothing that fills is called %s; 'lumeo forecast' lists what does"
            .formatted(Printer.oneLine(object)));
  }

  private static void overview(Printer printer, List<ForecastLine> lines) {
    printer.table(lines, ForecastLine.COLUMNS);
    lines.stream()
        .filter(ForecastLine::first)
        .forEach(line ->
            printer.line(
                "First on %s: the %s of %s.".formatted(line.host(), line.words(), line.object())));
  }

  /// Space is not all that volumes run out of.
  private void pressing(Printer printer, OnDemand onDemand, Foreseen host) {
    var now = session.surroundings().time().instant();
    onDemand.demands(host.host(), now).stream()
        .filter(demand -> demand.isPressing(now))
        .forEach(demand ->
            printer.line(
                "On %s, %s.".formatted(host.host(), demand.text(host.name(demand.uuid())))));
  }

  private List<PurchaseLine> purchases(List<Foreseen> hosts, int ahead) throws StorageException {
    if (ahead < 1 || ahead > MOST_MONTHS) {
      throw new StorageException.InvalidArgument(
          "%d months are not foreseen; write 1 to %d".formatted(ahead, MOST_MONTHS));
    }
    var day = session.surroundings().time().instant().plus(MONTH.multipliedBy(ahead));
    var lines = new ArrayList<PurchaseLine>();
    var all = new ArrayList<Purchase>();
    for (var host : hosts) {
      for (var group : host.inventory().pools()) {
        var name = host.name(group.uuid());
        if (group.parent() == null && isMeant(name, group.uuid())) {
          var purchase = host.outlook().purchase(host.inventory(), group, day);
          all.add(purchase);
          lines.add(PurchaseLine.of(host.host(), name, purchase));
        }
      }
    }
    if (object != null && lines.isEmpty()) {
      throw unknown(object);
    }
    if (lines.size() > 1) {
      lines.add(PurchaseLine.of("", "", Purchase.sum(all)));
    }
    return lines;
  }

  private List<LoadLine> loads(OnDemand onDemand, List<Foreseen> hosts) throws StorageException {
    var lines = new ArrayList<LoadLine>();
    for (var host : hosts) {
      for (var demand : onDemand.demands(host.host(), session.surroundings().time().instant())) {
        var name = host.name(demand.uuid());
        if (isMeant(name, demand.uuid())) {
          lines.add(LoadLine.of(host.host(), name, demand));
        }
      }
    }
    if (lines.isEmpty()) {
      throw new StorageException.NotFound(
          "there is no load to compare with what was measured; that takes 'lumeo tune layout' once on the host, and a day of the agent");
    }
    return lines;
  }

  private static void details(Printer printer, List<ForecastLine> lines) {
    for (var i = 0; i < lines.size(); i++) {
      var line = lines.get(i);
      if (i > 0) {
        printer.line("");
      }
      printer.table(List.of(line), ForecastLine.COLUMNS);
      printer.line("%s Confidence: %s.".formatted(line.basis(), line.confidence()));
      if (line.promised() != null) {
        printer.line("Promised: %s.".formatted(line.promised().meaning()));
      }
      if (line.help() != null) {
        printer.line("What would help: %s.".formatted(line.help()));
      }
      if (line.method() != null) {
        printer.table(line.levels(), ForecastLine.LEVELS);
      }
    }
  }

  private List<WhatIfLine> whatIf(OnDemand onDemand, List<Foreseen> hosts) throws StorageException {
    var lines = new ArrayList<WhatIfLine>();
    var isKnown = false;
    var now = session.surroundings().time().instant();
    for (var host : hosts) {
      for (var pool : host.inventory().pools()) {
        var name = host.name(pool.uuid());
        if (object == null ? pool.isThin() : isMeant(name, pool.uuid())) {
          isKnown = true;
          for (var supposition : suppositions) {
            onDemand
                .whatIf(host.outlook(), pool, supposition, now)
                .ifPresent(whatIf -> lines.add(WhatIfLine.of(host.host(), name, whatIf)));
          }
        }
      }
    }
    if (object != null && !isKnown) {
      throw new StorageException.NotFound(
          "there is no pool %s; 'lumeo host show' lists them".formatted(Printer.oneLine(object)));
    }
    return lines;
  }
}
