package io.lumeo.agent;

import io.lumeo.agent.runs.Copying;
import io.lumeo.agent.runs.GrowthRun;
import io.lumeo.agent.runs.PolicyTerms;
import io.lumeo.agent.runs.Protection;
import io.lumeo.agent.runs.ScheduledMaintenance;
import io.lumeo.alerts.Quantity;
import io.lumeo.audit.AuditIndex;
import io.lumeo.configuration.GrowthSettings;
import io.lumeo.policies.GrowthTarget;
import io.lumeo.policies.PollInterval;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.Usage;
import io.lumeo.storage.UsageSample;
import io.lumeo.storage.Volume;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Everything that is done for one host, as four kinds of rounds. Each kind is for one thread of
/// its own, so that a verification of an hour keeps no pool from growing: [#watch] looks and lets
/// grow, [#protect] makes and deletes snapshots, [#upkeep] verifies and trims, [#copy] carries
/// snapshots to other hosts.
final class HostWork {
  private static final System.Logger LOG = System.getLogger(HostWork.class.getName());

  /// How old the whole inventory may be; how full things are is asked at every poll.
  private static final Duration INVENTORY_FOR = Duration.ofMinutes(5);

  /// The same where file systems grow, which only the inventory tells of, or something waits for
  /// room that somebody may be making.
  private static final Duration INVENTORY_FOR_GROWTH = Duration.ofMinutes(1);

  private static final Duration SHORTEST_POLL = Duration.ofSeconds(2);

  /// How old a look may be by which another thread sees what is due. Whatever it then does, it
  /// looks again before it.
  private static final Duration LATELY = Duration.ofSeconds(10);

  private static final Duration SETTLE_AGAIN_AFTER = Duration.ofMinutes(1);

  private final HostSetup host;
  private final AgentState state;
  private final Monitoring monitoring;
  private final TimeSource time;

  private final PlanRecovery recovery;
  private final GrowthRun growth;
  private final Protection protection;
  private final ScheduledMaintenance upkeep;
  private final Copying copying;

  /// Whether what an agent before this one left was looked at.
  private volatile boolean isReady;

  private long settledNanos;
  private @Nullable Inventory inventory;

  /// The same, for other threads.
  private volatile @Nullable Inventory lately;

  private List<UsageSample> usage = List.of();

  /// What was asked with the last look for those who are shown it.
  private Prefetch prefetch = Prefetch.none();

  /// How many plans were applied to the host, and how many of them the inventory shows.
  private final AtomicLong applied = new AtomicLong();

  private long appliedAtLook;

  /// Whether a plan may be half done: one of an earlier agent, or one that ended in doubt.
  private volatile boolean isInDoubt = true;

  /// Held during a poll: it guards the inventory, and keeps the polls of one host in order.
  private final ReentrantLock polling = new ReentrantLock();

  /// Why the host is polled as often as it is.
  private String pollReason = PollInterval.CALM;

  /// Whether something was to grow when it was last looked at, and could not for want of room.
  private volatile boolean isBlocked;

  HostWork(
      HostSetup host,
      AgentState state,
      Monitoring monitoring,
      ClockWatch clock,
      Copying.Hosts hosts,
      BooleanSupplier stopping) {
    this.host = host;
    this.state = state;
    this.monitoring = monitoring;
    this.time = state.time();
    var changes = state.changes();
    this.recovery = new PlanRecovery(host, changes, state.ledger(), state.troubles(), time);
    this.growth =
        new GrowthRun(
            host, changes, AuditIndex.view(state.database()), state.troubles(), monitoring);
    Set<String> inspected = ConcurrentHashMap.newKeySet();
    this.protection =
        new Protection(
            host,
            changes,
            state.ledger(),
            state.runs(),
            state.troubles(),
            monitoring,
            time,
            clock::moved,
            inspected,
            () -> state.configuration().get().trash(),
            stopping);
    this.upkeep =
        new ScheduledMaintenance(
            host, changes, state.ledger(), state.runs(), time, inspected, stopping);
    this.copying =
        new Copying(
            host,
            hosts,
            changes,
            state.ledger(),
            state.runs(),
            state.troubles(),
            time,
            state.configuration(),
            stopping,
            Heartbeat::goesOn);
  }

  HostSetup host() {
    return host;
  }

