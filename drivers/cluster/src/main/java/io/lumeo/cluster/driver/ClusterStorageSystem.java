package io.lumeo.cluster.driver;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.files.DirectoryStorageRule;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.cluster.protocol.status.NbdTlsListener;
import io.lumeo.cluster.protocol.status.VolumeInfo;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.RetryWindow;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.PlanRecovery;
import io.lumeo.storage.ReclaimableSnapshotSpace;
import io.lumeo.storage.SpaceAccounting;
import io.lumeo.storage.SpaceUsageExplanation;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.SystemMonitoring;
import io.lumeo.storage.UsageSample;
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
import io.lumeo.storage.health.NbdCertificateCheck;
import io.lumeo.storage.health.RemedyAdvisor;
import io.lumeo.storage.iostat.IoSample;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanId;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.storage.plan.PoolLockManager;
import io.lumeo.storage.plan.UnfinishedPlan;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The [StorageSystem] implementation for a cluster. Thread-safe.
///
/// Without a quorum, inventories come from any master and are [marked as stale][Inventory#isStale];
/// plans never use stale data.
final class ClusterStorageSystem
    implements StorageSystem, SystemMonitoring, SpaceAccounting, VolumeDataAccess, PlanRecovery {
  /// Up to so many volumes, an inventory is one request to the masters.
  private static final int CHEAP_INVENTORY_LIMIT = 1000;

  private final String name;
  private final Path credentials;
  private final MasterConnection masters;
  private final ClusterVolumeDataAccessor content;
  private final ClusterChangeExecutor changes;
  private final @Nullable VolumeFileSystemInspector host;
  private final Path state;
  private final InstantSource clock;

  /// The last inventory, for advice.
  private volatile @Nullable ClusterScan lastScan;

  private volatile boolean isCheap = true;

  private record ClusterScan(
      ClusterStatus status, Inventory inventory, Map<String, VolumeInfo> volumes) {}

  /// @param host inspects volumes; null if inspection is unsupported
  /// @param state the directory for inspection locks
  ClusterStorageSystem(
      String name,
      Path credentials,
      @Nullable VolumeFileSystemInspector host,
      Path state,
      InstantSource clock) {
    this.name = name;
    this.credentials = credentials;
    this.masters = new MasterConnection(credentials);
    this.content = new ClusterVolumeDataAccessor(masters);
    this.changes = new ClusterChangeExecutor(name, masters, content);
    this.host = host;
    this.state = state;
    this.clock = clock;
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public <T> Optional<T> extension(Class<T> type) {
    return Optional.of(new ClusterAdmin(masters)).filter(type::isInstance).map(type::cast);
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
    return scan().inventory();
  }

  /// Also false while the masters are unreachable, since each request would block.
  @Override
  public boolean isInventoryCheap() {
    return isCheap;
  }

  /// Also true without a leader, because only the leader reports the pause.
  @Override
  public boolean isExpiryPaused() throws StorageException {
    var status = masters.status();
    return status.stale()
        || status.problems().stream().anyMatch(it -> it.code() == ProblemCode.EXPIRY_PAUSED);
  }

  private ClusterScan scan() throws StorageException {
    var isQuick = false;
    try {
      var status = masters.status();
      var volumes = masters.volumes(status.stale());
      var byUuid = new HashMap<String, VolumeInfo>();
      volumes.volumes().forEach(volume -> byUuid.put(volume.uuid(), volume));
      var floating = FailoverSocketLink.find(credentials, status.gateways()).orElse(null);
      var scan =
          new ClusterScan(
              status,
              new ClusterInventoryMapper(status, floating).of(name, volumes, clock.instant()),
              byUuid);
      lastScan = scan;
      isQuick = !status.stale() && byUuid.size() < CHEAP_INVENTORY_LIMIT;
      return scan;
    } finally {
      isCheap = isQuick;
    }
  }

  @Override
  public HealthCheckResult diagnose(Function<Inventory, RemedyAdvisor> advisors)
      throws StorageException {
    var scan = scan();
    var spaces =
        spaces(scan.volumes().values()).stream()
            .collect(Collectors.toMap(ReclaimableSnapshotSpace::snapshot, space -> space));
    return ClusterHealthCheck.of(scan.status())
        .result(
            advisors.apply(scan.inventory()).withSnapshotSpace(spaces),
            UnreachableNodeProber.probe(scan.status()),
            Stream.concat(
                    MinReplicasCheck.problems(
                        scan.volumes().values(), directoryRules(scan.status()))
                        .stream(),
                    Stream.concat(
                        GatewayComponentCheck.problems(
                            scan.status().uuid(), NodeView.all(scan.status()))
                            .stream(),
                        scan.status().gateways().stream()
                            .flatMap(gateway ->
                                certificateProblem(gateway, scan.inventory().takenAt()).stream())))
                .toList());
  }

  private static Optional<Problem> certificateProblem(
      ClusterStatus.GatewayInfo gateway, Instant now) {
    return Optional.ofNullable(gateway.tls())
        .map(NbdTlsListener::externalExpiry)
        .flatMap(expires -> NbdCertificateCheck.ofServer(gateway.node(), expires, now));
  }

  /// Only a serving leader lists the rules.
  private List<DirectoryStorageRule> directoryRules(ClusterStatus status) throws StorageException {
    return status.stale() || status.haltReason().isPresent()
        ? List.of()
        : masters.withClient(
            "list the directory rules",
            client -> client.call(new ClusterFileRequest.ListRules()).rules());
  }

  /// Returns only pool usage: volume usage changes with scans and is part of the inventory.
  @Override
  public List<UsageSample> usage() throws StorageException {
    return List.of(new ClusterInventoryMapper(masters.status()).usage());
  }

  @Override
  public IoSample ioCounters(Inventory seen) throws StorageException {
    var nodes = NodeView.all(masters.status());
    return masters.withClient(
        "read the I/O counters", client -> new ClusterIoReader(client.credentials()).read(nodes));
  }

  @Override
  public Map<String, @Nullable Object> details(String uuid) throws StorageException {
    var scan = scan();
    if (uuid.equals(scan.status().uuid())) {
      return new ClusterInventoryMapper(scan.status()).details();
    }
    return ClusterInventoryMapper.details(catalog(scan).get(uuid));
  }

  private static VolumeLookup catalog(ClusterScan scan) {
    return uuid -> Optional.ofNullable(scan.volumes().get(uuid));
  }

  private VolumeInfo volume(String uuid) throws StorageException {
    VolumeLookup live = masters::find;
    return live.get(uuid);
  }

  // --- space

  @Override
  public List<ReclaimableSnapshotSpace> snapshotSpace(String pool) throws StorageException {
    return spaces(masters.volumes(false).volumes());
  }

  private static List<ReclaimableSnapshotSpace> spaces(Collection<VolumeInfo> volumes) {
    return volumes.stream()
        .filter(volume -> volume.snapshot() && volume.uniqueBytes() >= 0)
        .map(volume ->
            new ReclaimableSnapshotSpace(volume.uuid(), volume.uniqueBytes(), volume.uniqueBytes()))
        .toList();
  }

  /// Measures only single snapshots. The masters know how many blocks an extent shares with its
  /// children, but not how many of those reach its grandchildren.
  @Override
  public Map<String, Long> freedBytes(Map<String, Set<String>> sets, ProgressMonitor progress)
      throws StorageException {
    var bytes = new HashMap<String, Long>();
    for (var set : sets.entrySet()) {
      var uuid = set.getValue().iterator().next();
      if (set.getValue().size() == 1 && masters.find(uuid).isPresent()) {
        var space = masters.call("explain a snapshot", new ClusterAdminRequest.ExplainSpace(uuid));
        bytes.put(set.getKey(), Math.max(0, -space.deletion().eventualBytes()));
      }
    }
    return bytes;
  }

  @Override
  public Map<String, Long> exclusiveBytes(Set<String> volumes, ProgressMonitor progress)
      throws StorageException {
    masters.call("scan the cluster's space usage", new ClusterAdminRequest.ScanSpace());
    return masters.volumes(false).volumes().stream()
        .filter(volume -> volumes.contains(volume.uuid()) && volume.uniqueBytes() >= 0)
        .collect(Collectors.toMap(VolumeInfo::uuid, VolumeInfo::uniqueBytes));
  }

  @Override
  public SpaceUsageExplanation explain(String volume) throws StorageException {
    masters.call("scan the cluster's space usage", new ClusterAdminRequest.ScanSpace());
    var explanation =
        masters.call("explain a volume", new ClusterAdminRequest.ExplainSpace(volume));
    return SpaceExplanationMapper.of(explanation, masters.status().geometry());
  }

  // --- content

  @Override
  public SnapshotDelta delta(String snapshot, @Nullable String base) throws StorageException {
    return content.delta(volume(snapshot), base == null ? null : volume(base));
  }

  /// No client can write to a snapshot of a cluster.
  @Override
  public List<VolumeRange> unmodifiedExtents(String snapshot) throws StorageException {
    var found = volume(snapshot);
    return found.snapshot() ? List.of(new VolumeRange(0, found.sizeBytes())) : List.of();
  }

  @Override
  public VolumeRangeChannel open(String volume, List<VolumeRange> parts, boolean writable)
      throws StorageException {
    var found = volume(volume);
    BlockDeviceRangeChannel.checkAccess(found.name(), found.tags(), writable);
    return content.open(found, parts);
  }

  @Override
  public SnapshotInspectionReport inspect(
      SnapshotInspectionRequest request, ProgressMonitor progress) throws StorageException {
    if (host == null) {
      throw new StorageException.Unsupported(
          "no host is available to inspect the volumes of this pool",
          RemedyAction.MOUNT_VOLUME
              .of()
              .withInstruction("mount the snapshot with '{command}' and inspect it manually"));
    }
    return inspections().inspect(request, progress);
  }

  private CloneBasedInspector inspections() {
    var inspector = Objects.requireNonNullElse(host, VolumeFileSystemInspector.NONE);
    return new CloneBasedInspector(
        this,
        (inspection, clone, request, progress) ->
            content.serve(
                clone, address -> inspector.inspect(inspection, address, request, progress)),
        inspector::removeLeftover,
        new PoolLockManager(state.resolve("locks").resolve(name)),
        this::newPlanId);
  }

  // --- changes

  private PlanId newPlanId() {
    return PlanId.generate(clock.instant(), new SecureRandom());
  }

  /// Retries briefly, because the release of a holder that has just exited takes a moment.
  @Override
  public Plan plan(Change change) throws StorageException {
    var retries = new RetryWindow(Duration.ofSeconds(2), Duration.ofMillis(100));
    while (true) {
      try {
        return changes.plan(change, newPlanId());
      } catch (StorageException.Busy inUse) {
        if (change.disruptedVolumes().isEmpty() || !retries.awaitNextAttempt()) {
          throw inUse;
        }
      }
    }
  }

  @Override
  public Plan preview(Change change) throws StorageException {
    var scan = lastScan;
    if (scan == null) {
      return StorageSystem.super.preview(change);
    }
    var pool = scan.inventory().pools().getFirst();
    return new ClusterPlanner(
            pool.uuid(), new ClusterPlanBuilder(newPlanId(), pool.sequence(), catalog(scan)))
        .plan(change)
        .plan(name, change, pool.uuid());
  }

  @Override
  public PlanOutcome apply(Plan plan, ProgressMonitor progress) throws StorageException {
    return changes.apply(plan, progress);
  }

  /// Returns only the clones left by killed inspections. The locks are local; a clone that another
  /// machine is inspecting is protected by its lease.
  @Override
  public List<UnfinishedPlan> unfinishedPlans() throws StorageException {
    return unfinishedPlans(inventory());
  }

  @Override
  public List<UnfinishedPlan> unfinishedPlans(Inventory seen) throws StorageException {
    var idle =
        seen.volumes().stream()
            .filter(volume -> volume.tags().contains(VolumeTags.VERIFY) && !volume.open())
            .map(volume -> new Change.Purge(volume.uuid()))
            .collect(Collectors.<Change>toSet());
    return idle.isEmpty() || seen.isStale()
        ? List.of()
        : inspections().leftovers().stream()
            .filter(left -> idle.contains(left.plan().change()))
            .toList();
  }

  @Override
  public PlanOutcome resume(UnfinishedPlan plan, ProgressMonitor progress) throws StorageException {
    return inspections().removeLeftover(plan);
  }
}
