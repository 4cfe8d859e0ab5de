package io.lumeo.agent;

import io.lumeo.agent.process.ClockJumpDetector;
import io.lumeo.agent.runs.AutoExtendCandidate;
import io.lumeo.agent.runs.AutoExtendRun;
import io.lumeo.agent.runs.BackupScheduler;
import io.lumeo.agent.runs.ResolvedPolicy;
import io.lumeo.agent.runs.ScheduledMaintenance;
import io.lumeo.agent.runs.ScrubScheduler;
import io.lumeo.agent.runs.SnapshotReplicator;
import io.lumeo.agent.runs.SnapshotScheduler;
import io.lumeo.alerts.MetricUnit;
import io.lumeo.block.StorageException;
import io.lumeo.changes.InstrumentedCommandRunner.Prefetch;
import io.lumeo.changes.InterruptedPlanRecovery;
import io.lumeo.common.process.TimeSource;
import io.lumeo.configuration.settings.GrowthSettings;
import io.lumeo.configuration.settings.PolicySettings;
import io.lumeo.policies.AutoExtendTargetKind;
import io.lumeo.policies.PollInterval;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.Pool;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.UsageSample;
import io.lumeo.storage.Volume;
import io.lumeo.storage.plan.Change;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The agent's work for one host, as rounds. Each has its own thread, so that a long verification
/// never delays pool growth: [#monitor] polls and extends, [#snapshot] creates and deletes
/// snapshots, [#maintain] verifies and trims, and [#transfers] replicate and back up snapshots.
final class HostWorker {
  private static final System.Logger LOG = System.getLogger(HostWorker.class.getName());

  /// Maximum age of the inventory; usage is read at every poll.
  private static final Duration INVENTORY_MAX_AGE = Duration.ofMinutes(5);

  /// Maximum age of the inventory if file systems are auto-extended (only the inventory shows their
  /// usage) or an extension is waiting for free space.
  private static final Duration GROWTH_INVENTORY_MAX_AGE = Duration.ofMinutes(1);

  /// The longest poll interval for auto-extended file systems, if an inventory is cheap.
  private static final Duration GROWTH_POLL_INTERVAL = Duration.ofSeconds(5);

  /// The name of the round that scrubs and repairs.
  static final String SCRUBS = "scrubs";

  private static final Duration MIN_POLL_INTERVAL = Duration.ofSeconds(2);

  /// Maximum age of the inventory by which other threads see what is due. They read a fresh one
  /// before acting.
  private static final Duration RECENT = Duration.ofSeconds(10);

  private static final Duration RECOVERY_INTERVAL = Duration.ofMinutes(1);

  private final ManagedHost host;
  private final AgentState state;
  private final MonitoringListener monitoring;
  private final TimeSource time;

  private final InterruptedPlanRecovery recovery;
  private final AutoExtendRun growth;
  private final SnapshotScheduler scheduler;
  private final ScheduledMaintenance maintenance;
  private final Supplier<SnapshotReplicator> replicators;
  private final Supplier<BackupScheduler> backups;
  private final ScrubScheduler scrubs;

  /// Whether the previous agent's leftovers have been checked.
  private volatile boolean isReady;

  private long recoveredNanos;
  private @Nullable Inventory inventory;

  /// The latest inventory, for other threads.
  private volatile @Nullable Inventory recent;

  private List<UsageSample> usage = List.of();

  /// The prefetch sent with the last poll, for the poll's listeners.
  private Prefetch prefetch = new Prefetch(List.of());

  /// How many plans were applied to the host, and how many of them the inventory shows.
  private final AtomicLong applied = new AtomicLong();

  private long appliedAtInventory;

  /// The changes that the inventory may lack, oldest first. Each is added before it is counted.
  private final Queue<Change> unseen = new ConcurrentLinkedQueue<>();

  /// Whether a plan may be partially applied: left by an earlier agent, or with an unknown outcome.
  private volatile boolean isInDoubt = true;

  /// Held during a poll: it guards the inventory, and keeps the polls of one host in order.
  private final ReentrantLock polling = new ReentrantLock();

  /// The reason for the current poll interval.
  private String pollReason = PollInterval.IDLE_REASON;

  /// Whether growth was blocked by lack of space at the last poll.
  private volatile boolean isBlocked;

