package io.lumeo.ceph;

import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.SnapshotSpace;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.StorageSystemException.AlreadyExists;
import io.lumeo.storage.StorageSystemException.NotFound;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.UsageSample;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.BlockDeviceRangeChannel;
import io.lumeo.storage.content.CloneBasedInspector;
import io.lumeo.storage.content.SnapshotDelta;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.content.InspectionReport;
import io.lumeo.storage.content.InspectionRequest;
import io.lumeo.storage.content.VolumeInspector;
import io.lumeo.storage.content.VolumeRangeChannel;
import io.lumeo.storage.health.RemedyAdvisor;
import io.lumeo.storage.health.HealthCheckResult;
import io.lumeo.storage.health.ProblemCollector;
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
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The RBD images of one Ceph cluster as a [StorageSystem]. Thread-safe.
final class CephSystem implements StorageSystem {
  /// The polling limit of [#usage] and [#basicInventory]. Starting `ceph` costs a third of a second of CPU
  /// time, and the manager's statistics are seconds old anyway.
  private static final Duration FIGURES_LAST = Duration.ofSeconds(30);

  /// How long another host's inspection clone is left alone.
  private static final Duration OTHERS_INSPECT = Duration.ofDays(1);

  private final String name;
  private final CephClient client;
  private final CephReader reader;
  private final Directory directory;
  private final UnusedImages unused;
  private final Diffs diffs;
  private final Exports exports;
  private final ServedClones clones;
  private final PlanJournal<Step> journal;
  private final Locks locks;
  private final InstantSource clock;

  /// The latest scan, used for previews.
  private volatile @Nullable Look lastLook;

  private volatile @Nullable Poll lastPoll;

  private volatile @Nullable Recent lastMap;

  private record Poll(Instant takenAt, OsdMap map, Figures figures) {}

  private record Recent(Instant takenAt, OsdMap map) {}

  /// @param state the directory of journals, locks and [Facts]
  CephSystem(
      String name,
      CephClient client,
      VolumeInspector host,
      Path state,
      Machine machine,
      InstantSource clock) {
    this.name = name;
    this.client = client;
    this.reader = new CephReader(client, state.resolve("facts").resolve(name));
    this.directory = new Directory(name, reader);
    this.unused = new UnusedImages(reader);
    this.diffs = new Diffs(client);
    this.exports = new Exports(client);
    this.clones = new ServedClones(client, reader, host);
    this.journal = new PlanJournal<>(state.resolve("plans").resolve(name), Step.class);
    var dir = state.resolve("locks").resolve(name);
    this.locks = new Locks(name, client, new PoolLockManager(dir), dir, machine, clock);
    this.clock = clock;
  }

  @Override
  public String name() {
    return name;
  }

  // --- inventory

  @Override
  public Inventory inventory() throws StorageSystemException {
    return look(true).inventory(name, client);
  }

  @Override
  public Inventory basicInventory() throws StorageSystemException {
    return look(false).inventory(name, client);
  }

  private Look look(boolean withSizes) throws StorageSystemException {
    var now = clock.instant();
    var map = newMap();
    var poll = lastPoll;
    // A new pool, a full pool or a quota change refreshes the statistics immediately.
    if (withSizes
        || poll == null
        || isOld(poll.takenAt())
        || !poll.map().pools().equals(map.pools())) {
      poll = new Poll(now, map, reader.figures());
      lastPoll = poll;
    }
    var look = Look.take(client, reader, directory, now, map, poll.figures(), withSizes);
    lastLook = look;
    return look;
  }

  private Look anyLook() throws StorageSystemException {
    var look = lastLook;
    return look == null ? look(false) : look;
  }

  @Override
  public HealthCheckResult diagnose(Function<Inventory, RemedyAdvisor> advisors) throws StorageSystemException {
    var look = look(true);
    var inventory = look.inventory(name, client);
    var diagnosis =
        new Diagnosis(client, look, advisors.apply(inventory), new ProblemCollector(inventory));
    return diagnosis.of(client.ask(client.ceph("versions")), unused.in(look));
  }

