package io.lumeo.testing;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.Sha256;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.PlanRecovery;
import io.lumeo.storage.Pool;
import io.lumeo.storage.PoolTraits;
import io.lumeo.storage.ScrubAccess;
import io.lumeo.storage.SpaceAccounting;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.SystemMonitoring;
import io.lumeo.storage.UsageSample;
import io.lumeo.storage.Volume;
import io.lumeo.storage.VolumeDataAccess;
import io.lumeo.storage.content.DataChecksums;
import io.lumeo.storage.content.DataRepair;
import io.lumeo.storage.content.MappedRange;
import io.lumeo.storage.content.SnapshotDelta;
import io.lumeo.storage.content.SnapshotInspectionReport;
import io.lumeo.storage.content.SnapshotInspectionRequest;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.content.VolumeRangeChannel;
import io.lumeo.storage.health.HealthCheckResult;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.health.RemedyAdvisor;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.storage.plan.UnfinishedPlan;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// An in-memory [StorageSystem] that honors the contract: a plan is valid for one sequence number,
/// unfinished plans can be found, and objects that Lumeo did not create are never removed. Supports
/// seeded fault injection.
///
/// ```
/// var host = new InMemoryStorageSystem("host", clock).group("vg0", 100 * GIB).thinPool("vg0", "thin", 50 * GIB, GIB);
/// host.thinVolume("thin", "home", 10 * GIB);
/// ```
///
/// Thread-safe.
public final class InMemoryStorageSystem implements StorageSystem {
  /// The faults that can be injected into a call.
  public enum InjectedFault {
    /// The call fails without effect.
    FAILS,
    /// The call times out without effect.
    HANGS,
    /// The call takes effect, then times out.
    HANGS_AFTERWARDS,
    /// The first step is done and the plan stays unfinished.
    HALF,
    /// The plan is started and rolled back.
    IS_UNDONE,
    /// The host cannot be reached; nothing is done.
    IS_NOT_REACHED,
    /// The call takes effect but returns an invalid response.
    ANSWERS_GARBAGE,
    /// The call takes effect, and the process crashes before seeing the result.
    CRASHES_AFTERWARDS,
    /// The process crashes before the call takes effect.
    CRASHES
  }

  /// A simulated process crash, which error handlers must not catch.
  public static final class Crash extends Error {
    private static final long serialVersionUID = 1;

    Crash() {
      super("the process ends here");
    }
  }

  /// The position in the pools' data of each block number and fill value.
  private final Map<List<Long>, Integer> dataBlocks = new HashMap<>();

  private final String name;
  private final InstantSource clock;
  private final InMemoryStorageState store;
  private final Map<String, UnfinishedPlan> unfinished = new LinkedHashMap<>();
  private final List<Plan> applied = new ArrayList<>();
  private final List<SnapshotInspectionRequest> inspections = new ArrayList<>();
  private Random random = new Random(0);
  private double probability;
  private List<InjectedFault> mishaps = List.of();
  private int lastPlan;

  public InMemoryStorageSystem(String name, InstantSource clock) {
    this.name = name;
    this.clock = clock;
    this.store = new InMemoryStorageState(name);
  }

  /// Adds a volume group with one device.
  public synchronized InMemoryStorageSystem group(String group, long sizeBytes) {
    var made = new InMemoryStorageState.Group(store.nextUuid("vg"), group);
    store.groups.put(made.uuid, made);
    plans().addDevice(made, "/dev/" + made.uuid, sizeBytes);
    return this;
  }

  /// Adds a device that contains data and therefore cannot join a group.
  public synchronized InMemoryStorageSystem deviceInUse(String path) {
    store.devicesInUse.add(path);
    return this;
  }

  /// Adds a thin pool to a group.
  public synchronized InMemoryStorageSystem thinPool(
      String group, String pool, long dataBytes, long metadataBytes) {
    var made = new InMemoryStorageState.ThinPool(store.nextUuid("pool"), pool, groupNamed(group));
    made.dataBytes = dataBytes;
    made.metadataBytes = metadataBytes;
    store.pools.put(made.uuid, made);
    return this;
  }

