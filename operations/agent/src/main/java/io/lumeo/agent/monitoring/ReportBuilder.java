package io.lumeo.agent.monitoring;

import io.lumeo.agent.JobRunHistory;
import io.lumeo.agent.ProblemStore;
import io.lumeo.agent.forecast.AutoExtendRuleSet;
import io.lumeo.agent.forecast.ForecastJob;
import io.lumeo.agent.forecast.HostForecast;
import io.lumeo.agent.runs.ResolvedPolicy;
import io.lumeo.agent.runs.RetentionRun;
import io.lumeo.alerts.Alert;
import io.lumeo.alerts.AlertSettings;
import io.lumeo.alerts.AlertStore;
import io.lumeo.alerts.HealthOverview;
import io.lumeo.alerts.MetricUnit;
import io.lumeo.audit.AuditQuery;
import io.lumeo.audit.AuditRecord;
import io.lumeo.changes.TrimMeasurement;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.configuration.settings.ReportSettings;
import io.lumeo.configuration.settings.ReportSettings.Content;
import io.lumeo.forecasts.CapacityRequirement;
import io.lumeo.forecasts.OverProvisioningRatio;
import io.lumeo.forecasts.SeriesKey;
import io.lumeo.forecasts.SeriesMetric;
import io.lumeo.forecasts.SlowDeviceRule.HighLatency;
import io.lumeo.forecasts.SlowDeviceRule.IopsDrop;
import io.lumeo.forecasts.TimeSeriesStore;
import io.lumeo.forecasts.TuningResult;
import io.lumeo.forecasts.WeeklyBaseline;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.Severity;
import io.lumeo.problem.SystemLabels;
import io.lumeo.reports.CapacityPlan;
import io.lumeo.reports.HostReport;
import io.lumeo.reports.PolicyReport;
import io.lumeo.reports.PoolUsageTrend;
import io.lumeo.reports.ReportActivityEntry;
import io.lumeo.reports.ReportData;
import io.lumeo.reports.ReportedBenchmark;
import io.lumeo.reports.ReportedProblem;
import io.lumeo.state.StateDatabase;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.VolumeTags;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Assembles a report's data for every host it covers, reachable or not. It only reads: the state
/// file may be read-only.
final class ReportBuilder {
  private static final List<Integer> PLANNED_MONTHS = List.of(3, 6, 12);
  private static final Duration MONTH = Duration.ofHours(365 * 24 / 12);
  private static final int MAX_ACTIONS = 200;
  private static final Duration LATENCY_LASTING = HighLatency.defaults().duration();
  private static final Duration IOPS_WINDOW = IopsDrop.defaults().window();

  /// How far back a growth chart reaches.
  private static final Duration HISTORY = Duration.ofDays(90);

  private final Sources sources;
  private final Configuration configuration;
  private final ReportSettings settings;
  private final Instant from;
  private final Instant now;
  private final List<HostStatus> hosts;
  private final List<Inventory> inventories;
  private final Map<String, HostForecast> outlooks = new HashMap<>();
  private final List<AuditRecord> trims;
  private final List<TuningResult> measured;
  private final AlertSettings alerts;
  private final SystemLabels labels;

  /// The data sources of reports, inside or outside the agent.
  ///
  /// @param outlooks the forecast of a host, by name
  record Sources(
      StateDatabase database,
      Function<AuditQuery, List<AuditRecord>> audit,
      JobRunHistory runs,
      ProblemStore problems,
      TimeSeriesStore samples,
      Supplier<List<HostStatus>> hosts,
      Function<String, Optional<HostForecast>> outlooks,
      BaselineSource baselines) {}

  /// Looks up a volume's baseline.
  @FunctionalInterface
  interface BaselineSource {
    WeeklyBaseline.@Nullable Expectation usual(String host, String uuid, Instant at);
  }

  /// @param from the start of the reporting period; it ends now
  ReportBuilder(
      Sources sources,
      Configuration configuration,
      ReportSettings settings,
      Instant from,
      Instant now) {
    this.sources = sources;
    this.configuration = configuration;
    this.settings = settings;
    this.from = from;
    this.now = now;
    labels = HostSettings.labels(configuration.hosts());
    hosts = sources.hosts().get();
    inventories = HostStatus.inventories(hosts);
    for (var inventory : inventories) {
      sources.outlooks().apply(inventory.system()).ifPresent(it -> outlooks.put(it.host(), it));
    }
    trims = sources.audit().apply(ForecastJob.since(from).withVerbs(List.of("volume.trim")));
    measured = BenchmarkLimits.all(sources.database());
    alerts = AlertSettingsResolver.settings(configuration, inventories);
  }

