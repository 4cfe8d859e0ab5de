package io.lumeo.ceph;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.AlreadyExists;
import io.lumeo.block.StorageException.NotFound;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.PlanRecovery;
import io.lumeo.storage.ReclaimableSnapshotSpace;
import io.lumeo.storage.SpaceAccounting;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.SystemMonitoring;
import io.lumeo.storage.UsageSample;
import io.lumeo.storage.Volume;
import io.lumeo.storage.VolumeDataAccess;
import io.lumeo.storage.content.BlockDeviceRangeChannel;
import io.lumeo.storage.content.CloneBasedInspector;
import io.lumeo.storage.content.SnapshotDelta;
import io.lumeo.storage.content.SnapshotInspectionReport;
import io.lumeo.storage.content.SnapshotInspectionRequest;
import io.lumeo.storage.content.VolumeFileSystemInspector;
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
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The RBD images of one Ceph cluster as a [StorageSystem]. Thread-safe.
final class CephStorageSystem
    implements StorageSystem, SystemMonitoring, SpaceAccounting, VolumeDataAccess, PlanRecovery {
  /// The polling limit of [#usage] and [#basicInventory]. Starting `ceph` costs a third of a second
  /// of CPU time, and the manager's statistics are seconds old anyway.
  private static final Duration STATS_TTL = Duration.ofSeconds(30);

  /// How long another host's inspection clone is left alone.
  private static final Duration REMOTE_INSPECTION_GRACE = Duration.ofDays(1);

  private final String name;
  private final CephClient client;
  private final CephStateReader reader;
  private final RbdImageLocationCache locations;
  private final UnusedImageDetector unused;
  private final RbdDiffCalculator diffs;
  private final RbdDiffStreamCache streams;
  private final RbdKeyDetector keys;
  private final RbdCloneInspector clones;
  private final PlanJournal<CephPlanStep> journal;
  private final RbdNamespaceLockManager locks;
  private final InstantSource clock;

  /// The latest scan, used for previews.
  private volatile @Nullable CephInventory lastScan;

  private volatile @Nullable CachedStats lastPoll;

  private volatile @Nullable CachedOsdMap lastMap;

  private record CachedStats(Instant takenAt, OsdMap map, CephClusterStats stats) {}

  private record CachedOsdMap(Instant takenAt, OsdMap map) {}

  /// @param state the directory of journals, locks and [RbdImageAttributeCache]
  CephStorageSystem(
      String name,
      CephClient client,
      VolumeFileSystemInspector host,
      Path state,
      MachineIdentity machine,
      InstantSource clock) {
    this.name = name;
    this.client = client;
    this.reader = new CephStateReader(client, state.resolve("facts").resolve(name));
    this.locations = new RbdImageLocationCache(name, reader);
    this.unused = new UnusedImageDetector(reader);
    this.diffs = new RbdDiffCalculator(client);
    this.streams = new RbdDiffStreamCache(client);
    this.keys = new RbdKeyDetector(client, streams, state.resolve("facts").resolve(name));
    this.clones = new RbdCloneInspector(client, reader, host);
    this.journal = new PlanJournal<>(state.resolve("plans").resolve(name), CephPlanStep.class);
    var dir = state.resolve("locks").resolve(name);
    this.locks =
        new RbdNamespaceLockManager(name, client, new PoolLockManager(dir), dir, machine, clock);
    this.clock = clock;
  }

  @Override
  public String name() {
    return name;
  }

  // --- inventory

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
  public PlanRecovery recovery() {
    return this;
  }

  @Override
  public Inventory inventory() throws StorageException {
    return scan(true).inventory(name, client);
  }

  @Override
  public Inventory basicInventory() throws StorageException {
    return scan(false).inventory(name, client);
  }

  private CephInventory scan(boolean withSizes) throws StorageException {
    var now = clock.instant();
    var map = refreshMap();
    var poll = lastPoll;
    // A new pool, a full pool or a quota change refreshes the statistics immediately.
    if (withSizes
        || poll == null
        || isExpired(poll.takenAt())
        || !poll.map().pools().equals(map.pools())) {
      poll = new CachedStats(now, map, reader.stats());
      lastPoll = poll;
    }
    var scan =
        CephInventory.read(client, reader, locations, keys, now, map, poll.stats(), withSizes);
    lastScan = scan;
    return scan;
  }

  private CephInventory cachedScan() throws StorageException {
    var scan = lastScan;
    return scan == null ? scan(false) : scan;
  }

  @Override
  public HealthCheckResult diagnose(Function<Inventory, RemedyAdvisor> advisors)
      throws StorageException {
    var scan = scan(true);
    var inventory = scan.inventory(name, client);
    var diagnosis =
        new CephHealthChecker(
            client, scan, advisors.apply(inventory), new ProblemCollector(inventory));
    return diagnosis.diagnose(client.queryJson(client.ceph("versions")), unused.find(scan));
  }

  /// Samples pools only.
  @Override
  public List<UsageSample> usage() throws StorageException {
    var namespaces = cachedScan().pools();
    var poll = poll();
    return namespaces.stream()
        .flatMap(known -> known.resolveIn(poll.map()).stream())
        .map(it ->
            new UsageSample(
                it.uuid(), poll.stats().usage(it.pool()), null, poll.stats().health(it.pool())))
        .toList();
  }

  @Override
  public IoSample ioCounters(Inventory seen) throws StorageException {
    return CephIoCounters.of(reader.poolTotals(), cachedScan().pools());
  }

  private CachedStats poll() throws StorageException {
    var poll = lastPoll;
    var now = clock.instant();
    if (poll == null || isExpired(poll.takenAt())) {
      poll = new CachedStats(now, refreshMap(), reader.stats());
      lastPoll = poll;
    }
    return poll;
  }

  /// Reads the current state of a volume.
  private RbdVolume item(String uuid) throws StorageException {
    return locations.read(recentMap(), List.of(uuid)).getFirst().get(uuid);
  }

  private OsdMap recentMap() throws StorageException {
    var recent = lastMap;
    return recent == null || isExpired(recent.takenAt()) ? refreshMap() : recent.map();
  }

  private OsdMap refreshMap() throws StorageException {
    var map = reader.osdMap();
    lastMap = new CachedOsdMap(clock.instant(), map);
    return map;
  }

  /// Uses the cached OSD map, unless a pool is full or the change concerns a quota.
  private OsdMap mapFor(Change change) throws StorageException {
    var map = recentMap();
    boolean matters =
        change instanceof Change.ExtendPoolData
            || map.pools().stream().anyMatch(OsdMap.RadosPool::isFull);
    return matters ? refreshMap() : map;
  }

  private boolean isExpired(Instant takenAt) {
    return Duration.between(takenAt, clock.instant()).abs().compareTo(STATS_TTL) >= 0;
  }

  @Override
  public Map<String, @Nullable Object> details(String uuid) throws StorageException {
    var map = recentMap();
    var fields = new LinkedHashMap<String, @Nullable Object>();
    var listing = locations.read(map, List.of(uuid)).getFirst();
    var pool = listing.namespace().pool();
    if (listing.namespace().uuid().equals(uuid)) {
      fields.put("replicas", pool.replicas());
      fields.put("minReplicas", pool.minReplicas());
      fields.put("quotaBytes", pool.quotaBytes() == 0 ? null : pool.quotaBytes());
      fields.put("quotaObjects", pool.quotaObjects() == 0 ? null : pool.quotaObjects());
      fields.put("nearFullPercent", Math.round(map.nearFullRatio() * 100));
      fields.put("fullPercent", Math.round(map.fullRatio() * 100));
      return fields;
    }
    var item = listing.get(uuid);
    fields.put("rbd", item.namespace().spec(item.path()));
    fields.put("parent", item.image().parent().isEmpty() ? null : item.image().parent());
    if (item.image().dataPool() != null) {
      fields.put("dataPool", item.image().dataPool().name());
    }
    if (!item.image().inRbdTrash() && item.isAddressable()) {
      fields.put("features", reader.info(item).at("features").value());
      if (item.isSnapshot()) {
        fields.put("protected", item.tags().contains(RbdVolume.PROTECTED));
      } else {
        fields.put("watchers", reader.watchers(item));
      }
    }
    return fields;
  }

  /// A client that has not written yet holds no lock, and only watches the image.
  @Override
  public boolean isInUse(String volume) throws StorageException {
    return probe().user(item(volume)).isPresent();
  }

  // --- space

  @Override
  public List<ReclaimableSnapshotSpace> snapshotSpace(String pool) throws StorageException {
    return spaces(
        locations.list(recentMap(), List.of(pool)).getFirst(), _ -> true, ProgressMonitor.none());
  }

  private List<ReclaimableSnapshotSpace> spaces(
      RbdNamespaceListing listing, Predicate<RbdVolume> wanted, ProgressMonitor progress)
      throws StorageException {
    return histories(listing, wanted, progress).stream()
        .flatMap(it -> it.spaces().stream())
        .toList();
  }

  /// Measures the images that have a matching snapshot.
  private List<RbdObjectHistory> histories(
      RbdNamespaceListing listing, Predicate<RbdVolume> wanted, ProgressMonitor progress)
      throws StorageException {
    var images =
        listing.all().stream()
            .filter(RbdVolume::isSnapshot)
            .filter(wanted)
            .map(listing::imageOf)
            .distinct()
            .toList();
    var histories = new ArrayList<RbdObjectHistory>();
    for (int i = 0; i < images.size(); i++) {
      var image = images.get(i);
      progress.report("count", i, images.size());
      if (listing.all().stream()
          .filter(it -> it.image().id().equals(image.key()))
          .allMatch(RbdVolume::isAddressable)) {
        histories.add(diffs.history(listing, image, progress));
      }
    }
    return histories;
  }

  /// Ceph keeps the data of a snapshot while it has clones. The snapshots of a clone are not
  /// measured, because `rbd diff` reports the parent's data as their own.
  @Override
  public Map<String, Long> freedBytes(Map<String, Set<String>> sets, ProgressMonitor progress)
      throws StorageException {
    var listings = scan(false).listings();
    var all = listings.stream().flatMap(listing -> listing.all().stream()).toList();
    var parents = all.stream().map(it -> it.image().parent()).collect(Collectors.toSet());
    var cloned =
        all.stream()
            .filter(it -> parents.contains(it.namespace().spec(it.path())))
            .map(RbdVolume::uuid)
            .collect(Collectors.toSet());
    var bytes = new HashMap<String, Long>();
    for (var set : sets.entrySet()) {
      var uuids = set.getValue();
      var unmeasured = new HashSet<>(uuids);
      long freed = 0;
      for (var listing : listings) {
        for (var history :
            histories(
                listing,
                it -> uuids.contains(it.uuid()) && it.image().parent().isEmpty(),
                progress)) {
          freed += history.freedBytes(uuid -> uuids.contains(uuid) && !cloned.contains(uuid));
          history.spaces().forEach(space -> unmeasured.remove(space.snapshot()));
        }
      }
      if (unmeasured.isEmpty()) {
        bytes.put(set.getKey(), freed);
      }
    }
    return bytes;
  }

  @Override
  public Map<String, Long> exclusiveBytes(Set<String> volumes, ProgressMonitor progress)
      throws StorageException {
    var map = recentMap();
    if (volumes.stream().anyMatch(uuid -> locations.namespaceOf(map, uuid).isEmpty())) {
      scan(false);
    }
    var bytes = new HashMap<String, Long>();
    for (var namespace :
        volumes.stream()
            .flatMap(it -> locations.namespaceOf(map, it).stream())
            .distinct()
            .toList()) {
      var listing = locations.list(map, namespace);
      spaces(listing, it -> volumes.contains(it.uuid()), progress)
          .forEach(it -> bytes.put(it.snapshot(), it.uniqueBytes()));
      var written = reader.writtenBytes(namespace, _ -> {});
      listing.volumes().stream()
          .filter(item -> !item.isSnapshot() && written.containsKey(item.key()))
          .forEach(image -> bytes.put(image.uuid(), written.get(image.key())));
    }
    bytes.keySet().retainAll(volumes);
    return bytes;
  }

  // --- content

  @Override
  public SnapshotDelta delta(String snapshot, @Nullable String base) throws StorageException {
    var listings =
        locations.read(recentMap(), base == null ? List.of(snapshot) : List.of(snapshot, base));
    var newer = listings.getFirst().get(snapshot);
    var older = base == null ? null : listings.getLast().get(base);
    var delta = diffs.delta(newer, older);
    streams.recordDelta(newer, RbdDiffCalculator.range(newer, older), delta);
    return delta;
  }

  /// No client can write to an RBD snapshot.
  @Override
  public List<VolumeRange> unmodifiedExtents(String snapshot) throws StorageException {
    var found = item(snapshot);
    return found.isSnapshot() ? List.of(new VolumeRange(0, found.sizeBytes())) : List.of();
  }

  @Override
  public VolumeRangeChannel open(String volume, List<VolumeRange> parts, boolean writable)
      throws StorageException {
    var item = item(volume);
    BlockDeviceRangeChannel.checkAccess(item.name(), item.tags(), writable);
    return new RbdExtentChannel(client, streams, item, parts, writable);
  }

  @Override
  public SnapshotInspectionReport inspect(
      SnapshotInspectionRequest request, ProgressMonitor progress) throws StorageException {
    return inspections().inspect(request, progress);
  }

  private CloneBasedInspector inspections() {
    return new CloneBasedInspector(
        this,
        (inspection, clone, request, progress) ->
            clones.inspectClone(inspection, item(clone.uuid()), request, progress),
        clones::removeLeftover,
        locks.local(),
        this::newPlanId);
  }

  // --- changes

  private PlanId newPlanId() {
    return PlanId.generate(clock.instant(), new SecureRandom());
  }

  @Override
  public Plan plan(Change change) throws StorageException {
    return planFromCurrentState(change, newPlanId(), mapFor(change)).draft().plan();
  }

  private record PlanningResult(
      List<RbdNamespaceListing> listings, ExecutablePlan<CephPlanStep> draft) {}

  private PlanningResult planFromCurrentState(Change change, PlanId id, OsdMap map)
      throws StorageException {
    var subjects = CephPlanner.subjects(change);
    var listings = locations.read(map, subjects);
    var probe = probe();
    try {
      return new PlanningResult(listings, draft(change, id, map, listings, probe));
    } catch (AlreadyExists _) {
      // The name may have been freed since the last listing.
      listings = locations.list(map, subjects);
      return new PlanningResult(listings, draft(change, id, map, listings, probe));
    }
  }

  @Override
  public Plan preview(Change change) throws StorageException {
    var scan = lastScan;
    if (scan == null) {
      return StorageSystem.super.preview(change);
    }
    var listings = new LinkedHashMap<RbdNamespace, RbdNamespaceListing>();
    for (var subject : CephPlanner.subjects(change)) {
      var listing =
          scan.listingOf(subject).orElseThrow(() -> RbdNamespaceListing.notFound(subject, name));
      listings.put(listing.namespace(), listing);
    }
    var probe = new RbdImageUsageProbe(null, scan.mappings());
    return draft(change, newPlanId(), scan.map(), List.copyOf(listings.values()), probe).plan();
  }

  private RbdImageUsageProbe probe() throws StorageException {
    return new RbdImageUsageProbe(reader, RbdDeviceMapping.read(client, recentMap().fsid()));
  }

  private ExecutablePlan<CephPlanStep> draft(
      Change change,
      PlanId id,
      OsdMap map,
      List<RbdNamespaceListing> listings,
      RbdImageUsageProbe probe)
      throws StorageException {
    var builder = new CephPlanBuilder(id, client, probe, locks.inspectorTag(), listings);
    new CephPlanner(builder, probe).plan(change);
    return builder.finish(name, change, map.epoch());
  }

  /// Replans, and applies the plan only if it is unchanged. Changes to other images, which are
  /// frequent in a cluster, do not invalidate it.
  @Override
  public PlanOutcome apply(Plan plan, ProgressMonitor progress) throws StorageException {
    if (!plan.system().equals(name)
        || !PlanId.isValid(plan.id())
        || !plan.pool().matches("[0-9a-f-]+")) {
      throw new NotFound(
          "plan %s does not belong to %s".formatted(HumanFormat.sanitize(plan.id()), name));
    }
    if (plan.isEmpty()) {
      return new PlanOutcome(
          plan.id(), PlanOutcome.Result.UNCHANGED, List.of(), List.of(), List.of());
    }
    return locks.withLocks(
        locations.namespaces(mapFor(plan.change()), CephPlanner.subjects(plan.change())),
        RbdNamespaceLockManager.needsLease(plan.change()),
        leases -> run(plan, recentMap(), leases, progress));
  }

  private PlanOutcome run(
      Plan plan, OsdMap map, List<RbdNamespaceLease> leases, ProgressMonitor progress)
      throws StorageException {
    var replanned = planFromCurrentState(plan.change(), new PlanId(plan.id()), map);
    var draft = replanned.draft();
    plan.checkSameAs(draft.plan());
    // The next copy must not count on the space that this one used.
    if (plan.change() instanceof Change.ExtendPoolData
        || plan.change() instanceof Change.CompleteCopy) {
      lastPoll = null;
    }
    var entry =
        PlanJournalEntry.begin(
            new ExecutablePlan<>(plan, draft.volumes(), draft.steps()), clock.instant());
    var runner =
        new CephStepRunner(
            client, reader, locations, map, replanned.listings(), draft, leases, false);
    var outcome = new PlanExecutor<>(runner, journal, progress, entry).run();
    locations.applySteps(draft.steps());
    return outcome;
  }

  @Override
  public List<UnfinishedPlan> unfinishedPlans() throws StorageException {
    return unfinishedPlans(basicInventory());
  }

  /// Returns journaled plans that no process is running, and the clones of killed inspections.
  @Override
  public List<UnfinishedPlan> unfinishedPlans(Inventory seen) throws StorageException {
    var all = new ArrayList<UnfinishedPlan>();
    for (var interrupted : journal.unfinished()) {
      try (var idle = locks.local().tryAcquire(interrupted.plan().pool(), name).orElse(null)) {
        if (idle != null) {
          journal.unfinished(interrupted.plan().id()).ifPresent(all::add);
        }
      }
    }
    var purges =
        seen.volumes().stream()
            .filter(this::mayBeLeftOver)
            .map(it -> new Change.Purge(it.uuid()))
            .toList();
    if (!purges.isEmpty()) {
      inspections().leftovers().stream()
          .filter(left -> purges.contains(left.plan().change()))
          .filter(left -> all.stream().noneMatch(it -> it.plan().id().equals(left.plan().id())))
          .forEach(all::add);
    }
    return all;
  }

  private boolean mayBeLeftOver(Volume clone) {
    var createdAt = clone.createdAt();
    return clone.tags().contains(VolumeTags.VERIFY)
        && (clone.tags().contains(locks.inspectorTag())
            || (createdAt != null
                && createdAt.plus(REMOTE_INSPECTION_GRACE).isBefore(clock.instant())));
  }

  @Override
  public PlanOutcome resume(UnfinishedPlan plan, ProgressMonitor progress) throws StorageException {
    if (CloneBasedInspector.isLeftover(plan) && journal.unfinished(plan.plan().id()).isEmpty()) {
      return inspections().removeLeftover(plan);
    }
    return resume(plan, progress, PlanExecutor::resume);
  }

  @Override
  public PlanOutcome undo(UnfinishedPlan plan, ProgressMonitor progress) throws StorageException {
    return resume(plan, progress, PlanExecutor::undo);
  }

  private interface ResumeAction {
    PlanOutcome run(PlanExecutor<CephPlanStep> execution) throws StorageException;
  }

  private PlanOutcome resume(
      UnfinishedPlan interrupted, ProgressMonitor progress, ResumeAction action)
      throws StorageException {
    var plan = interrupted.plan();
    var begun = journal.loadForResume(plan.id());
    if (begun.isEmpty()) {
      return PlanOutcome.alreadyFinished(plan.id());
    }
    var map = refreshMap();
    var uuids =
        Stream.concat(
                Stream.of(plan.pool()),
                begun.get().draft().steps().stream()
                    .flatMap(step -> step.targets().stream())
                    .map(CephPlanStep.Target::namespace))
            .toList();
    return locks.withLocks(
        locations.namespaces(map, uuids),
        true,
        leases -> {
          var entry = journal.loadForResume(plan.id());
          if (entry.isEmpty()) {
            return PlanOutcome.alreadyFinished(plan.id());
          }
          var runner =
              new CephStepRunner(
                  client,
                  reader,
                  locations,
                  map,
                  locations.list(map, uuids),
                  entry.get().draft(),
                  leases,
                  true);
          return action.run(new PlanExecutor<>(runner, journal, progress, entry.get()));
        });
  }
}