  /// A plan was applied to the host, so its inventory is stale. May be called by any thread.
  void changed(boolean mayBeHalfDone) {
    if (mayBeHalfDone) {
      isInDoubt = true;
    }
    applied.incrementAndGet();
    lately = null;
  }

  long changeCount() {
    return applied.get();
  }

  /// Takes and shows a new inventory if the last one is stale. May be called by any thread.
  ///
  /// @return whether it was
  boolean refresh() {
    polling.lock();
    try {
      var isStale = applied.get() != appliedAtLook;
      if (isStale) {
        var began = time.nanos();
        show(look(true), began);
      }
      return isStale;
    } catch (StorageFailure failure) {
      missed(failure.getMessage());
      return true;
    } catch (RuntimeException problem) {
      // The caller's change is made, and must not look failed; the next poll reports this.
      LOG.log(System.Logger.Level.WARNING, host.name() + " cannot be polled", problem);
      return true;
    } finally {
      polling.unlock();
    }
  }

  /// Polls the host, shows what it saw, and lets grow what has to.
  ///
  /// @return when to poll again
  /// @throws IOException if something cannot be recorded
  Instant watch() throws IOException, InterruptedException {
    var polled = poll();
    if (polled.isEmpty()) {
      return time.instant().plus(state.configuration().get().monitors().pollInterval());
    }
    var seen = polled.get();
    var fresh = seen.inventory().withUsage(seen.usage());
    grow(fresh);
    return next(fresh, seen.usage().isEmpty() ? Duration.ZERO : seen.cost());
  }

  private Optional<PollResult.Seen> poll() throws IOException, InterruptedException {
    polling.lockInterruptibly();
    try {
      var began = time.nanos();
      Inventory seen;
      try {
        // One new look serves both.
        seen = look(isTimeToSettle() && (isInDoubt || recovery.isNeeded()));
        var isWholeLook = usage.isEmpty();
        if (isTimeToSettle() && isWholeLook && settle(seen)) {
          seen = look(true);
        }
      } catch (StorageFailure failure) {
        missed(failure.getMessage());
        return Optional.empty();
      } catch (RuntimeException | Error bug) {
        // The log will say where; people must hear that nobody looks after this host.
        missed("%s cannot be looked at: %s".formatted(host.name(), bug));
        throw bug;
      }
      return Optional.of(show(seen, began));
    } finally {
      polling.unlock();
    }
  }

  private PollResult.Seen show(Inventory seen, long beganNanos) {
    var cost = Duration.ofNanos(time.nanos() - beganNanos);
    var result = new PollResult.Seen(host, time.instant(), seen, usage, cost);
    prefetch.then(() -> monitoring.look(result));
    return result;
  }

  private void missed(String reason) {
    monitoring.look(new PollResult.Missed(host, time.instant(), reason, inventory));
  }

  private boolean isTimeToSettle() {
    return !isReady || time.nanos() - settledNanos >= SETTLE_AGAIN_AFTER.toNanos();
  }

  /// Brings to an end what was begun before anything new is. Whoever looks into a snapshot has no
  /// plan for it that could be in doubt: what that one left is seen on the host only, so each new
  /// look at it is searched for that.
  ///
  /// @return whether there was anything, so that the host is no longer as it was seen
  private boolean settle(Inventory seen) throws StorageFailure, IOException {
    settledNanos = time.nanos();
    isInDoubt = false;
    var settled = PlanRecovery.Settled.IN_PART;
    try {
      settled = recovery.settle(seen);
      isReady = true;
    } finally {
      if (settled == PlanRecovery.Settled.IN_PART) {
        isInDoubt = true;
      }
    }
    return settled != PlanRecovery.Settled.NOTHING;
  }

  private Inventory look(boolean closely) throws StorageFailure {
    var known = inventory;
    var count = applied.get(); // before the look: what changes meanwhile is looked for again
    if (closely || count != appliedAtLook || known == null || isOld(known)) {
      prefetch = monitoring.prefetch(host, true);
      known = prefetch.during(host.system()::inventory);
      appliedAtLook = count;
      inventory = known;
      lately = known;
      usage = List.of();
    } else {
      prefetch = monitoring.prefetch(host, false);
      usage = prefetch.during(host.system()::usage);
    }
    return known;
  }

  private boolean isOld(Inventory known) {
    var growing = state.configuration().get().growth();
    var longest =
        isBlocked
                || growing.stream()
                    .anyMatch(rule -> rule.target() instanceof GrowthSettings.Volumes)
            ? INVENTORY_FOR_GROWTH
            : INVENTORY_FOR;
    return !isWithin(longest, known);
  }

