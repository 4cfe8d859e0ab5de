package io.lumeo.rest.operations;

import io.lumeo.agent.AgentState;
import io.lumeo.agent.HostSetup;
import io.lumeo.agent.Monitoring;
import io.lumeo.agent.PeriodicJob;
import io.lumeo.agent.PollResult;
import io.lumeo.agent.Prefetch;
import io.lumeo.agent.watch.Watch;
import io.lumeo.audit.AuditQuery;
import io.lumeo.audit.AuditRecord;
import io.lumeo.audit.AuditResult;
import io.lumeo.policies.GrowthTarget;
import io.lumeo.pools.PoolView;
import io.lumeo.pools.VolumeService;
import io.lumeo.pools.VolumeView;
import io.lumeo.rest.Events;
import io.lumeo.rest.Tasks;
import io.lumeo.rest.operations.AlertResources.AlertView;
import io.lumeo.rest.operations.RecordResources.AuditView;
import io.lumeo.storage.Outcome;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Tells those who watch what changes, by whatever way: each look of the agent, and what a glance
/// each second finds new in the record, among the alerts and in the pool of this process. So a
/// change that another process made, or the agent by itself, is told like one that was asked for
/// here. The same glance sees when the plans end that a process before this one had begun, and so
/// the tasks that waited for them.
public final class EventPublisher implements Monitoring {
  private final Watch watch;
  private final Events events;
  private final Glances glances;

  /// @param pool that this process has open
  /// @throws IOException if that does not say how it is
  public EventPublisher(
      Watch watch, AgentState state, Events events, Tasks tasks, Optional<VolumeService> pool)
      throws IOException {
    this.watch = watch;
    this.events = events;
    this.glances = new Glances(watch, state, events, tasks, pool);
  }

  @Override
  public void look(PollResult look) {
    watch.look(look);
    events.publish(Events.Type.SYSTEM, SystemView.of(look, watch.statuses()));
  }

  @Override
  public Prefetch prefetch(HostSetup host, boolean anew) {
    return watch.prefetch(host, anew);
  }

  @Override
  public List<PeriodicJob> duties() {
    var all = new ArrayList<>(watch.duties());
    all.add(glances);
    return all;
  }

  @Override
  public OptionalLong fillBytesPerHour(String system, String uuid, GrowthTarget target) {
    return watch.fillBytesPerHour(system, uuid, target);
  }

  @Override
  public Optional<Duration> timeToFull(String system, String uuid, GrowthTarget target) {
    return watch.timeToFull(system, uuid, target);
  }

  @Override
  public OptionalLong changedBytesPerHour(String system, String uuid) {
    return watch.changedBytesPerHour(system, uuid);
  }

  @Override
  public void close() {
    watch.close();
  }

  /// What was there before there were watchers is no news; all that comes later is, also when it
  /// came before the first glance. For one thread at a time.
  private static final class Glances implements PeriodicJob {
    private static final Duration EVERY = Duration.ofSeconds(1);
    private static final int MOST_LINES = 100;

    private final Watch watch;
    private final AgentState state;
    private final Events events;
    private final Tasks tasks;
    private final Optional<VolumeService> pool;

    private long told;
    private Map<String, AlertView> alerts;
    private @Nullable PoolView seen;

    /// Null until the first glance: to list very many would hold up the start.
    private @Nullable Map<String, VolumeView> volumes;

    Glances(Watch watch, AgentState state, Events events, Tasks tasks, Optional<VolumeService> pool)
        throws IOException {
      this.watch = watch;
      this.state = state;
      this.events = events;
      this.tasks = tasks;
      this.pool = pool;
      this.told = lastLine();
      this.alerts = alertsNow();
      this.seen = pool.isPresent() ? pool.get().pool() : null;
    }

    @Override
    public String name() {
      return "events";
    }

    @Override
    public Instant perform(Instant now) throws IOException {
      record();
      tasks.follow(this::ending);
      alerts();
      if (pool.isPresent()) {
        pool(pool.get());
      }
      return now.plus(EVERY);
    }

    /// The lines that are new, in their order.
    private void record() {
      var last = lastLine();
      if (last > told) {
        var count = (int) Math.min(MOST_LINES, last - told);
        state.audit().find(AuditQuery.latest(count)).reversed().stream()
            .filter(line -> line.sequence() > told)
            .forEach(line -> events.publish(Events.Type.AUDIT, AuditView.of(line)));
      }
      told = last;
    }

    private long lastLine() {
      var latest = state.audit().find(AuditQuery.latest(1));
      return latest.isEmpty() ? 0 : latest.getFirst().sequence();
    }

    /// What came of a plan that was begun before this process. Of a system that is no longer looked
    /// after nobody will know.
    private Optional<Tasks.Ending> ending(String plan) {
      var isOpen =
          state.configuration().get().hosts().stream()
              .flatMap(host -> state.ledger().open(host.name()).stream())
              .anyMatch(open -> open.plan().equals(plan));
      if (isOpen) {
        return Optional.empty();
      }
      return Optional.of(
          state
              .ledger()
              .endOf(plan)
              .map(line ->
                  new Tasks.Ending(
                      line.entry().result() == AuditResult.DONE || isDelayed(line),
                      line.entry().reason()))
              .orElseGet(() -> new Tasks.Ending(false, "nothing of it had been done")));
    }

    private static boolean isDelayed(AuditRecord line) {
      return Outcome.Result.DELAYED.name().equals(line.entry().after().get("result"));
    }

    /// Those of another state, severity or remedy. What their value is now is no news.
    private void alerts() {
      var now = alertsNow();
      now.forEach((id, alert) -> {
        if (!isSame(alerts.get(id), alert)) {
          events.publish(Events.Type.ALERT, alert);
        }
      });
      alerts.keySet().stream()
          .filter(id -> !now.containsKey(id))
          .forEach(id -> events.publishGone(Events.Type.ALERT, id));
      alerts = now;
    }

    private Map<String, AlertView> alertsNow() {
      return watch.alerts().stream()
          .map(AlertView::of)
          .collect(Collectors.toMap(AlertView::id, alert -> alert));
    }

    private static boolean isSame(@Nullable AlertView before, AlertView now) {
      return before != null
          && before.state() == now.state()
          && before.severity() == now.severity()
          && before.remedies().equals(now.remedies())
          && java.util.Objects.equals(before.silencedBy(), now.silencedBy());
    }

    /// Its volumes are looked through only when the pool says that something about them has
    /// changed.
    private void pool(VolumeService service) throws IOException {
      var now = service.pool();
      var before = seen;
      if (!now.equals(before)) {
        events.publish(Events.Type.POOL, now);
      }
      var isNews = before == null || before.sequence() != now.sequence();
      if (isNews || volumes == null) {
        volumes(service, isNews);
      }
      seen = now;
    }

    /// Which of them changed before the first glance is not known: then all are told.
    private void volumes(VolumeService service, boolean isNews) throws IOException {
      var before = volumes == null ? Map.<String, VolumeView>of() : volumes;
      var now = new HashMap<String, VolumeView>();
      for (var volume : service.list()) {
        now.put(volume.name(), volume);
        if (isNews && !volume.equals(before.get(volume.name()))) {
          events.publish(Events.Type.VOLUME, volume);
        }
      }
      if (isNews) {
        before.keySet().stream()
            .filter(name -> !now.containsKey(name))
            .forEach(name -> events.publishGone(Events.Type.VOLUME, name));
      }
      volumes = now;
    }
  }
}