  ReportData report() {
    var names =
        configuration.hosts().stream().map(HostSettings::name).filter(this::isAbout).toList();
    var statuses = AlertStore.view(sources.database()).statuses(alerts, now);
    return new ReportData(
        "Storage: " + settings.name(),
        from,
        now,
        now,
        settings.timetable().zone(),
        names.stream().map(name -> host(name, statuses).withName(labels.of(name))).toList(),
        includes(Content.PROBLEMS) ? problems(names) : List.of(),
        includes(Content.ACTIONS) ? actions() : List.of(),
        includes(Content.FORECASTS) ? plans() : List.of(),
        includes(Content.PERFORMANCE) ? measured.stream().map(this::measured).toList() : List.of());
  }

  /// The capacity plan of each group, and their total if there are several.
  private List<CapacityPlan> plans() {
    var plans = new ArrayList<CapacityPlan>();
    var all = new TreeMap<Integer, List<CapacityRequirement>>();
    for (var inventory : inventories) {
      var outlook = outlooks.get(inventory.system());
      if (outlook != null && isAbout(inventory.system())) {
        inventory.rootPools().stream()
            .map(group -> plan(inventory, outlook, group, all))
            .forEach(plans::add);
      }
    }
    if (plans.size() > 1) {
      var totals = new TreeMap<Integer, CapacityRequirement>();
      all.forEach((months, purchases) -> totals.put(months, CapacityRequirement.total(purchases)));
      plans.add(plan("", "", totals));
    }
    return plans;
  }

  private CapacityPlan plan(
      Inventory inventory,
      HostForecast outlook,
      Pool group,
      Map<Integer, List<CapacityRequirement>> all) {
    var purchases = new TreeMap<Integer, CapacityRequirement>();
    for (var months : PLANNED_MONTHS) {
      var day = now.plus(MONTH.multipliedBy(months));
      var purchase = outlook.purchase(inventory, group, day);
      purchases.put(months, purchase);
      all.computeIfAbsent(months, _ -> new ArrayList<>()).add(purchase);
    }
    return plan(labels.of(inventory.system()), group.name(), purchases);
  }

  private static CapacityPlan plan(
      String host, String group, SortedMap<Integer, CapacityRequirement> purchases) {
    var first = purchases.get(PLANNED_MONTHS.getFirst());
    return new CapacityPlan(
        host,
        group,
        first == null ? 0 : first.currentBytes(),
        purchases.entrySet().stream()
            .map(entry ->
                new CapacityPlan.Need(
                    entry.getKey(),
                    entry.getValue().neededBytes(),
                    entry.getValue().missingBytes()))
            .toList(),
        first == null ? 0 : first.unknown());
  }

  private ReportedBenchmark measured(TuningResult result) {
    return new ReportedBenchmark(
        result.kind(),
        result.machine(),
        result.parameters().entrySet().stream()
            .map(one -> one.getKey() + " " + one.getValue())
            .collect(Collectors.joining(", ")),
        result.figures().entrySet().stream()
            .map(one -> figure(one.getKey(), one.getValue()))
            .collect(
                Collectors.joining(
                    ", ",
                    "",
                    result.iopsInterval().isPresent()
                        ? ""
                        : "; no conclusion: the spread of the rounds is unknown")),
        result.at());
  }

  /// The unit is at the end of its name.
  private static String figure(String name, double value) {
    if (name.endsWith("_bytes_per_second")) {
      return "%s %s/s"
          .formatted(label(name.replace("_bytes_per_second", "")), MetricUnit.BYTES.format(value));
    }
    return name.endsWith("_seconds")
        ? "%s %s".formatted(label(name.replace("_seconds", "")), MetricUnit.SECONDS.format(value))
        : "%s %s".formatted(label(name), MetricUnit.COUNT.format(Math.round(value * 10) / 10.0));
  }

  private static String label(String name) {
    return name.replace('_', ' ');
  }

  private boolean includes(Content content) {
    return settings.content().contains(content);
  }

  private boolean isAbout(String host) {
    return settings.hosts().stream().anyMatch(glob -> glob.matches(host));
  }

  private HostReport host(String name, HealthOverview statuses) {
    var host = hosts.stream().filter(any -> any.host().equals(name)).findFirst().orElse(null);
    var inventory = host == null ? null : host.inventory();
    var history = new PolicyMetrics(sources.runs(), configuration);
    var policies =
        history.states(name, inventory, now).stream()
            .map(standing -> policy(standing, inventory))
            .toList();
    if (host == null || inventory == null) {
      return new HostReport(
          name, false, null, List.of(), List.of(), policies, List.of(), List.of());
    }
    var report =
        HostReport.of(inventory, host.isReachable(), growths(inventory), policies, statuses)
            .withNotes(notes(host, inventory));
    return includes(Content.SIZES) || includes(Content.HEALTH) ? report : report.withoutVolumes();
  }

