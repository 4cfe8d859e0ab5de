package io.lumeo.server;

import io.lumeo.agent.AgentState;
import io.lumeo.agent.ManagedHost;
import io.lumeo.agent.MonitoringListener;
import io.lumeo.agent.PeriodicJob;
import io.lumeo.agent.PollResult;
import io.lumeo.agent.monitoring.AgentMonitoring;
import io.lumeo.alerts.AlertEngine;
import io.lumeo.alerts.AlertSummary;
import io.lumeo.alerts.HealthOverview;
import io.lumeo.audit.AuditQuery;
import io.lumeo.audit.AuditRecord;
import io.lumeo.audit.AuditResult;
import io.lumeo.changes.InstrumentedCommandRunner.Prefetch;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.policies.AutoExtendTargetKind;
import io.lumeo.pools.PoolHandle;
import io.lumeo.pools.ThinPoolView;
import io.lumeo.problem.Problem;
import io.lumeo.rest.ServerEventBus;
import io.lumeo.rest.TaskManager;
import io.lumeo.rest.operations.AlertEndpoints.AlertView;
import io.lumeo.rest.operations.AuditAndReportEndpoints.AuditView;
import io.lumeo.rest.operations.StorageSystemView;
import io.lumeo.rest.operations.VolumeView;
import io.lumeo.service.server.RegisteredStorageSystem;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Volume;
import io.lumeo.storage.VolumeCounts;
import io.lumeo.storage.VolumeDifference;
import io.lumeo.storage.health.RemedyCommandTarget;
import io.lumeo.storage.naming.VolumeNameResolver;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.storage.property.PropertyValues;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Publishes server-sent events for all changes, regardless of their source.
///
/// Each poll of the agent publishes its system and the changed volumes; every change is followed by
/// a poll. Once a second, a scan publishes new audit records, alerts and pool state, and completes
/// the tasks that an earlier process started.
final class ServerEventPublisher implements MonitoringListener {
  private final AgentMonitoring watch;
  private final ServerEventBus events;
  private final Scan scan;
  private final Predicate<HostSettings> isServed;

  /// The last successful poll, by system. The polls of one system are in order.
  private final Map<String, Published> published = new ConcurrentHashMap<>();

  private record Published(Inventory inventory, VolumeCounts counts) {}

  /// A volume's settable fields; a change in usage is no event.
  private record Version(String name, long sizeBytes, int tags, PropertyValues properties) {}

  /// A volume that was deleted or went to the trash.
  private record VolumeRemoved(String system, String uuid, String name, boolean gone) {}

  /// @param pool the pool that this process has open
  /// @param isServed whether a host is that pool
  ServerEventPublisher(
      AgentMonitoring watch,
      AgentState state,
      ServerEventBus events,
      TaskManager tasks,
      Optional<PoolHandle> pool,
      Predicate<HostSettings> isServed)
      throws IOException {
    this.isServed = isServed;
    this.watch = watch;
    this.events = events;
    this.scan = new Scan(state, tasks, pool);
  }

  @Override
  public void onPoll(PollResult poll) {
    watch.onPoll(poll);
    var statuses = watch.statuses();
    var settings = poll.host().settings();
    var member =
        new RegisteredStorageSystem(
            settings, Optional.of(poll), poll::host, true, () -> {}, watch.commandOptions());
    if (poll instanceof PollResult.Success seen) {
      publishVolumes(seen.inventory(), statuses, member.commandTarget());
    }
    var inventory = member.cachedInventory();
    var counts =
        inventory
            .map(seen -> published.get(seen.system()))
            .map(Published::counts)
            .orElse(VolumeCounts.NONE);
    events.publish(
        ServerEventBus.Type.SYSTEM,
        StorageSystemView.of(member, inventory, counts, statuses, isServed.test(settings)));
  }

  /// The first poll publishes no events.
  private void publishVolumes(
      Inventory seen, HealthOverview statuses, RemedyCommandTarget commands) {
    var earlier = published.get(seen.system());
    if (earlier == null) {
      published.put(seen.system(), new Published(seen, VolumeCounts.of(seen)));
      return;
    }
    var differences = VolumeDifference.between(earlier.inventory(), seen);
    published.put(seen.system(), new Published(seen, earlier.counts().after(differences)));
    var views = VolumeView.in(seen, statuses, commands, Map.of());
    for (var difference : differences) {
      var before = outsideTrash(difference.before());
      var after = outsideTrash(difference.after());
      if (after != null && (before == null || !version(before).equals(version(after)))) {
        events.publish(ServerEventBus.Type.VOLUME, views.apply(after));
      } else if (after == null && before != null) {
        events.publish(
            ServerEventBus.Type.VOLUME,
            new VolumeRemoved(seen.system(), before.uuid(), before.name(), true));
      }
    }
  }

  private static @Nullable Volume outsideTrash(@Nullable Volume volume) {
    return volume == null || VolumeNameResolver.isTrashed(volume) ? null : volume;
  }

