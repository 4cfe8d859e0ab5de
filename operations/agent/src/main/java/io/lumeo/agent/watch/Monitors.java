package io.lumeo.agent.watch;

import io.lumeo.agent.HostSetup;
import io.lumeo.agent.InstrumentedCommands.Prefetch;
import io.lumeo.agent.PollListener;
import io.lumeo.agent.PollResult;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.forecasts.Samples;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/// Collects and stores the metrics of every host at each poll. Safe for use by several threads.
public final class Monitors implements PollListener {

  private final Samples samples;
  private final DiskCounterSource disks;
  private final Map<String, HostMonitor> hosts = new ConcurrentHashMap<>();

  public Monitors(Samples samples, DiskCounterSource disks) {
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
  public Prefetch prefetch(HostSetup host, boolean anew) {
    return new Prefetch(disks.questions(host, anew));
  }

  /// The status of each polled host, by name.
  public List<HostStatus> watched() {
    return hosts.values().stream()
        .map(HostMonitor::watched)
        .filter(Objects::nonNull)
        .sorted(Comparator.comparing(HostStatus::host))
        .toList();
  }

  public Optional<HostStatus> watched(String host) {
    var monitor = hosts.get(host);
    return monitor == null ? Optional.empty() : Optional.ofNullable(monitor.watched());
  }
}
