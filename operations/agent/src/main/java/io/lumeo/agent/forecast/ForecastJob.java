package io.lumeo.agent.forecast;

import io.lumeo.agent.ExclusiveSizeCache;
import io.lumeo.agent.PeriodicJob;
import io.lumeo.agent.monitoring.HostMonitorRegistry;
import io.lumeo.agent.monitoring.HostStatus;
import io.lumeo.agent.monitoring.IntervalJob;
import io.lumeo.audit.AuditQuery;
import io.lumeo.audit.AuditRecord;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.settings.GrowthSettings;
import io.lumeo.forecasts.SeriesKey;
import io.lumeo.forecasts.TimeSeriesSample;
import io.lumeo.forecasts.TimeSeriesStore;
import io.lumeo.storage.Inventory;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Gatherers;
import org.jspecify.annotations.Nullable;

/// Forecasts the usage of every resource that can fill up: hourly, and immediately for new objects.
/// Thread-safe, but only one thread may run the job at a time.
public final class ForecastJob implements PeriodicJob {
  private static final Duration INTERVAL = Duration.ofHours(1);
  private static final Duration CHECK_INTERVAL = Duration.ofMinutes(1);
  private static final Duration STARTUP_INTERVAL = Duration.ofSeconds(5);
  private static final Duration HISTORY = Duration.ofDays(182);
  private static final int BATCH_SIZE = 200;
  private static final int MAX_RECORDS = 10_000;

  private final HostMonitorRegistry monitors;
  private final TimeSeriesStore samples;
  private final Function<AuditQuery, List<AuditRecord>> audit;
  private final PolicyChangeDetector rules;
  private final Supplier<Configuration> configuration;
  private final Map<String, HostForecast> forecasts = new ConcurrentHashMap<>();
  private @Nullable Instant began;

  public ForecastJob(
      HostMonitorRegistry monitors,
      TimeSeriesStore samples,
      Function<AuditQuery, List<AuditRecord>> audit,
      PolicyChangeDetector rules,
      Supplier<Configuration> configuration) {
    this.monitors = monitors;
    this.samples = samples;
    this.audit = audit;
    this.rules = rules;
    this.configuration = configuration;
  }

  @Override
  public String name() {
    return "forecasts";
  }

  @Override
  public Instant perform(Instant now) {
    var hosts = monitors.status();
    var growth = configuration.get().growth();
    forecasts.keySet().retainAll(hosts.stream().map(HostStatus::host).toList());
    for (var host : hosts) {
      var inventory = host.inventory();
      if (inventory != null && host.isReachable() && isDue(host.host(), growth, now)) {
        renew(inventory, now);
      }
    }
    return now.plus(isBeginning(now) ? STARTUP_INTERVAL : CHECK_INTERVAL);
  }

  /// Forecasts a host now, such as after sizes have changed.
  public void renew(Inventory inventory, Instant now) {
    forecasts.put(
        inventory.system(), compute(inventory, samples, audit, rules, configuration.get(), now));
  }

  /// Checks more often at startup, when a user is waiting for the first poll.
  private boolean isBeginning(Instant now) {
    if (began == null) {
      began = now;
    }
    return forecasts.isEmpty() && now.isBefore(began.plus(CHECK_INTERVAL));
  }

  /// Changed rules invalidate the forecast.
  private boolean isDue(String host, List<GrowthSettings> growth, Instant now) {
    var last = forecasts.get(host);
    return last == null
        || !last.growth().equals(growth)
        || IntervalJob.isDue(last.at(), INTERVAL, now);
  }

  /// Forecasts one host on request.
  public static HostForecast compute(
      Inventory inventory,
      TimeSeriesStore samples,
      Function<AuditQuery, List<AuditRecord>> audit,
      PolicyChangeDetector rules,
      Configuration configuration,
      Instant now) {
    var from = now.minus(HISTORY);
    var events =
        ForecastEventExtractor.of(
            audit.apply(since(from).withVerbs(ForecastEventExtractor.VERBS)), inventory);
    rules
        .events(inventory, from)
        .forEach((pool, changes) ->
            events.computeIfAbsent(pool, _ -> new ArrayList<>()).addAll(changes));
    return HostForecast.of(
        inventory,
        histories(samples, HostForecast.series(inventory), from, now),
        events,
        ExclusiveSizeCache.snapshots(configuration.state(), inventory),
        configuration.growth(),
        now);
  }

  private static Map<SeriesKey, List<TimeSeriesSample>> histories(
      TimeSeriesStore samples, List<SeriesKey> keys, Instant from, Instant now) {
    var histories = new HashMap<SeriesKey, List<TimeSeriesSample>>();
    keys.stream()
        .gather(Gatherers.windowFixed(BATCH_SIZE))
        .forEach(some -> histories.putAll(samples.histories(some, from, now)));
    return histories;
  }

  public static AuditQuery since(Instant from) {
    return new AuditQuery(
        Optional.of(from),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        MAX_RECORDS);
  }

  /// A host's latest forecast, if any.
  public Optional<HostForecast> forecast(String host) {
    return Optional.ofNullable(forecasts.get(host));
  }
}
