package io.lumeo.ceph;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.AlreadyExists;
import io.lumeo.block.StorageException.NotFound;
import io.lumeo.ceph.report.OsdMap;
import io.lumeo.ceph.report.RbdNamespace;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.PlanRecovery;
import io.lumeo.storage.SpaceAccounting;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.SystemMonitoring;
import io.lumeo.storage.VolumeDataAccess;
import io.lumeo.storage.content.CloneBasedInspector;
import io.lumeo.storage.content.VolumeFileSystemInspector;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.ExecutablePlan;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanExecutor;
import io.lumeo.storage.plan.PlanId;
import io.lumeo.storage.plan.PlanJournal;
import io.lumeo.storage.plan.PlanJournalEntry;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.storage.plan.PoolLockManager;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.List;

/// The RBD images of one Ceph cluster as a [StorageSystem]. Thread-safe.
final class CephStorageSystem implements StorageSystem {
  private final String name;
  private final CephClient client;
  private final CephStateReader reader;
  private final RbdImageLocationCache locations;
  private final CephScanner scanner;
  private final RbdDiffCalculator diffs;
  private final RbdDiffStreamCache streams;
  private final RbdCloneInspector clones;
  private final PlanJournal<CephPlanStep> journal;
  private final RbdNamespaceLockManager locks;
  private final CephMonitoring monitoring;
  private final InstantSource clock;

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
    this.diffs = new RbdDiffCalculator(client);
    this.streams = new RbdDiffStreamCache(client);
    var keys = new RbdKeyDetector(client, streams, state.resolve("facts").resolve(name));
    this.scanner = new CephScanner(client, reader, locations, keys, clock);
    this.monitoring = new CephMonitoring(name, client, reader, locations, scanner);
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

  @Override
  public SystemMonitoring monitoring() {
    return monitoring;
  }

  @Override
  public SpaceAccounting space() {
    return new CephSpaceAccounting(reader, locations, scanner, diffs);
  }

  @Override
  public VolumeDataAccess data() {
    return new CephDataAccess(client, locations, scanner, diffs, streams, this::inspections);
  }

  @Override
  public PlanRecovery recovery() {
    return new CephPlanRecovery(
        this, client, reader, locations, scanner, journal, locks, this::inspections, clock);
  }

  @Override
  public Inventory inventory() throws StorageException {
    return scanner.scan(true).inventory(name, client);
  }

  @Override
  public Inventory basicInventory() throws StorageException {
    return scanner.scan(false).inventory(name, client);
  }

  /// A client that has not written yet holds no lock, and only watches the image.
  @Override
  public boolean isInUse(String volume) throws StorageException {
    return scanner.probe().user(scanner.item(volume)).isPresent();
  }

  private CloneBasedInspector inspections() {
    return new CloneBasedInspector(
        this,
        (inspection, clone, request, progress) ->
            clones.inspectClone(inspection, scanner.item(clone.uuid()), request, progress),
        clones::removeLeftover,
        locks.local(),
        this::newPlanId);
  }

  private PlanId newPlanId() {
    return PlanId.generate(clock.instant(), new SecureRandom());
  }

  @Override
  public Plan plan(Change change) throws StorageException {
    return planFromCurrentState(change, newPlanId(), scanner.mapFor(change)).draft().plan();
  }

  private record PlanningResult(
      List<RbdNamespaceListing> listings, ExecutablePlan<CephPlanStep> draft) {}

  private PlanningResult planFromCurrentState(Change change, PlanId id, OsdMap map)
      throws StorageException {
    var subjects = CephPlanner.subjects(change);
    var listings = locations.read(map, subjects);
    var probe = scanner.probe();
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
    var scan = scanner.lastScan().orElse(null);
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
        locations.namespaces(scanner.mapFor(plan.change()), CephPlanner.subjects(plan.change())),
        RbdNamespaceLockManager.needsLease(plan.change()),
        leases -> run(plan, scanner.recentMap(), leases, progress));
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
      scanner.invalidateStats();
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
}
