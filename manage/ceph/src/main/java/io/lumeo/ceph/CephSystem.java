package io.lumeo.ceph;

import io.lumeo.pools.PoolInspections;
import io.lumeo.pools.PoolParts;
import io.lumeo.storage.Advisor;
import io.lumeo.storage.Change;
import io.lumeo.storage.ChangeLocks;
import io.lumeo.storage.CheckResult;
import io.lumeo.storage.Delta;
import io.lumeo.storage.Draft;
import io.lumeo.storage.Extent;
import io.lumeo.storage.Inspection;
import io.lumeo.storage.InspectionRequest;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Outcome;
import io.lumeo.storage.OwnTags;
import io.lumeo.storage.Plan;
import io.lumeo.storage.PlanEntry;
import io.lumeo.storage.PlanExecution;
import io.lumeo.storage.PlanId;
import io.lumeo.storage.PlanJournal;
import io.lumeo.storage.Progress;
import io.lumeo.storage.SnapshotSpace;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageFailure.Moved;
import io.lumeo.storage.StorageFailure.NotFound;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Symptoms;
import io.lumeo.storage.UnfinishedPlan;
import io.lumeo.storage.UsageSample;
import io.lumeo.storage.VolumeInspector;
import io.lumeo.storage.VolumeParts;
import io.lumeo.storage.Words;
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
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// The RBD images of one Ceph cluster as a [StorageSystem]. Safe for use by several threads.
final class CephSystem implements StorageSystem {
  /// `ceph` takes a third of a second of a processor to start, and the manager's figures are
  /// seconds old anyway: [#usage] asks no more often.
  private static final Duration FIGURES_LAST = Duration.ofSeconds(30);

  private final String name;
  private final CephClient client;
  private final CephReader reader;
  private final UnusedImages unused;
  private final Diffs diffs;
  private final Exports exports;
  private final ServedClones clones;
  private final PlanJournal<Step> journal;
  private final ChangeLocks locks;
  private final InstantSource clock;

  /// Says where things are, and what advice goes by.
  private volatile @Nullable Look lastLook;

  private volatile @Nullable Poll lastPoll;

  private volatile @Nullable Recent lastMap;

  private record Poll(Instant takenAt, OsdMap map, Figures figures) {}

  private record Recent(Instant takenAt, OsdMap map) {}

  /// @param state the folder of journals and locks
  CephSystem(
      String name, CephClient client, VolumeInspector host, Path state, InstantSource clock) {
    this.name = name;
    this.client = client;
    this.reader = new CephReader(client);
    this.unused = new UnusedImages(reader);
    this.diffs = new Diffs(client);
    this.exports = new Exports(client);
    this.clones = new ServedClones(client, reader, host);
    this.journal = new PlanJournal<>(state.resolve("plans").resolve(name), Step.class);
    this.locks = new ChangeLocks(state.resolve("locks").resolve(name));
    this.clock = clock;
  }

  @Override
  public String name() {
    return name;
  }

  // --- looking

  @Override
  public Inventory inventory() throws StorageFailure {
    return look(true).inventory(name, client);
  }

  @Override
  public Inventory outline() throws StorageFailure {
    return look(false).inventory(name, client);
  }

  private Look look(boolean withSizes) throws StorageFailure {
    var look = Look.take(client, reader, clock.instant(), withSizes);
    lastLook = look;
    lastMap = new Recent(look.takenAt(), look.map());
    lastPoll = new Poll(look.takenAt(), look.map(), look.figures());
    return look;
  }

  private Look anyLook() throws StorageFailure {
    var look = lastLook;
    return look == null ? look(false) : look;
  }

  @Override
  public CheckResult diagnose(Function<Inventory, Advisor> advisors) throws StorageFailure {
    var look = look(true);
    var inventory = look.inventory(name, client);
    var diagnosis = new Diagnosis(client, look, advisors.apply(inventory), new Symptoms(inventory));
    return new CheckResult(
        inventory, diagnosis.of(client.ask(client.ceph("versions")), unused.in(look)));
  }

  /// Only of pools.
  @Override
  public List<UsageSample> usage() throws StorageFailure {
    var namespaces = anyLook().listings().stream().map(Listing::namespace).toList();
    var poll = poll();
    return namespaces.stream()
        .flatMap(known -> in(poll.map(), known).stream())
        .map(it ->
            new UsageSample(
                it.uuid(), poll.figures().usage(it.pool()), null, poll.figures().health(it.pool())))
        .toList();
  }

  private Poll poll() throws StorageFailure {
    var poll = lastPoll;
    var now = clock.instant();
    if (poll == null || isOld(poll.takenAt())) {
      poll = new Poll(now, newMap(), reader.figures());
      lastPoll = poll;
    }
    return poll;
  }

