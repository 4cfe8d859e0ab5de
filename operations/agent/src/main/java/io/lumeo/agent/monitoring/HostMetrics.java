package io.lumeo.agent.monitoring;

import static io.lumeo.alerts.metrics.Metric.FILESYSTEM_BURN_TIME_TO_FULL_SECONDS;
import static io.lumeo.alerts.metrics.Metric.FILESYSTEM_TIME_TO_FULL_SECONDS;
import static io.lumeo.alerts.metrics.Metric.SNAPSHOT_COW_BURN_TIME_TO_FULL_SECONDS;
import static io.lumeo.alerts.metrics.Metric.SNAPSHOT_COW_TIME_TO_FULL_SECONDS;
import static io.lumeo.alerts.metrics.Metric.THIN_POOL_BURN_TIME_TO_FULL_SECONDS;
import static io.lumeo.alerts.metrics.Metric.THIN_POOL_TIME_TO_FULL_SECONDS;
import static io.lumeo.alerts.metrics.StorageMetrics.labels;
import static io.lumeo.alerts.metrics.StorageMetrics.with;

import io.lumeo.agent.PollResult;
import io.lumeo.agent.forecast.AutoExtendRuleSet;
import io.lumeo.agent.forecast.CapacityUsage;
import io.lumeo.agent.forecast.HostForecast;
import io.lumeo.agent.forecast.WhatIfScenarioEvaluator;
import io.lumeo.alerts.metrics.Metric;
import io.lumeo.alerts.metrics.MetricSample;
import io.lumeo.alerts.metrics.StorageMetrics;
import io.lumeo.configuration.settings.GrowthSettings;
import io.lumeo.forecasts.ExhaustionForecast;
import io.lumeo.forecasts.SlowDeviceRule.IopsDrop;
import io.lumeo.forecasts.WhatIfForecast;
import io.lumeo.policies.MetadataSizeEstimator;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.storage.FileSystemInfo;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.Volume;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.naming.VolumeTags;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Converts one host's status, measurements, forecasts and problems to alert observations. Pure.
final class HostMetrics {
  private static final IopsDrop IOPS = IopsDrop.defaults();
  private static final double NEVER = Double.POSITIVE_INFINITY;

  /// The metrics of the alerts that say that a pool fills.
  private static final Set<String> RELIEVED =
      Set.of(
          Metric.THIN_POOL_DATA_ALLOCATED_BYTES.id(), Metric.THIN_POOL_TIME_TO_FULL_SECONDS.id());

  private final Inventory inventory;
  private final Instant now;
  private final List<MetricSample> seen;

  private HostMetrics(PollResult.Success poll, Instant now) {
    this.inventory = poll.inventory();
    this.now = now;
    this.seen = new ArrayList<>(StorageMetrics.ofConditions(inventory, poll.usage(), now));
    addSample(
        "",
        Metric.SCRAPE_DURATION_SECONDS,
        Map.of("host", inventory.system()),
        seconds(poll.cost()));
  }

  /// @param outlook its forecast, if any yet
  /// @param problems what the agent could not do there, or found wrong
  /// @param growth the configured rules
  static List<MetricSample> of(
      HostStatus host,
      Optional<HostForecast> outlook,
      IopsBaselineJob baselines,
      List<Problem> problems,
      List<GrowthSettings> growth,
      Instant now) {
    if (!(host.lastPoll() instanceof PollResult.Success poll)) {
      var last = host.inventory();
      return StorageMetrics.unreachable(host.host(), last == null ? null : last.takenAt(), now);
    }
    var reading = new HostMetrics(poll, now);
    reading.growth(new AutoExtendRuleSet(growth));
    reading.bursts(host, CapacityUsage.of(poll.inventory().withUsage(poll.usage())));
    outlook.ifPresent(reading::forecast);
    reading.loads(host, baselines);
    reading.problems(problems);
    return List.copyOf(reading.seen);
  }

  /// The volume group also needs free space for Lumeo's own extensions. Metadata that is extended
  /// automatically needs no alert.
  private void growth(AutoExtendRuleSet terms) {
    var required = terms.spaceForNextSteps(inventory);
    for (var pool : inventory.pools()) {
      var requiredBytes = required.get(pool.uuid());
      if (requiredBytes != null) {
        nextStep(pool, requiredBytes);
      }
      if (pool.isThin() && pool.metadata() != null && !terms.isExtended(inventory, pool)) {
        seen.add(StorageMetrics.metadataNeeded(inventory, pool, MetadataSizeEstimator.bytes(pool)));
      }
    }
  }