  private boolean isWithin(Duration span, Inventory known) {
    var age = Duration.between(known.takenAt(), time.instant());
    return !age.isNegative() && age.compareTo(span) < 0;
  }

  private void grow(Inventory fresh) throws IOException, InterruptedException {

    var report = growth.run(state.configuration().get().growth(), fresh, time.instant());
    isBlocked = growth.isWaiting(report);
    if (report.mayHaveChanged()) {
      changed(false); // also where nothing was applied: it was decided from figures that are old
    }
  }

  private Instant next(Inventory fresh, Duration cost) {
    var monitors = state.configuration().get().monitors();
    var interval =
        PollInterval.choose(
            monitors.pollInterval(),
            SHORTEST_POLL,
            monitors.slowestPoll(),
            timeToFull(fresh),
            cost);
    if (!interval.reason().equals(pollReason)) {
      pollReason = interval.reason();
      LOG.log(
          System.Logger.Level.INFO,
          () ->
              "%s is looked at every %s: %s"
                  .formatted(
                      host.name(),
                      Quantity.SECONDS.text(interval.interval().toMillis() / 1000.0),
                      interval.reason()));
    }
    return time.instant().plus(interval.interval());
  }

  /// When the first thing on the host is full as fast as it fills now, or null when nothing does.
  private @Nullable Duration timeToFull(Inventory fresh) {
    return Stream.concat(
            fresh.pools().stream().flatMap(this::filling),
            fresh.volumes().stream().flatMap(this::filling))
        .min(Duration::compareTo)
        .orElse(null);
  }

  private Stream<Duration> filling(Pool pool) {
    if (!pool.isThin()) {
      return Stream.of();
    }
    return Stream.concat(
        filling(pool.uuid(), GrowthTarget.POOL_DATA, pool.data()),
        filling(pool.uuid(), GrowthTarget.POOL_METADATA, pool.metadata()));
  }

  private Stream<Duration> filling(Volume volume) {
    return volume.kind() == Volume.Kind.CLASSIC_SNAPSHOT
        ? filling(volume.uuid(), GrowthTarget.SNAPSHOT_STORE, volume.data())
        : Stream.of();
  }

  private Stream<Duration> filling(String uuid, GrowthTarget target, @Nullable Usage use) {
    var rate = monitoring.fillBytesPerHour(host.name(), uuid, target).orElse(0);
    return use == null || rate <= 0
        ? Stream.of()
        : Stream.of(Duration.ofSeconds((long) (use.freeBytes() * 3600.0 / rate)));
  }

  /// Makes the snapshots that are due, and deletes what is no longer kept.
  ///
  /// @return when the next is due
  Instant protect() throws StorageFailure, IOException, InterruptedException {
    if (!isReady) {
      return time.instant().plus(SHORTEST_POLL);
    }
    var terms = terms();
    var seen = lately;
    return seen != null && isWithin(LATELY, seen)
        ? protection.round(terms, seen)
        : protection.round(terms);
  }

  /// Verifies and trims what is due.
  ///
  /// @return when the next is due
  Instant upkeep() throws StorageFailure, IOException, InterruptedException {
    if (!isReady) {
      return time.instant().plus(SHORTEST_POLL);
    }
    return upkeep.round(terms(), state.configuration().get().trim());
  }

  private List<PolicyTerms> terms() {
    return state.configuration().get().policiesOn(host.name()).stream()
        .map(PolicyTerms::of)
        .toList();
  }

  /// Carries to other hosts what is missing there.
  ///
  /// @return when there is more to carry
  Instant copy() throws StorageFailure, IOException {
    var seen = lately;
    if (!isReady || (seen == null && !isCopied())) {
      return time.instant().plus(SHORTEST_POLL);
    }
    return seen != null && (isWithin(LATELY, seen) || !isCopied())
        ? copying.round(seen)
        : copying.round();
  }

  /// Whether any snapshots of this host are to be elsewhere too.
  private boolean isCopied() {
    return state.configuration().get().policies().stream()
        .anyMatch(policy ->
            policy.enabled()
                && !policy.copies().isEmpty()
                && policy.volumes().stream()
                    .anyMatch(selector -> selector.host().matches(host.name())));
  }
}