  private PolicyReport policy(PolicyMetrics.PolicyState standing, @Nullable Inventory inventory) {
    var policy = standing.policy();
    return new PolicyReport(
        policy.title().isEmpty() ? policy.id() : policy.title(),
        standing.lastSuccess(),
        standing.isOverdue(now),
        standing.lastVerified(),
        standing.snapshots(),
        standing.copies().stream()
            .map(copies ->
                new PolicyReport.ReplicationProgress(
                    labels.of(copies.copies().to()), copies.upTo()))
            .toList(),
        inventory == null ? List.of() : verdicts(ResolvedPolicy.of(policy), inventory));
  }

  /// Retention's current verdicts. A real run also spares snapshots under verification, and allows
  /// for clock jumps.
  private List<PolicyReport.Verdict> verdicts(ResolvedPolicy terms, Inventory inventory) {
    return RetentionRun.plan(terms, inventory, Set.of(), now, Duration.ZERO).verdicts().stream()
        .filter(verdict -> terms.id().equals(verdict.snapshot().owner()))
        .map(verdict ->
            new PolicyReport.Verdict(
                verdict.snapshot().name(), verdict.keep(), String.join("; ", verdict.reasons())))
        .toList();
  }

  private Map<String, PoolUsageTrend> growths(Inventory inventory) {
    var growths = new HashMap<String, PoolUsageTrend>();
    if (!includes(Content.GROWTH) && !includes(Content.FORECASTS)) {
      return growths;
    }
    var outlook = includes(Content.FORECASTS) ? outlooks.get(inventory.system()) : null;
    for (var pool : inventory.pools()) {
      if (pool.sharesAllSpace()) {
        continue;
      }
      var key = new SeriesKey(inventory.system(), pool.uuid(), SeriesMetric.DATA_USED);
      GrowthReportBuilder.of(pool, sources.samples().history(key, now.minus(HISTORY), now), outlook)
          .ifPresent(growth -> growths.put(pool.uuid(), growth));
    }
    return growths;
  }

  private List<String> notes(HostStatus host, Inventory inventory) {
    var notes = new ArrayList<String>();
    if (includes(Content.FORECASTS)) {
      inventory.pools().forEach(pool -> notes.addAll(capacity(inventory, pool)));
    }
    if (includes(Content.PERFORMANCE)) {
      notes.addAll(slowVolumes(host, inventory));
      var limits = BenchmarkLimits.of(measured, host);
      notes.addAll(limits.snapshotCosts(inventory));
      limits.demands(inventory, sources.samples(), now).stream()
          .filter(demand -> demand.isPressing(now))
          .map(demand -> demand.text(name(demand.uuid())) + ".")
          .forEach(notes::add);
    }
    if (includes(Content.HEALTH) && !host.problem().isEmpty()) {
      notes.add("IOPS and latency are unavailable: " + host.problem());
    }
    if (includes(Content.ACTIONS)) {
      var bytes = reclaimedBytes(host.host());
      if (bytes > 0) {
        notes.add("Trims reclaimed %s.".formatted(MetricUnit.BYTES.format((double) bytes)));
      }
    }
    return notes;
  }

  private long reclaimedBytes(String host) {
    return trims.stream()
        .map(AuditRecord::entry)
        .filter(entry -> host.equals(entry.system()))
        .mapToLong(entry -> TrimMeasurement.in(entry).orElse(0))
        .sum();
  }

  private List<String> capacity(Inventory inventory, Pool pool) {
    var outlook = outlooks.get(inventory.system());
    var notes = new ArrayList<String>();
    var name = inventory.nameOf(pool);
    // The forecast may be older than the last volume.
    var promises =
        OverProvisioningRatio.of(
            inventory,
            pool,
            new AutoExtendRuleSet(configuration.growth()).reachableBytes(inventory, pool));
    if (pool.isThin() && promises.provisionedBytes() > 0) {
      notes.add("%s: %s.".formatted(name, promises.text()));
    }
    Optional.ofNullable(outlook)
        .flatMap(known -> OnDemandMonitoring.relief(known, pool))
        .ifPresent(help -> notes.add("%s: %s.".formatted(name, help)));
    return notes;
  }