  private void nextStep(Pool group, double requiredBytes) {
    var metric = Metric.VG_EXTENSION_STEP_BYTES;
    Predicate<MetricSample> isStep =
        any -> any.metric().equals(metric.id()) && any.subject().equals(group.uuid());
    var largest =
        seen.stream()
            .filter(isStep)
            .mapToDouble(MetricSample::value)
            .reduce(requiredBytes, Math::max);
    seen.removeIf(isStep);
    addSample(
        group.uuid(), metric, Map.of("host", inventory.system(), "vg", group.name()), largest);
  }

  /// How soon each thing is full at the rate of the last minutes: a pool by its data or its
  /// metadata, whichever is first.
  private void bursts(HostStatus host, List<CapacityUsage> capacities) {
    var soonest = new HashMap<String, Double>();
    for (var capacity : capacities) {
      var key = capacity.series();
      var burn = host.burns().get(key);
      var toFull =
          burn == null
              ? null
              : burn.sustainedToFull(
                  host.used().getOrDefault(key, List.of()), (double) capacity.usage().sizeBytes());
      if (toFull != null) {
        soonest.merge(key.uuid(), seconds(toFull), Math::min);
      }
    }
    fillings()
        .forEach((uuid, it) ->
            addSample(uuid, it.burn(), it.labels(), soonest.getOrDefault(uuid, NEVER)));
  }

  /// The two metrics that say when something is full, and its labels.
  private record FillMetrics(Metric burn, Metric forecast, Map<String, String> labels) {}

  /// The thin pools, valid classic snapshots and mounted file systems, by uuid.
  private Map<String, FillMetrics> fillings() {
    var fillings = new LinkedHashMap<String, FillMetrics>();
    for (var pool : inventory.pools()) {
      if (pool.isThin() && !pool.sharesAllSpace()) {
        fillings.put(
            pool.uuid(),
            new FillMetrics(
                THIN_POOL_BURN_TIME_TO_FULL_SECONDS,
                THIN_POOL_TIME_TO_FULL_SECONDS,
                labels(inventory, pool)));
      }
    }
    inventory
        .volumes()
        .forEach(volume -> filling(volume).ifPresent(it -> fillings.put(volume.uuid(), it)));
    return fillings;
  }

  private Optional<FillMetrics> filling(Volume volume) {
    if (volume.kind() == Volume.Kind.CLASSIC_SNAPSHOT) {
      return volume.health().state() == HealthStatus.State.INVALID
              || VolumeTags.isInTrash(volume.tags())
          ? Optional.empty()
          : Optional.of(
              new FillMetrics(
                  SNAPSHOT_COW_BURN_TIME_TO_FULL_SECONDS,
                  SNAPSHOT_COW_TIME_TO_FULL_SECONDS,
                  labels(inventory, volume)));
    }
    return Optional.ofNullable(volume.fileSystem())
        .filter(fileSystem -> fileSystem.usage() != null)
        .map(FileSystemInfo::mountPoint)
        .map(directory -> with(labels(inventory, volume), "mountpoint", directory))
        .map(labels ->
            new FillMetrics(
                FILESYSTEM_BURN_TIME_TO_FULL_SECONDS, FILESYSTEM_TIME_TO_FULL_SECONDS, labels));
  }

  /// Skips dates that an automatic extension averts.
  private void forecast(HostForecast forecast) {
    var fillings = fillings();
    for (var date : forecast.dates()) {
      var filling = fillings.get(date.uuid());
      if (filling != null && !date.averted()) {
        quantile(date, filling, "0.1", date.when().early());
        quantile(date, filling, "0.5", date.when().likely());
        quantile(date, filling, "0.9", date.when().late());
      }
    }
    forecast.relief().forEach(this::relief);
  }