  HostWorker(
      ManagedHost host,
      AgentState state,
      MonitoringListener monitoring,
      ClockJumpDetector clock,
      HostDirectory hosts,
      BooleanSupplier stopping) {
    this.host = host;
    this.state = state;
    this.monitoring = monitoring;
    this.time = state.time();
    var context =
        new JobRunContext(
            host, state, monitoring, clock::recentJump, ConcurrentHashMap.newKeySet(), stopping);
    this.recovery = state.planRecovery(host);
    this.growth = new AutoExtendRun(context);
    this.scheduler = new SnapshotScheduler(context);
    this.maintenance = new ScheduledMaintenance(context);
    this.replicators = () -> new SnapshotReplicator(context, hosts::find);
    this.backups = () -> new BackupScheduler(context, hosts::find);
    this.scrubs = new ScrubScheduler(context, hosts::open, this::markStale);
  }

  ManagedHost host() {
    return host;
  }

  /// A plan was applied to the host, so its inventory is stale. May be called by any thread.
  void changed(Change change, boolean mayBeHalfDone) {
    if (mayBeHalfDone) {
      isInDoubt = true;
    }
    unseen.add(change);
    markStale();
  }

  private void markStale() {
    applied.incrementAndGet();
    recent = null;
  }

  /// Whether the last poll has shown damage to repair, or checksums to build.
  boolean needsScrubs() {
    var seen = recent;
    return seen != null && ScrubScheduler.hasUrgentWork(seen);
  }

  long changeCount() {
    return applied.get();
  }

  /// Updates and shows the inventory if it is stale. It reads only what the changes affect. May be
  /// called by any thread.
  ///
  /// @return whether it was
  boolean refresh() {
    polling.lock();
    try {
      var isStale = applied.get() != appliedAtInventory;
      if (isStale) {
        var began = time.nanos();
        publish(readChanges(), began, true);
      }
      return isStale;
    } catch (StorageException failure) {
      publishFailure(failure.getMessage());
      return true;
    } catch (RuntimeException problem) {
      // The caller's change is made, and must not look failed; the next poll reports this.
      LOG.log(System.Logger.Level.WARNING, host.name() + " cannot be polled", problem);
      return true;
    } finally {
      polling.unlock();
    }
  }

  /// Polls the host, notifies the listeners, and extends what needs it.
  ///
  /// @return when to poll again
  Instant monitor() throws IOException, InterruptedException {
    var polled = poll();
    if (polled.isEmpty()) {
      return time.instant().plus(state.configuration().get().monitors().pollInterval());
    }
    var seen = polled.get();
    var fresh = seen.inventory().withUsage(seen.usage());
    grow(fresh);
    return next(fresh, seen.usage().isEmpty() ? Duration.ZERO : seen.cost());
  }

  private Optional<PollResult.Success> poll() throws IOException, InterruptedException {
    polling.lockInterruptibly();
    try {
      var began = time.nanos();
      Inventory seen;
      try {
        // One new inventory serves both.
        seen = readInventory(isRecoveryDue() && (isInDoubt || recovery.isNeeded()));
        var isFullInventory = usage.isEmpty();
        if (isRecoveryDue() && isFullInventory && recover(seen)) {
          seen = readInventory(true);
        }
      } catch (StorageException failure) {
        publishFailure(failure.getMessage());
        return Optional.empty();
      } catch (RuntimeException | Error bug) {
        // The log has the stack trace; an alert must report that this host is unmanaged.
        publishFailure("cannot poll system %s: %s".formatted(host.name(), bug));
        throw bug;
      }
      return Optional.of(publish(seen, began, false));
    } finally {
      polling.unlock();
    }
  }

  private PollResult.Success publish(Inventory seen, long beganNanos, boolean isRefresh) {
    var cost = Duration.ofNanos(time.nanos() - beganNanos);
    var result = new PollResult.Success(host, time.instant(), seen, usage, cost, isRefresh);
    prefetch.then(() -> monitoring.onPoll(result));
    return result;
  }

  private void publishFailure(String reason) {
    monitoring.onPoll(new PollResult.Failure(host, time.instant(), reason, inventory));
  }

  private boolean isRecoveryDue() {
    return !isReady || time.nanos() - recoveredNanos >= RECOVERY_INTERVAL.toNanos();
  }

  /// Recovers unfinished changes before new ones start. A snapshot inspection has no plan, so its
  /// leftovers show only on the host: each new inventory is searched for them.
  ///
  /// @return whether anything was recovered, which makes the inventory stale
  private boolean recover(Inventory seen) throws IOException {
    recoveredNanos = time.nanos();
    isInDoubt = false;
    var recovered = InterruptedPlanRecovery.RecoveryResult.PARTIAL;
    try {
      recovered = recovery.recover(seen);
      isReady = true;
    } finally {
      if (recovered == InterruptedPlanRecovery.RecoveryResult.PARTIAL) {
        isInDoubt = true;
      }
    }
    return recovered != InterruptedPlanRecovery.RecoveryResult.NOTHING;
  }