  /// Adds a thin pool without a group or metadata that can grow to `limitBytes`.
  public synchronized InMemoryStorageSystem standalonePool(
      String pool, PoolTraits traits, long dataBytes, long limitBytes) {
    var hidden = new InMemoryStorageState.Group(store.nextUuid("pool"), pool);
    hidden.standalone = traits;
    store.groups.put(hidden.uuid, hidden);
    plans().addDevice(hidden, "", limitBytes);
    var made = new InMemoryStorageState.ThinPool(hidden.uuid, pool, hidden);
    made.dataBytes = dataBytes;
    store.pools.put(made.uuid, made);
    return this;
  }

  /// Removes capabilities. Changes that need them are rejected.
  public synchronized InMemoryStorageSystem without(StorageCapability... capabilities) {
    store.lacking.addAll(List.of(capabilities));
    return this;
  }

  /// Serves volumes over the network at `prefix` + `UUID/0` instead of as devices.
  public synchronized InMemoryStorageSystem servedAt(String prefix) {
    store.addressPrefix = prefix;
    return this;
  }

  /// Creates a thin volume with a mounted file system.
  ///
  /// @return its UUID
  public synchronized String thinVolume(String pool, String volume, long sizeBytes) {
    var thin = poolNamed(pool);
    return add(volume, Volume.Kind.THIN, thin.group, thin, sizeBytes);
  }

  /// Creates a thick volume with a mounted file system.
  ///
  /// @return its UUID
  public synchronized String thickVolume(String group, String volume, long sizeBytes) {
    return add(volume, Volume.Kind.THICK, groupNamed(group), null, sizeBytes);
  }

  private String add(
      String volume,
      Volume.Kind kind,
      InMemoryStorageState.Group group,
      InMemoryStorageState.@Nullable ThinPool pool,
      long sizeBytes) {
    var made =
        new InMemoryStorageState.Content(
            store.nextUuid("vol"), volume, kind, group, pool, null, clock.instant());
    made.sizeBytes = sizeBytes;
    made.fileSystemBytes = sizeBytes;
    store.volumes.put(made.uuid, made);
    return made.uuid;
  }

  private InMemoryStorageState.Group groupNamed(String group) {
    return store.groups.values().stream()
        .filter(one -> one.name.equals(group))
        .findFirst()
        .orElseThrow();
  }

  private InMemoryStorageState.ThinPool poolNamed(String pool) {
    return store.pools.values().stream()
        .filter(one -> one.name.equals(pool))
        .findFirst()
        .orElseThrow();
  }

  /// Simulates writing new files, which fills the file system, the pool and any classic snapshot
  /// stores.
  public synchronized void write(String uuid, long bytes) {
    var volume = content(uuid);
    volume.fileSystemUsed = Math.min(volume.fileSystemBytes, volume.fileSystemUsed + bytes);
    var pool = volume.pool;
    if (pool != null) {
      var freeBytes = Math.min(bytes, pool.dataBytes - pool.dataUsed);
      pool.dataUsed += freeBytes;
      volume.mappedBytes = Math.min(volume.sizeBytes, volume.mappedBytes + freeBytes);
    }
    for (var snapshot : store.volumes.values()) {
      if (uuid.equals(snapshot.origin)) {
        snapshot.storeUsed = Math.min(snapshot.sizeBytes, snapshot.storeUsed + bytes);
      }
    }
  }

  /// Overwrites a range of a thin volume with unique content.
  public synchronized void overwrite(String uuid, VolumeRange part) {
    content(uuid).blocks.overwrite(part);
  }

  /// Returns whether two volumes, possibly on different systems, have the same simulated contents.
  public boolean hasSameContent(String uuid, InMemoryStorageSystem other, String otherUuid) {
    return blocks(uuid).equals(other.blocks(otherUuid));
  }

  private synchronized InMemoryVolumeBlocks blocks(String uuid) {
    return content(uuid).blocks;
  }

  /// Simulates deleting files. Their blocks stay allocated until trimmed.
  public synchronized void delete(String uuid, long bytes) {
    var volume = content(uuid);
    volume.fileSystemUsed = Math.max(0, volume.fileSystemUsed - bytes);
  }

  /// Consumes pool metadata space.
  public synchronized void useMetadata(String pool, long bytes) {
    var thin = poolNamed(pool);
    thin.metadataUsed = Math.min(thin.metadataBytes, thin.metadataUsed + bytes);
  }

  /// Frees pool data space, as if another volume had been removed.
  public synchronized void freeData(String pool, long bytes) {
    var thin = poolNamed(pool);
    thin.dataUsed = Math.max(0, thin.dataUsed - bytes);
  }