  private void quantile(
      ExhaustionForecast date, FillMetrics filling, String quantile, @Nullable Instant at) {
    var labels = with(filling.labels(), "quantile", quantile);
    switch (date.kind()) {
      case DATA -> labels.put("resource", "data");
      case DATA_WITH_GROUP -> labels.put("resource", "with_vg");
      case METADATA -> labels.put("resource", "metadata");
      case FILE_SYSTEM, SNAPSHOT_STORE -> {}
    }
    var left = at == null ? NEVER : Math.max(0, seconds(Duration.between(now, at)));
    addSample(date.uuid(), filling.forecast(), labels, left);
  }

  /// Adds to a pool's alerts how much space its snapshots take.
  private void relief(String pool, WhatIfForecast help) {
    var reason = "its snapshots use space: " + WhatIfScenarioEvaluator.text(help);
    seen.replaceAll(any ->
        RELIEVED.contains(any.metric()) && any.subject().equals(pool) ? any.because(reason) : any);
  }

  private void loads(HostStatus host, IopsBaselineJob baselines) {
    for (var volume : inventory.volumes()) {
      var uuid = volume.uuid();
      var loads = host.loads().getOrDefault(uuid, List.of());
      if (loads.isEmpty()) {
        continue;
      }
      var labels = labels(inventory, volume);
      var last = loads.getLast().rates();
      addSample(uuid, Metric.VOLUME_IOPS, labels, last.iops());
      addSample(uuid, Metric.VOLUME_READ_IOPS, labels, last.readIops());
      addSample(uuid, Metric.VOLUME_WRITE_IOPS, labels, last.writeIops());
      addSample(uuid, Metric.VOLUME_READ_BYTES_PER_SECOND, labels, last.readBytesPerSecond());
      addSample(uuid, Metric.VOLUME_WRITE_BYTES_PER_SECOND, labels, last.writeBytesPerSecond());
      var latency = last.latencySeconds();
      if (latency != null) {
        addSample(uuid, Metric.VOLUME_LATENCY_SECONDS, labels, latency);
      }
      var usual = baselines.usual(host.host(), uuid, now);
      if (usual != null) {
        addSample(uuid, Metric.VOLUME_IOPS_DROP_RATIO, labels, IOPS.dropRatio(loads, usual, now));
      }
    }
  }

  private void problems(List<Problem> problems) {
    var host = Map.of("host", inventory.system());
    var unfinished = problems.stream().filter(any -> any.code() == ProblemCode.PLAN_UNFINISHED);
    addSample("", Metric.UNFINISHED_PLANS, host, (double) unfinished.count());
    for (var problem : problems) {
      // The object is `vg0/pool0`, or a part of it: `vg0/pool0 metadata`.
      var name = problem.subject().split(" ", 2)[0];
      var pool =
          inventory.pools().stream()
              .filter(any -> isAbout(problem, inventory.nameOf(any)))
              .findFirst();
      switch (problem.code()) {
        case EXTENSION_FAILED -> {
          var subject = pool.map(Pool::uuid).or(() -> inventory.volume(name).map(Volume::uuid));
          flag(
              Metric.EXTENSION_FAILED,
              subject.orElse(""),
              with(host, "target", problem.subject()),
              problem);
        }
        case POOL_NOT_MONITORED ->
            pool.ifPresent(it ->
                flag(
                    Metric.THIN_POOL_AUTOEXTEND_MISCONFIGURED,
                    it.uuid(),
                    labels(inventory, it),
                    problem));
        case AUTO_EXTEND_BEYOND_LIMIT ->
            pool.ifPresent(it ->
                flag(
                    Metric.THIN_POOL_EXTENSION_OVER_LIMIT,
                    it.uuid(),
                    labels(inventory, it),
                    problem));
        default -> {} // figures or the policies' observations show the others
      }
    }
  }

  private static boolean isAbout(Problem problem, String name) {
    return (problem.subject() + " ").startsWith(name + " ");
  }

  private void flag(Metric metric, String uuid, Map<String, String> labels, Problem problem) {
    seen.add(metric.of(labels, 1).withSubject(uuid).because(problem.detail()));
  }

  private void addSample(String uuid, Metric metric, Map<String, String> labels, double value) {
    seen.add(metric.of(labels, value).withSubject(uuid));
  }

  private static double seconds(Duration duration) {
    return duration.toMillis() / 1000.0;
  }
}
