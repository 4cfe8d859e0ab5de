package io.lumeo.agent.monitoring;

import io.lumeo.agent.ForecastSource;
import io.lumeo.agent.JobRunHistory;
import io.lumeo.agent.PollResult;
import io.lumeo.agent.ProblemStore;
import io.lumeo.agent.forecast.AutoExtendForecasts;
import io.lumeo.agent.forecast.CapacityUsage;
import io.lumeo.agent.forecast.ForecastJob;
import io.lumeo.agent.forecast.HostForecast;
import io.lumeo.agent.forecast.PolicyChangeDetector;
import io.lumeo.agent.forecast.UsageForecast;
import io.lumeo.agent.forecast.WhatIfScenario;
import io.lumeo.agent.forecast.WhatIfScenarioEvaluator;
import io.lumeo.alerts.AlertDetails;
import io.lumeo.alerts.AlertRule;
import io.lumeo.alerts.AlertStore;
import io.lumeo.alerts.channel.NotificationChannel;
import io.lumeo.alerts.channel.NotificationChannelContext;
import io.lumeo.alerts.channel.NotificationDeliveryAttempt;
import io.lumeo.audit.AuditIndex;
import io.lumeo.commands.CommandRunner;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.SecretReader;
import io.lumeo.configuration.settings.ReportSettings;
import io.lumeo.forecasts.CapacityKind;
import io.lumeo.forecasts.SampleAggregate;
import io.lumeo.forecasts.SampleResolution;
import io.lumeo.forecasts.SeriesKey;
import io.lumeo.forecasts.TimeSeriesSample;
import io.lumeo.forecasts.TimeSeriesStore;
import io.lumeo.forecasts.WhatIfForecast;
import io.lumeo.reports.ReportData;
import io.lumeo.state.StateDatabase;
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
/// @param polls one poll result per host
public record OnDemandMonitoring(
    Configuration configuration, StateDatabase database, List<PollResult> polls) {

  public OnDemandMonitoring {
    polls = List.copyOf(polls);
  }

  /// The table of rules with the thresholds of a configuration.
  public static List<AlertRule> rules(Configuration configuration) {
    return AlertSettingsResolver.settings(configuration, List.of()).rules();
  }

  /// A host's forecast.
  ///
  /// @return nothing if the host was not polled, or never answered
  public Optional<HostForecast> forecast(String host, Instant now) {
    return inventory(host)
        .map(inventory ->
            ForecastJob.compute(
                inventory,
                TimeSeriesStore.openReadOnly(database),
                AuditIndex.view(database)::find,
                new PolicyChangeDetector(database),
                configuration,
                now));
  }

  /// The usage forecasts of a host, first to be full first.
  ///
  /// @param forecast what [#forecast] says of it
  public List<UsageForecast> usageForecasts(HostForecast forecast) {
    var inventory = inventory(forecast.host()).stream().toList();
    var rules = AlertSettingsResolver.settings(configuration, inventory).rules();
    return inventory.stream()
        .flatMap(seen -> UsageForecast.of(seen, forecast, rules).stream())
        .toList();
  }

  /// How a scenario would move a pool's full date.
  ///
  /// @param forecast what [#forecast] says of its host
  /// @return nothing if the host has no such pool
  public Optional<WhatIfForecast> whatIf(
      HostForecast forecast, Pool pool, WhatIfScenario scenario, Instant now) {
    return inventory(forecast.host())
        .flatMap(inventory ->
            new WhatIfScenarioEvaluator(configuration, inventory, forecast, now)
                .whatIf(pool, scenario));
  }

  /// Describes how to free space in a pool; empty if no way is known.
  public static Optional<String> relief(HostForecast forecast, Pool pool) {
    return Optional.ofNullable(forecast.relief().get(pool.uuid()))
        .map(WhatIfScenarioEvaluator::text);
  }

  /// The load of a host's volumes relative to their limits; empty unless `lumeo tune layout` has
  /// measured these.
  public List<IoUtilization> demands(String host, Instant now) {
    var samples = TimeSeriesStore.openReadOnly(database);
    var measured = BenchmarkLimits.all(database);
    return status(host)
        .flatMap(it ->
            inventory(host)
                .map(seen -> BenchmarkLimits.of(measured, it).demands(seen, samples, now)))
        .orElse(List.of());
  }

  private Optional<Inventory> inventory(String host) {
    return status(host).map(HostStatus::inventory);
  }

  private Optional<HostStatus> status(String host) {
    return statuses().stream().filter(any -> any.host().equals(host)).findFirst();
  }

  private List<HostStatus> statuses() {
    return polls.stream().map(HostStatus::of).toList();
  }

  /// The forecasts that the agent would give growth and snapshots. Recent usage comes from the
  /// state file here, by the minute.
  public ForecastSource forecastSource(Instant now) {
    var samples = TimeSeriesStore.openReadOnly(database);
    var hosts = new HashMap<String, HostStatus>();
    var outlooks = new HashMap<String, HostForecast>();
    for (var host : statuses()) {
      hosts.put(host.host(), withHistory(host, samples));
      forecast(host.host(), now).ifPresent(outlook -> outlooks.put(host.host(), outlook));
    }
    return new AutoExtendForecasts(
        host -> Optional.ofNullable(hosts.get(host)),
        host -> Optional.ofNullable(outlooks.get(host)),
        () -> now);
  }

  private static HostStatus withHistory(HostStatus host, TimeSeriesStore samples) {
    if (!(host.lastPoll() instanceof PollResult.Success poll)) {
      return host;
    }
    var capacities = CapacityUsage.of(poll.inventory().withUsage(poll.usage()));
    var used = new HashMap<SeriesKey, List<TimeSeriesSample>>();
    for (var capacity : capacities) {
      if (capacity.resource() != CapacityKind.FILE_SYSTEM) {
        var current = new TimeSeriesSample(poll.at(), (double) capacity.usage().usedBytes());
        used.put(capacity.series(), recent(samples, capacity.series(), current));
      }
    }
    var burns = HostStatus.burns(capacities, used, poll.at());
    return new HostStatus(poll, poll.inventory(), used, burns, Map.of(), "");
  }

  private static List<TimeSeriesSample> recent(
      TimeSeriesStore samples, SeriesKey key, TimeSeriesSample current) {
    var from = current.at().minus(HostMonitor.WINDOW);
    return Stream.concat(
            samples.history(key, from, current.at(), SampleResolution.MINUTE).stream()
                .map(SampleAggregate::sample)
                .filter(sample -> sample.at().isBefore(current.at())),
            Stream.of(current))
        .toList();
  }

  /// Generates a report as of now.
  ///
  /// @param period how far back it goes
  public ReportData report(ReportSettings settings, Duration period, Instant now) {
    var sources =
        new ReportBuilder.Sources(
            database,
            AuditIndex.view(database)::find,
            JobRunHistory.view(database),
            ProblemStore.view(database),
            TimeSeriesStore.openReadOnly(database),
            this::statuses,
            host -> forecast(host, now),
            (host, uuid, at) -> null);
    return new ReportBuilder(sources, configuration, settings, now.minus(period), now).report();
  }

  /// The firing, pending and recently resolved alerts, firing ones first.
  public List<AlertDetails> alerts(Instant now) {
    var settings =
        AlertSettingsResolver.settings(configuration, HostStatus.inventories(statuses()));
    return AlertStore.view(database).details(settings, now);
  }

  /// Sends a message that says it is a test, at once and without retries. Needs no state file.
  ///
  /// @param programs runs the programs of command channels
  public static NotificationDeliveryAttempt test(
      NotificationChannel channel,
      SecretReader secrets,
      CommandRunner programs,
      InstantSource clock) {
    return channel.test(
        new NotificationChannelContext(
            secrets::read, new NotificationChannelProgramRunner(programs), clock));
  }
}