  private List<String> slowVolumes(HostStatus host, Inventory inventory) {
    var notes = new ArrayList<String>();
    for (var volume : inventory.volumes()) {
      var loads = host.loads().getOrDefault(volume.uuid(), List.of());
      var limits = AlertSettingsResolver.Limits.of(configuration.monitors(), inventory, volume);
      var usual = sources.baselines().usual(host.host(), volume.uuid(), now);
      var rules =
          List.of(
              new IopsDrop(limits.iopsDrop(), IOPS_WINDOW),
              new HighLatency(limits.latencySeconds(), LATENCY_LASTING));
      for (var rule : rules) {
        var verdict = rule.evaluate(loads, usual, now);
        if (verdict.violated()) {
          notes.add("%s: %s.".formatted(inventory.nameOf(volume), verdict.reason()));
        }
      }
    }
    return notes;
  }

  private List<ReportedProblem> problems(List<String> names) {
    var failed =
        names.stream()
            .flatMap(host -> sources.problems().of(host).stream())
            .filter(problem -> problem.code() == ProblemCode.SNAPSHOT_RUN_FAILED)
            .toList();
    var standing =
        AlertStore.view(sources.database()).firing(alerts, now).stream()
            // A problem without a host belongs in every report.
            .filter(notice -> notice.alert().system().isEmpty() || isAbout(notice.alert().system()))
            .filter(notice -> failed.stream().noneMatch(run -> isAlertOf(run, notice.alert())))
            .map(ReportedProblem::of);
    return Stream.of(standing, silenced(), failed.stream().map(this::reportedProblem))
        .flatMap(problems -> problems)
        .map(problem -> problem.labeled(labels))
        .toList();
  }

  /// A silence stops messages, not the problem.
  private Stream<ReportedProblem> silenced() {
    return AlertStore.view(sources.database()).details(alerts, now).stream()
        .filter(known -> known.alert().phase() == Alert.Phase.FIRING && known.silence().isPresent())
        .filter(known -> known.alert().system().isEmpty() || isAbout(known.alert().system()))
        .map(known ->
            new ReportedProblem(
                known.severity(),
                known.alert().system(),
                known.text().title() + " (silenced)",
                known.text().meaning(),
                known.text().next(),
                known.since()));
  }

  /// The problem of a run that failed says why, which its alert does not.
  private static boolean isAlertOf(Problem run, Alert alert) {
    return alert.problem().code() == run.code()
        && run.argument("host").equals(alert.system())
        && run.subject().equals(alert.labels().get("policy"));
  }

  /// Alerts cover all other problems.
  private ReportedProblem reportedProblem(Problem problem) {
    return new ReportedProblem(
        Severity.WARNING,
        problem.argument("host"),
        labels.applyTo(problem).withArguments(Map.of("policy", problem.subject())).title(),
        problem.detail(),
        List.of(),
        ProblemStore.since(problem));
  }

  /// The latest ones. Records are read page by page, as a week may have many thousands.
  private List<ReportActivityEntry> actions() {
    var actions = new ArrayList<ReportActivityEntry>();
    var query = ForecastJob.since(from).withLimit(MAX_ACTIONS);
    while (actions.size() < MAX_ACTIONS) {
      var page = sources.audit().apply(query);
      page.stream()
          .filter(record -> !record.entry().isIntent())
          .filter(record -> record.entry().system().isEmpty() || isAbout(record.entry().system()))
          .map(this::action)
          .limit(MAX_ACTIONS - actions.size())
          .forEach(actions::add);
      if (page.size() < query.limit()) {
        break;
      }
      query = query.olderThan(page.getLast().sequence());
    }
    return actions;
  }

  private ReportActivityEntry action(AuditRecord record) {
    var entry = record.entry();
    return new ReportActivityEntry(
        record.time(),
        labels.of(entry.system()),
        entry.actor(),
        entry.verb(),
        entry.targets().stream().map(this::name).collect(Collectors.joining(", ")),
        entry.result().label(),
        entry.reason());
  }

  /// The display name of a uuid; the uuid itself if the object is gone.
  private String name(String uuid) {
    return inventories.stream()
        .flatMap(it ->
            it
                .pool(uuid)
                .map(it::nameOf)
                .or(() -> it.volume(uuid).map(one -> name(it, one)))
                .stream())
        .findFirst()
        .orElse(uuid);
  }

  private static String name(Inventory inventory, Volume volume) {
    var stored = inventory.nameOf(volume);
    return VolumeTags.trashedNameIn(volume.tags())
        .map(name -> stored.substring(0, stored.lastIndexOf('/') + 1) + name)
        .orElse(stored);
  }
}
