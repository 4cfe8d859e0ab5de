package io.lumeo.testing;

import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.PoolTraits;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.UsageSample;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.InspectionReport;
import io.lumeo.storage.content.InspectionRequest;
import io.lumeo.storage.content.SnapshotDelta;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.content.VolumeRangeChannel;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.storage.plan.UnfinishedPlan;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// A storage system in memory that keeps the promises of [StorageSystem]: plans hold for one
/// sequence, a plan that was begun is found again, what Lumeo did not make is never removed. It can
/// be as unreliable as one is told by a seed.
///
/// ```
/// var host = new InMemoryStorageSystem("host", clock).group("vg0", 100 * GIB).thinPool("vg0", "thin", 50 * GIB, GIB);
/// host.thinVolume("thin", "home", 10 * GIB);
/// ```
///
/// Safe for use by several threads.
public final class InMemoryStorageSystem implements StorageSystem {

  /// What can go wrong with one call.
  public enum InjectedFault {
    /// Nothing is done, and it says so.
    FAILS,
    /// Nothing is done, and nobody knows.
    HANGS,
    /// It is done, and nobody knows.
    HANGS_AFTERWARDS,
    /// The first step is done and the plan stays unfinished.
    HALF,
    /// It is begun and taken back.
    IS_UNDONE,
    /// The host cannot be reached; nothing is done.
    IS_NOT_REACHED,
    /// It is done, and what it says makes no sense.
    ANSWERS_GARBAGE,
    /// It is done, and the process ends before it hears of that.
    CRASHES_AFTERWARDS,
    /// The process ends before it is done.
    CRASHES
  }

  /// The process ended: no handler of a failure must see it.
  public static final class Crash extends Error {
    private static final long serialVersionUID = 1;

    Crash() {
      super("the process ends here");
    }
  }

  private final String name;
  private final InstantSource clock;
  private final InMemoryStorageState store;
  private final Map<String, UnfinishedPlan> unfinished = new LinkedHashMap<>();
  private final List<Plan> applied = new ArrayList<>();
  private final List<InspectionRequest> inspections = new ArrayList<>();
  private Random random = new Random(0);
  private double probability;
  private List<InjectedFault> mishaps = List.of();
  private int lastPlan;

  public InMemoryStorageSystem(String name, InstantSource clock) {
    this.name = name;
    this.clock = clock;
    this.store = new InMemoryStorageState(name);
  }

  // --- what is there

  /// With a volume group of one device.
  public synchronized InMemoryStorageSystem group(String group, long sizeBytes) {
    var made = new InMemoryStorageState.Group(store.nextUuid("vg"), group);
    store.groups.put(made.uuid, made);
    plans().addDevice(made, "/dev/" + made.uuid, sizeBytes);
    return this;
  }

  /// With a device that holds something, so that no group may be given it.
  public synchronized InMemoryStorageSystem deviceInUse(String path) {
    store.devicesInUse.add(path);
    return this;
  }

  /// With a thin pool in a group.
  public synchronized InMemoryStorageSystem thinPool(
      String group, String pool, long dataBytes, long metadataBytes) {
    var made = new InMemoryStorageState.ThinPool(store.nextUuid("pool"), pool, groupNamed(group));
    made.dataBytes = dataBytes;
    made.metadataBytes = metadataBytes;
    store.pools.put(made.uuid, made);
    return this;
  }

  /// With a thin pool that has neither a group nor metadata, and can grow to `limitBytes`.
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

  /// Without these capabilities: they are not shown, and the changes that need them are refused.
  public synchronized InMemoryStorageSystem without(StorageCapability... capabilities) {
    store.lacking.addAll(List.of(capabilities));
    return this;
  }

  /// With volumes that are reached over the network, at `prefix` + `UUID/0`, and have no device.
  public synchronized InMemoryStorageSystem servedAt(String prefix) {
    store.addressPrefix = prefix;
    return this;
  }

  /// Makes a thin volume with a file system, mounted.
  ///
  /// @return its uuid
  public synchronized String thinVolume(String pool, String volume, long sizeBytes) {
    var thin = poolNamed(pool);
    return add(volume, Volume.Kind.THIN, thin.group, thin, sizeBytes);
  }

  /// Makes a thick volume with a file system, mounted.
  ///
  /// @return its uuid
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

  // --- what others do to it

