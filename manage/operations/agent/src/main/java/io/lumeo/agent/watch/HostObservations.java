package io.lumeo.agent.watch;

import io.lumeo.agent.PollResult;
import io.lumeo.agent.Trouble;
import io.lumeo.alerts.Observation;
import io.lumeo.alerts.Observations;
import io.lumeo.configuration.GrowthSettings;
import io.lumeo.forecasts.FastBurn;
import io.lumeo.forecasts.FullDate;
import io.lumeo.forecasts.PerformanceRule.IopsFall;
import io.lumeo.forecasts.SeriesKey;
import io.lumeo.policies.MetadataNeed;
import io.lumeo.storage.Health;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.OwnTags;
import io.lumeo.storage.Pool;
import io.lumeo.storage.Volume;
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
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Converts one host's status, measurements, forecasts and troubles to alert observations. Pure.
final class HostObservations {
  private static final IopsFall IOPS = IopsFall.standard();
  private static final double NEVER = Double.POSITIVE_INFINITY;

  /// What a pool is told to fill by.
  private static final Set<String> RELIEVED =
      Set.of("lumeo_thin_pool_data_used_bytes", "lumeo_thin_pool_time_to_full_seconds");

  private final HostStatus host;
  private final Optional<HostForecast> outlook;
  private final Baselines baselines;
  private final List<Trouble> troubles;
  private final GrowthTerms terms;
  private final Instant now;
  private final List<Observation> seen = new ArrayList<>();

  private HostObservations(
      HostStatus host,
      Optional<HostForecast> outlook,
      Baselines baselines,
      List<Trouble> troubles,
      List<GrowthSettings> growth,
      Instant now) {
    this.host = host;
    this.outlook = outlook;
    this.baselines = baselines;
    this.troubles = troubles;
    this.terms = new GrowthTerms(growth);
    this.now = now;
  }

  /// @param outlook its forecast, if any yet
  /// @param troubles what the agent could not do there, or found wrong
  /// @param growth the configured rules
  static List<Observation> of(
      HostStatus host,
      Optional<HostForecast> outlook,
      Baselines baselines,
      List<Trouble> troubles,
      List<GrowthSettings> growth,
      Instant now) {
    var reading = new HostObservations(host, outlook, baselines, troubles, growth, now);
    var inventory = host.inventory();
    switch (host.look()) {
      case PollResult.Seen look -> reading.answering(look);
      case PollResult.Missed _ ->
          reading.seen.addAll(
              Observations.unreachable(
                  host.host(), inventory == null ? null : inventory.takenAt(), now));
    }
    return List.copyOf(reading.seen);
  }

  private void answering(PollResult.Seen look) {
    var inventory = look.inventory();
    var labels = Map.of("host", host.host());
    seen.addAll(Observations.of(inventory, look.usage(), now));
    see("scrape_duration_seconds", labels, seconds(look.cost()));
    nextSteps(inventory);
    metadataNeeds(inventory);
    bursts(inventory);
    outlook.ifPresent(foreseen -> {
      dates(inventory, foreseen);
      inventory.pools().forEach(pool -> relief(foreseen, pool));
    });
    loads(inventory);
    troubles(inventory);
  }

  /// Where Lumeo extends, the group must have room for Lumeo's steps as well.
  private void nextSteps(Inventory inventory) {
    var rooms = terms.roomForNextSteps(inventory);
    for (var group : inventory.pools()) {
      var room = rooms.get(group.uuid());
      if (room != null) {
        nextStep(
            new TreeMap<>(Map.of("host", host.host(), "vg", group.name())), group.uuid(), room);
      }
    }
  }

  private void nextStep(SortedMap<String, String> labels, String group, double room) {
    var metric = "lumeo_vg_extension_step_bytes";
    for (var known = seen.listIterator(); known.hasNext(); ) {
      var any = known.next();
      if (any.metric().equals(metric) && any.labels().equals(labels)) {
        known.set(Observation.of(metric, labels, Math.max(room, any.value())).about(group));
        return;
      }
    }
    seen.add(Observation.of(metric, labels, room).about(group));
  }

