package io.lumeo.pools;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.ExtentState;
import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.StalePlan;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.RetryWindow;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.pools.SharedPoolConnection.PoolTask;
import io.lumeo.problem.ProblemCode;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.PlanRecovery;
import io.lumeo.storage.ReclaimableSnapshotSpace;
import io.lumeo.storage.ScrubAccess;
import io.lumeo.storage.SpaceAccounting;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.SystemMonitoring;
import io.lumeo.storage.UsageSample;
import io.lumeo.storage.VolumeDataAccess;
import io.lumeo.storage.content.BlockDeviceRangeChannel;
import io.lumeo.storage.content.CloneBasedInspector;
import io.lumeo.storage.content.DataChecksums;
import io.lumeo.storage.content.DataRepair;
import io.lumeo.storage.content.JobMemory;
import io.lumeo.storage.content.MappedRange;
import io.lumeo.storage.content.SnapshotDelta;
import io.lumeo.storage.content.SnapshotInspectionReport;
import io.lumeo.storage.content.SnapshotInspectionRequest;
import io.lumeo.storage.content.VerifiedStep;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.content.VolumeRangeChannel;
import io.lumeo.storage.health.HealthCheckResult;
import io.lumeo.storage.health.ProblemCollector;
import io.lumeo.storage.health.RemedyAdvisor;
import io.lumeo.storage.iostat.IoSample;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.ExecutablePlan;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanExecutor;
import io.lumeo.storage.plan.PlanId;
import io.lumeo.storage.plan.PlanJournal;
import io.lumeo.storage.plan.PlanJournalEntry;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.storage.plan.PoolLockManager;
import io.lumeo.storage.plan.UnfinishedPlan;
import io.lumeo.thin.ThinDevice;
import io.lumeo.thin.volume.ChecksumManager;
import io.lumeo.thin.volume.ThinVolume;
import java.io.Closeable;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The storage system for a Lumeo pool that this process serves or opens on demand.
///
/// [PoolPlanner] plans changes from the pool state. A single-step plan is one engine commit and
/// runs directly; longer plans run through [PlanExecutor] with a journal in the state directory.
/// Thread-safe. Changes that could lose data are serialized across all processes that share the
/// state directory.
public final class PoolStorageSystem
    implements StorageSystem,
        SystemMonitoring,
        SpaceAccounting,
        VolumeDataAccess,
        ScrubAccess,
        PlanRecovery {
  /// Bounds the size of a server's response. Further ranges are verified instead of skipped.
  private static final int MAX_UNMODIFIED_EXTENTS = 1 << 18;

  /// Bounds the time for which a scan of mappings delays a volume's first writes.
  private static final int MAPPINGS_PER_STEP = 4096;

  /// What the callers' copies of a list of changed ranges take.
  private static final long BYTES_PER_RANGE = 80;

  private final String name;
  private final PlanJournal<PoolPlanStep> journal;
  private final List<String> options;
  private final PoolLockManager locks;

  /// These belong to the pool, because a command and the pool's server may have different state
  /// directories, and the server removes every inspection's clone that it finds unlocked.
  private final PoolLockManager inspectionLocks;

  private final InstantSource clock;
  private final RandomGenerator random;

  /// The latest read of the pool, with the usage and clients of the last complete one.
  private volatile @Nullable PoolState lastState;

  /// That of the last complete inventory.
  private volatile @Nullable PoolInventoryMapper lastMapper;

  private final SharedPoolConnection connections;
  private final Duration clientGrace;
  private final FileSystemInspector host;

  /// Creates a system without volume inspection.
  ///
  /// @param name unique within the state directory: letters, digits and `._-`
  /// @param access opens the pool
  /// @param stateDirectory durable storage for journals and locks
  /// @param random generates plan IDs
  public PoolStorageSystem(
      String name,
      PoolConnector access,
      Path stateDirectory,
      InstantSource clock,
      RandomGenerator random) {
    this(name, access, FileSystemInspector.NONE, stateDirectory, clock, random);
  }

  /// Creates a system whose volumes `host` inspects.
  public PoolStorageSystem(
      String name,
      PoolConnector access,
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
    this.options = access.options();
    this.locks = new PoolLockManager(stateDirectory.resolve("locks").resolve(name));
    this.inspectionLocks =
        access
            .directory()
            .map(pool -> new PoolLockManager(pool.resolve("inspections")))
            .orElse(locks);
    this.clock = clock;
    this.random = random;
    this.connections = new SharedPoolConnection(access);
    this.clientGrace = access.clientGrace();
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
    return this;
  }

  @Override
  public SpaceAccounting space() {
    return this;
  }

  @Override
  public VolumeDataAccess data() {
    return this;
  }

  @Override
  public ScrubAccess scrub() {
    return this;
  }

  @Override
  public PlanRecovery recovery() {
    return this;
  }

  @Override
  public HealthCheckResult diagnose(Function<Inventory, RemedyAdvisor> advisors)
      throws StorageException {
    return withPool(pool -> {
      var inventory = inventory();
      var problems = new ProblemCollector(inventory);
      if (!pool.isServed()) { // a server watches the origins itself
        checkOrigins(pool, inventory, problems);
      }
      return problems.result();
    });
  }

  /// Reports each missing or changed external origin once, for a volume that has it.
  private static void checkOrigins(
      PoolHandle pool, Inventory inventory, ProblemCollector problems) {
    var checked = new HashSet<String>();
    var withOrigin =
        pool.index().all().stream()
            .filter(one -> one.volume().externalOrigin() != null)
            .sorted(Comparator.comparing(one -> one.volume().isSnapshot()))
            .toList();
    for (var one : withOrigin) {
      var content = one.volume().originFingerprint();
      var volume = inventory.volume(one.uuid()).orElse(null);
      if (content != null
          && volume != null
          && checked.add(content.digest() + one.volume().externalOrigin())) {
        try {
          pool.volumes().verifyOrigin(one.volume());
        } catch (IOException e) {
          var failure = StorageException.from("read its external origin", e);
          problems.add(ProblemCode.VOLUME_FAILED, volume, failure.problem().detail(), List.of());
        }
      }
    }
  }

  @Override
  public Inventory inventory() throws StorageException {
    return inventory(InventoryScope.ALL);
  }

  @Override
  public Inventory inventory(InventoryScope scope) throws StorageException {
    return withPool(pool -> {
      var state = readState(pool, scope);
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
  public Map<String, @Nullable Object> details(String uuid) throws StorageException {
    return withPool(pool -> {
      if (pool.summary().uuid().equals(uuid)) {
        return JsonRecordMapper.fields(pool.pool());
      }
      var state = readState(pool, InventoryScope.of(uuid));
      var volume = PoolChangeValidator.requireVolume(state, uuid);
      return JsonRecordMapper.fields(
          new VolumeDetails(volume.id().value(), state.snapshotTime(volume)));
    });
  }

  /// @param id the number of its thin device
  private record VolumeDetails(int id, long snapshotTime) {}

  @Override
  public List<UsageSample> usage() throws StorageException {
    return withPool(
        pool -> PoolInventoryMapper.usage(readState(pool, InventoryScope.ALL), pool::damage));
  }

  @Override
  public IoSample ioCounters(Inventory seen) throws StorageException {
    return withPool(PoolHandle::ioCounters);
  }

  @Override
  public List<ReclaimableSnapshotSpace> snapshotSpace(String pool) throws StorageException {
    return withPool(service -> {
      var state = readState(service);
      PoolChangeValidator.requirePool(state, pool);
      var snapshots =
          state.volumes().stream().filter(ThinVolume::isSnapshot).map(state::uuid).toList();
      return countFreed(service, state, eachAlone(snapshots), ProgressMonitor.none())
          .entrySet()
          .stream()
          .map(one -> new ReclaimableSnapshotSpace(one.getKey(), one.getValue(), one.getValue()))
          .toList();
    });
  }

  @Override
  public Map<String, Long> exclusiveBytes(Set<String> volumes, ProgressMonitor progress)
      throws StorageException {
    return freedBytes(eachAlone(volumes), progress);
  }

  @Override
  public Map<String, Long> freedBytes(Map<String, Set<String>> sets, ProgressMonitor progress)
      throws StorageException {
    return withPool(pool -> countFreed(pool, readState(pool), sets, progress));
  }

  private static Map<String, Set<String>> eachAlone(Collection<String> uuids) {
    var sets = new LinkedHashMap<String, Set<String>>();
    uuids.forEach(uuid -> sets.put(uuid, Set.of(uuid)));
    return sets;
  }

  private static Map<String, Long> countFreed(
      PoolHandle pool, PoolState state, Map<String, Set<String>> sets, ProgressMonitor progress)
      throws StorageException {
    var bytes = new LinkedHashMap<String, Long>();
    for (var set : sets.entrySet()) {
      if (set.getValue().stream().anyMatch(uuid -> state.volume(uuid).isEmpty())) {
        continue;
      }
      var members = set.getValue().stream().map(state::get).toList();
      var ids = members.stream().map(ThinVolume::id).collect(Collectors.toSet());
      var volume = members.getFirst();
      var action = "compute the exclusive space of '%s'".formatted(volume.name());
      io.lumeo.thin.PoolProgressMonitor engineProgress =
          (done, total) -> {
            if (sets.size() == 1) {
              progress.report(action, done, total);
            }
            return !progress.isCancelled();
          };
      progress.report(action, bytes.size(), sets.size());
      if (progress.isCancelled()) {
        throw new StorageException.Cancelled(
            "the space calculation was stopped before it reached volume '%s'"
                .formatted(volume.name()));
      }
      try {
        bytes.put(set.getKey(), pool.volumes().freedBytes(ids, engineProgress));
      } catch (StorageException.NotFound _) {
        // It was deleted since it was listed, and is left out.
      } catch (IOException e) {
        throw StorageException.withContext(action, e);
      }
    }
    return bytes;
  }

  @Override
  public SnapshotDelta delta(String snapshot, @Nullable String base) throws StorageException {
    return delta(snapshot, base, 0, Integer.MAX_VALUE);
  }

  @Override
  public SnapshotDelta delta(String snapshot, @Nullable String base, long begin, int limit)
      throws StorageException {
    return withPool(pool -> {
      var state = readState(pool);
      var newer = PoolChangeValidator.requireVolume(state, snapshot).name();
      var older = base == null ? null : PoolChangeValidator.requireVolume(state, base).name();
      try {
        var written = new ArrayList<VolumeRange>();
        var emptied = new ArrayList<VolumeRange>();
        var isTooLarge = new AtomicBoolean();
        pool.volumes()
            .changes(
                newer,
                older,
                begin,
                (offset, lengthBytes, kind) -> {
                  (kind == ExtentState.HOLE ? emptied : written)
                      .add(new VolumeRange(offset, lengthBytes));
                  int count = written.size() + emptied.size();
                  if (count % MAPPINGS_PER_STEP == 0
                      && !JobMemory.hasCapacity(BYTES_PER_RANGE * count)) {
                    isTooLarge.set(true);
                  }
                  return count < limit && !isTooLarge.get();
                });
        if (isTooLarge.get()) {
          throw JobMemory.exceeded("the list of the changed blocks of '%s'".formatted(newer));
        }
        return new SnapshotDelta(written, emptied);
      } catch (IOException e) {
        throw StorageException.from("list the changed blocks of '%s'".formatted(newer), e);
      }
    });
  }

  @Override
  public List<VolumeRange> unmodifiedExtents(String snapshot) throws StorageException {
    return withPool(pool -> {
      var volume = PoolChangeValidator.requireVolume(readState(pool), snapshot);
      if (!volume.isSnapshot()) {
        return List.of();
      }
      var found = new ArrayList<VolumeRange>();
      pool.volumes()
          .unmodified(
              volume.name(),
              (offset, lengthBytes, _) -> {
                found.add(new VolumeRange(offset, lengthBytes));
                return found.size() < MAX_UNMODIFIED_EXTENTS;
              });
      return found;
    });
  }

  /// Opens ranges of a volume for a transfer. An unserved pool stays open, and locked against other
  /// processes, until the result is closed or a server starts.
  @Override
  public VolumeRangeChannel open(String volume, List<VolumeRange> parts, boolean writable)
      throws StorageException {
    try {
      var use = acquirePool();
      try {
        return use.call(pool -> {
          var found = PoolChangeValidator.requireVolume(readState(pool), volume);
          BlockDeviceRangeChannel.checkAccess(found.name(), found.tags(), writable);
          return new PoolRangeChannel(
              new BlockDeviceRangeChannel(
                  found.name(), pool.volumes().openForCommand(found.id()), () -> {}, parts),
              use);
        });
      } catch (IOException | RuntimeException e) {
        use.close();
        throw e;
      }
    } catch (IOException e) {
      throw StorageException.from("open a volume of " + name, e);
    }
  }

  @Override
  public void mappings(String volume, VolumeRange range, Consumer<MappedRange> visitor)
      throws StorageException {
    withDevice(
        volume,
        "list the mappings of",
        device -> {
          var step = new ArrayList<MappedRange>();
          for (long at = range.offset(); ; at = step.getLast().end()) {
            step.clear();
            device.mappings(
                at,
                range.end(),
                (offset, dataOffset) -> {
                  step.add(new MappedRange(offset, device.preferredBlockBytes(), dataOffset));
                  return step.size() < MAPPINGS_PER_STEP;
                });
            step.forEach(visitor);
            JobMemory.require(0, "the list of the volume's blocks");
            if (step.size() < MAPPINGS_PER_STEP) {
              return true;
            }
          }
        });
  }

  @Override
  public List<String> checksums(String volume, List<VolumeRange> ranges, int unitBytes)
      throws StorageException {
    return checksums(volume, ranges, unitBytes, _ -> {});
  }

  @Override
  public List<String> checksums(
      String volume, List<VolumeRange> ranges, int unitBytes, LongConsumer onRead)
      throws StorageException {
    return withDevice(
        volume, "read", device -> DataChecksums.read(device, ranges, unitBytes, onRead));
  }

  @Override
  public VerifiedStep verify(String pool, long offset, long maxBytes) throws StorageException {
    return withPool(open -> {
      var step = checksumsOf(open, pool).scrub(offset, maxBytes);
      var totals = step.totals();
      return new VerifiedStep(
          step.nextOffset() < 0 ? null : step.nextOffset(),
          totals.verifiedBytes(),
          totals.damagedBytes(),
          totals.uncheckedBytes(),
          totals.unlistedBytes());
    });
  }

  @Override
  public void confirmChecksums(String pool) throws StorageException {
    var _ =
        withPool(open -> {
          checksumsOf(open, pool).confirm();
          return true;
        });
  }

  private ChecksumManager checksumsOf(PoolHandle open, String pool) throws StorageException {
    PoolChangeValidator.requirePool(readState(open), pool);
    return open.volumes()
        .checksums()
        .orElseThrow(() ->
            new StorageException.Unsupported(
                "the pool has no checksums, because their file could not be written; check its disk, and open it again"));
  }

  @Override
  public boolean repair(String volume, DataRepair repair) throws StorageException {
    return changePool(_ -> repairRange(volume, repair));
  }

  private boolean repairRange(String volume, DataRepair repair) throws StorageException {
    if (repair.damaged().equals(DataChecksums.UNMAPPED)) {
      return withPool(pool -> {
        pool.volumes()
            .damage()
            .refill(
                PoolChangeValidator.requireVolume(readState(pool), volume).id(),
                repair.offset(),
                repair.data());
        return true;
      });
    }
    var good = MemorySegment.ofArray(repair.data());
    if (repair.damaged().equals(DataChecksums.MISMATCHING)) {
      return withDevice(volume, "repair", device -> device.heal(repair.offset(), good) > 0);
    }
    ThinDevice.DamageCheck check =
        (data, offset) -> {
          var range = List.of(new VolumeRange(offset, good.byteSize()));
          return DataChecksums.fingerprint(
                  DataChecksums.read(data, range, BlockDevice.SECTOR_BYTES))
              .equals(repair.damaged());
        };
    return withDevice(
        volume,
        "repair",
        device -> device.repair(repair.offset(), good, repair.evenIfWritten(), check));
  }

  @FunctionalInterface
  private interface DeviceTask<T> {
    T run(ThinDevice device) throws IOException;
  }

  private <T> T withDevice(String uuid, String verb, DeviceTask<T> work) throws StorageException {
    return withPool(pool -> {
      var volume = PoolChangeValidator.requireVolume(readState(pool), uuid);
      try (var device = pool.volumes().openForCommand(volume.id())) {
        return work.run(device);
      } catch (IOException e) {
        throw StorageException.from("%s '%s'".formatted(verb, volume.name()), e);
      }
    });
  }

  /// Reads a state in which to look up volumes.
  private PoolState readState(PoolHandle pool) throws StorageException {
    return readState(pool, InventoryScope.POOLS);
  }

  private PoolState readState(PoolHandle pool, InventoryScope scope) throws StorageException {
    try {
      var state = PoolState.read(pool, scope, clock.instant());
      var last = lastState;
      lastState = last == null || state.isComplete() ? state : state.withUsageOf(last);
      return state;
    } catch (IOException e) {
      throw StorageException.withContext("read the pool state", e);
    }
  }

  private PoolState stateFor(Change change, PoolHandle pool) throws StorageException {
    try {
      return PoolState.read(pool, change, clock.instant());
    } catch (IOException e) {
      throw StorageException.withContext("read the pool state", e);
    }
  }

  /// Like [#withPool], but a starting server waits for the end of `work`.
  private <T> T changePool(PoolTask<T> work) throws StorageException {
    try (var use = acquirePool()) {
      return use.change(work);
    } catch (IOException e) {
      throw StorageException.from("reach the pool of " + name, e);
    }
  }

  /// Opens the pool for the time of `work`.
  private <T> T withPool(PoolTask<T> work) throws StorageException {
    try (var use = acquirePool()) {
      return use.call(work);
    } catch (IOException e) {
      throw StorageException.from("reach the pool of " + name, e);
    }
  }

  private SharedPoolConnection.PoolReference acquirePool() throws StorageException {
    try {
      return connections.acquire();
    } catch (IOException e) {
      throw StorageException.withContext("reach the pool of " + name, e);
    }
  }

  @Override
  public Plan plan(Change change) throws StorageException {
    return plan(withPool(pool -> stateFor(change, pool)), change);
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
    for (var state = first; ; state = withPool(pool -> stateFor(change, pool))) {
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
    var state = lastState;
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
          var state = stateFor(plan.change(), pool);
          return run(pool, state, replan(plan, state), progress);
        };
    return PoolPlanner.needsLock(plan.change()) ? locked(plan.pool(), work) : changePool(work);
  }

  private PlanOutcome locked(String uuid, PoolTask<PlanOutcome> work) throws StorageException {
    try (var _ = locks.acquire(uuid, "the pool of " + name)) {
      return changePool(work);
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
        : execution(pool, progress, PlanJournalEntry.begin(prepared, clock.instant()), state).run();
  }

  private PlanExecutor<PoolPlanStep> execution(
      PoolHandle pool,
      ProgressMonitor progress,
      PlanJournalEntry<PoolPlanStep> entry,
      PoolState state) {
    var steps =
        new PoolStepRunner(
            pool, clock, new PlanId(entry.id()), entry.draft().plan().change(), state);
    return new PlanExecutor<>(steps, journal, progress, entry);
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

  // --- interrupted plans

  @Override
  public List<UnfinishedPlan> unfinishedPlans() throws StorageException {
    var pending = journal.unfinished();
    try {
      return Stream.concat(pending.stream(), inspections().leftovers().stream()).toList();
    } catch (StorageException.Unavailable unreachable) {
      // Leftovers are found once the pool is reachable again.
      return pending;
    }
  }

  @Override
  public List<UnfinishedPlan> unfinishedPlans(Inventory seen) throws StorageException {
    boolean isClean =
        journal.unfinished().isEmpty()
            && seen.volumes().stream()
                .noneMatch(volume -> volume.tags().contains(VolumeTags.VERIFY));
    return isClean ? List.of() : unfinishedPlans();
  }

  @Override
  public PlanOutcome resume(UnfinishedPlan unfinished, ProgressMonitor progress)
      throws StorageException {
    var plan = unfinished.plan();
    plan.checkBelongsTo(name);
    return CloneBasedInspector.isLeftover(unfinished)
        ? inspections().removeLeftover(unfinished)
        : recover(unfinished, progress, PlanExecutor::resume);
  }

  @Override
  public PlanOutcome undo(UnfinishedPlan unfinished, ProgressMonitor progress)
      throws StorageException {
    return recover(unfinished, progress, PlanExecutor::undo);
  }

  @FunctionalInterface
  private interface RecoveryAction {
    PlanOutcome apply(PlanExecutor<PoolPlanStep> pending) throws StorageException;
  }

  private PlanOutcome recover(
      UnfinishedPlan unfinished, ProgressMonitor progress, RecoveryAction recovery)
      throws StorageException {
    var plan = unfinished.plan();
    plan.checkBelongsTo(name);
    try (var _ = locks.acquire(plan.pool(), "the pool of " + name)) {
      var entry = journal.loadForResume(plan.id());
      if (entry.isEmpty()) {
        return PlanOutcome.alreadyFinished(plan.id());
      }
      return changePool(pool -> {
        var state = stateFor(plan.change(), pool);
        PoolChangeValidator.requirePool(state, plan.pool());
        return recovery.apply(execution(pool, progress, entry.get(), state));
      });
    }
  }

  // --- inspections

  @Override
  public SnapshotInspectionReport inspect(
      SnapshotInspectionRequest request, ProgressMonitor progress) throws StorageException {
    return inspections().inspect(request, progress);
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
            withPool(pool ->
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
