package io.lumeo.pools;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.ExtentState;
import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.RetryWindow;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.IoExceptionMapper;
import io.lumeo.storage.SnapshotSpace;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.StorageSystemException.StalePlan;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.UsageSample;
import io.lumeo.storage.content.BlockDeviceRangeChannel;
import io.lumeo.storage.content.CloneBasedInspector;
import io.lumeo.storage.content.SnapshotDelta;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.content.InspectionReport;
import io.lumeo.storage.content.InspectionRequest;
import io.lumeo.storage.content.VolumeRangeChannel;
import io.lumeo.storage.naming.SnapshotAliasMapper;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.PoolLockManager;
import io.lumeo.storage.plan.ExecutablePlan;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanJournalEntry;
import io.lumeo.storage.plan.PlanExecutor;
import io.lumeo.storage.plan.PlanId;
import io.lumeo.storage.plan.PlanJournal;
import io.lumeo.storage.plan.UnfinishedPlan;
import io.lumeo.thin.volume.ThinVolume;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The storage system for a Lumeo pool that this process serves or opens on demand.
///
/// [PoolPlanner] plans changes from the pool state. A single-step plan is one engine commit and
/// runs directly; longer plans run through [PlanExecutor] with a journal in the state directory.
/// Thread-safe. Changes that could lose data are serialized across all processes that share the
/// state directory.
public final class PoolSystem implements StorageSystem {
  /// Bounds the size of a server's response. Further ranges are verified instead of skipped.
  private static final int MAX_UNMODIFIED_EXTENTS = 1 << 18;

  private final String name;
  private final PlanJournal<PoolStep> journal;
  private final List<String> options;
  private final PoolLockManager locks;
  private final InstantSource clock;
  private final RandomGenerator random;

  /// The last full read of the pool.
  private volatile @Nullable PoolState lastLook;

  private final Connections connections;
  private final Duration clientGrace;
  private final FileSystemInspector host;

  /// Creates a system without volume inspection.
  ///
  /// @param name unique within the state directory: letters, digits and `._-`
  /// @param access opens the pool
  /// @param stateDirectory durable storage for journals and locks
  /// @param random generates plan IDs
  public PoolSystem(
      String name,
      PoolAccess access,
      Path stateDirectory,
      InstantSource clock,
      RandomGenerator random) {
    this(name, access, FileSystemInspector.NONE, stateDirectory, clock, random);
  }

