package io.lumeo.pools;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.StalePlan;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.RetryWindow;
import io.lumeo.pools.SharedPoolConnection.PoolTask;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.PlanRecovery;
import io.lumeo.storage.ScrubAccess;
import io.lumeo.storage.SpaceAccounting;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.SystemMonitoring;
import io.lumeo.storage.VolumeDataAccess;
import io.lumeo.storage.content.CloneBasedInspector;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.ExecutablePlan;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanExecutor;
import io.lumeo.storage.plan.PlanId;
import io.lumeo.storage.plan.PlanJournal;
import io.lumeo.storage.plan.PlanJournalEntry;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.storage.plan.PoolLockManager;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// The storage system for a Lumeo pool that this process serves or opens on demand.
///
/// [PoolPlanner] plans changes from the pool state. A single-step plan is one engine commit and
/// runs directly; longer plans run through [PlanExecutor] with a journal in the state directory.
/// Thread-safe. Changes that could lose data are serialized across all processes that share the
/// state directory.
public final class PoolStorageSystem implements StorageSystem {
  private final String name;
  private final PlanJournal<PoolPlanStep> journal;
  private final List<String> options;
  private final PoolLockManager locks;

  /// These belong to the pool, because a command and the pool's server may have different state
  /// directories, and the server removes every inspection's clone that it finds unlocked.
  private final PoolLockManager inspectionLocks;

  private final InstantSource clock;
  private final RandomGenerator random;

  /// That of the last complete inventory.
  private volatile @Nullable PoolInventoryMapper lastMapper;

  private final SharedPoolConnection connections;
  private final Duration clientGrace;
  private final FileSystemInspector host;
  private final PoolAccessor access;

  /// Creates a system without volume inspection.
  ///
  /// @param name unique within the state directory: letters, digits and `._-`
  /// @param connector opens the pool
  /// @param stateDirectory durable storage for journals and locks
  /// @param random generates plan IDs
  public PoolStorageSystem(
      String name,
      PoolConnector connector,
      Path stateDirectory,
      InstantSource clock,
      RandomGenerator random) {
    this(name, connector, FileSystemInspector.NONE, stateDirectory, clock, random);
  }

