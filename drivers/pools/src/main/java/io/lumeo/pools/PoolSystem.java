package io.lumeo.pools;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.ExtentState;
import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.RetryWindow;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.IoFailures;
import io.lumeo.storage.SnapshotSpace;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageFailure.Moved;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.UsageSample;
import io.lumeo.storage.content.BlockDeviceParts;
import io.lumeo.storage.content.CloneInspector;
import io.lumeo.storage.content.Delta;
import io.lumeo.storage.content.Extent;
import io.lumeo.storage.content.Inspection;
import io.lumeo.storage.content.InspectionRequest;
import io.lumeo.storage.content.VolumeParts;
import io.lumeo.storage.naming.FlatNamespace;
import io.lumeo.storage.naming.OwnTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.ChangeLocks;
import io.lumeo.storage.plan.Draft;
import io.lumeo.storage.plan.Outcome;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanEntry;
import io.lumeo.storage.plan.PlanExecution;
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
/// runs directly; longer plans run through [PlanExecution] with a journal in the state directory.
/// Thread-safe. Changes that could lose data are serialized across all processes that share the
/// state directory.
public final class PoolSystem implements StorageSystem {
  /// Bounds the size of a server's response. Further ranges are verified instead of skipped.
  private static final int MAX_UNMODIFIED_EXTENTS = 1 << 18;

  private final String name;
  private final PlanJournal<PoolStep> journal;
  private final List<String> options;
  private final ChangeLocks locks;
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
    this.locks = new ChangeLocks(stateDirectory.resolve("locks").resolve(name));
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
  public Inventory inventory() throws StorageFailure {
    return PoolInventory.of(name, look());
  }

  @Override
  public Closeable keepOpen() throws IOException {
    return connections.open();
  }

  @Override
  public Map<String, @Nullable Object> details(String uuid) throws StorageFailure {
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
  public List<UsageSample> usage() throws StorageFailure {
    return PoolInventory.usage(look());
  }

  @Override
  public List<SnapshotSpace> snapshotSpace(String pool) throws StorageFailure {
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
      throws StorageFailure {
    return with(pool -> {
      var state = look(pool);
      var wanted = state.volumes().stream().filter(one -> volumes.contains(state.uuid(one)));
      return count(pool, state, wanted.toList(), progress);
    });
  }

  private static Map<String, Long> count(
      OpenPool pool, PoolState state, List<ThinVolume> volumes, ProgressMonitor progress)
      throws StorageFailure {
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
        throw new StorageFailure.Cancelled(
            "the space calculation was stopped before '%s'".formatted(volume.name()));
      }
      try {
        bytes.put(state.uuid(volume), pool.volumes().usage(volume.id(), watched).exclusiveBytes());
      } catch (StorageException.NotFound _) {
        // It was deleted since it was listed, and is left out.
      } catch (IOException e) {
        throw IoFailures.of(what, e);
      }
    }
    return bytes;
  }

  @Override
  public Delta delta(String snapshot, @Nullable String base) throws StorageFailure {
    return delta(snapshot, base, 0, Integer.MAX_VALUE);
  }

  @Override
  public Delta delta(String snapshot, @Nullable String base, long begin, int limit)
      throws StorageFailure {
    return with(pool -> {
      var state = look(pool);
      var newer = PoolGuards.volume(state, snapshot).name();
      var older = base == null ? null : PoolGuards.volume(state, base).name();
      try {
        var written = new ArrayList<Extent>();
        var emptied = new ArrayList<Extent>();
        pool.volumes()
            .changes(
                newer,
                older,
                begin,
                (offset, lengthBytes, kind) -> {
                  (kind == ExtentState.HOLE ? emptied : written)
                      .add(new Extent(offset, lengthBytes));
                  return written.size() + emptied.size() < limit;
                });
        return new Delta(written, emptied);
      } catch (IOException e) {
        throw IoFailures.of("list the changed blocks of '%s'".formatted(newer), e);
      }
    });
  }

  @Override
  public List<Extent> unmodifiedExtents(String snapshot) throws StorageFailure {
    return with(pool -> {
      var volume = PoolGuards.volume(look(pool), snapshot);
      if (!volume.isSnapshot()) {
        return List.of();
      }
      var found = new ArrayList<Extent>();
      pool.volumes()
          .inherited(
              volume.name(),
              (offset, lengthBytes, _) -> {
                found.add(new Extent(offset, lengthBytes));
                return found.size() < MAX_UNMODIFIED_EXTENTS;
              });
      return found;
    });
  }

