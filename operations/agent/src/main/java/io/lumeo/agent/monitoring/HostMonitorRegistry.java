package io.lumeo.agent.monitoring;

import io.lumeo.agent.ManagedHost;
import io.lumeo.agent.PollListener;
import io.lumeo.agent.PollResult;
import io.lumeo.changes.InstrumentedCommandRunner.Prefetch;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.forecasts.TimeSeriesStore;
import io.lumeo.storage.iostat.IoStatReport;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/// Collects and stores the metrics of every host at each poll. Thread-safe.
public final class HostMonitorRegistry implements PollListener {

  private final TimeSeriesStore samples;
  private final DiskCounterSource disks;
  private final Map<String, HostMonitor> hosts = new ConcurrentHashMap<>();

  public HostMonitorRegistry(TimeSeriesStore samples, DiskCounterSource disks) {
    this.samples = samples;
    this.disks = disks;
  }

  /// Forgets hosts that are not configured any more.
  void retain(Configuration configuration) {
    hosts.keySet().retainAll(configuration.hosts().stream().map(HostSettings::name).toList());
  }

  @Override
  public void onPoll(PollResult result) {
    var poll =
        hosts.computeIfAbsent(result.host().name(), any -> new HostMonitor(disks)).onPoll(result);
    if (!poll.values().isEmpty()) {
      samples.add(poll);
    }
  }

  @Override
  public Prefetch prefetch(ManagedHost host, boolean isFullInventory) {
    return new Prefetch(disks.commands(host, isFullInventory));
  }

  /// The status of each polled host, by name.
  public List<HostStatus> status() {
    return hosts.values().stream()
        .map(HostMonitor::status)
        .filter(Objects::nonNull)
        .sorted(Comparator.comparing(HostStatus::host))
        .toList();
  }

  public Optional<HostStatus> status(String host) {
    var monitor = hosts.get(host);
    return monitor == null ? Optional.empty() : Optional.ofNullable(monitor.status());
  }

  Optional<IoStatReport> ioStats(String host) {
    return Optional.ofNullable(hosts.get(host)).map(HostMonitor::ioStats);
  }
}