  /// Creates a system whose volumes `host` inspects.
  public PoolSystem(
      String name,
      PoolAccess access,
      FileSystemInspector host,
      Path stateDirectory,
      InstantSource clock,
      RandomGenerator random) {
    if (!name.matches("[A-Za-z0-9][A-Za-z0-9._-]*")) {
      throw new IllegalArgumentException("invalid system name '%s'".formatted(name));
    }
    this.name = name;
    this.journal = new PlanJournal<>(stateDirectory.resolve("plans").resolve(name), PoolStep.class);
    this.options = access.options();
    this.locks = new PoolLockManager(stateDirectory.resolve("locks").resolve(name));
    this.clock = clock;
    this.random = random;
    this.connections = new Connections(access);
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
  public Inventory inventory() throws StorageSystemException {
    return PoolInventory.of(name, look());
  }

  @Override
  public Closeable keepOpen() throws IOException {
    return connections.open();
  }

  @Override
  public Map<String, @Nullable Object> details(String uuid) throws StorageSystemException {
    return with(pool -> {
      if (pool.summary().uuid().equals(uuid)) {
        return JsonRecordMapper.fields(pool.pool());
      }
      var state = look(pool);
      var volume = PoolGuards.volume(state, uuid);
      return JsonRecordMapper.fields(new VolumeDetails(volume.id().value(), state.snapshotTime(volume)));
    });
  }

  /// @param id the number of its thin device
  private record VolumeDetails(int id, long snapshotTime) {}

  @Override
  public List<UsageSample> usage() throws StorageSystemException {
    return PoolInventory.usage(look());
  }

  @Override
  public List<SnapshotSpace> snapshotSpace(String pool) throws StorageSystemException {
    return with(service -> {
      var state = look(service);
      PoolGuards.isThisPool(state, pool);
      var snapshots = state.volumes().stream().filter(ThinVolume::isSnapshot).toList();
      return count(service, state, snapshots, ProgressMonitor.none()).entrySet().stream()
          .map(one -> new SnapshotSpace(one.getKey(), one.getValue(), one.getValue()))
          .toList();
    });
  }

  @Override
  public Map<String, Long> exclusiveBytes(Set<String> volumes, ProgressMonitor progress)
      throws StorageSystemException {
    return with(pool -> {
      var state = look(pool);
      var wanted = state.volumes().stream().filter(one -> volumes.contains(state.uuid(one)));
      return count(pool, state, wanted.toList(), progress);
    });
  }

  private static Map<String, Long> count(
      OpenPool pool, PoolState state, List<ThinVolume> volumes, ProgressMonitor progress)
      throws StorageSystemException {
    var bytes = new LinkedHashMap<String, Long>();
    for (var volume : volumes) {
      var what = "compute the exclusive space of '%s'".formatted(volume.name());
      io.lumeo.thin.PoolProgressMonitor watched =
          (done, total) -> {
            if (volumes.size() == 1) {
              progress.report(what, done, total);
            }
            return !progress.isCancelled();
          };
      progress.report(what, bytes.size(), volumes.size());
      if (progress.isCancelled()) {
        throw new StorageSystemException.Cancelled(
            "the space calculation was stopped before '%s'".formatted(volume.name()));
      }
      try {
        bytes.put(state.uuid(volume), pool.volumes().usage(volume.id(), watched).exclusiveBytes());
      } catch (StorageException.NotFound _) {
        // It was deleted since it was listed, and is left out.
      } catch (IOException e) {
        throw IoExceptionMapper.map(what, e);
      }
    }
    return bytes;
  }

  @Override
  public SnapshotDelta delta(String snapshot, @Nullable String base) throws StorageSystemException {
    return delta(snapshot, base, 0, Integer.MAX_VALUE);
  }

  @Override
  public SnapshotDelta delta(String snapshot, @Nullable String base, long begin, int limit)
      throws StorageSystemException {
    return with(pool -> {
      var state = look(pool);
      var newer = PoolGuards.volume(state, snapshot).name();
      var older = base == null ? null : PoolGuards.volume(state, base).name();
      try {
        var written = new ArrayList<VolumeRange>();
        var emptied = new ArrayList<VolumeRange>();
        pool.volumes()
            .changes(
                newer,
                older,
                begin,
                (offset, lengthBytes, kind) -> {
                  (kind == ExtentState.HOLE ? emptied : written)
                      .add(new VolumeRange(offset, lengthBytes));
                  return written.size() + emptied.size() < limit;
                });
        return new SnapshotDelta(written, emptied);
      } catch (IOException e) {
        throw IoExceptionMapper.map("list the changed blocks of '%s'".formatted(newer), e);
      }
    });
  }

  @Override
  public List<VolumeRange> unmodifiedExtents(String snapshot) throws StorageSystemException {
    return with(pool -> {
      var volume = PoolGuards.volume(look(pool), snapshot);
      if (!volume.isSnapshot()) {
        return List.of();
      }
      var found = new ArrayList<VolumeRange>();
      pool.volumes()
          .inherited(
              volume.name(),
              (offset, lengthBytes, _) -> {
                found.add(new VolumeRange(offset, lengthBytes));
                return found.size() < MAX_UNMODIFIED_EXTENTS;
              });
      return found;
    });
  }

  /// An unserved pool stays open, and locked against other processes, until the result is closed.
  @Override
  public VolumeRangeChannel open(String volume, List<VolumeRange> parts, boolean writable)
      throws StorageSystemException {
    try {
      var use = connections.open();
      try {
        var found = PoolGuards.volume(look(use.pool()), volume);
        BlockDeviceRangeChannel.checkAccess(found.name(), found.tags(), writable);
        return new BlockDeviceRangeChannel(
            found.name(), use.pool().volumes().open(found.id()), use, parts);
      } catch (IOException | StorageSystemException | RuntimeException e) {
        use.close();
        throw e;
      }
    } catch (IOException e) {
      throw IoExceptionMapper.map("open a volume of " + name, e);
    }
  }

  private PoolState look() throws StorageSystemException {
    return with(this::look);
  }

  private PoolState look(OpenPool pool) throws StorageSystemException {
    try {
      var state = PoolState.read(pool, clock.instant());
      lastLook = state;
      return state;
    } catch (IOException e) {
      throw IoExceptionMapper.map("read the pool state", e);
    }
  }

  /// Returns the state needed to plan a change. Volumes are listed only if they have changed, and
  /// never for a snapshot of a known volume.
  private PoolState lookFor(Change change, OpenPool pool) throws StorageSystemException {
    var last = lastLook;
    if (last == null) {
      return look(pool);
    }
    try {
      // Policies take many snapshots in a row, and each moves the sequence.
      if (change instanceof Change.CreateSnapshot one && last.volume(one.volume()).isPresent()) {
        var names =
            List.of(
                last.get(one.volume()).name(),
                one.name(),
                SnapshotAliasMapper.alias(one.volume(), one.name()));
        var few = PoolState.readNamed(names, pool, clock.instant());
        if (few.volume(one.volume()).isPresent()) {
          return few;
        }
      }
      var state = last.refreshed(pool, PoolPlanner.dependsOnClients(change), clock.instant());
      if (state.pool().sequence() != last.pool().sequence()) {
        lastLook = state;
      }
      return state;
    } catch (IOException e) {
      throw IoExceptionMapper.map("read the pool state", e);
    }
  }

  @FunctionalInterface
  private interface Work<T> {
    T with(OpenPool pool) throws StorageSystemException, IOException;
  }

  /// Opens the pool for the time of `work`.
  private <T> T with(Work<T> work) throws StorageSystemException {
    try (var use = connections.open()) {
      return work.with(use.pool());
    } catch (IOException e) {
      throw IoExceptionMapper.map("reach the pool of " + name, e);
    }
  }

  @Override
  public Plan plan(Change change) throws StorageSystemException {
    // A snapshot needs only three names, which are always reread.
    return change instanceof Change.CreateSnapshot
        ? planFromCachedState(change)
        : plan(look(), change);
  }

  @Override
  public Plan planFromCachedState(Change change) throws StorageSystemException {
    return plan(with(pool -> lookFor(change, pool)), change);
  }

  private ExecutablePlan<PoolStep> draft(PoolState state, Change change, PlanId id) throws StorageSystemException {
    return new PoolPlanner(state, id, options)
        .plan(change)
        .build(name, change, state.pool().uuid(), state.pool().sequence());
  }

  /// Retries briefly, because a client that has just disconnected may still be listed.
  private Plan plan(PoolState first, Change change) throws StorageSystemException {
    var waiting = new RetryWindow(clientGrace, Duration.ofMillis(20));
    for (var state = first; ; state = with(pool -> lookFor(change, pool))) {
      try {
        return draft(state, change, PlanId.generate(clock.instant(), random)).plan();
      } catch (StorageSystemException.Busy inUse) {
        if (clientGrace.isZero() || !waiting.awaitNextAttempt()) {
          throw inUse;
        }
      }
    }
  }

  @Override
  public Plan preview(Change change) throws StorageSystemException {
    var state = lastLook;
    return state == null
        ? StorageSystem.super.preview(change)
        : draft(state, change, PlanId.generate(clock.instant(), random)).plan();
  }

  @Override
  public PlanOutcome apply(Plan plan, ProgressMonitor progress) throws StorageSystemException {
    plan.checkBelongsTo(name);
    if (plan.isEmpty()) {
      return new PlanOutcome(plan.id(), PlanOutcome.Result.UNCHANGED, List.of(), List.of(), List.of());
    }
    Work<PlanOutcome> work =
        pool -> {
          var state = lookFor(plan.change(), pool);
          return run(pool, state, again(plan, state), progress);
        };
    return PoolPlanner.needsLock(plan.change()) ? locked(plan.pool(), work) : with(work);
  }

  private PlanOutcome locked(String uuid, Work<PlanOutcome> work) throws StorageSystemException {
    try (var _ = locks.acquire(uuid, "the pool of " + name)) {
      return with(work);
    }
  }

  private PlanOutcome run(OpenPool pool, PoolState state, ExecutablePlan<PoolStep> draft, ProgressMonitor progress)
      throws StorageSystemException {
    return draft.steps().size() == 1
        ? new PoolSteps(pool, clock, new PlanId(draft.plan().id()), state)
            .runSingle(draft, progress)
        : execution(pool, progress, PlanJournalEntry.begin(draft, clock.instant()), state).run();
  }

  private PlanExecutor<PoolStep> execution(
      OpenPool pool, ProgressMonitor progress, PlanJournalEntry<PoolStep> entry, PoolState state) {
    var steps = new PoolSteps(pool, clock, new PlanId(entry.id()), state);
    return new PlanExecutor<>(steps, journal, progress, entry);
  }

  /// Rebuilds the plan from the current state and checks that it is unchanged. A single-step plan
  /// tolerates changes to other volumes, so concurrent clients do not conflict.
  private ExecutablePlan<PoolStep> again(Plan plan, PoolState state) throws StorageSystemException {
    PoolGuards.isThisPool(state, plan.pool());
    if (plan.steps().size() > 1 && state.pool().sequence() != plan.sequence()) {
      throw new StalePlan(
          "the pool of %s is at sequence %d and the plan was made at %d; plan again"
              .formatted(name, state.pool().sequence(), plan.sequence()));
    }
    var draft = draft(state, plan.change(), new PlanId(plan.id()));
    plan.checkSameAs(draft.plan());
    return draft;
  }

  // --- interrupted plans

  @Override
  public List<UnfinishedPlan> unfinishedPlans() throws StorageSystemException {
    var begun = journal.unfinished();
    try {
      return Stream.concat(begun.stream(), inspections().leftovers().stream()).toList();
    } catch (StorageSystemException.Unreachable unseen) {
      // Leftovers are found once the pool is reachable again.
      return begun;
    }
  }

  @Override
  public List<UnfinishedPlan> unfinishedPlans(Inventory seen) throws StorageSystemException {
    boolean isClean =
        journal.unfinished().isEmpty()
            && seen.volumes().stream().noneMatch(volume -> volume.tags().contains(VolumeTags.VERIFY));
    return isClean ? List.of() : unfinishedPlans();
  }

  @Override
  public PlanOutcome resume(UnfinishedPlan unfinished, ProgressMonitor progress) throws StorageSystemException {
    var plan = unfinished.plan();
    plan.checkBelongsTo(name);
    return CloneBasedInspector.isLeftover(unfinished)
        ? inspections().removeLeftover(unfinished)
        : settle(unfinished, progress, PlanExecutor::resume);
  }

  @Override
  public PlanOutcome undo(UnfinishedPlan unfinished, ProgressMonitor progress) throws StorageSystemException {
    return settle(unfinished, progress, PlanExecutor::undo);
  }

  @FunctionalInterface
  private interface Ending {
    PlanOutcome of(PlanExecutor<PoolStep> begun) throws StorageSystemException;
  }

  private PlanOutcome settle(UnfinishedPlan unfinished, ProgressMonitor progress, Ending ending)
      throws StorageSystemException {
    var plan = unfinished.plan();
    plan.checkBelongsTo(name);
    try (var _ = locks.acquire(plan.pool(), "the pool of " + name)) {
      var entry = journal.loadForResume(plan.id());
      if (entry.isEmpty()) {
        return PlanOutcome.alreadyFinished(plan.id());
      }
      return with(pool -> {
        var state = look(pool);
        PoolGuards.isThisPool(state, plan.pool());
        return ending.of(execution(pool, progress, entry.get(), state));
      });
    }
  }

  // --- inspections

  @Override
  public InspectionReport inspect(InspectionRequest request, ProgressMonitor progress) throws StorageSystemException {
    return inspections().inspect(request, progress);
  }

  /// Opens the volumes of a pool by their names.
  @FunctionalInterface
  public interface Devices {
    /// Opens a volume.
    ///
    /// @throws IOException if it does not exist or cannot be opened
    BlockDevice open(String name) throws IOException;
  }

  /// Returns an inspector that uses this host and these locks, creates clones through `server` and
  /// opens them with `devices`.
  public CloneBasedInspector inspectionsThrough(StorageSystem server, Devices devices) {
    return inspections(server, viewer(devices));
  }

  private CloneBasedInspector.CloneViewer viewer(Devices devices) {
    return (inspection, clone, request, progress) -> {
      try (var device = devices.open(clone.name())) {
        return host.inspect(inspection, device, request, progress);
      } catch (IOException e) {
        throw IoExceptionMapper.map("reach the pool of " + name, e);
      }
    };
  }

  private CloneBasedInspector inspections() {
    return inspections(
        this,
        (inspection, clone, request, progress) ->
            with(pool ->
                viewer(pool.volumes()::open).inspectClone(inspection, clone, request, progress)));
  }

  private CloneBasedInspector inspections(StorageSystem pool, CloneBasedInspector.CloneViewer viewer) {
    return new CloneBasedInspector(
        pool, viewer, host::removeLeftover, locks, () -> PlanId.generate(clock.instant(), random));
  }
}