  /// Samples pools only.
  @Override
  public List<UsageSample> usage() throws StorageSystemException {
    var namespaces = anyLook().pools();
    var poll = poll();
    return namespaces.stream()
        .flatMap(known -> known.in(poll.map()).stream())
        .map(it ->
            new UsageSample(
                it.uuid(), poll.figures().usage(it.pool()), null, poll.figures().health(it.pool())))
        .toList();
  }

  private Poll poll() throws StorageSystemException {
    var poll = lastPoll;
    var now = clock.instant();
    if (poll == null || isOld(poll.takenAt())) {
      poll = new Poll(now, newMap(), reader.figures());
      lastPoll = poll;
    }
    return poll;
  }

  /// Reads the current state of a volume.
  private Item item(String uuid) throws StorageSystemException {
    return directory.read(recentMap(), List.of(uuid)).getFirst().get(uuid);
  }

  private OsdMap recentMap() throws StorageSystemException {
    var recent = lastMap;
    return recent == null || isOld(recent.takenAt()) ? newMap() : recent.map();
  }

  private OsdMap newMap() throws StorageSystemException {
    var map = reader.osdMap();
    lastMap = new Recent(clock.instant(), map);
    return map;
  }

  /// Uses the cached OSD map, unless a pool is full or the change concerns a quota.
  private OsdMap mapFor(Change change) throws StorageSystemException {
    var map = recentMap();
    boolean matters =
        change instanceof Change.ExtendPoolData
            || map.pools().stream().anyMatch(OsdMap.RadosPool::isFull);
    return matters ? newMap() : map;
  }

  private boolean isOld(Instant takenAt) {
    return Duration.between(takenAt, clock.instant()).abs().compareTo(FIGURES_LAST) >= 0;
  }