  /// Metadata that is extended automatically needs no alert.
  private void metadataNeeds(Inventory inventory) {
    for (var pool : inventory.pools()) {
      if (pool.isThin() && pool.metadata() != null && !terms.isExtended(inventory, pool)) {
        seen.add(Observations.metadataNeeded(inventory, pool, MetadataNeed.bytes(pool)));
      }
    }
  }

  /// How soon each thing is full at the rate of the last minutes: a pool by its data or its
  /// metadata, whichever is first.
  private void bursts(Inventory inventory) {
    var soonest = soonest(Monitors.burns(host));
    for (var pool : inventory.pools()) {
      if (pool.isThin()) {
        see(
            pool.uuid(),
            "thin_pool_burn_time_to_full_seconds",
            Names.labels(inventory, pool),
            soonest.getOrDefault(pool.uuid(), NEVER));
      }
    }
    for (var volume : inventory.volumes()) {
      filling(inventory, volume)
          .ifPresent(filling ->
              see(
                  volume.uuid(),
                  filling.metric() + "_burn_time_to_full_seconds",
                  filling.labels(),
                  soonest.getOrDefault(volume.uuid(), NEVER)));
    }
  }

  /// In how many seconds the first of each thing's parts is full, by its uuid.
  private static Map<String, Double> soonest(Map<SeriesKey, FastBurn> burns) {
    var soonest = new HashMap<String, Double>();
    burns.forEach((key, burn) -> {
      if (burn.toFull() != null) {
        soonest.merge(key.uuid(), seconds(burn.toFull()), Math::min);
      }
    });
    return soonest;
  }

  /// What of a volume fills, and how its metrics begin.
  private record Filling(String metric, Map<String, String> labels) {}

  private static Optional<Filling> filling(Inventory inventory, Volume volume) {
    var labels = Names.labels(inventory, volume);
    if (volume.kind() == Volume.Kind.CLASSIC_SNAPSHOT) {
      return volume.health().state() == Health.State.INVALID || OwnTags.isInTrash(volume.tags())
          ? Optional.empty()
          : Optional.of(new Filling("snapshot_cow", labels));
    }
    var fileSystem = volume.fileSystem();
    if (fileSystem == null || fileSystem.usage() == null || fileSystem.mountPoint() == null) {
      return Optional.empty();
    }
    labels.put("mountpoint", fileSystem.mountPoint());
    return Optional.of(new Filling("filesystem", labels));
  }

  /// Skips dates that an automatic extension averts.
  private void dates(Inventory inventory, HostForecast foreseen) {
    var volumes =
        inventory.volumes().stream()
            .collect(Collectors.toMap(Volume::uuid, Function.identity(), (a, b) -> a));
    for (var date : foreseen.dates()) {
      if (!date.averted()) {
        switch (date.what()) {
          case DATA -> ofPool(inventory, date, "data");
          case DATA_WITH_GROUP -> ofPool(inventory, date, "with_vg");
          case METADATA -> ofPool(inventory, date, "metadata");
          case FILE_SYSTEM, SNAPSHOT_STORE ->
              Optional.ofNullable(volumes.get(date.uuid()))
                  .flatMap(volume -> filling(inventory, volume))
                  .ifPresent(filling -> timesToFull(filling.metric(), date, filling.labels()));
        }
      }
    }
  }

  private void ofPool(Inventory inventory, FullDate date, String resource) {
    inventory
        .pool(date.uuid())
        .filter(Pool::isThin)
        .ifPresent(pool -> {
          var labels = Names.labels(inventory, pool);
          labels.put("resource", resource);
          timesToFull("thin_pool", date, labels);
        });
  }

  private void timesToFull(String metric, FullDate date, Map<String, String> labels) {
    quantile(date.uuid(), metric, labels, "0.1", date.when().early());
    quantile(date.uuid(), metric, labels, "0.5", date.when().likely());
    quantile(date.uuid(), metric, labels, "0.9", date.when().late());
  }

  private void quantile(
      String uuid,
      String metric,
      Map<String, String> labels,
      String quantile,
      @Nullable Instant at) {
    var all = new TreeMap<>(labels);
    all.put("quantile", quantile);
    var seconds =
        at == null ? Double.POSITIVE_INFINITY : Math.max(0, seconds(Duration.between(now, at)));
    see(uuid, metric + "_time_to_full_seconds", all, seconds);
  }

