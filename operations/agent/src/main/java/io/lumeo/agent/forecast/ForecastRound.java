package io.lumeo.agent.forecast;

import io.lumeo.agent.PeriodicJob;
import io.lumeo.agent.SpaceCounts;
import io.lumeo.agent.watch.HostStatus;
import io.lumeo.agent.watch.IntervalJob;
import io.lumeo.agent.watch.Monitors;
import io.lumeo.audit.AuditQuery;
import io.lumeo.audit.AuditRecord;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.settings.GrowthSettings;
import io.lumeo.forecasts.Sample;
import io.lumeo.forecasts.Samples;
import io.lumeo.forecasts.SeriesKey;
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

/// Forecasts everything that can fill up: hourly, and at once for new objects. Safe for use by
/// several threads, of which one at a time performs.
public final class ForecastRound implements PeriodicJob {
  private static final Duration EVERY = Duration.ofHours(1);
  private static final Duration SOON = Duration.ofMinutes(1);
  private static final Duration AT_FIRST = Duration.ofSeconds(5);
  private static final Duration HISTORY = Duration.ofDays(182);
  private static final int SERIES_AT_ONCE = 200;
  private static final int MOST_RECORDS = 10_000;

  private final Monitors monitors;
  private final Samples samples;
  private final Function<AuditQuery, List<AuditRecord>> audit;
  private final ChangeRates changes;
  private final RuleChanges rules;
  private final Supplier<Configuration> configuration;
  private final Map<String, HostForecast> outlooks = new ConcurrentHashMap<>();
  private @Nullable Instant began;

  public ForecastRound(
      Monitors monitors,
      Samples samples,
      Function<AuditQuery, List<AuditRecord>> audit,
      ChangeRates changes,
      RuleChanges rules,
      Supplier<Configuration> configuration) {
    this.monitors = monitors;
    this.samples = samples;
    this.audit = audit;
    this.changes = changes;
    this.rules = rules;
    this.configuration = configuration;
  }

  @Override
  public String name() {
    return "forecasts";
  }

  @Override
  public Instant perform(Instant now) {
    var hosts = monitors.watched();
    var growth = configuration.get().growth();
    outlooks.keySet().retainAll(hosts.stream().map(HostStatus::host).toList());
    for (var host : hosts) {
      var inventory = host.inventory();
      if (inventory != null && host.isReachable() && isDue(host.host(), growth, now)) {
        renew(inventory, now);
        changes.note(inventory, now);
      }
    }
    return now.plus(isBeginning(now) ? AT_FIRST : SOON);
  }

  /// Forecasts a host now, such as after sizes have changed.
  public void renew(Inventory inventory, Instant now) {
    outlooks.put(
        inventory.system(), look(inventory, samples, audit, rules, configuration.get(), now));
  }

  /// Checks more often at startup, when a user is waiting for the first poll.
  private boolean isBeginning(Instant now) {
    if (began == null) {
      began = now;
    }
    return outlooks.isEmpty() && now.isBefore(began.plus(SOON));
  }

  /// Changed rules invalidate the forecast.
  private boolean isDue(String host, List<GrowthSettings> growth, Instant now) {
    var last = outlooks.get(host);
    return last == null
        || !last.growth().equals(growth)
        || IntervalJob.isDue(last.at(), EVERY, now);
  }

  /// Forecasts one host on request.
  public static HostForecast look(
      Inventory inventory,
      Samples samples,
      Function<AuditQuery, List<AuditRecord>> audit,
      RuleChanges rules,
      Configuration configuration,
      Instant now) {
    var from = now.minus(HISTORY);
    var events = AuditEvents.of(audit.apply(since(from).withVerbs(AuditEvents.VERBS)), inventory);
    rules
        .events(inventory, from)
        .forEach((pool, changes) ->
            events.computeIfAbsent(pool, _ -> new ArrayList<>()).addAll(changes));
    return HostForecast.of(
        inventory,
        histories(samples, HostForecast.series(inventory), from, now),
        events,
        SpaceCounts.snapshots(configuration.state(), inventory),
        configuration.growth(),
        now);
  }

  private static Map<SeriesKey, List<Sample>> histories(
      Samples samples, List<SeriesKey> keys, Instant from, Instant now) {
    var histories = new HashMap<SeriesKey, List<Sample>>();
    keys.stream()
        .gather(Gatherers.windowFixed(SERIES_AT_ONCE))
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
        MOST_RECORDS);
  }

  /// A host's latest forecast, if any.
  public Optional<HostForecast> outlook(String host) {
    return Optional.ofNullable(outlooks.get(host));
  }
}