  /// Somebody writes new files to a volume: its file system, its pool and the stores of its classic
  /// snapshots fill.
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
        snapshot.storeUsed += bytes;
      }
    }
  }

  /// Somebody overwrites parts of a thin volume: it has another content there than ever before.
  public synchronized void overwrite(String uuid, VolumeRange part) {
    content(uuid).blocks.overwrite(part);
  }

  /// Whether two volumes, of one system or of two, hold the same in the parts that are played.
  public boolean hasSameContent(String uuid, InMemoryStorageSystem other, String otherUuid) {
    return blocks(uuid).equals(other.blocks(otherUuid));
  }

  private synchronized InMemoryVolumeBlocks blocks(String uuid) {
    return content(uuid).blocks;
  }

  /// Somebody deletes files of a volume; their blocks stay in the pool until they are trimmed.
  public synchronized void delete(String uuid, long bytes) {
    var volume = content(uuid);
    volume.fileSystemUsed = Math.max(0, volume.fileSystemUsed - bytes);
  }

  /// A pool's metadata fills.
  public synchronized void useMetadata(String pool, long bytes) {
    var thin = poolNamed(pool);
    thin.metadataUsed = Math.min(thin.metadataBytes, thin.metadataUsed + bytes);
  }

  /// Gives a pool's space back, as when something else in it was removed.
  public synchronized void freeData(String pool, long bytes) {
    var thin = poolNamed(pool);
    thin.dataUsed = Math.max(0, thin.dataUsed - bytes);
  }

  /// Somebody opens or closes a volume.
  public synchronized void setOpen(String uuid, boolean open) {
    content(uuid).open = open;
  }

  /// Somebody lets a volume be written to, or does not.
  public synchronized void setReadOnly(String uuid, boolean readOnly) {
    content(uuid).readOnly = readOnly;
  }

  /// Somebody mounts or unmounts a volume.
  public synchronized void setMounted(String uuid, boolean mounted) {
    content(uuid).mounted = mounted;
  }

  /// The content of a snapshot can no longer be read, or can again.
  public synchronized void setReadable(String uuid, boolean readable) {
    content(uuid).readable = readable;
  }

  /// A snapshot holds something that nobody can look into.
  public synchronized void setNotVerifiable(String uuid) {
    content(uuid).verifiable = false;
  }

  /// A snapshot holds nothing with a signature.
  public synchronized void setRaw(String uuid) {
    content(uuid).raw = true;
  }

  /// Inspections of this snapshot time out.
  public synchronized void setTooSlow(String uuid) {
    content(uuid).tooSlow = true;
  }

  /// The system extends a pool by itself, or does not.
  public synchronized void setAutoExtend(String pool, Pool.@Nullable AutoExtendRule rule) {
    poolNamed(pool).selfExtension = rule;
  }

  /// How a pool is.
  public synchronized void setHealth(String pool, HealthStatus health) {
    poolNamed(pool).health = health;
  }

  /// Somebody else changes the group's metadata.
  public synchronized void touch(String group) {
    groupNamed(group).sequence++;
  }

  /// Lets something go wrong with each call by this probability, 0 to 1.
  public synchronized void unreliable(Random seeded, double chance, Set<InjectedFault> only) {
    random = seeded;
    probability = chance;
    mishaps = List.copyOf(EnumSet.copyOf(only));
  }

  /// Nothing goes wrong any more.
  public synchronized void reliable() {
    probability = 0;
  }

  /// What there is, whatever goes wrong with calls.
  public synchronized Inventory contents() {
    return store.inventory(clock.instant());
  }

  /// Every plan of which something was done, in order.
  public synchronized List<Plan> applied() {
    return List.copyOf(applied);
  }

  /// Every look into a snapshot.
  public synchronized List<InspectionRequest> inspections() {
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

  // --- the system

  @Override
  public String name() {
    return name;
  }

  @Override
  public synchronized Inventory inventory() throws StorageSystemException {
    failToRead();
    return store.inventory(clock.instant());
  }

  private synchronized void failToRead() throws StorageSystemException {
    var mishap = draw();
    if (mishap == null) {
      return;
    }
    switch (mishap) {
      case IS_NOT_REACHED, HANGS, HANGS_AFTERWARDS -> throw notReached();
      case ANSWERS_GARBAGE -> throw new IllegalStateException("the report makes no sense");
      case CRASHES, CRASHES_AFTERWARDS -> throw new Crash();
      case FAILS, HALF, IS_UNDONE ->
          throw new StorageSystemException.CommandFailed("the report failed");
    }
  }

  private StorageSystemException notReached() {
    return new StorageSystemException.Unreachable(name + " does not answer");
  }

  @Override
  public synchronized List<UsageSample> usage() throws StorageSystemException {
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

  @Override
  public synchronized SnapshotDelta delta(String snapshot, @Nullable String base)
      throws StorageSystemException {
    failToRead();
    var wanted = known(snapshot);
    if (wanted.kind != Volume.Kind.THIN_SNAPSHOT) {
      throw new StorageSystemException.Unsupported(
          "cannot list the changes of %s: it is not a thin snapshot".formatted(wanted.name));
    }
    return wanted.blocks.since(base == null ? new InMemoryVolumeBlocks() : known(base).blocks);
  }

  @Override
  public synchronized List<VolumeRange> unmodifiedExtents(String snapshot)
      throws StorageSystemException {
    failToRead();
    return known(snapshot).blocks.inherited();
  }

  /// Damages the block at a byte offset of a volume without a write.
  public synchronized void corrupt(String volume, long offset) throws StorageSystemException {
    known(volume).blocks.corrupt(offset);
  }

  /// Discards whole blocks of a volume.
  public synchronized void discard(String volume, VolumeRange range) throws StorageSystemException {
    known(volume).blocks.empty(range);
  }

  private InMemoryStorageState.Content known(String uuid) throws StorageSystemException.NotFound {
    var volume = store.volumes.get(uuid);
    if (volume == null) {
      throw new StorageSystemException.NotFound("there is no volume " + uuid);
    }
    return volume;
  }

  @Override
  public synchronized VolumeRangeChannel open(
      String volume, List<VolumeRange> parts, boolean writable) throws StorageSystemException {
    failToRead();
    var content = known(volume);
    if (writable && content.kind != Volume.Kind.THIN) {
      throw new StorageSystemException.Refused(
          "%s is whole, and not written to".formatted(content.name));
    }
    return new InMemoryVolumeIo(content.blocks, parts, this::failToRead);
  }

  private InMemoryPlanner plans() {
    return new InMemoryPlanner(store, clock.instant());
  }

  @Override
  public synchronized Plan plan(Change change) throws StorageSystemException {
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
      throws StorageSystemException {
    var draft = plans().draft(plan.change());
    if (draft.group().sequence != plan.sequence()) {
      throw new StorageSystemException.StalePlan(
          "group %s is at sequence %d and the plan was made at %d"
              .formatted(draft.group().name, draft.group().sequence, plan.sequence()));
    }
    if (progress.isCancelled()) {
      throw new StorageSystemException.Cancelled("it was stopped before it began");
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
      throws StorageSystemException {
    return switch (mishap) {
      case FAILS -> throw new StorageSystemException.CommandFailed(plan.id() + " failed");
      case HANGS -> {
        begun(plan, 0);
        throw new StorageSystemException.TimedOut(plan.id() + " did not end");
      }
      case HANGS_AFTERWARDS -> {
        done(plan, draft);
        begun(plan, plan.steps().size());
        throw new StorageSystemException.TimedOut(plan.id() + " did not end");
      }
      case HALF -> {
        draft.effects().getFirst().action().run();
        changed(plan, draft);
        begun(plan, 1);
        throw new StorageSystemException.PartiallyApplied(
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

  @Override
  public synchronized List<UnfinishedPlan> unfinishedPlans() throws StorageSystemException {
    failToRead();
    return List.copyOf(unfinished.values());
  }

  @Override
  public synchronized PlanOutcome resume(UnfinishedPlan plan, ProgressMonitor progress)
      throws StorageSystemException {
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

  @Override
  public synchronized InspectionReport inspect(InspectionRequest request, ProgressMonitor progress)
      throws StorageSystemException {
    failToRead();
    if (progress.isCancelled()) {
      throw new StorageSystemException.Cancelled("the inspection was stopped");
    }
    inspections.add(request);
    var snapshot = store.volumes.get(request.snapshot());
    if (snapshot == null) {
      throw new StorageSystemException.NotFound("there is no snapshot " + request.snapshot());
    }
    if (snapshot.tooSlow) {
      throw new StorageSystemException.TimedOut("the inspection took too long");
    }
    if (!snapshot.verifiable || snapshot.raw) {
      var verdict = InspectionReport.Verdict.NOT_VERIFIABLE;
      var check =
          snapshot.raw
              ? InspectionReport.CheckOutcome.withoutSignature("look", verdict)
              : new InspectionReport.CheckOutcome("look", verdict, "it holds ntfs");
      return new InspectionReport(List.of(check), List.of());
    }
    var checks = new ArrayList<InspectionReport.CheckOutcome>();
    if (request.checkFileSystem()) {
      checks.add(
          new InspectionReport.CheckOutcome(
              "check the file system",
              snapshot.readable && !snapshot.isInvalid(),
              snapshot.readable ? "nothing is wrong" : "its superblock is gone"));
    }
    request
        .sentinels()
        .forEach(path ->
            checks.add(
                new InspectionReport.CheckOutcome(
                    "find " + path, snapshot.readable, "looked for")));
    request
        .checksums()
        .forEach((path, total) ->
            checks.add(
                new InspectionReport.CheckOutcome(
                    "checksum of " + path, snapshot.readable, total)));
    var copied = new ArrayList<String>();
    for (var path : request.copyOut()) {
      checks.add(new InspectionReport.CheckOutcome("copy " + path, snapshot.readable, path));
      if (snapshot.readable && request.downloadTo() != null) {
        copied.add(download(path, request.downloadTo()));
      } else if (snapshot.readable) {
        copied.add(request.copyTo() + "/" + path.substring(path.lastIndexOf('/') + 1));
      }
    }
    return new InspectionReport(checks, copied);
  }

  /// Every file holds its own path.
  private static String download(String path, Path target) {
    try {
      return Files.writeString(target, path).toString();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Its volumes share no blocks, so each frees all that it holds.
  @Override
  public Map<String, Long> exclusiveBytes(Set<String> volumes, ProgressMonitor progress)
      throws StorageSystemException {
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