  /// Adds to a pool's alerts how much space its snapshots take.
  private void relief(HostForecast foreseen, Pool pool) {
    OnDemandMonitoring.relief(foreseen, pool)
        .map(help -> "its snapshots take room: " + help)
        .ifPresent(why ->
            seen.replaceAll(any ->
                RELIEVED.contains(any.metric()) && any.subject().equals(pool.uuid())
                    ? any.because(why)
                    : any));
  }

  private void loads(Inventory inventory) {
    for (var volume : inventory.volumes()) {
      var loads = host.loads().get(volume.uuid());
      if (loads == null || loads.isEmpty()) {
        continue;
      }
      var labels = Names.labels(inventory, volume);
      var last = loads.getLast().rates();
      see(volume.uuid(), "volume_iops", labels, last.iops());
      see(volume.uuid(), "volume_read_iops", labels, last.readIops());
      see(volume.uuid(), "volume_write_iops", labels, last.writeIops());
      see(volume.uuid(), "volume_read_bytes_per_second", labels, last.readBytesPerSecond());
      see(volume.uuid(), "volume_write_bytes_per_second", labels, last.writeBytesPerSecond());
      var latency = last.latencySeconds();
      if (latency != null) {
        see(volume.uuid(), "volume_latency_seconds", labels, latency);
      }
      var usual = baselines.usual(host.host(), volume.uuid(), now);
      if (usual != null) {
        see(volume.uuid(), "volume_iops_drop_ratio", labels, IOPS.missingShare(loads, usual, now));
      }
    }
  }

  private void troubles(Inventory inventory) {
    var labels = Map.of("host", host.host());
    var unfinished =
        troubles.stream().filter(any -> any.kind() == Trouble.Kind.PLAN_UNFINISHED).count();
    see("unfinished_plans", labels, (double) unfinished);
    for (var trouble : troubles) {
      switch (trouble.kind()) {
        case EXTENSION_FAILED ->
            seen.add(
                Observation.of(
                        "lumeo_extension_failed",
                        Map.of("host", host.host(), "target", trouble.object()),
                        1)
                    .about(subject(inventory, trouble))
                    .because(trouble.reason()));
        case AUTOEXTEND_MISCONFIGURED ->
            ofPools(inventory, trouble, "thin_pool_autoextend_misconfigured");
        case SELF_EXTENSION_BEYOND_LIMIT ->
            ofPools(inventory, trouble, "thin_pool_extension_over_limit");
        case GROUP_CANNOT_EXTEND,
            CLEAN_UP_FAILED,
            PLAN_UNFINISHED,
            SNAPSHOT_FAILED,
            COPY_FAILED,
            RECORD_FAILED -> {}
      }
    }
  }

  private void ofPools(Inventory inventory, Trouble trouble, String metric) {
    inventory.pools().stream()
        .filter(pool -> isAbout(trouble.object(), Names.of(inventory, pool)))
        .forEach(pool ->
            seen.add(
                Observation.of("lumeo_" + metric, Names.labels(inventory, pool), 1)
                    .about(pool.uuid())
                    .because(trouble.reason())));
  }

  /// The uuid of what could not be extended, or nothing if it is gone.
  private static String subject(Inventory inventory, Trouble trouble) {
    var name = trouble.object().split(" ", 2)[0];
    return inventory.pools().stream()
        .filter(pool -> Names.of(inventory, pool).equals(name))
        .map(Pool::uuid)
        .findFirst()
        .or(() -> inventory.volume(name).map(Volume::uuid))
        .orElse("");
  }

  /// `vg0/pool0`, or a part of it: `vg0/pool0 metadata`.
  private static boolean isAbout(String object, String name) {
    return object.equals(name) || object.startsWith(name + " ");
  }

  private static double seconds(Duration duration) {
    return duration.toMillis() / 1000.0;
  }

  private void see(String metric, Map<String, String> labels, double value) {
    seen.add(Observation.of("lumeo_" + metric, labels, value));
  }

  private void see(String uuid, String metric, Map<String, String> labels, double value) {
    seen.add(Observation.of("lumeo_" + metric, labels, value).about(uuid));
  }
}