  /// Creates a system whose volumes `host` inspects.
  public PoolStorageSystem(
      String name,
      PoolConnector connector,
      FileSystemInspector host,
      Path stateDirectory,
      InstantSource clock,
      RandomGenerator random) {
    if (!name.matches("[A-Za-z0-9][A-Za-z0-9._-]*")) {
      throw new IllegalArgumentException("invalid system name '%s'".formatted(name));
    }
    this.name = name;
    this.journal =
        new PlanJournal<>(stateDirectory.resolve("plans").resolve(name), PoolPlanStep.class);
    this.options = connector.options();
    this.locks = new PoolLockManager(stateDirectory.resolve("locks").resolve(name));
    this.inspectionLocks =
        connector
            .directory()
            .map(pool -> new PoolLockManager(pool.resolve("inspections")))
            .orElse(locks);
    this.clock = clock;
    this.random = random;
    this.connections = new SharedPoolConnection(connector);
    this.access = new PoolAccessor(name, connections, clock);
    this.clientGrace = connector.clientGrace();
    this.host = host;
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public boolean isInventoryCheap() {
    return true;
  }

  @Override
  public SystemMonitoring monitoring() {
    return new PoolMonitoring(this, access);
  }

  @Override
  public SpaceAccounting space() {
    return new PoolSpaceAccounting(access);
  }

  @Override
  public VolumeDataAccess data() {
    return new PoolDataAccess(name, access, this::inspections);
  }

  @Override
  public ScrubAccess scrub() {
    return new PoolScrubAccess(access);
  }

  @Override
  public PlanRecovery recovery() {
    return new PoolPlanRecovery(name, access, journal, locks, this::inspections, clock);
  }

  @Override
  public Inventory inventory() throws StorageException {
    return inventory(InventoryScope.ALL);
  }

  @Override
  public Inventory inventory(InventoryScope scope) throws StorageException {
    return access.withPool(pool -> {
      var state = access.readState(pool, scope);
      var mapper = new PoolInventoryMapper(state, pool::damage);
      if (!state.isComplete()) {
        var contents = state.index().totals().toContents(pool.volumes().mayShareBlocks());
        return mapper.inventory(name, contents, null);
      }
      var inventory = mapper.inventory(name, null, lastMapper);
      lastMapper = mapper;
      return inventory;
    });
  }

  @Override
  public Closeable keepOpen() throws IOException {
    return connections.acquire();
  }

  /// Returns whether a starting server has taken the pool since this system last opened it.
  public boolean isHandedOver() {
    return connections.isHandedOver();
  }

  @Override
  public Plan plan(Change change) throws StorageException {
    return plan(access.withPool(pool -> access.stateFor(change, pool)), change);
  }

  private ExecutablePlan<PoolPlanStep> prepare(PoolState state, Change change, PlanId id)
      throws StorageException {
    return new PoolPlanner(state, id, options)
        .plan(change)
        .build(name, change, state.pool().uuid(), state.pool().sequence());
  }

  /// Retries briefly, because a client that has just disconnected may still be listed.
  private Plan plan(PoolState first, Change change) throws StorageException {
    var waiting = new RetryWindow(clientGrace, Duration.ofMillis(20));
    for (var state = first; ; state = access.withPool(pool -> access.stateFor(change, pool))) {
      try {
        return prepare(state, change, PlanId.generate(clock.instant(), random)).plan();
      } catch (StorageException.Busy inUse) {
        if (clientGrace.isZero() || !waiting.awaitNextAttempt()) {
          throw inUse;
        }
      }
    }
  }

  @Override
  public Plan preview(Change change) throws StorageException {
    var state = access.lastState().orElse(null);
    return state == null
        ? StorageSystem.super.preview(change)
        : prepare(state, change, PlanId.generate(clock.instant(), random)).plan();
  }

  @Override
  public PlanOutcome apply(Plan plan, ProgressMonitor progress) throws StorageException {
    plan.checkBelongsTo(name);
    if (plan.isEmpty()) {
      return new PlanOutcome(
          plan.id(), PlanOutcome.Result.UNCHANGED, List.of(), List.of(), List.of());
    }
    PoolTask<PlanOutcome> work =
        pool -> {
          var state = access.stateFor(plan.change(), pool);
          return run(pool, state, replan(plan, state), progress);
        };
    return PoolPlanner.needsLock(plan.change())
        ? locked(plan.pool(), work)
        : access.changePool(work);
  }

  private PlanOutcome locked(String uuid, PoolTask<PlanOutcome> work) throws StorageException {
    try (var _ = locks.acquire(uuid, "the pool of " + name)) {
      return access.changePool(work);
    }
  }

  private PlanOutcome run(
      PoolHandle pool,
      PoolState state,
      ExecutablePlan<PoolPlanStep> prepared,
      ProgressMonitor progress)
      throws StorageException {
    return prepared.steps().size() == 1
        ? new PoolStepRunner(
                pool, clock, new PlanId(prepared.plan().id()), prepared.plan().change(), state)
            .runSingle(prepared, progress)
        : runJournaled(pool, state, prepared, progress);
  }

  private PlanOutcome runJournaled(
      PoolHandle pool,
      PoolState state,
      ExecutablePlan<PoolPlanStep> prepared,
      ProgressMonitor progress)
      throws StorageException {
    var entry = PlanJournalEntry.begin(prepared, clock.instant());
    return PoolStepRunner.executor(pool, state, clock, journal, entry, progress).run();
  }

  /// Rebuilds the plan from the current state and checks that it is unchanged. A single-step plan
  /// tolerates changes to other volumes, so concurrent clients do not conflict.
  private ExecutablePlan<PoolPlanStep> replan(Plan plan, PoolState state) throws StorageException {
    PoolChangeValidator.requirePool(state, plan.pool());
    if (plan.steps().size() > 1 && state.pool().sequence() != plan.sequence()) {
      throw new StalePlan(
          ("the pool of %s has changed: it is at sequence %d but the plan was created at"
                  + " sequence %d; plan again")
              .formatted(name, state.pool().sequence(), plan.sequence()));
    }
    var prepared = prepare(state, plan.change(), new PlanId(plan.id()));
    plan.checkSameAs(prepared.plan());
    return prepared;
  }

  /// Opens the volumes of a pool by their names.
  @FunctionalInterface
  public interface VolumeOpener {
    /// Opens a volume.
    ///
    /// @throws IOException if it does not exist or cannot be opened
    BlockDevice open(String name) throws IOException;
  }

  /// Returns an inspector that uses this host and these locks, creates clones through `server` and
  /// opens them with `devices`.
  public CloneBasedInspector inspectionsThrough(StorageSystem server, VolumeOpener devices) {
    return inspections(server, viewer(devices));
  }

  private CloneBasedInspector.CloneViewer viewer(VolumeOpener devices) {
    return (inspection, clone, request, progress) -> {
      try (var device = devices.open(clone.name())) {
        return host.inspect(inspection, device, request, progress);
      } catch (IOException e) {
        throw StorageException.from("reach the pool of " + name, e);
      }
    };
  }

  private CloneBasedInspector inspections() {
    return inspections(
        this,
        (inspection, clone, request, progress) ->
            access.withPool(pool ->
                viewer(volume -> pool.volumes().openForCommand(pool.volumes().get(volume).id()))
                    .inspectClone(inspection, clone, request, progress)));
  }

  private CloneBasedInspector inspections(
      StorageSystem pool, CloneBasedInspector.CloneViewer viewer) {
    return new CloneBasedInspector(
        pool,
        viewer,
        host::removeLeftover,
        inspectionLocks,
        () -> PlanId.generate(clock.instant(), random));
  }
}