  /// Marks a volume as open or closed.
  public synchronized void setOpen(String uuid, boolean open) {
    content(uuid).open = open;
  }

  /// Marks a volume as read-only or writable.
  public synchronized void setReadOnly(String uuid, boolean readOnly) {
    content(uuid).readOnly = readOnly;
  }

  /// Marks a volume as mounted or unmounted.
  public synchronized void setMounted(String uuid, boolean mounted) {
    content(uuid).mounted = mounted;
  }

  /// Marks a snapshot as readable or unreadable.
  public synchronized void setReadable(String uuid, boolean readable) {
    content(uuid).readable = readable;
  }

  /// Marks a snapshot's contents as not verifiable.
  public synchronized void setNotVerifiable(String uuid) {
    content(uuid).verifiable = false;
  }

  /// Marks a snapshot as having no recognizable signature.
  public synchronized void setRaw(String uuid) {
    content(uuid).raw = true;
  }

  /// Makes inspections of this snapshot time out.
  public synchronized void setTooSlow(String uuid) {
    content(uuid).tooSlow = true;
  }

  /// Sets or clears the system's own auto-extend rule for a pool.
  public synchronized void setAutoExtend(String pool, Pool.@Nullable AutoExtendRule rule) {
    poolNamed(pool).selfExtension = rule;
  }

  /// Sets the health of a pool.
  public synchronized void setHealth(String pool, HealthStatus health) {
    poolNamed(pool).health = health;
  }

  /// Simulates an external change to the group's metadata.
  public synchronized void touch(String group) {
    groupNamed(group).sequence++;
  }

  /// Injects a fault into each call with the given probability, from 0 to 1.
  public synchronized void unreliable(Random seeded, double chance, Set<InjectedFault> only) {
    random = seeded;
    probability = chance;
    mishaps = List.copyOf(EnumSet.copyOf(only));
  }

  /// Stops injecting faults.
  public synchronized void reliable() {
    probability = 0;
  }

  /// Returns the inventory, bypassing fault injection.
  public synchronized Inventory contents() {
    return store.inventory(clock.instant());
  }

  /// Returns all fully or partly applied plans, in order.
  public synchronized List<Plan> applied() {
    return List.copyOf(applied);
  }

  /// Returns all inspection requests.
  public synchronized List<SnapshotInspectionRequest> inspections() {
    return List.copyOf(inspections);
  }

  private InMemoryStorageState.Content content(String uuid) {
    var volume = store.volumes.get(uuid);
    if (volume == null) {
      throw new IllegalArgumentException("no volume " + uuid);
    }
    return volume;
  }