  private static Version version(Volume volume) {
    return new Version(
        volume.name(),
        volume.sizeBytes(),
        volume.tags().hashCode(),
        volume.attributes().properties());
  }

  @Override
  public Prefetch prefetch(ManagedHost host, boolean anew) {
    return watch.prefetch(host, anew);
  }

  @Override
  public List<PeriodicJob> jobs() {
    var all = new ArrayList<>(watch.jobs());
    all.add(scan);
    return all;
  }

  @Override
  public void alertOn(Supplier<List<Problem>> faults) {
    watch.alertOn(faults);
  }

  @Override
  public List<Problem> faults() {
    return watch.faults();
  }

  @Override
  public OptionalLong fillBytesPerHour(String system, String uuid, AutoExtendTargetKind target) {
    return watch.fillBytesPerHour(system, uuid, target);
  }

  @Override
  public Optional<Duration> timeToFull(String system, String uuid, AutoExtendTargetKind target) {
    return watch.timeToFull(system, uuid, target);
  }

  @Override
  public void close() {
    watch.close();
  }

  /// The scan that runs once a second.
  ///
  /// What existed before there were subscribers is not published; all later changes are, even
  /// before the first scan. Not thread-safe.
  private final class Scan implements PeriodicJob {
    private static final Duration INTERVAL = Duration.ofSeconds(1);
    private static final int MAX_RECORDS = 100;

    private final AgentState state;
    private final TaskManager tasks;
    private final Optional<PoolHandle> pool;

    private long lastPublished;
    private AlertEngine.Revision alertRevision;
    private Map<String, AlertSummary> alerts;
    private @Nullable ThinPoolView seen;

    Scan(AgentState state, TaskManager tasks, Optional<PoolHandle> pool) throws IOException {
      this.state = state;
      this.tasks = tasks;
      this.pool = pool;
      this.lastPublished = lastLine();
      this.alertRevision = watch.alertRevision();
      this.alerts = alertsOf(alertRevision);
      this.seen = pool.isPresent() ? pool.get().pool() : null;
    }

    @Override
    public String name() {
      return "events";
    }

    @Override
    public Instant perform(Instant now) throws IOException {
      record();
      tasks.resolveInterrupted(this::ending);
      alerts();
      if (pool.isPresent()) {
        var current = pool.get().pool();
        if (!current.equals(seen)) {
          events.publish(ServerEventBus.Type.POOL, current);
        }
        seen = current;
      }
      return now.plus(INTERVAL);
    }

    /// Publishes new audit records in order.
    private void record() {
      var last = lastLine();
      if (last > lastPublished) {
        var count = (int) Math.min(MAX_RECORDS, last - lastPublished);
        state.audit().find(AuditQuery.latest(count)).reversed().stream()
            .filter(line -> line.sequence() > lastPublished)
            .forEach(line -> events.publish(ServerEventBus.Type.AUDIT, AuditView.of(line)));
      }
      lastPublished = last;
    }

    private long lastLine() {
      var latest = state.audit().find(AuditQuery.latest(1));
      return latest.isEmpty() ? 0 : latest.getFirst().sequence();
    }

    /// The outcome of a plan begun before this process. It stays unknown if the system is no longer
    /// managed.
    private Optional<TaskManager.TaskOutcome> ending(String plan) {
      var isOpen =
          state.configuration().get().hosts().stream()
              .flatMap(host -> state.recorder().open(host.name()).stream())
              .anyMatch(open -> open.plan().equals(plan));
      if (isOpen) {
        return Optional.empty();
      }
      return Optional.of(
          state
              .recorder()
              .endOf(plan)
              .map(line ->
                  new TaskManager.TaskOutcome(
                      line.entry().result() == AuditResult.DONE || isDelayed(line),
                      line.entry().message()))
              .orElseGet(() -> new TaskManager.TaskOutcome(false, "no step had been applied")));
    }

    private static boolean isDelayed(AuditRecord line) {
      return PlanOutcome.Result.DELAYED.name().equals(line.entry().after().get("result"));
    }

    /// Publishes alerts whose state, severity or remedy changed. A changed value alone is not
    /// published.
    private void alerts() {
      var revision = watch.alertRevision();
      if (revision.equals(alertRevision)) {
        return;
      }
      var now = alertsOf(revision);
      now.forEach((id, alert) -> {
        var before = alerts.get(id);
        if (before == null || !before.isLike(alert)) {
          events.publish(
              ServerEventBus.Type.ALERT,
              AlertView.of(watch.details(revision, alert.alert()), watch.commandOptions()));
        }
      });
      alerts.keySet().stream()
          .filter(id -> !now.containsKey(id))
          .forEach(id -> events.publishDeleted(ServerEventBus.Type.ALERT, id));
      alerts = now;
      alertRevision = revision;
    }

    private Map<String, AlertSummary> alertsOf(AlertEngine.Revision revision) {
      return watch.alerts(revision).stream()
          .collect(Collectors.toMap(one -> one.alert().fingerprint(), one -> one));
    }
  }
}