  /// A namespace as a newer map has its pool.
  private static Optional<Namespace> in(OsdMap map, Namespace known) {
    return map.pools().stream()
        .map(pool -> new Namespace(map.fsid(), pool, known.name()))
        .filter(namespace -> namespace.uuid().equals(known.uuid()))
        .findFirst();
  }

  /// Lists the namespace that has, or is, what has this uuid. Only for what is not where it was, or
  /// is new, are others listed.
  private Listing locate(OsdMap map, String uuid) throws StorageFailure {
    var known =
        Optional.ofNullable(lastLook)
            .flatMap(look -> look.listingOf(uuid))
            .flatMap(it -> in(map, it.namespace()));
    if (known.isPresent()) {
      return reader.list(known.get());
    }
    for (var namespace : reader.namespaces(map)) {
      var listing = reader.list(namespace);
      if (namespace.uuid().equals(uuid) || listing.find(uuid).isPresent()) {
        return listing;
      }
    }
    throw Listing.gone(uuid, name);
  }

  private Listing locate(String uuid) throws StorageFailure {
    return locate(recentMap(), uuid);
  }

  private OsdMap recentMap() throws StorageFailure {
    var recent = lastMap;
    return recent == null || isOld(recent.takenAt()) ? newMap() : recent.map();
  }

  private OsdMap newMap() throws StorageFailure {
    var map = reader.osdMap();
    lastMap = new Recent(clock.instant(), map);
    return map;
  }

