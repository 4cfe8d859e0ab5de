package io.lumeo.agent.watch;

import io.lumeo.agent.HostSetup;
import io.lumeo.agent.PollListener;
import io.lumeo.agent.PollResult;
import io.lumeo.commands.Command;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.HostSettings;
import io.lumeo.configuration.MonitorSettings;
import io.lumeo.forecasts.FastBurn;
import io.lumeo.forecasts.Measure;
import io.lumeo.forecasts.Samples;
import io.lumeo.forecasts.SeriesKey;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Volume;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/// Collects and stores the metrics of every host at each poll. Safe for use by several threads.
final class Monitors implements PollListener {
  private static final Map<Measure, Measure> USED_OF =
      Map.of(
          Measure.DATA_SIZE,
          Measure.DATA_USED,
          Measure.METADATA_SIZE,
          Measure.METADATA_USED,
          Measure.FILE_SYSTEM_SIZE,
          Measure.FILE_SYSTEM_USED);

  private final Samples samples;
  private final DiskCounterSource disks;
  private final Map<String, HostMonitor> hosts = new ConcurrentHashMap<>();

  Monitors(Samples samples, DiskCounterSource disks) {
    this.samples = samples;
    this.disks = disks;
  }

  /// Forgets hosts that are not configured any more.
  void retain(Configuration configuration) {
    hosts.keySet().retainAll(configuration.hosts().stream().map(HostSettings::name).toList());
  }

  @Override
  public void look(PollResult look) {
    var poll = hosts.computeIfAbsent(look.host().name(), any -> new HostMonitor(disks)).note(look);
    if (!poll.values().isEmpty()) {
      samples.add(poll);
    }
  }

  @Override
  public List<Command> prefetch(HostSetup host, boolean anew) {
    return disks.questions(host, anew);
  }

  /// The status of each polled host, by name.
  List<HostStatus> watched() {
    return hosts.values().stream()
        .map(HostMonitor::watched)
        .filter(Objects::nonNull)
        .sorted(Comparator.comparing(HostStatus::host))
        .toList();
  }

  Optional<HostStatus> watched(String host) {
    var monitor = hosts.get(host);
    return monitor == null ? Optional.empty() : Optional.ofNullable(monitor.watched());
  }

  /// The current fill rate of everything that can fill up suddenly.
  static Map<SeriesKey, FastBurn> burns(HostStatus host) {
    var inventory = host.inventory();
    if (inventory == null) {
      return Map.of();
    }
    var limits = limits(inventory, host);
    var burns = new HashMap<SeriesKey, FastBurn>();
    host.used()
        .forEach((key, recent) -> {
          var limit = limits.get(key);
          if (limit != null) {
            burns.put(
                key,
                key.measure() == Measure.FILE_SYSTEM_USED
                    ? FastBurn.ofFew(recent, limit)
                    : FastBurn.of(recent, limit, now(host)));
          }
        });
    return burns;
  }

  private static Instant now(HostStatus host) {
    return host.look().at();
  }

  private static Map<SeriesKey, Double> limits(Inventory inventory, HostStatus host) {
    var sizes = UsageValues.of(inventory, host.usage());
    var limits = new HashMap<SeriesKey, Double>();
    sizes.forEach((key, size) -> {
      var used = USED_OF.get(key.measure());
      if (used != null) {
        limits.put(new SeriesKey(key.system(), key.uuid(), used), size);
      }
    });
    return limits;
  }

  /// A volume's limits: from the first entry that selects it, else the defaults.
  static Limits limits(MonitorSettings settings, Inventory inventory, Volume volume) {
    var pools = Names.pools(inventory, volume);
    var own =
        settings.limits().stream()
            .filter(limits ->
                limits.volumes().stream()
                    .anyMatch(selector ->
                        selector.matches(inventory.system(), pools, volume.name(), volume.tags())))
            .findFirst();
    return new Limits(
        own.flatMap(MonitorSettings.Limits::iopsDropPercent).orElse(settings.iopsDropPercent()),
        own.flatMap(MonitorSettings.Limits::latency).orElse(settings.latency()));
  }

  /// The performance limits of a volume.
  record Limits(int iopsDropPercent, Duration latency) {}
}