  @Override
  public Map<String, @Nullable Object> details(String uuid) throws StorageSystemException {
    var map = recentMap();
    var fields = new LinkedHashMap<String, @Nullable Object>();
    var listing = directory.read(map, List.of(uuid)).getFirst();
    var pool = listing.namespace().pool();
    if (listing.namespace().uuid().equals(uuid)) {
      fields.put("replicas", pool.replicas());
      fields.put("minReplicas", pool.fewestReplicas());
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
    if (!item.image().inCephsTrash() && item.isAddressable()) {
      fields.put("features", reader.info(item).at("features").value());
      if (item.isSnapshot()) {
        fields.put("protected", item.tags().contains(Item.PROTECTED));
      } else {
        fields.put("watchers", reader.watchers(item));
      }
    }
    return fields;
  }

  /// A client that has not written yet holds no lock, and only watches the image.
  @Override
  public boolean isInUse(String volume) throws StorageSystemException {
    return witness().user(item(volume)).isPresent();
  }

  // --- space

  @Override
  public List<SnapshotSpace> snapshotSpace(String pool) throws StorageSystemException {
    return spaces(
        directory.list(recentMap(), List.of(pool)).getFirst(), _ -> true, ProgressMonitor.none());
  }

  /// Measures the images that have a matching snapshot.
  private List<SnapshotSpace> spaces(Listing listing, Predicate<Item> wanted, ProgressMonitor progress)
      throws StorageSystemException {
    var images =
        listing.all().stream()
            .filter(Item::isSnapshot)
            .filter(wanted)
            .map(listing::imageOf)
            .distinct()
            .toList();
    var spaces = new ArrayList<SnapshotSpace>();
    for (int i = 0; i < images.size(); i++) {
      var image = images.get(i);
      progress.report("count", i, images.size());
      if (listing.all().stream()
          .filter(it -> it.image().id().equals(image.key()))
          .allMatch(Item::isAddressable)) {
        spaces.addAll(diffs.spaces(listing, image, progress));
      }
    }
    return spaces;
  }

  @Override
  public Map<String, Long> exclusiveBytes(Set<String> volumes, ProgressMonitor progress)
      throws StorageSystemException {
    var map = recentMap();
    if (volumes.stream().anyMatch(uuid -> directory.namespaceOf(map, uuid).isEmpty())) {
      look(false);
    }
    var bytes = new HashMap<String, Long>();
    for (var namespace :
        volumes.stream()
            .flatMap(it -> directory.namespaceOf(map, it).stream())
            .distinct()
            .toList()) {
      var listing = directory.list(map, namespace);
      spaces(listing, it -> volumes.contains(it.uuid()), progress)
          .forEach(it -> bytes.put(it.snapshot(), it.uniqueBytes()));
      var written = reader.written(namespace, _ -> {});
      listing.volumes().stream()
          .filter(item -> !item.isSnapshot() && written.containsKey(item.key()))
          .forEach(image -> bytes.put(image.uuid(), written.get(image.key())));
    }
    bytes.keySet().retainAll(volumes);
    return bytes;
  }

  // --- content

  @Override
  public SnapshotDelta delta(String snapshot, @Nullable String base) throws StorageSystemException {
    var listings =
        directory.read(recentMap(), base == null ? List.of(snapshot) : List.of(snapshot, base));
    var newer = listings.getFirst().get(snapshot);
    var older = base == null ? null : listings.getLast().get(base);
    var delta = diffs.delta(newer, older);
    exports.remember(newer, Diffs.range(newer, older), delta);
    return delta;
  }

  /// No client can write to an RBD snapshot.
  @Override
  public List<VolumeRange> unmodifiedExtents(String snapshot) throws StorageSystemException {
    var found = item(snapshot);
    return found.isSnapshot() ? List.of(new VolumeRange(0, found.sizeBytes())) : List.of();
  }

  @Override
  public VolumeRangeChannel open(String volume, List<VolumeRange> parts, boolean writable)
      throws StorageSystemException {
    var item = item(volume);
    BlockDeviceRangeChannel.checkAccess(item.name(), item.tags(), writable);
    return new ImageParts(client, exports, item, parts, writable);
  }

  @Override
  public InspectionReport inspect(InspectionRequest request, ProgressMonitor progress) throws StorageSystemException {
    return inspections().inspect(request, progress);
  }

  private CloneBasedInspector inspections() {
    return new CloneBasedInspector(
        this,
        (inspection, clone, request, progress) ->
            clones.lookInto(inspection, item(clone.uuid()), request, progress),
        clones::removeLeftover,
        locks.local(),
        this::newPlanId);
  }

  // --- changes

  private PlanId newPlanId() {
    return PlanId.generate(clock.instant(), new SecureRandom());
  }

  @Override
  public Plan plan(Change change) throws StorageSystemException {
    return draftAnew(change, newPlanId(), mapFor(change)).draft().plan();
  }

  private record Drafted(List<Listing> listings, ExecutablePlan<Step> draft) {}

  private Drafted draftAnew(Change change, PlanId id, OsdMap map) throws StorageSystemException {
    var subjects = Planner.subjects(change);
    var listings = directory.read(map, subjects);
    var witness = witness();
    try {
      return new Drafted(listings, draft(change, id, map, listings, witness));
    } catch (AlreadyExists _) {
      // The name may have been freed since the last listing.
      listings = directory.list(map, subjects);
      return new Drafted(listings, draft(change, id, map, listings, witness));
    }
  }

  @Override
  public Plan preview(Change change) throws StorageSystemException {
    var look = lastLook;
    if (look == null) {
      return StorageSystem.super.preview(change);
    }
    var listings = new LinkedHashMap<Namespace, Listing>();
    for (var subject : Planner.subjects(change)) {
      var listing = look.listingOf(subject).orElseThrow(() -> Listing.gone(subject, name));
      listings.put(listing.namespace(), listing);
    }
    var witness = new Witness(null, look.mappings());
    return draft(change, newPlanId(), look.map(), List.copyOf(listings.values()), witness).plan();
  }

  private Witness witness() throws StorageSystemException {
    return new Witness(reader, Mapping.read(client, recentMap().fsid()));
  }

  private ExecutablePlan<Step> draft(
      Change change, PlanId id, OsdMap map, List<Listing> listings, Witness witness)
      throws StorageSystemException {
    var drafting = new CephPlanBuilder(id, client, witness, locks.inspectorTag(), listings);
    new Planner(drafting, witness).plan(change);
    return drafting.finish(name, change, map.epoch());
  }

  /// Replans, and applies the plan only if it is unchanged. Changes to other images, which are
  /// frequent in a cluster, do not invalidate it.
  @Override
  public PlanOutcome apply(Plan plan, ProgressMonitor progress) throws StorageSystemException {
    if (!plan.system().equals(name)
        || !PlanId.isValid(plan.id())
        || !plan.pool().matches("[0-9a-f-]+")) {
      throw new NotFound("plan %s does not belong to %s".formatted(HumanFormat.sanitize(plan.id()), name));
    }
    if (plan.isEmpty()) {
      return new PlanOutcome(plan.id(), PlanOutcome.Result.UNCHANGED, List.of(), List.of(), List.of());
    }
    return locks.holding(
        directory.namespaces(mapFor(plan.change()), Planner.subjects(plan.change())),
        Locks.needsLease(plan.change()),
        leases -> run(plan, recentMap(), leases, progress));
  }

  private PlanOutcome run(Plan plan, OsdMap map, List<Lease> leases, ProgressMonitor progress)
      throws StorageSystemException {
    var again = draftAnew(plan.change(), new PlanId(plan.id()), map);
    var draft = again.draft();
    plan.checkSameAs(draft.plan());
    // The next copy must not count on the space that this one used.
    if (plan.change() instanceof Change.ExtendPoolData
        || plan.change() instanceof Change.CompleteCopy) {
      lastPoll = null;
    }
    var entry = PlanJournalEntry.begin(new ExecutablePlan<>(plan, draft.volumes(), draft.steps()), clock.instant());
    var runner =
        new CephStepRunner(client, reader, directory, map, again.listings(), draft, leases, false);
    var outcome = new PlanExecutor<>(runner, journal, progress, entry).run();
    directory.follow(draft.steps());
    return outcome;
  }

  @Override
  public List<UnfinishedPlan> unfinishedPlans() throws StorageSystemException {
    return unfinishedPlans(basicInventory());
  }

  /// Returns journaled plans that no process is running, and the clones of killed inspections.
  @Override
  public List<UnfinishedPlan> unfinishedPlans(Inventory seen) throws StorageSystemException {
    var all = new ArrayList<UnfinishedPlan>();
    for (var half : journal.unfinished()) {
      try (var idle = locks.local().tryAcquire(half.plan().pool(), name).orElse(null)) {
        if (idle != null) {
          journal.unfinished(half.plan().id()).ifPresent(all::add);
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
    var made = clone.createdAt();
    return clone.tags().contains(VolumeTags.VERIFY)
        && (clone.tags().contains(locks.inspectorTag())
            || (made != null && made.plus(OTHERS_INSPECT).isBefore(clock.instant())));
  }

  @Override
  public PlanOutcome resume(UnfinishedPlan plan, ProgressMonitor progress) throws StorageSystemException {
    if (CloneBasedInspector.isLeftover(plan) && journal.unfinished(plan.plan().id()).isEmpty()) {
      return inspections().removeLeftover(plan);
    }
    return resume(plan, progress, PlanExecutor::resume);
  }

  @Override
  public PlanOutcome undo(UnfinishedPlan plan, ProgressMonitor progress) throws StorageSystemException {
    return resume(plan, progress, PlanExecutor::undo);
  }

  private interface Ending {
    PlanOutcome of(PlanExecutor<Step> execution) throws StorageSystemException;
  }

  private PlanOutcome resume(UnfinishedPlan half, ProgressMonitor progress, Ending ending)
      throws StorageSystemException {
    var plan = half.plan();
    var begun = journal.loadForResume(plan.id());
    if (begun.isEmpty()) {
      return PlanOutcome.alreadyFinished(plan.id());
    }
    var map = newMap();
    var uuids =
        Stream.concat(
                Stream.of(plan.pool()),
                begun.get().draft().steps().stream()
                    .flatMap(step -> step.targets().stream())
                    .map(Step.Target::namespace))
            .toList();
    return locks.holding(
        directory.namespaces(map, uuids),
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
                  directory,
                  map,
                  directory.list(map, uuids),
                  entry.get().draft(),
                  leases,
                  true);
          return ending.of(new PlanExecutor<>(runner, journal, progress, entry.get()));
        });
  }
}