  private Inventory readInventory(boolean force) throws StorageException {
    var known = inventory;
    if (force || applied.get() != appliedAtInventory || known == null || isOld(known)) {
      return replaceInventory(_ -> host.system().inventory());
    }
    prefetch = monitoring.prefetch(host, false);
    usage = prefetch.during(host.system().monitoring()::usage);
    return known;
  }

  private Inventory readChanges() throws StorageException {
    var known = inventory;
    if (known == null) {
      return readInventory(true);
    }
    return replaceInventory(changes -> {
      var scope = InventoryScope.affectedBy(changes).probingContent();
      return known.updatedWith(scope, host.system().inventory(scope));
    });
  }

  @FunctionalInterface
  private interface InventoryReader {
    /// Returns a complete inventory that shows these changes.
    Inventory read(List<Change> changes) throws StorageException;
  }

  private Inventory replaceInventory(InventoryReader reader) throws StorageException {
    var count = applied.get(); // read first, so that a concurrent change triggers another inventory
    var changes = List.copyOf(unseen);
    prefetch = monitoring.prefetch(host, true);
    Inventory current = prefetch.during(() -> reader.read(changes));
    changes.forEach(unseen::remove);
    appliedAtInventory = count;
    inventory = current;
    recent = current;
    usage = List.of();
    return current;
  }

  /// Only an inventory shows mounts and their usage.
  private boolean isOld(Inventory known) {
    if (host.system().isInventoryCheap()
        || growingFileSystems(known)
            .flatMap(this::filling)
            .anyMatch(left -> left.compareTo(INVENTORY_MAX_AGE) < 0)) {
      return true;
    }
    var growing = state.configuration().get().growth();
    var longest =
        isBlocked
                || growing.stream()
                    .anyMatch(rule -> rule.target() instanceof GrowthSettings.VolumeTarget)
            ? GROWTH_INVENTORY_MAX_AGE
            : INVENTORY_MAX_AGE;
    return !isWithin(longest, known);
  }

  private boolean isWithin(Duration span, Inventory known) {
    var age = Duration.between(known.takenAt(), time.instant());
    return !age.isNegative() && age.compareTo(span) < 0;
  }

  private void grow(Inventory fresh) throws IOException, InterruptedException {

    var report = growth.run(fresh);
    isBlocked = growth.isWaiting();
    if (report.mayHaveChanged()) {
      markStale(); // even if nothing was applied, because the decision used stale figures
    }
  }

  private Instant next(Inventory fresh, Duration cost) {
    var monitors = state.configuration().get().monitors();
    var interval =
        PollInterval.choose(
            monitors.pollInterval(),
            MIN_POLL_INTERVAL,
            monitors.maxPollInterval(),
            timeToFull(fresh),
            cost);
    if (!interval.reason().equals(pollReason)) {
      pollReason = interval.reason();
      LOG.log(
          System.Logger.Level.INFO,
          () ->
              "polling %s every %s: %s"
                  .formatted(
                      host.name(),
                      MetricUnit.SECONDS.format(interval.interval().toMillis() / 1000.0),
                      interval.reason()));
    }
    boolean isWatched =
        host.system().isInventoryCheap()
            && growingFileSystems(fresh).findAny().isPresent()
            && interval.interval().compareTo(GROWTH_POLL_INTERVAL) > 0;
    return time.instant().plus(isWatched ? GROWTH_POLL_INTERVAL : interval.interval());
  }

  private Stream<AutoExtendCandidate> growingFileSystems(Inventory seen) {
    return AutoExtendCandidate.of(
            host.name(), seen, state.configuration().get().growth(), ForecastSource.none())
        .stream()
        .filter(item -> item.facts().target() == AutoExtendTargetKind.FILE_SYSTEM);
  }

  /// The shortest time to full on the host at current rates, or null if nothing fills.
  private @Nullable Duration timeToFull(Inventory fresh) {
    return Stream.concat(
            fresh.pools().stream().flatMap(this::filling),
            Stream.concat(
                fresh.volumes().stream().flatMap(this::filling),
                growingFileSystems(fresh).flatMap(this::filling)))
        .min(Duration::compareTo)
        .orElse(null);
  }

