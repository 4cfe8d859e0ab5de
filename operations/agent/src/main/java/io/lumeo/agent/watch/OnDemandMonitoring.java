package io.lumeo.agent.watch;

import io.lumeo.agent.ForecastSource;
import io.lumeo.agent.PollResult;
import io.lumeo.agent.ProblemStore;
import io.lumeo.agent.RunHistory;
import io.lumeo.agent.forecast.Capacity;
import io.lumeo.agent.forecast.ChangeRates;
import io.lumeo.agent.forecast.ForecastRound;
import io.lumeo.agent.forecast.GrowthForecasts;
import io.lumeo.agent.forecast.HostForecast;
import io.lumeo.agent.forecast.RuleChanges;
import io.lumeo.agent.forecast.Scenario;
import io.lumeo.agent.forecast.Scenarios;
import io.lumeo.agent.forecast.UsageForecast;
import io.lumeo.alerts.AlertStore;
import io.lumeo.alerts.Notice;
import io.lumeo.alerts.Rule;
import io.lumeo.alerts.channel.Channel;
import io.lumeo.alerts.channel.ChannelContext;
import io.lumeo.alerts.channel.Delivery;
import io.lumeo.audit.AuditIndex;
import io.lumeo.commands.CommandRunner;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.Secrets;
import io.lumeo.configuration.settings.ReportSettings;
import io.lumeo.forecasts.Bucket;
import io.lumeo.forecasts.Full;
import io.lumeo.forecasts.Resolution;
import io.lumeo.forecasts.Sample;
import io.lumeo.forecasts.Samples;
import io.lumeo.forecasts.SeriesKey;
import io.lumeo.forecasts.WhatIf;
import io.lumeo.reports.ReportData;
import io.lumeo.state.Database;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/// Forecasts, reports and alerts for the command line, from fresh polls and the stored state. Works
/// with or without a running agent, and writes nothing.
///
/// @param database the state file, open for reading at least
/// @param looks one poll result per host
public record OnDemandMonitoring(
    Configuration configuration, Database database, List<PollResult> looks) {

  public OnDemandMonitoring {
    looks = List.copyOf(looks);
  }

  /// The table of rules with the thresholds of a configuration.
  public static List<Rule> rules(Configuration configuration) {
    return AlertMapping.settings(configuration, List.of()).rules();
  }

  /// A host's forecast.
  ///
  /// @return nothing if the host was not polled, or never answered
  public Optional<HostForecast> forecast(String host, Instant now) {
    return inventory(host)
        .map(inventory ->
            ForecastRound.look(
                inventory,
                Samples.openToRead(database),
                AuditIndex.view(database)::find,
                new RuleChanges(database),
                configuration,
                now));
  }

  /// The usage forecasts of a host, first to be full first.
  ///
  /// @param foreseen what [#forecast] says of it
  public List<UsageForecast> fillings(HostForecast foreseen) {
    var inventory = inventory(foreseen.host()).stream().toList();
    var rules = AlertMapping.settings(configuration, inventory).rules();
    return inventory.stream()
        .flatMap(seen -> UsageForecast.of(seen, foreseen, rules).stream())
        .toList();
  }

  /// How a scenario would move a pool's full date.
  ///
  /// @param foreseen what [#forecast] says of its host
  /// @return nothing if the host has no such pool
  public Optional<WhatIf> whatIf(
      HostForecast foreseen, Pool pool, Scenario supposition, Instant now) {
    return inventory(foreseen.host())
        .flatMap(inventory ->
            new Scenarios(configuration, inventory, foreseen, now).whatIf(pool, supposition));
  }

  /// Describes how to free space in a pool; empty if no way is known.
  public static Optional<String> relief(HostForecast foreseen, Pool pool) {
    return Optional.ofNullable(foreseen.relief().get(pool.uuid())).map(Scenarios::text);
  }

  /// The load of a host's volumes relative to their limits; empty unless `lumeo tune layout` has
  /// measured these.
  public List<Demand> demands(String host, Instant now) {
    var samples = Samples.openToRead(database);
    var measured = MeasuredLimits.all(database);
    return status(host)
        .flatMap(it ->
            inventory(host)
                .map(seen -> MeasuredLimits.of(measured, it).demands(seen, samples, now)))
        .orElse(List.of());
  }

  private Optional<Inventory> inventory(String host) {
    return status(host).map(HostStatus::inventory);
  }

  private Optional<HostStatus> status(String host) {
    return watched().stream().filter(any -> any.host().equals(host)).findFirst();
  }

  private List<HostStatus> watched() {
    return looks.stream().map(HostStatus::of).toList();
  }

  /// The forecasts that the agent would give growth and snapshots. Recent usage comes from the
  /// state file here, by the minute.
  public ForecastSource foresight(Instant now) {
    var samples = Samples.openToRead(database);
    var hosts = new HashMap<String, HostStatus>();
    var outlooks = new HashMap<String, HostForecast>();
    for (var host : watched()) {
      hosts.put(host.host(), remembering(host, samples));
      forecast(host.host(), now).ifPresent(outlook -> outlooks.put(host.host(), outlook));
    }
    return new GrowthForecasts(
        host -> Optional.ofNullable(hosts.get(host)),
        host -> Optional.ofNullable(outlooks.get(host)),
        ChangeRates.view(database),
        () -> now);
  }

  private static HostStatus remembering(HostStatus host, Samples samples) {
    if (!(host.look() instanceof PollResult.Seen look)) {
      return host;
    }
    var capacities = Capacity.of(look.inventory().withUsage(look.usage()));
    var used = new HashMap<SeriesKey, List<Sample>>();
    for (var capacity : capacities) {
      if (capacity.what() != Full.FILE_SYSTEM) {
        var current = new Sample(look.at(), (double) capacity.usage().usedBytes());
        used.put(capacity.series(), recent(samples, capacity.series(), current));
      }
    }
    var burns = HostStatus.burns(capacities, used, look.at());
    return new HostStatus(look, look.inventory(), used, burns, Map.of(), "");
  }

  private static List<Sample> recent(Samples samples, SeriesKey key, Sample current) {
    var from = current.at().minus(HostMonitor.REMEMBERED);
    return Stream.concat(
            samples.history(key, from, current.at(), Resolution.MINUTE).stream()
                .map(Bucket::sample)
                .filter(sample -> sample.at().isBefore(current.at())),
            Stream.of(current))
        .toList();
  }

  /// A report of this moment.
  ///
  /// @param period how far back it goes
  public ReportData report(ReportSettings settings, Duration period, Instant now) {
    var sources =
        new ReportBuilder.Sources(
            database,
            AuditIndex.view(database)::find,
            RunHistory.view(database),
            ProblemStore.view(database),
            Samples.openToRead(database),
            this::watched,
            host -> forecast(host, now),
            (host, uuid, at) -> null);
    return new ReportBuilder(sources, configuration, settings, now.minus(period), now).report();
  }

  /// The firing, unsilenced alerts, most severe first.
  public List<Notice> standing(Instant now) {
    var settings = AlertMapping.settings(configuration, HostStatus.inventories(watched()));
    return AlertStore.view(database).standing(settings, now);
  }

  /// Sends a message that says it is a test, at once and without retries. Needs no state file.
  ///
  /// @param programs runs the programs of command channels
  public static Delivery test(
      Channel channel, Secrets secrets, CommandRunner programs, InstantSource clock) {
    return channel.test(new ChannelContext(secrets::read, new Programs(programs), clock));
  }
}