  /// A change goes by the flags and names of pools as they were a moment ago, unless they would
  /// refuse it or it is about them.
  private OsdMap mapFor(Change change) throws StorageFailure {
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
  public Map<String, @Nullable Object> details(String uuid) throws StorageFailure {
    var map = recentMap();
    var listing = locate(map, uuid);
    var fields = new LinkedHashMap<String, @Nullable Object>();
    var pool = listing.namespace().pool();
    if (listing.namespace().uuid().equals(uuid)) {
      fields.put("replicas", pool.replicas());
      fields.put("fewestReplicas", pool.fewestReplicas());
      fields.put("quotaBytes", pool.quotaBytes() == 0 ? null : pool.quotaBytes());
      fields.put("quotaObjects", pool.quotaObjects() == 0 ? null : pool.quotaObjects());
      fields.put("nearFullPercent", Math.round(map.nearFullRatio() * 100));
      fields.put("fullPercent", Math.round(map.fullRatio() * 100));
      return fields;
    }
    var item = listing.get(uuid);
    fields.put("rbd", listing.namespace().spec(item.path()));
    fields.put("parent", item.image().parent().isEmpty() ? null : item.image().parent());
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
  public boolean isInUse(String volume) throws StorageFailure {
    return witness().user(locate(volume).get(volume)).isPresent();
  }

  // --- space

  @Override
  public List<SnapshotSpace> snapshotSpace(String pool) throws StorageFailure {
    return spaces(locate(pool), _ -> true, Progress.none());
  }

  /// Of the images that have a wanted snapshot.
  private List<SnapshotSpace> spaces(Listing listing, Predicate<Item> wanted, Progress progress)
      throws StorageFailure {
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
  public Map<String, Long> exclusiveBytes(Set<String> volumes, Progress progress)
      throws StorageFailure {
    var look = look(true);
    var bytes = new HashMap<String, Long>();
    for (var listing : look.listings()) {
      spaces(listing, it -> volumes.contains(it.uuid()), progress)
          .forEach(it -> bytes.put(it.snapshot(), it.uniqueBytes()));
      listing.volumes().stream()
          .filter(item -> !item.isSnapshot())
          .forEach(image -> look.written(image).ifPresent(own -> bytes.put(image.uuid(), own)));
    }
    bytes.keySet().retainAll(volumes);
    return bytes;
  }

  // --- content

  @Override
  public Delta delta(String snapshot, @Nullable String base) throws StorageFailure {
    var listing = locate(snapshot);
    var newer = listing.get(snapshot);
    var older =
        base == null ? null : (listing.find(base).isPresent() ? listing : locate(base)).get(base);
    var delta = diffs.delta(newer, older);
    exports.remember(newer, Diffs.range(newer, older), delta);
    return delta;
  }

  @Override
  public VolumeParts open(String volume, List<Extent> parts, boolean writable)
      throws StorageFailure {
    var item = locate(volume).get(volume);
    PoolParts.checkAccess(item.name(), item.tags(), writable);
    return new ImageParts(client, exports, item, parts, writable);
  }

  @Override
  public Inspection inspect(InspectionRequest request, Progress progress) throws StorageFailure {
    return inspections().inspect(request, progress);
  }

  private PoolInspections inspections() {
    return new PoolInspections(
        this,
        (inspection, clone, request, progress) ->
            clones.lookInto(inspection, locate(clone.uuid()).get(clone.uuid()), request, progress),
        clones,
        locks,
        this::newPlanId);
  }

  // --- changing

  private PlanId newPlanId() {
    return PlanId.at(clock.instant(), new SecureRandom());
  }

  @Override
  public Plan plan(Change change) throws StorageFailure {
    var subject = Planner.subject(change);
    var map = mapFor(change);
    return draft(change, newPlanId(), map, locate(map, subject), witness()).plan();
  }

  @Override
  public Plan preview(Change change) throws StorageFailure {
    var look = lastLook;
    if (look == null) {
      return StorageSystem.super.preview(change);
    }
    var subject = Planner.subject(change);
    var listing = look.listingOf(subject).orElseThrow(() -> Listing.gone(subject, name));
    return draft(change, newPlanId(), look.map(), listing, new Witness(null, look.mappings()))
        .plan();
  }

  private Witness witness() throws StorageFailure {
    return new Witness(reader, Mapping.read(client, recentMap().fsid()));
  }

  private Draft<Step> draft(Change change, PlanId id, OsdMap map, Listing listing, Witness witness)
      throws StorageFailure {
    var drafting = new Drafting(id, client, listing);
    new Planner(drafting, witness).plan(change);
    return drafting.finish(name, change, map.epoch());
  }

  /// Drafts the plan again, and does it only if it is still the same. It survives changes to other
  /// images, of which a cluster has many at any time.
  @Override
  public Outcome apply(Plan plan, Progress progress) throws StorageFailure {
    if (!plan.system().equals(name)
        || !PlanId.isOne(plan.id())
        || !plan.pool().matches("[0-9a-f-]+")) {
      throw new NotFound("the plan %s is none of %s's".formatted(Words.printable(plan.id()), name));
    }
    if (plan.isEmpty()) {
      return new Outcome(plan.id(), Outcome.Result.UNCHANGED, List.of(), List.of(), List.of());
    }
    try (var _ = locks.take(plan.pool(), name)) {
      var map = mapFor(plan.change());
      var listing = locate(map, plan.pool());
      var draft = draft(plan.change(), new PlanId(plan.id()), map, listing, witness());
      if (!draft.doesTheSameAs(plan)
          || !draft.plan().preconditions().equals(plan.preconditions())) {
        throw new Moved("the pool has changed, and the plan would be another now; plan again");
      }
      if (plan.change() instanceof Change.ExtendPoolData) {
        lastPoll = null;
      }
      var entry =
          PlanEntry.begin(new Draft<>(plan, draft.volumes(), draft.steps()), clock.instant());
      return new PlanExecution<>(
              new CephStepRunner(client, reader, listing, draft, false), journal, progress, entry)
          .run();
    }
  }

  @Override
  public List<UnfinishedPlan> unfinished() throws StorageFailure {
    return unfinished(outline());
  }

  /// Those of the journal that nobody is running, and the clones of inspections that were killed.
  @Override
  public List<UnfinishedPlan> unfinished(Inventory seen) throws StorageFailure {
    var all = new ArrayList<UnfinishedPlan>();
    for (var entry : journal.unfinished()) {
      try (var idle = locks.takeIfFree(entry.draft().plan().pool(), name).orElse(null)) {
        if (idle != null) {
          journal.unfinished(entry.id()).map(PlanEntry::unfinished).ifPresent(all::add);
        }
      }
    }
    if (seen.volumes().stream().anyMatch(volume -> volume.tags().contains(OwnTags.VERIFY))) {
      inspections().leftovers().stream()
          .filter(left -> all.stream().noneMatch(it -> it.plan().id().equals(left.plan().id())))
          .forEach(all::add);
    }
    return all;
  }

  @Override
  public Outcome finish(UnfinishedPlan plan, Progress progress) throws StorageFailure {
    if (PoolInspections.isLeftover(plan) && journal.unfinished(plan.plan().id()).isEmpty()) {
      return inspections().removeLeftover(plan);
    }
    return resume(plan, progress, PlanExecution::finish);
  }

  @Override
  public Outcome undo(UnfinishedPlan plan, Progress progress) throws StorageFailure {
    return resume(plan, progress, PlanExecution::undo);
  }

  private interface Ending {
    Outcome of(PlanExecution<Step> execution) throws StorageFailure;
  }

  private Outcome resume(UnfinishedPlan half, Progress progress, Ending ending)
      throws StorageFailure {
    var plan = half.plan();
    try (var _ = locks.take(plan.pool(), name)) {
      var entry = journal.unfinished(plan.id());
      if (entry.isEmpty()) {
        return Outcome.ended(plan.id());
      }
      var runner =
          new CephStepRunner(
              client, reader, locate(newMap(), plan.pool()), entry.get().draft(), true);
      return ending.of(new PlanExecution<>(runner, journal, progress, entry.get()));
    }
  }
}
