package io.lumeo.service.client;

import static io.lumeo.service.client.PoolServerClient.SYSTEM;
import static io.lumeo.service.client.PoolServerClient.encode;

import io.lumeo.agent.change.ChangeAuthor;
import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.pools.PoolHandle;
import io.lumeo.service.client.RemoteDriverMessages.DriverDetails;
import io.lumeo.service.client.RemoteDriverMessages.UnfinishedPlans;
import io.lumeo.service.client.RemoteDriverMessages.UsageRequest;
import io.lumeo.service.client.RemoteDriverMessages.UsageView;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.PlanRecovery;
import io.lumeo.storage.Pool;
import io.lumeo.storage.ReclaimableSnapshotSpace;
import io.lumeo.storage.ScrubAccess;
import io.lumeo.storage.SpaceAccounting;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.SystemMonitoring;
import io.lumeo.storage.UsageSample;
import io.lumeo.storage.Volume;
import io.lumeo.storage.VolumeDataAccess;
import io.lumeo.storage.content.BlockDeviceRangeChannel;
import io.lumeo.storage.content.ChangedExtent;
import io.lumeo.storage.content.ChecksumStatus;
import io.lumeo.storage.content.CloneBasedInspector;
import io.lumeo.storage.content.DataRepair;
import io.lumeo.storage.content.MappedRange;
import io.lumeo.storage.content.SnapshotDelta;
import io.lumeo.storage.content.SnapshotInspectionReport;
import io.lumeo.storage.content.SnapshotInspectionRequest;
import io.lumeo.storage.content.VerifiedStep;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.content.VolumeRangeChannel;
import io.lumeo.storage.health.HealthCheckResult;
import io.lumeo.storage.health.RemedyAdvisor;
import io.lumeo.storage.iostat.IoSample;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.ChangeAuditContext;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.storage.plan.UnfinishedPlan;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The [StorageSystem] for a running server's pool: management over HTTP, data over NBD. The server
/// plans, applies and audits each change. Inspections run in this process, which may be root while
/// the server is not.
///
/// @param name the caller's name for the system; the server may use another
record RemotePoolStorageSystem(
    String name, PoolServerClient server, Function<StorageSystem, CloneBasedInspector> inspections)
    implements StorageSystem,
        SystemMonitoring,
        SpaceAccounting,
        VolumeDataAccess,
        ScrubAccess,
        PlanRecovery {
  private static final String PLANS = SYSTEM + "/plans";

  /// The maximum number of reads of a pool that changes between pages.
  private static final int MAX_READ_ATTEMPTS = 5;

  /// The maximum number of UUIDs per usage request.
  private static final int USAGE_BATCH_SIZE = 2000;

  /// This many characters fit in a request line in any encoding.
  private static final int MAX_REASON_LENGTH = 600;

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
    return new HealthCheckResult(inventory(), List.of());
  }

  @Override
  public Inventory inventory() throws StorageException {
    return inventory("");
  }

  /// The server resolves the names.
  @Override
  public Inventory inventory(InventoryScope scope) throws StorageException {
    try {
      return readPages(page -> server.post(SYSTEM + "/lookup" + page, scope, InventoryPage.class));
    } catch (StorageException.NotFound _) {
      return inventory(); // release 0.3.0 lacks the route
    }
  }

  @Override
  public Inventory lastInventory() throws StorageException {
    try {
      return inventory("&polled=true");
    } catch (StorageException.InvalidArgument _) {
      return inventory(); // an older server lacks the parameter
    }
  }

  private Inventory inventory(String options) throws StorageException {
    return readPages(
        page -> server.get(SYSTEM + "/inventory" + page + options, InventoryPage.class));
  }

  /// Requests the page of an inventory that a query string selects.
  @FunctionalInterface
  private interface PageRequest {
    InventoryPage send(String query) throws StorageException;
  }

  /// The result is consistent unless the pool changes continuously; then each volume is
  /// individually correct.
  private Inventory readPages(PageRequest request) throws StorageException {
    for (int attempt = 1; ; attempt++) {
      var page = request.send(pageAfter(""));
      var first = page.system();
      var volumes = new ArrayList<>(page.volumes());
      while (page.rows().size() == PoolServerClient.PAGE_SIZE) {
        page = request.send(pageAfter(volumes.getLast().storedName()));
        volumes.addAll(page.volumes());
      }
      var last = page.system();
      if (sequences(first).equals(sequences(last)) || attempt == MAX_READ_ATTEMPTS) {
        return new Inventory(
            name,
            first.takenAt(),
            last.pools(),
            volumes,
            last.devices(),
            last.warnings(),
            last.isStale(),
            last.totals());
      }
    }
  }

  private static String pageAfter(String name) {
    return "?limit=" + PoolServerClient.PAGE_SIZE + "&after=" + encode(name);
  }

  private static List<Long> sequences(Inventory inventory) {
    return inventory.pools().stream().map(Pool::sequence).toList();
  }

  @Override
  public Map<String, @Nullable Object> details(String uuid) throws StorageException {
    var details = new LinkedHashMap<String, @Nullable Object>();
    if (server.get(SYSTEM + "/inventory/" + encode(uuid), DriverDetails.class).fields()
        instanceof Map<?, ?> fields) {
      fields.forEach((field, value) -> details.put(field.toString(), value));
    }
    return details;
  }

  @Override
  public List<UsageSample> usage() throws StorageException {
    var seen = inventory();
    return Stream.concat(
            seen.pools().stream().map(UsageSample::of),
            seen.volumes().stream()
                .map(
                    volume -> new UsageSample(volume.uuid(), volume.data(), null, volume.health())))
        .toList();
  }

  @Override
  public IoSample ioCounters(Inventory seen) throws StorageException {
    try {
      return server.get(SYSTEM + "/io-counters", IoSample.class);
    } catch (StorageException.NotFound _) {
      return IoSample.missing("the pool's server is too old to report its I/O; restart it");
    }
  }

  @Override
  public List<ReclaimableSnapshotSpace> snapshotSpace(String pool) throws StorageException {
    var snapshots =
        inventory().volumes().stream()
            .filter(volume -> volume.isSnapshot() && volume.pool().equals(pool))
            .map(Volume::uuid)
            .collect(Collectors.toSet());
    return exclusiveBytes(snapshots, ProgressMonitor.none()).entrySet().stream()
        .map(count ->
            new ReclaimableSnapshotSpace(count.getKey(), count.getValue(), count.getValue()))
        .toList();
  }

  @Override
  public Map<String, Long> freedBytes(Map<String, Set<String>> sets, ProgressMonitor progress)
      throws StorageException {
    var bytes = new HashMap<String, Long>();
    int largest = sets.values().stream().mapToInt(Set::size).max().orElse(1);
    int batchSize = Math.max(1, USAGE_BATCH_SIZE / (largest + 1));
    for (var batch : sets.entrySet().stream().gather(Gatherers.windowFixed(batchSize)).toList()) {
      var lists = new HashMap<String, List<String>>();
      batch.forEach(set -> lists.put(set.getKey(), List.copyOf(set.getValue())));
      var counted =
          server.postWithProgress(
              SYSTEM + "/usage",
              new UsageRequest(List.of(), lists),
              UsageView.class,
              "compute exclusive space",
              progress);
      bytes.putAll(Objects.requireNonNullElse(counted.freedBytes(), Map.of()));
    }
    return bytes;
  }

  @Override
  public Map<String, Long> exclusiveBytes(Set<String> volumes, ProgressMonitor progress)
      throws StorageException {
    return freedBytes(volumes.stream().collect(Collectors.toMap(uuid -> uuid, Set::of)), progress);
  }

  @Override
  public SnapshotDelta delta(String snapshot, @Nullable String base) throws StorageException {
    return delta(snapshot, base, 0, Integer.MAX_VALUE);
  }

  @Override
  public SnapshotDelta delta(String snapshot, @Nullable String base, long begin, int limit)
      throws StorageException {
    var since = base == null ? "" : "since=" + encode(base) + "&";
    var path = SYSTEM + "/snapshots/" + encode(snapshot) + "/changes?" + since;
    var all = new ArrayList<ChangedExtent>();
    for (long after = begin; ; after = all.getLast().end()) {
      int wanted = Math.min(PoolServerClient.PAGE_SIZE, limit - all.size());
      var page = server.list(path + "limit=" + wanted + "&after=" + after, ChangedExtent.class);
      all.addAll(page);
      if (page.size() < wanted || all.size() >= limit) {
        return ChangedExtent.delta(all);
      }
    }
  }

  @Override
  public List<VolumeRange> unmodifiedExtents(String snapshot) throws StorageException {
    return server
        .get(volumePath(snapshot, "unmodified"), RemoteDriverMessages.UnmodifiedExtents.class)
        .extents();
  }

  @Override
  public VolumeRangeChannel open(String volume, List<VolumeRange> parts, boolean writable)
      throws StorageException {
    var found =
        inventory(InventoryScope.of(volume))
            .volume(volume)
            .orElseThrow(() ->
                new StorageException.NotFound(
                    "volume %s does not exist in the pool"
                        .formatted(HumanFormat.sanitize(volume))));
    BlockDeviceRangeChannel.checkAccess(found.name(), found.tags(), writable);
    var export =
        found.isIncompleteCopy()
            ? PoolHandle.INCOMPLETE_EXPORT_PREFIX + found.storedName()
            : found.uuid();
    try {
      return new BlockDeviceRangeChannel(found.name(), server.open(export), () -> {}, parts);
    } catch (IOException e) {
      throw StorageException.withContext("open a volume of " + name, e);
    }
  }

  @Override
  public void mappings(String volume, VolumeRange range, Consumer<MappedRange> visitor)
      throws StorageException {
    for (long at = range.offset(); at < range.end(); ) {
      var page =
          server.post(
              volumePath(volume, "mappings"),
              new VolumeRange(at, range.end() - at),
              RemoteDriverMessages.MappingPage.class);
      page.mappings().forEach(visitor);
      at = Objects.requireNonNullElse(page.next(), range.end());
    }
  }

  /// A failing disk may take minutes, so this has no timeout while the server is alive.
  @Override
  public List<String> checksums(String volume, List<VolumeRange> ranges, int unitBytes)
      throws StorageException {
    return server
        .postWithProgress(
            volumePath(volume, "checksums"),
            new RemoteDriverMessages.ChecksumRequest(ranges, unitBytes),
            RemoteDriverMessages.ChecksumList.class,
            "compute checksums",
            ProgressMonitor.none())
        .checksums();
  }

  @Override
  public VerifiedStep verify(String pool, long offset, long maxBytes) throws StorageException {
    return server.postWithProgress(
        volumePath(pool, "verify"),
        new RemoteDriverMessages.VerifyRequest(offset, maxBytes),
        VerifiedStep.class,
        "verify checksums",
        ProgressMonitor.none());
  }

  @Override
  public void confirmChecksums(String pool) throws StorageException {
    var _ = server.post(volumePath(pool, "confirm"), Map.of(), ChecksumStatus.class);
  }

  @Override
  public boolean repair(String volume, DataRepair repair) throws StorageException {
    return server
        .post(volumePath(volume, "repair"), repair, RemoteDriverMessages.DataRepairResult.class)
        .repaired();
  }

  private static String volumePath(String volume, String action) {
    return SYSTEM + "/inventory/" + encode(volume) + "/" + action;
  }

  // --- changes

  @Override
  public Plan plan(Change change) throws StorageException {
    if (change instanceof Change.SetProperties && server.runsPreviousRelease()) {
      // Not Unsupported, which would make "pool set" write a growth rule instead.
      throw new StorageException.Refused(
          "cannot set %s: the pool's server still runs Lumeo 0.3; restart it, and try again"
              .formatted(change.properties()));
    }
    return withSystemName(server.post(PLANS, change, Plan.class));
  }

  /// The server plans from its cached inventory, so this is fast.
  @Override
  public Plan preview(Change change) throws StorageException {
    return plan(change);
  }

  private Plan withSystemName(Plan plan) {
    return plan.withSystem(name);
  }

  @Override
  public PlanOutcome apply(Plan plan, ProgressMonitor progress) throws StorageException {
    return run(plan, "apply" + ChangeAuditContext.current().map(this::query).orElse(""), progress);
  }

  /// The server records a person as the actor. It records anything else, such as a policy, in the
  /// reason, since its own agent did not run that.
  private String query(ChangeAuditContext purpose) {
    var actor = purpose.actor();
    boolean sendsActor = ChangeAuthor.isLocalUser(actor) && !server.runsPreviousRelease();
    var reason = sendsActor || actor.isEmpty() ? purpose.reason() : actor + ": " + purpose.reason();
    return "?reason="
        + encode(reason.substring(0, Math.min(reason.length(), MAX_REASON_LENGTH)))
        + (purpose.verb().isEmpty() ? "" : "&verb=" + encode(purpose.verb()))
        + (sendsActor ? "&actor=" + encode(actor) : "");
  }

  /// Sends only the plan's ID: the server executes only plans that it created.
  private PlanOutcome run(Plan plan, String verb, ProgressMonitor progress)
      throws StorageException {
    var description = plan.steps().stream().map(Plan.Step::title).collect(Collectors.joining(", "));
    var path = PLANS + "/" + encode(plan.id()) + "/" + verb;
    return server.postWithProgress(path, null, PlanOutcome.class, description, progress);
  }

  /// Inspection leftovers are detected and removed in this process, where they may still be
  /// mounted.
  @Override
  public List<UnfinishedPlan> unfinishedPlans() throws StorageException {
    var begun =
        server.get(PLANS, UnfinishedPlans.class).unfinished().stream()
            .filter(unfinished -> !CloneBasedInspector.isLeftover(unfinished))
            .map(unfinished ->
                new UnfinishedPlan(
                    withSystemName(unfinished.plan()),
                    unfinished.begunAt(),
                    unfinished.stepsDone()));
    return Stream.concat(begun, inspections.apply(this).leftovers().stream()).toList();
  }

  @Override
  public PlanOutcome resume(UnfinishedPlan unfinished, ProgressMonitor progress)
      throws StorageException {
    return CloneBasedInspector.isLeftover(unfinished)
        ? inspections.apply(this).removeLeftover(unfinished)
        : run(unfinished.plan(), "finish", progress);
  }

  @Override
  public PlanOutcome undo(UnfinishedPlan unfinished, ProgressMonitor progress)
      throws StorageException {
    return run(unfinished.plan(), "undo", progress);
  }

  @Override
  public SnapshotInspectionReport inspect(
      SnapshotInspectionRequest request, ProgressMonitor progress) throws StorageException {
    if (server.runsPreviousRelease()) {
      // It looks for the inspection's lock elsewhere, and would delete the clone as abandoned.
      throw new StorageException.Refused(
          "cannot read the files of a snapshot: the pool's server still runs Lumeo 0.3; restart it,"
              + " and try again");
    }
    return inspections.apply(this).inspect(request, progress);
  }
}