  private Stream<Duration> filling(Pool pool) {
    if (!pool.isThin()) {
      return Stream.of();
    }
    return Stream.concat(
        filling(pool.uuid(), AutoExtendTargetKind.POOL_DATA, pool.dataCapacity()),
        filling(pool.uuid(), AutoExtendTargetKind.POOL_METADATA, pool.metadataCapacity()));
  }

  private Stream<Duration> filling(AutoExtendCandidate item) {
    return filling(item.uuid(), item.facts().target(), item.facts().usage());
  }

  private Stream<Duration> filling(Volume volume) {
    return volume.kind() == Volume.Kind.CLASSIC_SNAPSHOT
        ? filling(volume.uuid(), AutoExtendTargetKind.SNAPSHOT_STORE, volume.data())
        : Stream.of();
  }

  private Stream<Duration> filling(
      String uuid, AutoExtendTargetKind target, @Nullable SpaceUsage use) {
    var rate = monitoring.fillBytesPerHour(host.name(), uuid, target).orElse(0);
    return use == null || rate <= 0
        ? Stream.of()
        : Stream.of(Duration.ofSeconds((long) (use.freeBytes() * 3600.0 / rate)));
  }

  /// Creates due snapshots and deletes expired ones.
  ///
  /// @return when the next snapshot is due
  Instant snapshot() throws IOException, InterruptedException {
    if (!isReady) {
      return time.instant().plus(MIN_POLL_INTERVAL);
    }
    var policies = policies();
    var seen = recent;
    return seen != null && isWithin(RECENT, seen)
        ? scheduler.round(policies, seen)
        : scheduler.round(policies);
  }

  /// Verifies and trims what is due.
  ///
  /// @return when the next is due
  Instant maintain() throws IOException, InterruptedException {
    if (!isReady) {
      return time.instant().plus(MIN_POLL_INTERVAL);
    }
    return maintenance.round(policies(), state.configuration().get().trim());
  }

  private List<ResolvedPolicy> policies() {
    var configuration = state.configuration().get();
    return configuration.policiesOn(host.name()).stream().map(ResolvedPolicy::of).toList();
  }

  /// Cleans up after destinations that are no longer configured.
  Instant cleanUpTransfers() throws IOException {
    var seen = recent;
    if (!isReady || seen == null) {
      return time.instant().plus(MIN_POLL_INTERVAL);
    }
    replicators.get().cleanUp(seen);
    backups.get().cleanUp(seen);
    return Instant.MAX;
  }

  /// New rounds for all hosts and repositories that policies send snapshots to, by a description of
  /// each. A round idles once its destination is removed.
  Map<String, HostJobLoop.Round> transfers() {
    var rounds = new TreeMap<String, HostJobLoop.Round>();
    for (var policy : state.configuration().get().policies()) {
      for (var copies : policy.copies()) {
        var replicator = replicators.get();
        rounds.put(
            "copies to " + copies.to(),
            () ->
                transfer(
                    any -> any.copies().stream().anyMatch(other -> other.to().equals(copies.to())),
                    seen -> replicator.round(copies.to(), seen)));
      }
      for (var settings : policy.backups()) {
        var uploads = backups.get();
        var address = settings.repository().address();
        rounds.put(
            "backups to " + address,
            () ->
                transfer(
                    any ->
                        any.backups().stream()
                            .anyMatch(other -> other.repository().address().equals(address)),
                    seen -> uploads.round(address, seen)));
      }
    }
    if (!state.configuration().get().allRepositories().isEmpty()
        || host.settings().location().selectingDirectory().isPresent()) {
      // A scrub takes hours, and must not delay a backup.
      rounds.put(SCRUBS, () -> transfer(_ -> false, scrubs::round));
    }
    return rounds;
  }

  private interface Transfer {
    Instant run(Inventory seen) throws IOException;
  }

  /// Only a destination that gets this host's snapshots is worth a new inventory.
  private Instant transfer(Predicate<PolicySettings> usesDestination, Transfer transfer)
      throws IOException {
    var seen = recent;
    boolean isUsed =
        state.configuration().get().policies().stream()
            .anyMatch(usesDestination.and(this::selectsHost));
    if (!isReady || (seen == null && !isUsed)) {
      return time.instant().plus(MIN_POLL_INTERVAL);
    }
    return transfer.run(
        seen != null && (isWithin(RECENT, seen) || !isUsed)
            ? seen
            : host.system().basicInventory());
  }

  private boolean selectsHost(PolicySettings policy) {
    return policy.enabled()
        && policy.volumes().stream().anyMatch(selector -> selector.host().matches(host.name()));
  }
}