  private @Nullable InjectedFault draw() {
    return mishaps.isEmpty() || random.nextDouble() >= probability
        ? null
        : mishaps.get(random.nextInt(mishaps.size()));
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public SystemMonitoring monitoring() {
    return new Monitoring();
  }

  @Override
  public SpaceAccounting space() {
    return new Space();
  }

  @Override
  public VolumeDataAccess data() {
    return new Data();
  }

  @Override
  public ScrubAccess scrub() {
    return new Scrub();
  }

  @Override
  public PlanRecovery recovery() {
    return new Recovery();
  }

  @Override
  public synchronized Inventory inventory() throws StorageException {
    failToRead();
    return store.inventory(clock.instant());
  }

  private synchronized void failToRead() throws StorageException {
    var mishap = draw();
    if (mishap == null) {
      return;
    }
    switch (mishap) {
      case IS_NOT_REACHED, HANGS, HANGS_AFTERWARDS -> throw notReached();
      case ANSWERS_GARBAGE -> throw new IllegalStateException("the report makes no sense");
      case CRASHES, CRASHES_AFTERWARDS -> throw new Crash();
      case FAILS, HALF, IS_UNDONE -> throw new StorageException.CommandFailed("the report failed");
    }
  }

  private StorageException notReached() {
    return new StorageException.Unavailable(name + " does not answer");
  }

  /// Damages the block at a byte offset of a volume without a write.
  public synchronized void corrupt(String volume, long offset) throws StorageException {
    known(volume).blocks.corrupt(offset);
  }

  /// Like [#corrupt], for all volumes that share the block.
  public synchronized void corruptShared(String volume, long offset) throws StorageException {
    replaceShared(volume, offset, -known(volume).blocks.read(offset).getLong());
  }

  private void replaceShared(String volume, long offset, long content) throws StorageException {
    long present = known(volume).blocks.read(offset).getLong();
    store.volumes.values().forEach(any -> any.blocks.replace(offset, present, content));
  }

  /// Discards whole blocks of a volume.
  public synchronized void discard(String volume, VolumeRange range) throws StorageException {
    known(volume).blocks.empty(range);
  }

  private InMemoryStorageState.Content known(String uuid) throws StorageException.NotFound {
    var volume = store.volumes.get(uuid);
    if (volume == null) {
      throw new StorageException.NotFound("there is no volume " + uuid);
    }
    return volume;
  }

  private InMemoryPlanner plans() {
    return new InMemoryPlanner(store, clock.instant());
  }

  @Override
  public synchronized Plan plan(Change change) throws StorageException {
    failToRead();
    lastPlan++;
    return plan("%s-%08d".formatted(name, lastPlan), change, plans().draft(change));
  }

  private Plan plan(String id, Change change, InMemoryPlanner.Draft draft) {
    var steps = new ArrayList<Plan.Step>();
    for (var effect : draft.effects()) {
      steps.add(new Plan.Step(effect.title(), List.of("memory", effect.title()), List.of()));
    }
    return new Plan(
        id,
        name,
        change,
        draft.group().uuid,
        draft.group().sequence,
        List.of(),
        steps,
        List.of(),
        List.of());
  }

  @Override
  public synchronized PlanOutcome apply(Plan plan, ProgressMonitor progress)
      throws StorageException {
    var draft = plans().draft(plan.change());
    if (draft.group().sequence != plan.sequence()) {
      throw new StorageException.StalePlan(
          "group %s is at sequence %d and the plan was made at %d"
              .formatted(draft.group().name, draft.group().sequence, plan.sequence()));
    }
    if (progress.isCancelled()) {
      throw new StorageException.Cancelled("it was stopped before it began");
    }
    var mishap = draw();
    return mishap == null ? done(plan, draft) : gone(plan, draft, mishap);
  }

  private PlanOutcome done(Plan plan, InMemoryPlanner.Draft draft) {
    var before = Set.copyOf(store.volumes.keySet());
    draft.effects().forEach(effect -> effect.action().run());
    changed(plan, draft);
    return outcome(
        plan,
        PlanOutcome.Result.DONE,
        store.volumes.keySet().stream().filter(uuid -> !before.contains(uuid)).toList());
  }

  private void changed(Plan plan, InMemoryPlanner.Draft draft) {
    draft.group().sequence++;
    applied.add(plan);
  }

  private static PlanOutcome outcome(Plan plan, PlanOutcome.Result result) {
    return outcome(plan, result, List.of());
  }

  private static PlanOutcome outcome(Plan plan, PlanOutcome.Result result, List<String> made) {
    return new PlanOutcome(
        plan.id(), result, made, plan.steps().stream().map(Plan.Step::title).toList(), List.of());
  }

  private PlanOutcome gone(Plan plan, InMemoryPlanner.Draft draft, InjectedFault mishap)
      throws StorageException {
    return switch (mishap) {
      case FAILS -> throw new StorageException.CommandFailed(plan.id() + " failed");
      case HANGS -> {
        begun(plan, 0);
        throw new StorageException.TimedOut(plan.id() + " did not end");
      }
      case HANGS_AFTERWARDS -> {
        done(plan, draft);
        begun(plan, plan.steps().size());
        throw new StorageException.TimedOut(plan.id() + " did not end");
      }
      case HALF -> {
        draft.effects().getFirst().action().run();
        changed(plan, draft);
        begun(plan, 1);
        throw new StorageException.PartiallyApplied(
            "only the first step of %s was done".formatted(plan.id()), new Exception("half"));
      }
      case IS_UNDONE -> {
        draft.group().sequence += 2;
        yield outcome(plan, PlanOutcome.Result.UNDONE);
      }
      case IS_NOT_REACHED -> throw notReached();
      case ANSWERS_GARBAGE -> {
        done(plan, draft);
        throw new IllegalStateException("the answer makes no sense");
      }
      case CRASHES_AFTERWARDS -> {
        done(plan, draft);
        throw new Crash();
      }
      case CRASHES -> {
        begun(plan, 0);
        throw new Crash();
      }
    };
  }

  private void begun(Plan plan, int stepsDone) {
    unfinished.put(plan.id(), new UnfinishedPlan(plan, clock.instant(), stepsDone));
  }

  private final class Monitoring implements SystemMonitoring {
    @Override
    public HealthCheckResult diagnose(Function<Inventory, RemedyAdvisor> advisors)
        throws StorageException {
      return new HealthCheckResult(inventory(), List.of());
    }

    @Override
    public List<UsageSample> usage() throws StorageException {
      synchronized (InMemoryStorageSystem.this) {
        failToRead();
        var samples = new ArrayList<UsageSample>();
        for (var pool : store.pools.values()) {
          var shown = store.shown(pool);
          samples.add(new UsageSample(pool.uuid, shown.data(), shown.metadata(), shown.health()));
        }
        for (var volume : store.volumes.values()) {
          var shown = store.shown(volume);
          samples.add(new UsageSample(volume.uuid, shown.data(), null, shown.health()));
        }
        return samples;
      }
    }
  }

  private final class Space implements SpaceAccounting {
    /// Returns the used bytes of each volume. Volumes share no blocks here, so all their space is
    /// exclusive.
    @Override
    public Map<String, Long> exclusiveBytes(Set<String> volumes, ProgressMonitor progress)
        throws StorageException {
      var bytes = new HashMap<String, Long>();
      for (var volume : inventory().volumes()) {
        if (volumes.contains(volume.uuid())) {
          var data = volume.data();
          bytes.put(volume.uuid(), data == null ? volume.sizeBytes() : data.usedBytes());
        }
      }
      return bytes;
    }
  }

  private final class Data implements VolumeDataAccess {
    @Override
    public SnapshotDelta delta(String snapshot, @Nullable String base) throws StorageException {
      synchronized (InMemoryStorageSystem.this) {
        failToRead();
        var wanted = known(snapshot);
        if (wanted.kind != Volume.Kind.THIN_SNAPSHOT) {
          throw new StorageException.Unsupported(
              "cannot list the changes of %s: it is not a thin snapshot".formatted(wanted.name));
        }
        return wanted.blocks.since(base == null ? new InMemoryVolumeBlocks() : known(base).blocks);
      }
    }

    @Override
    public List<VolumeRange> unmodifiedExtents(String snapshot) throws StorageException {
      synchronized (InMemoryStorageSystem.this) {
        failToRead();
        return known(snapshot).blocks.inherited();
      }
    }

    @Override
    public boolean wasWritten(String snapshot) throws StorageException {
      synchronized (InMemoryStorageSystem.this) {
        var content = known(snapshot);
        return VolumeTags.copySourceIn(content.tags).isEmpty()
            && !content
                .blocks
                .inherited()
                .equals(content.blocks.since(new InMemoryVolumeBlocks()).written());
      }
    }

    @Override
    public VolumeRangeChannel open(String volume, List<VolumeRange> parts, boolean writable)
        throws StorageException {
      synchronized (InMemoryStorageSystem.this) {
        failToRead();
        var content = known(volume);
        if (writable && content.kind != Volume.Kind.THIN) {
          throw new StorageException.Refused(
              "%s is whole, and not written to".formatted(content.name));
        }
        return new InMemoryVolumeIo(content.blocks, parts, InMemoryStorageSystem.this::failToRead);
      }
    }

    @Override
    public SnapshotInspectionReport inspect(
        SnapshotInspectionRequest request, ProgressMonitor progress) throws StorageException {
      synchronized (InMemoryStorageSystem.this) {
        failToRead();
        if (progress.isCancelled()) {
          throw new StorageException.Cancelled("the inspection was stopped");
        }
        inspections.add(request);
        var snapshot = store.volumes.get(request.snapshot());
        if (snapshot == null) {
          throw new StorageException.NotFound("there is no snapshot " + request.snapshot());
        }
        if (snapshot.tooSlow) {
          throw new StorageException.TimedOut("the inspection took too long");
        }
        if (!snapshot.verifiable || snapshot.raw) {
          var verdict = SnapshotInspectionReport.Verdict.NOT_VERIFIABLE;
          var check =
              snapshot.raw
                  ? SnapshotInspectionReport.CheckOutcome.withoutSignature("look", verdict)
                  : new SnapshotInspectionReport.CheckOutcome("look", verdict, "it holds ntfs");
          return new SnapshotInspectionReport(List.of(check), List.of());
        }
        var checks = new ArrayList<SnapshotInspectionReport.CheckOutcome>();
        if (request.checkFileSystem()) {
          checks.add(
              new SnapshotInspectionReport.CheckOutcome(
                  "check the file system",
                  snapshot.readable && !snapshot.isInvalid(),
                  snapshot.readable ? "nothing is wrong" : "its superblock is gone"));
        }
        request
            .sentinels()
            .forEach(path ->
                checks.add(
                    new SnapshotInspectionReport.CheckOutcome(
                        "find " + path, snapshot.readable, "looked for")));
        request
            .checksums()
            .forEach((path, total) ->
                checks.add(
                    new SnapshotInspectionReport.CheckOutcome(
                        "checksum of " + path, snapshot.readable, total)));
        var copied = new ArrayList<String>();
        for (var path : request.copyOut()) {
          checks.add(
              new SnapshotInspectionReport.CheckOutcome("copy " + path, snapshot.readable, path));
          if (snapshot.readable && request.downloadTo() != null) {
            copied.add(download(path, request.downloadTo()));
          } else if (snapshot.readable) {
            copied.add(request.copyTo() + "/" + path.substring(path.lastIndexOf('/') + 1));
          }
        }
        return new SnapshotInspectionReport(checks, copied);
      }
    }

    /// Every file holds its own path.
    private static String download(String path, Path target) {
      try {
        return Files.writeString(target, path).toString();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  private final class Scrub implements ScrubAccess {
    @Override
    public void mappings(String volume, VolumeRange range, Consumer<MappedRange> visitor)
        throws StorageException {
      synchronized (InMemoryStorageSystem.this) {
        failToRead();
        long bytes = InMemoryVolumeBlocks.BLOCK_BYTES;
        known(volume)
            .blocks
            .contents()
            .forEach((block, content) -> {
              if (block * bytes < range.end() && range.offset() < (block + 1) * bytes) {
                int position =
                    dataBlocks.computeIfAbsent(
                        List.of(block, Math.abs(content)), _ -> dataBlocks.size());
                visitor.accept(new MappedRange(block * bytes, bytes, position * bytes, 0L));
              }
            });
      }
    }

    @Override
    public List<String> checksums(String volume, List<VolumeRange> ranges, int unitBytes)
        throws StorageException {
      synchronized (InMemoryStorageSystem.this) {
        failToRead();
        var checksums = new ArrayList<String>();
        for (var unit : DataChecksums.units(ranges, unitBytes)) {
          var digest = Sha256.newDigest();
          for (var part : DataChecksums.units(List.of(unit), InMemoryVolumeBlocks.BLOCK_BYTES)) {
            digest.update(known(volume).blocks.read(part.offset()).limit((int) part.lengthBytes()));
          }
          checksums.add(HexFormat.of().formatHex(digest.digest()));
        }
        return checksums;
      }
    }

    @Override
    public boolean repair(String volume, DataRepair repair) throws StorageException {
      synchronized (InMemoryStorageSystem.this) {
        var sectors = DataChecksums.ofSectors(known(volume).blocks.read(repair.offset()).array());
        boolean isDamaged = DataChecksums.fingerprint(sectors).equals(repair.damaged());
        if (isDamaged) {
          replaceShared(volume, repair.offset(), ByteBuffer.wrap(repair.data()).getLong());
        }
        return isDamaged;
      }
    }
  }

  private final class Recovery implements PlanRecovery {
    @Override
    public List<UnfinishedPlan> unfinishedPlans() throws StorageException {
      synchronized (InMemoryStorageSystem.this) {
        failToRead();
        return List.copyOf(unfinished.values());
      }
    }

    @Override
    public PlanOutcome resume(UnfinishedPlan plan, ProgressMonitor progress)
        throws StorageException {
      synchronized (InMemoryStorageSystem.this) {
        failToRead();
        var known = unfinished.remove(plan.plan().id());
        if (known == null || known.stepsDone() == 0) {
          return outcome(plan.plan(), PlanOutcome.Result.UNDONE);
        }
        if (known.stepsDone() < plan.plan().steps().size()) {
          var rest = plans().draft(plan.plan().change());
          if (!rest.effects().isEmpty()) {
            done(plan.plan(), rest);
          }
        }
        return outcome(plan.plan(), PlanOutcome.Result.DONE);
      }
    }
  }
}