  /// An unserved pool stays open, and locked against other processes, until the result is closed.
  @Override
  public VolumeParts open(String volume, List<Extent> parts, boolean writable)
      throws StorageFailure {
    try {
      var use = connections.open();
      try {
        var found = PoolGuards.volume(look(use.pool()), volume);
        BlockDeviceParts.checkAccess(found.name(), found.tags(), writable);
        return new BlockDeviceParts(
            found.name(), use.pool().volumes().open(found.id()), use, parts);
      } catch (IOException | StorageFailure | RuntimeException e) {
        use.close();
        throw e;
      }
    } catch (IOException e) {
      throw IoFailures.of("open a volume of " + name, e);
    }
  }

  private PoolState look() throws StorageFailure {
    return with(this::look);
  }

  private PoolState look(OpenPool pool) throws StorageFailure {
    try {
      var state = PoolState.read(pool, clock.instant());
      lastLook = state;
      return state;
    } catch (IOException e) {
      throw IoFailures.of("read the pool state", e);
    }
  }

  /// Returns the state needed to plan a change. Volumes are listed only if they have changed, and
  /// never for a snapshot of a known volume.
  private PoolState lookFor(Change change, OpenPool pool) throws StorageFailure {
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
                FlatNamespace.alias(one.volume(), one.name()));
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
      throw IoFailures.of("read the pool state", e);
    }
  }

  @FunctionalInterface
  private interface Work<T> {
    T with(OpenPool pool) throws StorageFailure, IOException;
  }

  /// Opens the pool for the time of `work`.
  private <T> T with(Work<T> work) throws StorageFailure {
    try (var use = connections.open()) {
      return work.with(use.pool());
    } catch (IOException e) {
      throw IoFailures.of("reach the pool of " + name, e);
    }
  }

  @Override
  public Plan plan(Change change) throws StorageFailure {
    // A snapshot needs only three names, which are always reread.
    return change instanceof Change.CreateSnapshot
        ? planFromLastLook(change)
        : plan(look(), change);
  }

  @Override
  public Plan planFromLastLook(Change change) throws StorageFailure {
    return plan(with(pool -> lookFor(change, pool)), change);
  }

  private Draft<PoolStep> draft(PoolState state, Change change, PlanId id) throws StorageFailure {
    return new PoolPlanner(state, id, options)
        .plan(change)
        .build(name, change, state.pool().uuid(), state.pool().sequence());
  }

  /// Retries briefly, because a client that has just disconnected may still be listed.
  private Plan plan(PoolState first, Change change) throws StorageFailure {
    var waiting = new RetryWindow(clientGrace, Duration.ofMillis(20));
    for (var state = first; ; state = with(pool -> lookFor(change, pool))) {
      try {
        return draft(state, change, PlanId.at(clock.instant(), random)).plan();
      } catch (StorageFailure.Busy inUse) {
        if (clientGrace.isZero() || !waiting.awaitNextAttempt()) {
          throw inUse;
        }
      }
    }
  }

  @Override
  public Plan preview(Change change) throws StorageFailure {
    var state = lastLook;
    return state == null
        ? StorageSystem.super.preview(change)
        : draft(state, change, PlanId.at(clock.instant(), random)).plan();
  }

  @Override
  public Outcome apply(Plan plan, ProgressMonitor progress) throws StorageFailure {
    plan.checkMadeBy(name);
    if (plan.isEmpty()) {
      return new Outcome(plan.id(), Outcome.Result.UNCHANGED, List.of(), List.of(), List.of());
    }
    Work<Outcome> work =
        pool -> {
          var state = lookFor(plan.change(), pool);
          return run(pool, state, again(plan, state), progress);
        };
    return PoolPlanner.needsLock(plan.change()) ? locked(plan.pool(), work) : with(work);
  }

  private Outcome locked(String uuid, Work<Outcome> work) throws StorageFailure {
    try (var _ = locks.take(uuid, "the pool of " + name)) {
      return with(work);
    }
  }

  private Outcome run(OpenPool pool, PoolState state, Draft<PoolStep> draft, ProgressMonitor progress)
      throws StorageFailure {
    return draft.steps().size() == 1
        ? new PoolSteps(pool, clock, new PlanId(draft.plan().id()), state)
            .runSingle(draft, progress)
        : execution(pool, progress, PlanEntry.begin(draft, clock.instant()), state).run();
  }

  private PlanExecution<PoolStep> execution(
      OpenPool pool, ProgressMonitor progress, PlanEntry<PoolStep> entry, PoolState state) {
    var steps = new PoolSteps(pool, clock, new PlanId(entry.id()), state);
    return new PlanExecution<>(steps, journal, progress, entry);
  }

  /// Rebuilds the plan from the current state and checks that it is unchanged. A single-step plan
  /// tolerates changes to other volumes, so concurrent clients do not conflict.
  private Draft<PoolStep> again(Plan plan, PoolState state) throws StorageFailure {
    PoolGuards.isThisPool(state, plan.pool());
    if (plan.steps().size() > 1 && state.pool().sequence() != plan.sequence()) {
      throw new Moved(
          "the pool of %s is at sequence %d and the plan was made at %d; plan again"
              .formatted(name, state.pool().sequence(), plan.sequence()));
    }
    var draft = draft(state, plan.change(), new PlanId(plan.id()));
    plan.checkSameAs(draft.plan());
    return draft;
  }

  // --- interrupted plans

  @Override
  public List<UnfinishedPlan> unfinished() throws StorageFailure {
    var begun = journal.unfinished();
    try {
      return Stream.concat(begun.stream(), inspections().leftovers().stream()).toList();
    } catch (StorageFailure.Unreachable unseen) {
      // Leftovers are found once the pool is reachable again.
      return begun;
    }
  }

  @Override
  public List<UnfinishedPlan> unfinished(Inventory seen) throws StorageFailure {
    boolean isClean =
        journal.unfinished().isEmpty()
            && seen.volumes().stream().noneMatch(volume -> volume.tags().contains(OwnTags.VERIFY));
    return isClean ? List.of() : unfinished();
  }

  @Override
  public Outcome finish(UnfinishedPlan unfinished, ProgressMonitor progress) throws StorageFailure {
    var plan = unfinished.plan();
    plan.checkMadeBy(name);
    return CloneInspector.isLeftover(unfinished)
        ? inspections().removeLeftover(unfinished)
        : settle(unfinished, progress, PlanExecution::finish);
  }

  @Override
  public Outcome undo(UnfinishedPlan unfinished, ProgressMonitor progress) throws StorageFailure {
    return settle(unfinished, progress, PlanExecution::undo);
  }

  @FunctionalInterface
  private interface Ending {
    Outcome of(PlanExecution<PoolStep> begun) throws StorageFailure;
  }

  private Outcome settle(UnfinishedPlan unfinished, ProgressMonitor progress, Ending ending)
      throws StorageFailure {
    var plan = unfinished.plan();
    plan.checkMadeBy(name);
    try (var _ = locks.take(plan.pool(), "the pool of " + name)) {
      var entry = journal.toResume(plan.id());
      if (entry.isEmpty()) {
        return Outcome.ended(plan.id());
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
  public Inspection inspect(InspectionRequest request, ProgressMonitor progress) throws StorageFailure {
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
  public CloneInspector inspectionsThrough(StorageSystem server, Devices devices) {
    return inspections(server, viewer(devices));
  }

  private CloneInspector.Viewer viewer(Devices devices) {
    return (inspection, clone, request, progress) -> {
      try (var device = devices.open(clone.name())) {
        return host.inspect(inspection, device, request, progress);
      } catch (IOException e) {
        throw IoFailures.of("reach the pool of " + name, e);
      }
    };
  }

  private CloneInspector inspections() {
    return inspections(
        this,
        (inspection, clone, request, progress) ->
            with(pool ->
                viewer(pool.volumes()::open).lookInto(inspection, clone, request, progress)));
  }

  private CloneInspector inspections(StorageSystem pool, CloneInspector.Viewer viewer) {
    return new CloneInspector(
        pool, viewer, host::removeLeftover, locks, () -> PlanId.at(clock.instant(), random));
  }
}
